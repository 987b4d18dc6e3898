package daemons

import (
	"encoding/json"
	"slices"
	"time"

	"gpcs/internal/history"
	"gpcs/test/internal/causes"
	"gpcs/test/safety/oracle"
)

// injectLocked notes a fault that begins now.
func (c *cluster) injectLocked(f causes.Fault) {
	f.Begun = time.Now()
	c.faults.injected = append(c.faults.injected, f)
}

func (c *cluster) injectLossLocked(n *node) { c.injectLocked(causes.Fault{Nodes: []string{n.Name}}) }

// injectRequestLocked notes that a command fences or kills a node.
func (c *cluster) injectRequestLocked(name string, n *node) {
	c.endFaultLocked(c.beginFaultLocked(oracle.Loss, "pcs "+name+" hits "+n.Name, 0, n))
	c.injectLocked(causes.Fault{Nodes: []string{n.Name}, IsRequested: true})
}

// injectAbsencesLocked notes the members that a starting node cannot see. They are subject to startup fencing.
func (c *cluster) injectAbsencesLocked() {
	for _, n := range c.nodes[:c.members] {
		if !c.isAvailableLocked(n) {
			c.injectLossLocked(n)
		}
	}
}

func (c *cluster) injectFailureLocked(f failure) {
	restartsGuest := f.node.Name == guestNode && len(f.scope(f.onFail).Resources) > 1
	responses := append(c.admin.config.responses(f.rsc), f.onFail)
	evacuates := restartsGuest || slices.Contains(responses, "standby") || f.onFail == "fence"
	c.injectLocked(causes.Fault{Resource: f.rsc, Operation: f.action, Node: f.node.Name, Evacuates: evacuates})
}

// noteRecoveryLocked notes that the faults so far explain no later event.
func (c *cluster) noteRecoveryLocked() {
	for i, f := range c.faults.injected {
		if f.Recovered.IsZero() {
			c.faults.injected[i].Recovered = time.Now()
		}
	}
}

// dependentsLocked lists, by resource, the resources that have been linked to it at any time.
func (c *cluster) dependentsLocked() map[string][]string {
	var resources []oracle.Resource
	for _, e := range c.events {
		resources = append(resources, e.Resources...)
	}
	dependents := map[string][]string{}
	for name := range c.agents.resources {
		dependents[name] = linked(resources, name)
	}
	if c.guest {
		dependents["vm"] = append(dependents["vm"], append(dependents["solo"], guestNode)...)
	}
	return dependents
}

// judgeCauses compares the causes in the cluster's history with the injected faults.
func (c *cluster) judgeCauses() causes.Tally {
	text, _ := c.pcs(c.liveMember(), "history --output-format=json")
	var h history.History
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		c.violate("no history: %s", text)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.noteRecoveryLocked()
	dependents := c.dependentsLocked()
	mayStop := func(_, rsc string) bool {
		return slices.ContainsFunc(c.admin.scopes, func(s oracle.Scope) bool {
			return s.Everything || len(s.Nodes) > 0 || slices.ContainsFunc(s.Resources, func(r string) bool { return slices.Contains(dependents[r], rsc) })
		})
	}
	tally := causes.Truth{Faults: c.faults.injected, Connections: []string{remoteNode, guestNode}, Dependents: dependents, MayStop: mayStop}.Judge(&h)
	if len(tally.Wrong) > 0 {
		c.note("* pcs history\n%s", text)
		c.breachLocked(wrongCause, "%s", tally.Wrong[0])
	}
	return tally
}
