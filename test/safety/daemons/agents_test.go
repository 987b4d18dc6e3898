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
	"gpcs/test/safety/oracle"
)

const (
	serviceAgent  = "service"
	databaseAgent = "database"
	machineAgent  = "machine" // runs the guest node
	firstMode     = "m0"
	metaPrefix    = "OCF_RESKEY_CRM_meta_"
)

const resourceMetadata = `<resource-agent name="sim"><version>1.1</version><parameters><parameter name="mode"><content type="string"/></parameter>
</parameters><actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="promote" timeout="20s"/>
<action name="demote" timeout="20s"/><action name="notify" timeout="20s"/><action name="monitor" timeout="20s"/>
<action name="migrate_to" timeout="20s"/><action name="migrate_from" timeout="20s"/></actions></resource-agent>`

// instance is a running service. It reads its parameter only when it starts.
type instance struct {
	mode       string
	isPromoted bool
	isArriving bool // see layout.lateArrival
	// mayBeOutdated is true if the cluster may have lost the instance's history. As in Pacemaker, the next probe then assumes that it
	// has the configured parameter.
	mayBeOutdated bool
	server        *simhost.Process // nil unless the agent is webServerAgent
}

// call is a run of an agent, other than a monitor.
type call struct {
	node, rsc string
	action    string // with its parameters
}

func (c call) String() string { return c.node + " " + c.rsc + " " + c.action }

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
	r.update(r.reportCallLocked)
	defer c.record(call{n.Name, rsc, r.describe()})()
	code := r.change()
	if code != ophistory.RCOK {
		r.update(r.reportFailureLocked)
	}
	return "", code
}

func (r agentRun) describe() string {
	if r.action != ophistory.Notify {
		return r.action + " mode=" + r.env["OCF_RESKEY_mode"]
	}
	const meta = metaPrefix + "notify_"
	operation := r.env[meta+"operation"]
	nodes := strings.Fields(r.env[meta+operation+"_uname"])
	slices.Sort(nodes)
	return fmt.Sprintf("%s-%s of %s", r.env[meta+"type"], operation, strings.Join(nodes, ","))
}

// duration returns how long an action takes. It depends only on the layout and the action, so that two runs of a history agree.
func (c *cluster) duration(longest time.Duration, action ...string) time.Duration {
	h := fnv.New64a()
	fmt.Fprint(h, c.timing+1, action)
	return 20*time.Millisecond + time.Duration(h.Sum64()>>8)%longest
}

func (r agentRun) monitor() int {
	r.p.Sleep(r.c.duration(200*time.Millisecond, r.n.Name, r.rsc, r.action))
	r.update(func() {
		if r.n.vanished[r.rsc] != nil {
			delete(r.n.vanished, r.rsc)
			r.reportFailureLocked()
		}
		if i := r.n.instances[r.rsc]; i != nil && i.mayBeOutdated && r.env[metaPrefix+"interval"] == "0" {
			i.mode, i.mayBeOutdated = r.env["OCF_RESKEY_mode"], false
		}
	})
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
	case i == nil || i.isArriving:
		return ophistory.RCNotRunning
	case i.isPromoted:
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
	r.update(func() { fails = r.beginLocked() })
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
		r.c.switchOff(r.c.node(guestNode))
	}
	if r.update(func() { fails = r.finishLocked() }); fails {
		return ophistory.RCError
	}
	return ophistory.RCOK
}

func (r agentRun) beginLocked() (fails bool) {
	fails = r.c.takeFailureLocked(r.n, r.rsc, r.action)
	if ophistory.Activates(r.action) {
		r.c.checkActivationLocked(r.n, r.rsc)
	}
	switch i := r.n.instances[r.rsc]; {
	case r.agent == webServerAgent && (r.action == oracle.Migrate || r.action == ophistory.Promote):
		return true // the real agent does not implement these
	case r.agent == webServerAgent && r.action == ophistory.Start && i == nil:
		r.startServerLocked()
	case r.action == ophistory.Start && i == nil:
		r.c.setInstanceLocked(r.n, r.rsc, &instance{mode: r.env["OCF_RESKEY_mode"]})
	case r.action == ophistory.Promote && i != nil:
		r.c.setInstanceLocked(r.n, r.rsc, &instance{mode: i.mode, isPromoted: true, mayBeOutdated: i.mayBeOutdated})
	case r.action == ophistory.Promote, (r.action == oracle.Migrate || r.action == "migrate_from") && i == nil:
		return true
	}
	return fails
}

// finishLocked ends an action. A live migration hands the service over at the end of migrate_to, as a hypervisor does. As in
// Pacemaker, it takes the place of a restart for changed parameters.
func (r agentRun) finishLocked() (fails bool) {
	switch i := r.n.instances[r.rsc]; {
	case r.action == ophistory.Demote && i != nil:
		r.c.setInstanceLocked(r.n, r.rsc, &instance{mode: i.mode, mayBeOutdated: i.mayBeOutdated})
	case r.action == ophistory.Stop:
		r.c.setInstanceLocked(r.n, r.rsc, nil)
	case r.action == oracle.Migrate:
		target := r.c.node(r.env[metaPrefix+"migrate_target"])
		if i == nil || !target.IsOn() || r.c.faults.cuts[link(r.n, target)] > 0 {
			return true
		}
		r.c.setInstanceLocked(r.n, r.rsc, nil)
		r.c.setInstanceLocked(target, r.rsc, &instance{mode: r.env["OCF_RESKEY_mode"], isArriving: r.c.lateArrival})
	case ophistory.Activates(r.action) && i != nil:
		i.isArriving = false
	}
	return false
}

// update changes the state of the node's services, unless the agent has been killed.
func (r agentRun) update(f func()) {
	r.c.mu.Lock()
	defer r.c.mu.Unlock()
	if !r.p.Killed() {
		f()
	}
}
