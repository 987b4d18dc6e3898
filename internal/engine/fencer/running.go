package fencer

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// A fence agent can outlast the plan that started it, and the DC that ran the plan. Each member therefore tells all
// others which agents it is running, so that any later DC starts nothing on their targets. An agent counts until its
// member reports the end, or until its timeout. A device may still execute the request of an agent that was lost with
// its member or its daemon.

// agentsMessage lists the agents of one daemon that may take a node down.
type agentsMessage struct {
	Daemon string       `json:"daemon"` // Config.ID of the sender
	Agents []agentState `json:"agents"`
}

type agentState struct {
	Target      string `json:"target"`
	Action      string `json:"action"`
	RemainingMS int64  `json:"remaining_ms"` // time until the agent's timeout
}

// runningAgent is an agent that a daemon has announced.
type runningAgent struct {
	controller.RunningAgent
	until time.Time
}

// runningAgents holds the agents of all daemons, including this one.
type runningAgents struct {
	// byDaemon holds the latest announcement of each daemon, by agentsMessage.Daemon. handleAgents replaces an entry,
	// and reportAgents removes the agents that have timed out.
	byDaemon map[string][]runningAgent
	// reported is the list that the controller got last.
	reported []controller.RunningAgent
	// hasAnnounced is true once this daemon has announced an agent. From then on, it also announces an empty list,
	// because a member may have missed the end of that agent.
	hasAnnounced bool
	// inherited lists the targets of the previous daemon's agents that have not been announced; see InheritAgents.
	inherited []string
}

// inheritedAgentTime is how long an agent of the previous daemon counts as running.
const inheritedAgentTime = time.Second

// InheritAgents names the nodes that the agents of the previous daemon may have cut off from their storage. No DC has
// their results. Each agent is announced once its target is a member, so that the DC checks the target's access when
// the agent ends.
func (c *Core) InheritAgents(targets []string) { c.agents.inherited = targets }

// announceInheritedAgents announces the previous daemon's agents whose targets are members. Call it when the view has
// changed.
func (c *Core) announceInheritedAgents() {
	if c.isViewForming() {
		return
	}
	var unannounced []string
	for _, target := range c.agents.inherited {
		if !c.nodeByName(target).Online {
			unannounced = append(unannounced, target)
			continue
		}
		agent := agentState{Target: target, Action: fence.Off, RemainingMS: inheritedAgentTime.Milliseconds()}
		// With this daemon's own ID, the announcement would replace that of its running agents.
		c.sendToMembers(kindAgents, agentsMessage{Daemon: c.cfg.ID + "-" + target, Agents: []agentState{agent}})
	}
	c.agents.inherited = unannounced
}

// announceAgents sends the list of this node's agents to all members. Call it when the list or the view has changed.
func (c *Core) announceAgents(now time.Time) {
	m := agentsMessage{Daemon: c.cfg.ID}
	for _, j := range c.jobs {
		if j.started && j.takesDown() {
			remainingMS := j.endsBy.Sub(now).Milliseconds() + 1 // rounded up
			m.Agents = append(m.Agents, agentState{Target: j.Job.Target, Action: j.Goal, RemainingMS: remainingMS})
			c.agents.hasAnnounced = true
		}
	}
	if c.agents.hasAnnounced {
		c.sendToMembers(kindAgents, m)
	}
}

// handleAgents replaces the agents of one daemon with those that it has announced.
func (c *Core) handleAgents(now time.Time, from uint32, m agentsMessage) {
	var agents []runningAgent
	for _, a := range m.Agents {
		agents = append(agents, runningAgent{
			RunningAgent: controller.RunningAgent{Target: a.Target, Action: a.Action, Node: c.nodeByID(from).Name},
			until:        now.Add(milliseconds(a.RemainingMS)),
		})
	}
	c.agents.byDaemon[m.Daemon] = agents
	c.reportAgents(now)
}

// reportAgents forgets the agents that have timed out, and informs the controller if the list has changed.
func (c *Core) reportAgents(now time.Time) {
	c.agents.forgetTimedOut(now)
	if list := c.agents.sorted(); !slices.Equal(list, c.agents.reported) {
		c.agents.reported = list
		c.out = append(c.out, Report{Event: list})
	}
}

func (r *runningAgents) forgetTimedOut(now time.Time) {
	for daemon, agents := range r.byDaemon {
		r.byDaemon[daemon] = slices.DeleteFunc(agents, func(a runningAgent) bool { return !now.Before(a.until) })
	}
	maps.DeleteFunc(r.byDaemon, func(_ string, agents []runningAgent) bool { return len(agents) == 0 })
}

// sorted returns the agents of all daemons, in an order that does not depend on the map.
func (r *runningAgents) sorted() (list []controller.RunningAgent) {
	for _, agents := range r.byDaemon {
		for _, a := range agents {
			list = append(list, a.RunningAgent)
		}
	}
	slices.SortFunc(list, func(a, b controller.RunningAgent) int {
		return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Action, b.Action))
	})
	return list
}

// nextTimeout returns when the first agent times out, or the zero time if none is running.
func (r *runningAgents) nextTimeout() (at time.Time) {
	for _, agents := range r.byDaemon {
		for _, a := range agents {
			at = earliest(at, a.until)
		}
	}
	return at
}
