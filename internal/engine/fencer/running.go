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
	byDaemon map[string][]runningAgent
	// reported is the list that the controller got last.
	reported []controller.RunningAgent
	// hasAnnounced is true once this daemon has announced an agent. A member may have missed its end.
	hasAnnounced bool
	// inherited lists the targets of the previous daemon's agents that have not been announced; see InheritAgents.
	inherited []string
}

// inheritedAgentTime is how long an agent of the previous daemon counts as running.
const inheritedAgentTime = time.Second

// InheritAgents names the nodes that the agents of the previous daemon may have cut off from their storage. No DC has their
// results. Each agent is announced once its target is a member, so that the DC checks the target's access when the agent ends.
func (c *Core) InheritAgents(targets []string) { c.agents.inherited = targets }

// announceInheritedAgents announces the previous daemon's agents whose targets are members. Call it when the view has changed.
func (c *Core) announceInheritedAgents() {
	if c.cluster.DC == 0 {
		return
	}
	c.agents.inherited = slices.DeleteFunc(c.agents.inherited, func(target string) bool {
		if !c.named(target).Online {
			return false
		}
		m := agentsMessage{Daemon: c.cfg.ID + "-" + target, Agents: []agentState{{target, fence.Off, inheritedAgentTime.Milliseconds()}}}
		for _, member := range c.members() {
			c.send(Send{To: member.ID, Kind: kindAgents}, m)
		}
		return true
	})
}

// announceAgents sends the list of this node's agents to all members. Call it when the list or the view has changed.
func (c *Core) announceAgents(now time.Time) {
	m := agentsMessage{Daemon: c.cfg.ID}
	for _, j := range c.jobs {
		if j.started && j.takesDown() {
			m.Agents = append(m.Agents, agentState{j.Job.Target, j.Goal, j.endsBy.Sub(now).Milliseconds() + 1})
		}
	}
	if c.agents.hasAnnounced = c.agents.hasAnnounced || len(m.Agents) > 0; !c.agents.hasAnnounced {
		return
	}
	for _, member := range c.members() {
		c.send(Send{To: member.ID, Kind: kindAgents}, m)
	}
}

func (c *Core) handleAgents(now time.Time, from uint32, m agentsMessage) {
	delete(c.agents.byDaemon, m.Daemon)
	for _, a := range m.Agents {
		c.agents.byDaemon[m.Daemon] = append(c.agents.byDaemon[m.Daemon], runningAgent{
			controller.RunningAgent{Target: a.Target, Action: a.Action, Node: c.node(from).Name},
			now.Add(time.Duration(a.RemainingMS) * time.Millisecond)})
	}
	c.reportAgents(now)
}

// reportAgents forgets the agents that have timed out, and informs the controller if the list has changed.
func (c *Core) reportAgents(now time.Time) {
	var list []controller.RunningAgent
	for daemon, agents := range c.agents.byDaemon {
		c.agents.byDaemon[daemon] = slices.DeleteFunc(agents, func(a runningAgent) bool { return !now.Before(a.until) })
		for _, a := range c.agents.byDaemon[daemon] {
			list = append(list, a.RunningAgent)
		}
	}
	maps.DeleteFunc(c.agents.byDaemon, func(_ string, agents []runningAgent) bool { return len(agents) == 0 })
	slices.SortFunc(list, func(a, b controller.RunningAgent) int {
		return cmp.Or(cmp.Compare(a.Target, b.Target), cmp.Compare(a.Node, b.Node), cmp.Compare(a.Action, b.Action))
	})
	if !slices.Equal(list, c.agents.reported) {
		c.agents.reported = list
		c.out = append(c.out, Report{Event: list})
	}
}

// deadlines calls add with the timeout of each agent.
func (r *runningAgents) deadlines(add func(time.Time)) {
	for _, agents := range r.byDaemon {
		for _, a := range agents {
			add(a.until)
		}
	}
}
