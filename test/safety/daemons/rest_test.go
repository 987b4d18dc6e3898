package daemons

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/test/safety/oracle"
)

// quietTime is how long the agents must be idle before the cluster counts as at rest. Each monitor has run by then.
const quietTime = monitorInterval + time.Second

// settle waits until all steps have ended and the cluster is at rest, and ends the period. It runs no command that changes the
// cluster. It returns false if the cluster has not come to rest in time.
func (c *cluster) settle() bool {
	for hasFired := true; hasFired; hasFired = c.fireArmed() {
		if !c.awaitRest() {
			return false
		}
	}
	var members []*node
	isComplete, isQuorate := false, false
	c.locked(func() {
		members, isQuorate = c.runningMembersLocked(), c.isSurelyQuorateLocked()
		isComplete = len(members) == len(c.admin.members)
	})
	if isQuorate {
		for _, line := range c.checkStatus(members[0]) {
			c.emit(oracle.Event{Kind: oracle.Report, Name: line})
		}
	}
	if isComplete {
		c.judgeChanges(storedConfiguration(members[0]), members)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.note("== at rest")
	c.describeConfigLocked(true)
	c.emitLocked(oracle.Event{Kind: oracle.Rest})
	if !isQuorate { // any recovery may be pending
		c.explainLocked("the lack of quorum", c.quorumLossLocked())
	}
	if c.isProtected && !c.witness.IsOn() { // any further fault overlaps with this one
		c.endFaultLocked(c.beginFaultLocked(oracle.Impairment, "the witness is still off", 0))
	}
	for _, n := range members {
		n.hasSeenAll, n.isJoining = n.hasSeenAll || isComplete, false
	}
	if isComplete {
		c.noteRecoveryLocked()
	}
	c.faults.touched, c.schedule.alerts, c.schedule.restedAt = nil, nil, time.Now()
	return true
}

func (c *cluster) awaitRest() bool {
	for last := ""; ; time.Sleep(time.Second) {
		var isWaiting, isBusy bool
		c.locked(func() {
			if isWaiting = c.schedule.inProgress > 0 || time.Now().Before(c.admin.deadline); isWaiting {
				c.emitLocked(oracle.Event{Kind: oracle.Cause, Name: "a step in progress"})
			}
			isBusy = c.agents.running > 0 || time.Since(c.agents.lastChange) < quietTime
		})
		problem := "agents keep running"
		if isWaiting {
			continue
		} else if !isBusy {
			if problem = c.unrest(); problem == "" {
				return true
			}
		}
		if problem != last {
			c.note("== not at rest: %s", problem)
		}
		last = problem
		isOverdue := false
		c.locked(func() {
			c.emitLocked(oracle.Event{Kind: oracle.Unrest, Name: problem})
			isOverdue = slices.ContainsFunc(c.violations, func(v oracle.Violation) bool { return v.Rule == oracle.NoRecovery })
		})
		if isOverdue {
			status, _ := c.pcs(c.liveMember(), "status --full")
			c.note("* pcs status --full\n%s", status)
			return false
		}
	}
}

// unrest says why a cluster whose agents are idle is not at rest, or returns "".
func (c *cluster) unrest() (problem string) {
	for _, n := range c.nodes[:c.members] {
		if problem = c.resolveServices(n); problem != "" {
			return problem
		}
	}
	var members []*node
	var since time.Time
	isQuorate := false
	if c.locked(func() {
		members, isQuorate, since = c.runningMembersLocked(), c.isSurelyQuorateLocked(), c.agents.lastChange
	}); len(members) == 0 {
		return ""
	}
	for _, n := range members {
		state, err := c.state(n.Name)
		online := 0
		for _, m := range state.View.Members {
			if m.Online {
				online++
			}
			if m.Online && c.isGone(m.Name) {
				return fmt.Sprintf("%s has not noticed the loss of %s", n.Name, m.Name)
			}
		}
		if err != nil || state.View.DC == 0 || online < len(members) || isQuorate && !state.View.Quorate {
			return fmt.Sprintf("%s has not joined the other members with quorum", n.Name)
		}
	}
	config := storedConfiguration(members[0])
	c.locked(func() {
		if c.observeConfigLocked(config); isQuorate {
			problem = c.deviationLocked(config)
		}
		if problem == "" && len(members) == len(c.admin.members) {
			problem = c.leftoverLocked(config)
		}
	})
	if problem != "" || !isQuorate {
		return problem
	}
	if output, ok := c.pcs(members[0], "status wait 2"); !ok {
		return "the cluster is not idle: " + output
	}
	if c.locked(func() { isQuorate = since == c.agents.lastChange }); !isQuorate {
		return "agents keep running"
	}
	return ""
}

// isGone reports whether a member is off, or has no membership of its own.
func (c *cluster) isGone(name string) bool {
	if !slices.Contains(c.hostNames(), name) {
		return false
	} else if !c.node(name).IsOn() {
		return true
	}
	state, err := c.state(name)
	return err == nil && state.View.DC == 0
}

// resolveServices asks a member whether its cluster services run, if a command has failed. A node that was fenced by storage may
// also wait for its reboot, as in Pacemaker.
func (c *cluster) resolveServices(n *node) (problem string) {
	var intent services
	var isCutOff bool
	if c.locked(func() {
		if intent, isCutOff = n.services, n.isCutOff; n.mayStop && intent == running {
			intent = uncertain
		}
	}); !n.IsOn() || intent == stopped || intent == running && !isCutOff {
		return ""
	}
	state, err := c.state(n.Name)
	status, _ := c.pcs(n, "status")
	c.mu.Lock()
	defer c.mu.Unlock()
	n.isShuttingDown = strings.Contains(status, "Pacemaker daemons are shutting down")
	switch {
	case err != nil || state.Starting:
		return n.Name + " is starting"
	case strings.Contains(status, "Restart this machine"), intent == uncertain && !state.Running:
		c.markStoppedLocked(n)
		c.emitLocked(oracle.Event{Kind: oracle.Leave, Node: n.Name})
	case n.services == uncertain:
		n.services = running
		c.emitLocked(oracle.Event{Kind: oracle.Join, Node: n.Name})
	case isCutOff && c.isSurelyQuorateLocked() && !c.admin.config.isInMaintenance(n) && !c.admin.config.isInStandby(n):
		return n.Name + " is a member without storage"
	}
	return ""
}

// checkStatus compares the status on a node with the agents' state, and returns the parts of it that a restart must not change.
func (c *cluster) checkStatus(n *node) (summary []string) {
	text, _ := c.pcs(n, "status xml")
	status, err := cib.ParseElement([]byte(text))
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		c.breachLocked(wrongStatus, "no status on %s: %s", n.Name, text)
		return nil
	}
	shown, actual := c.shownInstancesLocked(status.SelectElement("resources")), c.actualInstancesLocked()
	if !slices.Equal(shown, actual) {
		c.breachLocked(wrongStatus, "%s shows %q, but the agents run %q", n.Name, shown, actual)
	}
	walk(status, func(e *cib.Element) {
		value := func(name string) string { return e.SelectAttrValue(name, "") }
		switch {
		case e.Tag == "node" && value("online") != "":
			summary = append(summary, fmt.Sprintf("%s online=%s standby=%s", value("name"), value("online"), value("standby")))
		case e.Tag == "failure":
			summary = append(summary, fmt.Sprintf("failure of %s on %s", value("op_key"), value("node")))
		case e.Tag == "resource_history" && value("fail-count") != "":
			summary = append(summary, fmt.Sprintf("fail count of %s is %s", value("id"), value("fail-count")))
		}
	})
	return summary
}

// isVisibleLocked reports whether the cluster can know the state of a resource on a node. It cannot if the node is absent or
// fenced, if no agent has seen the resource end, or if an operation of it has failed there. A failed migration
// concerns both nodes.
func (c *cluster) isVisibleLocked(n *node, rsc string) bool {
	hasFailed := slices.ContainsFunc(c.agents.failures, func(f failure) bool {
		return f.rsc == rsc && (f.node == n || strings.HasPrefix(f.action, "migrate"))
	})
	return c.isAvailableLocked(n) && n.vanished[rsc] == nil && !hasFailed
}

func (c *cluster) shownInstancesLocked(resources *cib.Element) (shown []string) {
	if resources == nil { // the cluster has none
		return nil
	}
	walk(resources, func(e *cib.Element) {
		agent := e.SelectAttrValue("resource_agent", "")
		isSimulated := strings.HasPrefix(agent, "ocf:sim:") || cib.ID(e) == siteServerResource || isVirtualIP(cib.ID(e))
		if e.Tag != "resource" || !isSimulated {
			return
		}
		for _, on := range e.SelectElements("node") {
			if c.isVisibleLocked(c.node(cib.Name(on)), cib.ID(e)) {
				shown = append(shown, describeInstance(cib.ID(e), e.SelectAttrValue("role", "") == "Promoted", cib.Name(on)))
			}
		}
	})
	slices.Sort(shown)
	return shown
}

func (c *cluster) actualInstancesLocked() (actual []string) {
	for _, n := range c.nodes {
		for rsc, i := range n.instances {
			if c.isVisibleLocked(n, rsc) {
				actual = append(actual, describeInstance(rsc, i.isPromoted, n.Name))
			}
		}
	}
	slices.Sort(actual)
	return actual
}

func describeInstance(rsc string, isPromoted bool, node string) string {
	if isPromoted {
		rsc = oracle.Promoted(rsc)
	}
	return rsc + " on " + node
}
