package controller_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// TestScripts runs the scripts in testdata. To update their expected output, add the flag -rewrite.
//
// Each node of a script has a real Controller with the real scheduler. The script plays the membership, the fencer, the
// agents and the administrator. CIB writes succeed at once, joining nodes send their operation records at once, and
// probes return the true state of a resource at once. All other actions run until the script finishes them.
//
// # Output
//
// Each effect is one line, such as "start db on n1" or "fence n2 (reboot)". A line "write: ..." says what a CIB request
// changes, and "log: ..." is a log message. Recurring monitors, the actions of fence devices and the log messages that
// repeat another line are not printed.
//
// # Configuration
//
//	cluster [nodes=3] [stopped]  Begin a new story with the nodes n1, n2 and so on. The following lines are its
//	                             configuration. Unless it is stopped, the cluster forms with n1 as the DC and starts its
//	                             resources, and the output is that of "status".
//	configure                    Apply the following lines to the configuration.
//
// The lines of a configuration are:
//
//	property NAME=VALUE...
//	resource|clone|promotable ID [agent=TYPE] [prefers=NODE] [META=VALUE...]
//	remote ID [prefers=NODE]            a remote node and its connection
//	device ID agent=TYPE [META=VALUE...]  a fence device; every cluster has the device "bmc"
//	order FIRST THEN
//	node NODE NAME=VALUE...             permanent node attributes
//
// # Membership
//
//	view ARGUMENT...  Install the next view on its members. The DC stays if it can, and is otherwise the first member. A
//	                  majority has quorum, and so has one node of a pair. NODES is a name or a list in parentheses.
//	    lost=NODES        have gone silent
//	    left=NODES        have left cleanly
//	    returned=NODES    join with the same daemon, as after a partition
//	    restarted=NODES   join with a new daemon, and their resources are still running
//	    booted=NODES      join with a new daemon after a boot
//	    added=NODES       are new in corosync.conf, and have not started
//	    renumbered=NODE   gets another ID, and restarts its cluster services
//	    missed=NODES      are absent, but were members of a view that the DC has missed
//	    unrecorded=NODES  have booted and joined, and were lost with a DC that had not replicated their join
//	    released-after=D  the lost nodes have removed their virtual IPs after the duration D
//	    fence-after=D     the lost nodes must not be fenced for D
//	    rejoin-within=D   the absent nodes were members until the DC's daemon restarted, and have D to join
//	    listening=D       the members listen for Corosync for D
//	    dc=NODE, no-quorum, frozen, links-down
//	cold-start        Stop all nodes. The CIB loses the state of the nodes.
//	wait D            Advance the clock, and deliver the ticks that the DC has requested.
//
// # Nodes and resources
//
//	finish [RESOURCE] [on=NODE] [rc=N]  Finish the actions that are running. The default exit status is 0.
//	settle                              Repeat "finish" until no action is running.
//	fail RESOURCE on=NODE               Report a failure, as a monitor would.
//	activate RESOURCE on=NODE           Let the resource run there without the cluster's knowledge.
//	refresh RESOURCE                    Erase the history, as "pcs resource refresh" does.
//	attribute NODE NAME=VALUE...        Set transient node attributes.
//	stall NODE, resume NODE             Queue the node's commands and its operation record, and then process them.
//	drop NODE                           Lose the queued commands of a stalled node, and resume it.
//	announce-release NODE               Let the node announce what it releases when its lease ends.
//	leave-running NODE                  Let the node store that it leaves its resources running.
//	ticket ID expires=D                 Grant or renew a ticket, as booth does.
//
// # Fencing
//
//	proven NODE [by=DEVICE] [still-off] [unchanged]  The plan succeeds. It also ends, unless the node is still off.
//	plan-ends NODE [failed|spared|cut-off]           The plan ends.
//	request ACTION NODE [confirm] [resent]           An administrator requests a fencing.
//	agents [NODE...]                                 The members report running fence agents for these targets.
//	late-result NODE daemon=N                        A member reports a reboot that an earlier DC has ordered. The
//	                                                 daemons of a node are numbered from 1.
//
// # The CIB
//
//	hold, commit           Keep the DC's writes in flight, and then apply or reject each of them.
//	admit-elsewhere NODE   Deliver the CIB of another partition, whose DC has admitted a new daemon of the node.
//	status                 Print the state of each node, and its resources, as the scheduler reads them.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var c *cluster
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			args := &arguments{t: t, data: d, unused: slices.Clone(d.CmdArgs)}
			if d.Cmd == "cluster" {
				c = newCluster(t, args.number("nodes", 3))
			}
			command := commands[d.Cmd]
			if command == nil || c == nil {
				d.Fatalf(t, "unknown command %q, or the script does not begin with a cluster", d.Cmd)
			}
			c.t = t
			c.out.Reset()
			command(c, args)
			c.runQueue()
			if len(args.unused) > 0 {
				d.Fatalf(t, "unknown arguments %v", args.unused)
			}
			return c.out.String()
		})
	})
}

var commands = map[string]func(*cluster, *arguments){
	"cluster":          (*cluster).form,
	"configure":        func(c *cluster, a *arguments) { c.configure(a.data.Input) },
	"view":             (*cluster).changeView,
	"cold-start":       (*cluster).coldStart,
	"wait":             (*cluster).wait,
	"finish":           (*cluster).finishSelected,
	"settle":           func(c *cluster, _ *arguments) { c.settle() },
	"fail":             (*cluster).fail,
	"activate":         func(c *cluster, a *arguments) { c.active[instance{a.next(), a.text("on")}] = ophistory.RCOK },
	"refresh":          (*cluster).refresh,
	"attribute":        (*cluster).setAttributes,
	"stall":            func(c *cluster, a *arguments) { c.node(a.next()).isStalled = true },
	"resume":           func(c *cluster, a *arguments) { c.resume(c.node(a.next())) },
	"drop":             (*cluster).dropCommands,
	"announce-release": (*cluster).announceRelease,
	"leave-running":    (*cluster).leaveRunning,
	"ticket":           (*cluster).renewTicket,
	"proven":           (*cluster).provePlan,
	"plan-ends":        (*cluster).endPlan,
	"request":          (*cluster).requestFencing,
	"agents":           (*cluster).reportAgents,
	"late-result":      (*cluster).reportLateResult,
	"hold":             func(c *cluster, _ *arguments) { c.holdsWrites = true },
	"commit":           (*cluster).commitHeld,
	"admit-elsewhere":  (*cluster).admitElsewhere,
	"status":           func(c *cluster, _ *arguments) { c.printStatus() },
}

// arguments holds the arguments of a command. Each method consumes what it returns, so a misspelled one is left over.
type arguments struct {
	t      *testing.T
	data   *datadriven.TestData
	unused []datadriven.CmdArg
}

// next returns the first argument without a value, or "".
func (a *arguments) next() string {
	if len(a.unused) == 0 || len(a.unused[0].Vals) > 0 {
		return ""
	}
	word := a.unused[0].Key
	a.unused = a.unused[1:]
	return word
}

func (a *arguments) flag(key string) bool {
	before := len(a.unused)
	a.list(key)
	return len(a.unused) < before
}

func (a *arguments) list(key string) []string {
	i := slices.IndexFunc(a.unused, func(arg datadriven.CmdArg) bool { return arg.Key == key })
	if i < 0 {
		return nil
	}
	values := a.unused[i].Vals
	a.unused = slices.Delete(a.unused, i, i+1)
	return values
}

func (a *arguments) text(key string) string { return strings.Join(a.list(key), ",") }

func (a *arguments) number(key string, fallback int) int {
	a.data.MaybeScanArgs(a.t, key, &fallback)
	a.list(key)
	return fallback
}

// after returns now plus the duration in an argument, or the zero time if the argument is missing.
func (a *arguments) after(now time.Time, key string) time.Time {
	if text := a.text(key); text != "" {
		return now.Add(a.duration(text))
	}
	return time.Time{}
}

func (a *arguments) duration(text string) time.Duration {
	d, err := time.ParseDuration(text)
	if err != nil {
		a.data.Fatalf(a.t, "%v", err)
	}
	return d
}

func (c *cluster) form(a *arguments) {
	c.configure("device bmc agent=fence_ipmilan\n" + a.data.Input)
	if a.flag("stopped") {
		return
	}
	c.view.Number++
	for _, n := range c.nodes {
		c.boot(n)
	}
	c.dc, c.view.Quorate = c.nodes[0], true
	c.installView()
	c.settle()
	c.out.Reset()
	c.printStatus()
}

func (c *cluster) changeView(a *arguments) {
	c.view.Number += 2 // leaves a number for a view that the DC has missed
	c.changeMembers(a)
	members := c.members()
	if name := a.text("dc"); name != "" {
		c.dc = c.node(name)
	} else if !slices.Contains(members, c.dc) {
		c.dc = members[0]
	}
	c.view.Quorate = !a.flag("no-quorum") && (2*len(members) > len(c.nodes) || len(c.nodes) == 2)
	c.view.LinksDown = a.flag("links-down")
	c.view.NotBefore = a.after(c.now, "listening")
	c.view.Frozen = ""
	if a.flag("frozen") {
		c.view.Frozen = "a node runs Corosync"
	}
	c.installView()
}

func (c *cluster) changeMembers(a *arguments) {
	each := func(key string, change func(*node)) {
		for _, name := range a.list(key) {
			change(c.node(name))
		}
	}
	for range a.list("added") {
		c.addNode()
	}
	releasedBy, fenceAfter := a.after(c.now, "released-after"), a.after(c.now, "fence-after")
	each("lost", func(n *node) {
		c.disconnect(n)
		n.ReleasedBy, n.FenceAfter = releasedBy, fenceAfter
	})
	each("left", func(n *node) {
		c.disconnect(n)
		n.Left, n.LeftAs = true, n.daemon
		n.ReleasedBy = releasedBy
	})
	each("returned", c.join)
	each("restarted", func(n *node) { c.startDaemon(n, true) })
	each("booted", c.boot)
	each("renumbered", func(n *node) {
		c.disconnect(n)
		n.ID += 10
	})
	each("missed", func(n *node) { n.LastView = c.view.Number - 1 })
	each("unrecorded", func(n *node) {
		n.daemon++
		n.Left, n.LastView = false, c.view.Number-1
		n.Unrecorded = controller.Membership{Incarnation: n.daemon, Since: n.LastView}
	})
	if rejoinBy := a.after(c.now, "rejoin-within"); !rejoinBy.IsZero() {
		for _, n := range c.nodes {
			if !n.Online {
				n.RejoinBy = rejoinBy
			}
		}
	}
}

func (c *cluster) coldStart(*arguments) {
	for _, n := range c.nodes {
		c.disconnect(n)
		n.Node = controller.Node{ID: n.ID, Name: n.Name}
	}
	c.change(cib.Op{Kind: cib.Delete, Path: "/cib/status/node_state"})
}

func (c *cluster) wait(a *arguments) {
	start := c.now
	end := start.Add(a.duration(a.next()))
	for dc := c.dc; dc.wakeAt.After(c.now) && !dc.wakeAt.After(end); {
		c.now = dc.wakeAt
		c.heading = fmt.Sprintf("after %v:\n", c.now.Sub(start))
		c.perform(dc, dc.controller.Tick(c.now))
		c.runQueue()
	}
	c.now, c.heading = end, ""
}

func (c *cluster) finishSelected(a *arguments) {
	rsc, on, rc := a.next(), a.text("on"), a.number("rc", ophistory.RCOK)
	selected := slices.DeleteFunc(slices.Clone(c.running), func(x *command) bool {
		return (rsc != "" && x.Act.Rsc.ID != rsc) || (on != "" && x.Act.Node != on)
	})
	if len(selected) == 0 {
		c.print("no such action is running")
	}
	for _, x := range selected {
		c.finish(x, rc)
		c.runQueue()
	}
}

func (c *cluster) settle() {
	for c.runQueue(); len(c.running) > 0; c.runQueue() {
		c.finish(c.running[0], ophistory.RCOK)
	}
}

func (c *cluster) fail(a *arguments) {
	id, n := a.next(), c.node(a.text("on"))
	history := cib.History(c.doc, n.id(), id)
	op := ophistory.Op{
		Rsc: graph.Resource{
			ID: id, Class: cib.AgentClass(history), Provider: cib.AgentProvider(history), Type: cib.AgentType(history),
		},
		Operation:     ophistory.ReportedFailure,
		TransitionKey: cib.TransitionKey{UUID: cib.NoTransition}.String(),
	}
	c.record(n, op, ophistory.Outcome{RC: ophistory.RCError, Status: cib.ExecError})
}

func (c *cluster) refresh(a *arguments) {
	_, ops, err := controller.Forget(c.doc, c.now.Unix(), controller.Refresh{Resource: a.next()})
	if err != nil {
		c.t.Fatal(err)
	}
	c.print("refresh: %s", c.describeRequest(txn.Request{Ops: ops}))
	c.change(ops...)
}

func (c *cluster) setAttributes(a *arguments) {
	id := c.node(a.next()).id()
	for _, arg := range a.unused {
		c.change(setTransient(id, arg.Key, arg.Vals[0]))
	}
	a.unused = nil
}

func (c *cluster) dropCommands(a *arguments) {
	n := c.node(a.next())
	n.inbox = nil
	c.resume(n)
}

func (c *cluster) announceRelease(a *arguments) {
	n := c.node(a.next())
	c.change(cib.ModifyStatus(cib.NewElement("node_state", "id", n.id(), "watchdog", "8000")))
	releasable := stateless.Releasable(c.doc, n.Name)
	c.print("%s announces %v", n.Name, releasable)
	c.change(stateless.Announce(cib.NodeState(c.doc, n.id()), releasable)...)
}

func (c *cluster) leaveRunning(a *arguments) {
	n := c.node(a.next())
	record := leftrunning.Record{NodeID: n.id(), Node: n.Name, Stamp: n.Name}
	for _, id := range leftrunning.InHistory(cib.NodeState(c.doc, n.id())) {
		record.Resources = append(record.Resources, leftrunning.Resource{ID: id})
	}
	c.change(leftrunning.Replace(nil, record)...)
}

func (c *cluster) renewTicket(a *arguments) {
	tickets := cib.NewElement("tickets")
	tickets.AddChild(cib.NewElement("ticket_state", "id", a.next(), "granted", "true",
		"last-granted", fmt.Sprint(scriptStart.Unix()-100), "expires", fmt.Sprint(a.after(c.now, "expires").Unix())))
	c.change(cib.ModifyStatus(tickets))
}

// plan returns the latest plan for a target, and the node whose controller has requested it.
func (c *cluster) plan(target string) (*node, controller.Fence) {
	for _, p := range slices.Backward(c.plans) {
		if p.Request.Target == target {
			return p.dc, p.Fence
		}
	}
	c.t.Fatalf("no plan for %s has begun", target)
	return nil, controller.Fence{}
}

func (c *cluster) provePlan(a *arguments) {
	dc, plan := c.plan(a.next())
	proof := fence.Proven{Proof: "off", Devices: []string{"bmc"}, Delegate: dc.Name, Unchanged: a.flag("unchanged")}
	if devices := a.list("by"); devices != nil {
		proof.Devices = devices
	}
	if a.flag("still-off") {
		proof.SwitchOn = proof.Devices
	}
	c.perform(dc, dc.controller.Proven(c.now, plan.Seq, proof))
	if proof.SwitchOn == nil {
		c.runQueue()
		c.perform(dc, dc.controller.Ended(c.now, plan.Seq, fence.Ended{OK: true}))
	}
}

func (c *cluster) endPlan(a *arguments) {
	dc, plan := c.plan(a.next())
	end := fence.Ended{OK: true}
	switch {
	case a.flag("failed"):
		end = fence.Ended{Failures: []string{"the device has failed"}}
	case a.flag("cut-off"):
		end = fence.Ended{Failures: []string{"the device reports the node as off"}, CutOff: true}
	case a.flag("spared"):
		end = fence.Ended{Spared: true}
	}
	c.perform(dc, dc.controller.Ended(c.now, plan.Seq, end))
}

func (c *cluster) requestFencing(a *arguments) {
	req := controller.FenceRequest{Origin: c.dc.Name, Client: "stonith_admin"}
	req.Action = a.next()
	req.Target = a.next()
	req.ID = req.Action + " " + req.Target
	req.Confirm = a.flag("confirm")
	req.Repeated = a.flag("resent")
	c.perform(c.dc, c.dc.controller.RequestFencing(c.now, req))
}

func (c *cluster) reportAgents(a *arguments) {
	var agents []controller.RunningAgent
	for target := a.next(); target != ""; target = a.next() {
		agents = append(agents, controller.RunningAgent{Target: target, Action: fence.Reboot, Node: c.dc.Name})
	}
	for _, n := range c.members() {
		c.perform(n, n.controller.AgentsChanged(c.now, agents))
	}
}

func (c *cluster) reportLateResult(a *arguments) {
	result := controller.FencingResult{Target: a.next(), Action: fence.Reboot}
	result.Proven = fence.Proven{Proof: "off", Devices: []string{"bmc"}}
	result.Proven.TargetIncarnation = uint64(a.number("daemon", 1))
	c.perform(c.dc, c.dc.controller.Fenced(c.now, result))
}

func (c *cluster) commitHeld(*arguments) {
	held := c.held
	c.held, c.holdsWrites = nil, false
	for _, w := range held {
		c.commit(w, true)
	}
}

func (c *cluster) admitElsewhere(a *arguments) {
	n := c.node(a.next())
	n.daemon++
	membershipID := fmt.Sprintf("%d-%d", n.daemon, c.view.Number+1)
	c.change(cib.ModifyStatus(cib.NewElement("node_state", "id", n.id(), "incarnation", membershipID)))
}
