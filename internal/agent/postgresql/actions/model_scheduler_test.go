package actions

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
)

// This file models the scheduler and the executor.

type scheduler struct {
	// preferred is the target of a switchover. The next transition promotes it, whatever its score.
	preferred *node
	// isReckless makes some transitions ignore the scores, lose a notification, or end early.
	isReckless bool
	// isHeldBack keeps the scheduler from promoting any node.
	isHeldBack bool
	hasFenced  bool
	isIdle     bool
	failures   int
}

type role int

const (
	stopped role = iota
	unpromoted
	promoted
)

// resource is the state of a node's instance.
type resource struct {
	role        role
	hasFailed   bool
	bannedUntil time.Time
	action      *process // the current or last one
}

// transition lists the nodes for each operation.
type transition map[string][]*node

var actionTimeoutsMS = map[string]string{"promote": "600000", "demote": "120000", "stop": "120000"}

func isStarted(n *node) bool { return n.isMember && n.role != stopped }
func (n *node) score() int   { return model.ParseScore(n.attributes["master-"+resourceID]) }

// execute runs an action in its own process, after the node's current action.
func (p *process) execute(action string, meta map[string]string) {
	w, n := p.w, p.node
	for n.action.isAlive() {
		p.join(n.action)
	}
	if action == "monitor" && (n.role == stopped || n.hasFailed) {
		return
	}
	const param, metaParam = "OCF_RESKEY_", "OCF_RESKEY_CRM_meta_"
	environ := map[string]string{"OCF_RESOURCE_INSTANCE": resourceID, param + "replication_password": w.password,
		param + "synchronous": string(w.mode), param + "max_loss": w.maxLoss, metaParam + "on_node": n.name,
		metaParam + "notify": "true", metaParam + "promoted_max": "1", metaParam + "timeout": actionTimeoutsMS[action]}
	if w.witness.isTurnedOff {
		environ[param+postgresql.WitnessParameter] = "false"
	}
	for name, value := range meta {
		environ[metaParam+name] = value
	}
	n.action = p
	code, wasServing := errGeneric, n.role == promoted && !n.hasFailed && n.server.isAccepting()
	agent := w.startProcess(n, p.name, func(agent *process) { code = agent.runAgent(action, environ) })
	p.join(agent)
	if action == "demote" && wasServing && code == success && !agent.wasDisturbed && n.data.checkpoint == len(n.data.log)-1 &&
		n.data.state != "in production" {
		w.floor = n.data.end() // a clean stop
	}
	w.applyResult(n, action, code)
}

func (w *world) applyResult(n *node, action string, code int) {
	want := success
	switch action {
	case "notify":
		return
	case "start", "demote":
		n.role = unpromoted
	case "promote":
		n.role = promoted
	case "stop":
		n.role, n.hasFailed = stopped, false
	case "monitor":
		if n.role == promoted {
			want = runningPromoted
		}
	}
	if code == want {
		return
	}
	w.logf("%s %s: FAILED with %d", n.name, action, code)
	w.failures++
	switch n.hasFailed = true; {
	case code == failedPromoted:
		n.role = promoted
	case action == "start":
		n.bannedUntil = time.Now().Add(10 * time.Second)
	case action == "stop":
		w.powerOff(n, time.Second)
	}
}

func (w *world) runMonitors(p *process) {
	for {
		interval := 3 * time.Second
		if p.node.role == promoted {
			interval = 2 * time.Second
		}
		p.sleep(interval - w.upTo(interval/4))
		if !p.w.isInMaintenance || p.node.role == promoted {
			p.executeOn([]*node{p.node}, "monitor", map[string]string{"interval": "3000"})
		}
	}
}

// executeOn runs an action on several nodes at once. It waits until each has finished or has been lost.
func (p *process) executeOn(nodes []*node, action string, meta map[string]string) {
	name := action
	if action == "notify" {
		name = meta["notify_type"] + "-" + meta["notify_operation"]
	}
	var running []*process
	for _, n := range nodes {
		if n == p.node || !n.isPartitioned {
			running = append(running, p.w.startProcess(n, name, func(q *process) { q.execute(action, meta) }))
		}
	}
	for _, q := range running {
		select {
		case <-q.ctx.Done():
		case <-q.node.pauses:
		}
		p.yield()
	}
}

func (w *world) runScheduler(p *process) {
	for {
		p.sleep(w.upTo(400 * time.Millisecond))
		w.isIdle = false
		if w.isInMaintenance {
			continue
		}
		if w.find(isSilent) != nil || w.hasQuorum() && w.find(awaitsFencing) != nil {
			continue
		}
		t := w.plan()
		if w.hasFenced {
			w.hasFenced = false
			p.notify("post", "stop", map[string]string{})
		}
		w.isIdle = len(t) == 0
		p.runTransition(t)
	}
}

func (w *world) plan() transition {
	t := transition{}
	var candidates []*node
	for _, n := range w.nodesThat(isMember) {
		isWanted := w.hasQuorum() && time.Now().After(n.bannedUntil)
		if n.role != stopped && (n.hasFailed || !isWanted) {
			t["stop"] = append(t["stop"], n)
		}
		if isWanted && (n.role == stopped || n.hasFailed) {
			t["start"] = append(t["start"], n)
		}
		if isWanted {
			candidates = append(candidates, n)
		}
	}
	chosen := w.choosePrimary(candidates)
	for _, n := range w.nodesThat(isMember) {
		if n.role == promoted && (n != chosen || n.hasFailed) {
			t["demote"] = append(t["demote"], n)
		}
		if n == chosen && (n.role != promoted || n.hasFailed) {
			t["promote"] = []*node{n}
		}
	}
	return t
}

// choosePrimary breaks a tie in the same way each time, as the real scheduler does.
func (w *world) choosePrimary(candidates []*node) (chosen *node) {
	if w.isHeldBack {
		return nil
	}
	preferred := w.preferred
	if w.preferred = nil; slices.Contains(candidates, preferred) {
		return preferred
	}
	for _, n := range candidates {
		if n.role == promoted && !n.hasFailed && n.score() > 0 {
			return n
		}
		if n.score() > 0 && (chosen == nil || n.score() > chosen.score()) {
			chosen = n
		}
	}
	if w.isReckless && len(candidates) > 0 && (chosen != nil && w.oneIn(2) || w.oneIn(20)) {
		return pick(w, candidates)
	}
	return chosen
}

func (p *process) runTransition(t transition) {
	w := p.w
	meta, ring, failures := map[string]string{}, w.ring, w.failures
	for operation, nodes := range t {
		for _, n := range nodes {
			meta["notify_"+operation+"_uname"] += n.name + " "
		}
	}
	isAborted := func() bool { return w.ring != ring || w.find(isSilent) != nil || w.isReckless && w.oneIn(12) }
	for _, operation := range []string{"demote", "stop", "start", "promote"} {
		if len(t[operation]) == 0 {
			continue
		}
		if p.notify("pre", operation, meta); isAborted() {
			return
		}
		p.executeOn(t[operation], operation, meta)
		if p.notify("post", operation, meta); isAborted() || w.failures != failures {
			return
		}
	}
}

func (p *process) notify(kind, operation string, meta map[string]string) {
	w := p.w
	meta = maps.Clone(meta)
	meta["notify_type"], meta["notify_operation"] = kind, operation
	p.executeOn(w.nodesThat(func(n *node) bool { return isStarted(n) && !(w.isReckless && w.oneIn(20)) }), "notify", meta)
}
