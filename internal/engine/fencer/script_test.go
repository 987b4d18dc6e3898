package fencer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// TestScripts runs the scripts in testdata. Each script drives the real cores of the nodes n1, n2, ... in virtual time,
// and plays their controllers and their fence devices. To update the expected output, run the test with -rewrite.
//
// A block has one command on each line. Its output has one line for each effect: "n1: ..." is an effect on n1, and
// "n1 -> n2: ..." is a message. A node's messages to itself are not effects. "n3/1" is the first daemon of n3.
//
//	cluster nodes=N [show=(TOPIC,...)]  starts over with N members, the DC n1, and a tolerance of 4s. The topics
//	                                    "agents" and "tests" add the announcements of agents and the device tests
//	quietly                             hides the rest of the block's output, which an earlier block has shown
//
// The CIB, which all members get at once:
//
//	device ID [agent=AGENT] [monitor=(INTERVAL,...)] [cloned] [NAME=VALUE...]
//	                        adds or replaces a device that covers all nodes
//	level NODE ID...        adds a fencing level
//	ban ID NODE             forbids a node to run a device
//	property NAME=VALUE     sets a cluster property
//	cib started ID NODE     the device has been started on the node
//	cib joined NODE         a DC has recorded the node's current daemon
//	cib fenced NODE         a DC has recorded the fencing of that daemon
//	cib remote NODE [fenced]  a remote node is connected, or has been fenced
//	cib pending NODE|none   a fencing of the node is in progress
//
// The membership:
//
//	view [dc=NODE|none] [quorum=no] [CHANGE=NODE...] [lease-left=DURATION]
//	                        installs a new view. These are the changes:
//	                          lost         the node is gone, and its lease ends after lease-left
//	                          left         the node has left cleanly
//	                          partitioned  like lost, but the node installs a view of its own
//	                          rejoined     the same daemon begins a new membership
//	                          restarted    a new daemon joins
//	                          unseen       the node was a member of a view that the others have skipped
//	forming NODE            only this node knows that a new view is forming, until the next "view"
//	lease lost|held         all members lose or regain their leases
//	suspect NODE|none [needed]  the others no longer hear the node. With "needed", they lack quorum without it
//	drop NODE               the next printed message to the node cannot be sent
//	wait DURATION           advances the clock, and ticks each core when it has asked for that
//
// The DC's controller:
//
//	fence NODE [action=off] [delay=0s] [timeout=10s] [watchdog=WAIT]
//	spare NODE              the target has rejoined
//	cancel NODE             the fencing is no longer needed
//	executor-lost NODE      the node can no longer run jobs
//	answer ok|not-dc|ERROR  responds to the latest request
//
// Administrators and devices:
//
//	request NODE from=NODE [confirm]
//	attempt NODE            the oldest agent on the node calls BeginAttempt, and ends if it may not act
//	finish NODE ok|failed   that agent ends. It calls BeginAttempt first, unless it has done so
//	finish NODE on|off      that agent was a status query, and reports the power state
//	monitor ID NODE [times=1] [interval=60s] [duration=1s]
//	                        the device's monitor succeeds on the node. An interval of 0s stands for a start
//	power NODE on|off|error  what later readings report about the node. The default is "on"
//	fail-tests NODE         later device tests fail on the node
//	tests NODE              prints the test results that the node knows
//	inherit NODE target=NODE  the previous daemon of the node has left an agent for the target behind
//	receive NODE from=NODE kind=KIND JSON  delivers a message that no core would send
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		c := &testCluster{}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			line := []string{d.Cmd}
			for _, arg := range d.CmdArgs {
				line = append(line, arg.String())
			}
			return c.run(t, strings.Join(line, " ")+"\n"+d.Input)
		})
	})
}

// run executes a block of commands and returns its output.
func (c *testCluster) run(t *testing.T, block string) string {
	c.t = t
	c.output = output{}
	for line := range strings.Lines(strings.TrimSpace(block)) {
		cmd := command{t: t, args: strings.Fields(strings.ReplaceAll(line, ", ", ","))}
		c.execute(cmd)
		c.deliver()
	}
	return c.output.text
}

// command is one line of a script.
type command struct {
	t    *testing.T
	args []string // args[0] is the name of the command
}

func (cmd command) has(flag string) bool { return slices.Contains(cmd.args, flag) }

// option returns the value of the argument name=VALUE, or fallback.
func (cmd command) option(name, fallback string) string {
	for _, arg := range cmd.args {
		if value, found := strings.CutPrefix(arg, name+"="); found {
			return strings.Trim(value, "()")
		}
	}
	return fallback
}

func (cmd command) number(name, fallback string) (n int) {
	if _, err := fmt.Sscan(cmd.option(name, fallback), &n); err != nil {
		cmd.t.Fatalf("%s of %q: %v", name, cmd.args, err)
	}
	return n
}

func (cmd command) duration(name, fallback string) time.Duration {
	d, err := time.ParseDuration(cmd.option(name, fallback))
	if err != nil {
		cmd.t.Fatalf("%s of %q: %v", name, cmd.args, err)
	}
	return d
}

func (c *testCluster) execute(cmd command) {
	switch name := cmd.args[0]; name {
	case "cluster":
		c.reset(cmd.number("nodes", ""), strings.Split(cmd.option("show", ""), ","))
	case "quietly":
		c.output.isQuiet = true
	case "device", "level", "ban", "property", "cib":
		c.editCIB(cmd)
		c.updateAll()
	case "view":
		c.installView(cmd)
	case "forming":
		c.node(cmd.args[1]).isForming = true
		c.updateAll()
	case "lease":
		c.noLease = cmd.args[1] == "lost"
		c.updateAll()
	case "suspect":
		c.suspects = nil
		if cmd.args[1] != "none" {
			c.suspects = []uint32{c.node(cmd.args[1]).ID}
			c.dispensable = c.suspects
		}
		if cmd.has("needed") {
			c.dispensable = nil
		}
		c.updateAll()
	case "drop":
		c.node(cmd.args[1]).dropsNext = true
	case "wait":
		c.wait(cmd.duration("", cmd.args[1]))
	case "fence", "spare", "cancel", "executor-lost", "answer":
		effect := c.controllerEffect(cmd)
		c.step(c.dc, func(f *Core) []Effect { return f.Controller(c.now, effect) })
	case "request":
		req := controller.FenceRequest{Target: cmd.args[1], Action: fence.Off, Confirm: cmd.has("confirm")}
		c.step(c.node(cmd.option("from", "")), func(f *Core) (effects []Effect) {
			c.lastRequest, effects = f.Request(c.now, req)
			return effects
		})
	case "attempt":
		c.attempt(c.node(cmd.args[1]))
	case "finish":
		c.finish(c.node(cmd.args[1]), cmd.args[2])
	case "monitor":
		run := fence.MonitorRun{Interval: cmd.duration("interval", "60s"), Duration: cmd.duration("duration", "1s"),
			Timeout: 20 * time.Second}
		for range cmd.number("times", "1") {
			c.step(c.node(cmd.args[2]), func(f *Core) []Effect { return f.Monitored(c.now, cmd.args[1], run) })
			c.deliver()
		}
	case "power":
		c.node(cmd.args[1]).power = cmd.args[2]
	case "fail-tests":
		c.node(cmd.args[1]).testError = errors.New("no route")
	case "tests":
		c.printTests(c.node(cmd.args[1]))
	case "inherit":
		c.node(cmd.args[1]).core.InheritAgents([]string{cmd.option("target", "")})
	case "receive":
		from, payload := c.node(cmd.option("from", "")).ID, []byte(cmd.args[len(cmd.args)-1])
		c.step(c.node(cmd.args[1]), func(f *Core) []Effect {
			return f.Receive(c.now, from, cmd.option("kind", ""), payload)
		})
	default:
		c.t.Fatalf("unknown command %q", name)
	}
}

// controllerEffect returns the effect that the DC's controller would emit for a command.
func (c *testCluster) controllerEffect(cmd command) controller.Effect {
	target := cmd.args[1]
	switch cmd.args[0] {
	case "spare":
		return controller.Spare{Seq: c.seqByTarget[target]}
	case "cancel":
		return controller.StopFencing{Seq: c.seqByTarget[target]}
	case "executor-lost":
		return controller.Lost{Seq: c.lastSeq, Nodes: []uint32{c.node(target).ID}}
	case "answer":
		text := strings.Join(cmd.args[1:], " ")
		if known, found := map[string]string{"ok": "", "not-dc": controller.NotDC}[text]; found {
			text = known
		}
		return controller.FenceAnswer{ID: c.lastRequest, Error: text}
	}
	req := fence.Request{
		Target:     target,
		Action:     cmd.option("action", fence.Off),
		TimeoutMS:  cmd.duration("timeout", "10s").Milliseconds(),
		DelayMS:    cmd.duration("delay", "0s").Milliseconds(),
		WatchdogMS: cmd.duration("watchdog", "0s").Milliseconds(),
		Quorate:    c.isQuorate,
	}
	if n := c.findNode(target); n != nil {
		req.Member = !c.isQuorate && n.Online
		req.LeaseEnd = n.LeaseEnd
	}
	c.lastSeq++
	c.seqByTarget[target] = c.lastSeq
	return controller.Fence{Seq: c.lastSeq, Doc: c.doc, Request: req}
}

// output collects the output of a block.
type output struct {
	text    string
	heading string // precedes the next line
	isQuiet bool
}

func (o *output) printf(format string, args ...any) {
	if !o.isQuiet {
		o.text += o.heading + fmt.Sprintf(format, args...) + "\n"
	}
	o.heading = ""
}

// describeEffect returns the line for an effect, or "" if the script does not show it.
func (c *testCluster) describeEffect(effect Effect) string {
	switch e := effect.(type) {
	case RunDevice:
		run := fmt.Sprintf("run %s %s with %s", e.Job.Action, e.Job.Target, e.Job.Device.ID)
		switch {
		case e.Job.IsReading:
			return fmt.Sprintf("%s reads %s: %s", e.Job.Device.ID, e.Job.Target, c.node(e.Job.Target).power)
		case e.Job.Action == fence.Status:
			return run
		}
		return fmt.Sprintf("%s, timeout %v", run, milliseconds(e.Job.TimeoutMS))
	case AbortDevice:
		return "kill the agent"
	case ReadMetadata:
		return "read the metadata of " + strings.Join(e.Agents, ", ")
	case Test:
		if slices.Contains(c.topics, "tests") {
			return fmt.Sprintf("test %s within %v%s", e.Device.ID, milliseconds(e.Request.WindowMS),
				textIf(e.Request.First, ", for the first time"))
		}
	case Reset:
		return "stop feeding the watchdog"
	case Expel:
		return fmt.Sprintf("expel n%d/%d%s", e.ID, e.Incarnation, textIf(e.IfSilent, " if it is still silent"))
	case Report:
		return c.describeReport(e.Event)
	case Answer:
		if e.Lost != nil {
			return "the request is lost: " + e.Lost.Error()
		}
		return "answer the administrator: " + cmp.Or(e.Error, "ok")
	case Note:
		return "log: " + e.Text
	}
	return ""
}

// describeReport returns the line for an event that a controller gets.
func (c *testCluster) describeReport(event any) string {
	switch e := event.(type) {
	case fence.Proven:
		return "plan has its proof: " + e.Proof
	case fence.Ended:
		text := "plan has failed"
		switch {
		case e.OK:
			text = "plan has succeeded"
		case e.Spared:
			text = "plan has ended without a proof"
		}
		for _, failure := range e.Failures {
			text += "\n    " + firstSentence(failure)
		}
		return text
	case controller.FencingResult:
		return fmt.Sprintf("controller learns that %s/%d is fenced", e.Target, e.Proven.TargetIncarnation)
	case controller.FenceRequest:
		return "controller gets the request for " + e.Target + textIf(e.Repeated, ", marked as repeated")
	case []controller.RunningAgent:
		var agents []string
		for _, a := range e {
			agents = append(agents, fmt.Sprintf("%s %s on %s", a.Action, a.Target, a.Node))
		}
		if slices.Contains(c.topics, "agents") {
			return "running agents: " + cmp.Or(strings.Join(agents, ", "), "none")
		}
	}
	return ""
}

// describeMessage returns the line for a message, or "" if scripts show only what the receiver does with it.
func describeMessage(s Send) string {
	m, _ := decode[jobMessage](s.Payload) // used only for jobs and replies
	switch s.Kind {
	case kindJob:
		return fmt.Sprintf("job %s %s with %s%s", m.Job.Action, m.Job.Target, m.Job.Device.ID,
			textIf(m.Job.DelayMS > 0, ", delay "+milliseconds(m.Job.DelayMS).String()))
	case kindReply:
		if m.Reply.OK {
			return "reply: ok"
		}
		return "reply: " + firstSentence(m.Reply.Reason)
	case kindCancel:
		return "cancel the job"
	case kindResult:
		return "proof"
	case kindRequest:
		return "request"
	case kindAnswer:
		return "answer"
	case kindReset:
		return "reset yourself"
	}
	return ""
}

func (c *testCluster) printTests(n *testNode) {
	for _, test := range n.core.Tests(c.now) {
		c.output.printf("%s on %s: %s%s", test.Device, test.Node, cmp.Or(test.Error, "works"),
			textIf(test.ReportsOff != nil, ", reports the running "+strings.Join(test.ReportsOff, ", ")+" as off"))
	}
}

func firstSentence(text string) string {
	text, _, _ = strings.Cut(text, ". ")
	text, _, _ = strings.Cut(text, "; ")
	return text
}

func textIf(condition bool, text string) string {
	if condition {
		return text
	}
	return ""
}
