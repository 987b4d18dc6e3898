package daemons

import (
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/safety/oracle"
)

// agentState is what the agents of all nodes have seen. cluster.mu guards it.
type agentState struct {
	calls      []call    // see scenario.takeCalls
	running    int       // the number of calls in progress
	lastChange time.Time // when an agent last did something other than a monitor, or a node's state last changed
	// failures lists the failures that agents have reported and that the cluster may still remember.
	failures []failure
	// resources holds the last description that the oracle has got of each resource.
	resources map[string]oracle.Resource
}

// failure is a failed operation.
type failure struct {
	node                *node
	rsc, action, onFail string
	at                  time.Time
}

// scope returns what the failure explains, if the response to it is onFail.
func (f failure) scope(onFail string) oracle.Scope {
	scope := oracle.Scope{Resources: []string{f.rsc}}
	switch fences := onFail == "fence" || onFail == "" && f.action == ophistory.Stop; {
	case fences && f.node.Name == guestNode:
		scope.Resources = append(scope.Resources, "vm")
	case fences:
		scope.Fenced = []string{f.node.Name}
	case onFail == "standby":
		scope.Nodes = []string{f.node.Name}
	}
	return scope
}

// record notes that a call has begun, and returns the function that notes its end.
func (c *cluster) record(what call) (end func()) {
	step := func(by int, verb string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.note("%s %s", what, verb)
		if c.agents.running, c.agents.lastChange = c.agents.running+by, time.Now(); by > 0 {
			c.agents.calls = append(c.agents.calls, what)
		}
		c.triggerLocked(what, by < 0)
	}
	step(1, "begins")
	return func() { step(-1, "ends") }
}

// reportCallLocked tells the oracle that an action begins. The agent may see a resource before the test has read it from the CIB.
func (r agentRun) reportCallLocked() {
	r.c.observeAddressesLocked(r.n)
	described, isKnown := r.c.agents.resources[r.rsc]
	if isClone := r.env[metaPrefix+"clone_max"] != ""; !isKnown || isClone && described.IsExclusive {
		described.Name, described.IsExclusive = r.rsc, !isClone
		r.c.describeLocked(described, oracle.Resource{Name: oracle.Promoted(r.rsc), IsExclusive: true})
	}
	action, detail, _ := strings.Cut(r.describe(), " ")
	e := oracle.Event{Kind: oracle.Call, Node: r.n.Name, Resource: r.rsc, Name: action, Detail: detail}
	if action == ophistory.Promote || action == ophistory.Demote {
		e.Resource = oracle.Promoted(r.rsc)
	}
	r.c.emitLocked(e)
	if r.action != ophistory.Notify && r.n.vanished[r.rsc] != nil { // the cluster acts on the instance, and thus learns its state
		delete(r.n.vanished, r.rsc)
		r.c.explainLocked("the end of "+r.rsc, oracle.Scope{Resources: []string{r.rsc}})
	}
}

func (r agentRun) reportFailureLocked() {
	f := failure{r.n, r.rsc, r.action, r.env[metaPrefix+"on_fail"], time.Now()}
	r.c.agents.failures, r.c.agents.lastChange = append(r.c.agents.failures, f), time.Now()
	r.c.injectFailureLocked(f)
	r.c.explainLocked("the failed "+r.action+" of "+r.rsc, f.scope(f.onFail))
	r.c.explainFailuresLocked(r.rsc) // a probe has no on-fail of its own
}

func (c *cluster) describeLocked(resources ...oracle.Resource) {
	if c.agents.resources == nil {
		c.agents.resources = map[string]oracle.Resource{}
	}
	for _, r := range resources {
		c.agents.resources[r.Name] = r
	}
	c.emitLocked(oracle.Event{Kind: oracle.Config, Resources: resources})
}

// setInstanceLocked changes the state of a service. nil ends it.
func (c *cluster) setInstanceLocked(n *node, rsc string, i *instance) {
	delete(n.vanished, rsc)
	if old := n.instances[rsc]; i == nil && old != nil && old.server != nil {
		old.server.Terminate()
	}
	if n.instances[rsc] = i; i == nil {
		delete(n.instances, rsc)
	}
	kinds := map[bool]oracle.Kind{true: oracle.Active, false: oracle.Inactive}
	c.emitLocked(oracle.Event{Kind: kinds[i != nil], Node: n.Name, Resource: rsc})
	c.emitLocked(oracle.Event{Kind: kinds[i != nil && i.isPromoted], Node: n.Name, Resource: oracle.Promoted(rsc)})
}

// observeAddressesLocked reports each change of a virtual IP as a call, because the daemon runs no agent for it. A stop
// looks the same as a withdrawal.
func (c *cluster) observeAddressesLocked(n *node) {
	for _, rsc := range slices.Sorted(maps.Keys(virtualIPs)) {
		switch has, had := slices.Contains(n.VirtualIPs(), virtualIPs[rsc]), n.instances[rsc] != nil; {
		case has && !had:
			c.note("%s %s %s", n.Name, rsc, oracle.Start)
			c.emitLocked(oracle.Event{Kind: oracle.Call, Node: n.Name, Resource: rsc, Name: oracle.Start})
			c.setInstanceLocked(n, rsc, &instance{})
			c.agents.lastChange = time.Now()
		case had && !has:
			c.withdrawLocked(n, rsc)
		}
	}
}

// withdrawLocked reports that a daemon has ended a resource without its agent.
func (c *cluster) withdrawLocked(n *node, rsc string) {
	c.note("%s %s %s", n.Name, rsc, oracle.Withdraw)
	if c.admin.isConfirmed && n.IsOn() && !n.isCutOff && !c.admin.config.manages(rsc, n) {
		c.breachLocked(dropsAddress, "%s has removed or killed the unmanaged resource %s", n.Name, rsc)
	}
	c.emitLocked(oracle.Event{Kind: oracle.Call, Node: n.Name, Resource: rsc, Name: oracle.Withdraw})
	c.setInstanceLocked(n, rsc, nil)
	c.agents.lastChange = time.Now()
}

// checkActivationLocked checks that a node on which a start or a promotion begins may run resources.
func (c *cluster) checkActivationLocked(n *node, rsc string) {
	if n.services == stopped {
		c.breachLocked(startsOutside, "%s is activated on %s, whose cluster services are stopped", rsc, n.Name)
	}
	needsPeer := len(c.admin.members) > 2 || c.isProtected
	if silence := time.Since(n.isolatedAt); needsPeer && !n.isolatedAt.IsZero() && silence > c.tolerance() {
		c.breachLocked(startsOutside, "%s is activated on %s, which has been isolated for %v", rsc, n.Name, silence)
	}
}
