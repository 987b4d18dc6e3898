package daemons

import (
	"fmt"
	"hash/fnv"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/internal/simhost"
)

const (
	serviceAgent  = "service"
	databaseAgent = "database"
	machineAgent  = "machine" // runs the guest node
	firstMode     = "m0"
)

const resourceMetadata = `<resource-agent name="sim"><version>1.1</version><parameters><parameter name="mode"><content type="string"/></parameter>
</parameters><actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="promote" timeout="20s"/>
<action name="demote" timeout="20s"/><action name="notify" timeout="20s"/><action name="monitor" timeout="20s"/></actions></resource-agent>`

// instance is a running service. It reads its parameter only when it starts.
type instance struct {
	mode        string
	isExclusive bool // it writes to the shared data: a promoted database, or any other service
}

// call is a run of an agent, other than a monitor.
type call struct {
	node, rsc string
	action    string // with its parameters
}

func (c call) String() string { return c.node + " " + c.rsc + " " + c.action }

func (c call) isUnfencing() bool { return c.rsc == "fence" && c.action == "on" }

// agentRun is one run of a resource agent.
type agentRun struct {
	c                  *cluster
	n                  *node
	p                  *simhost.Process
	agent, rsc, action string
	env                map[string]string
}

func (c *cluster) runAgent(n *node, p *simhost.Process, cmd simhost.Command) (string, int) {
	if code, isDone := c.runOverride(p, cmd); isDone {
		return "", code
	}
	agent := filepath.Base(cmd.Path)
	if agent == fenceAgent {
		return c.runFenceAgent(n, p, cmd)
	}
	if agent == alertAgent {
		c.recordAlert(cmd.Env)
		return "", 0
	}
	rsc, _, _ := strings.Cut(cmd.Env["OCF_RESOURCE_INSTANCE"], ":")
	r := agentRun{c: c, n: n, p: p, agent: agent, rsc: rsc, action: cmd.Args[0], env: cmd.Env}
	switch r.action {
	case "meta-data":
		return resourceMetadata, 0
	case "validate-all":
		return "", 0
	case ophistory.Monitor:
		return "", r.monitor()
	}
	defer c.record(call{n.Name, rsc, r.describe()})()
	return "", r.change()
}

// record notes that a call has begun, and returns the function that notes its end.
func (c *cluster) record(what call) (end func()) {
	step := func(by int, verb string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.note("%s %s", what, verb)
		if c.running, c.lastChange = c.running+by, time.Now(); by > 0 {
			c.calls = append(c.calls, what)
		}
		if c.onCall != nil {
			c.onCall(what, by < 0)
		}
	}
	step(1, "begins")
	return func() { step(-1, "ends") }
}

func (r agentRun) describe() string {
	if r.action != ophistory.Notify {
		return r.action + " mode=" + r.env["OCF_RESKEY_mode"]
	}
	const meta = "OCF_RESKEY_CRM_meta_notify_"
	operation := r.env[meta+"operation"]
	nodes := strings.Fields(r.env[meta+operation+"_uname"])
	slices.Sort(nodes)
	return fmt.Sprintf("%s-%s of %s", r.env[meta+"type"], operation, strings.Join(nodes, ","))
}

// duration returns how long an action takes. It depends only on the seed and the action, so that two runs of a history agree.
func (c *cluster) duration(longest time.Duration, action ...string) time.Duration {
	h := fnv.New64a()
	fmt.Fprint(h, c.seed, action)
	return 20*time.Millisecond + time.Duration(h.Sum64()>>8)%longest
}

func (r agentRun) monitor() int {
	r.p.Sleep(r.c.duration(200*time.Millisecond, r.n.Name, r.rsc, r.action))
	code := r.state()
	if r.c.scoringMonitor && r.agent == databaseAgent && code != ophistory.RCNotRunning {
		r.setScore(code)
	}
	return code
}

// state returns the exit code that describes the service's state.
func (r agentRun) state() int {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	switch i := r.n.instances[r.rsc]; {
	case i == nil:
		return ophistory.RCNotRunning
	case i.isExclusive && r.agent == databaseAgent:
		return ophistory.RCPromoted
	}
	return ophistory.RCOK
}

// change runs an action other than a monitor. A service is active from the beginning of its start to the end of its stop.
func (r agentRun) change() int {
	fails, longest := false, 1500*time.Millisecond
	if r.action == ophistory.Notify {
		longest /= 5
	}
	r.update(func() {
		fails = r.n.failNext[r.rsc+" "+r.action]
		delete(r.n.failNext, r.rsc+" "+r.action)
		if ophistory.Activates(r.action) {
			r.c.checkActivationLocked(r.n, r.rsc)
		}
		switch i := r.n.instances[r.rsc]; {
		case r.action == ophistory.Start && i == nil:
			r.n.instances[r.rsc] = &instance{mode: r.env["OCF_RESKEY_mode"], isExclusive: r.agent != databaseAgent}
		case r.action == ophistory.Promote && i != nil:
			i.isExclusive = true
		case r.action == ophistory.Promote:
			fails = true
		}
	})
	if !r.p.Sleep(r.c.duration(longest, r.n.Name, r.rsc, r.action)) || fails {
		return ophistory.RCError
	}
	switch {
	case r.agent == databaseAgent && r.action != ophistory.Notify:
		r.checkScore()
		r.setScore(map[string]int{ophistory.Promote: ophistory.RCPromoted, ophistory.Stop: ophistory.RCNotRunning}[r.action])
	case r.agent == machineAgent && r.action == ophistory.Start:
		r.c.boot(r.c.node(guestNode))
	case r.agent == machineAgent && r.action == ophistory.Stop && r.state() == ophistory.RCOK:
		r.c.powerOff(r.c.node(guestNode))
	}
	r.update(func() {
		if i := r.n.instances[r.rsc]; r.action == ophistory.Demote && i != nil {
			i.isExclusive = false
		} else if r.action == ophistory.Stop {
			delete(r.n.instances, r.rsc)
		}
	})
	return ophistory.RCOK
}

// update changes the state of the node's services, unless the agent has been killed.
func (r agentRun) update(f func()) {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	if !r.p.Killed() {
		f()
		r.c.checkExclusiveLocked()
	}
}
