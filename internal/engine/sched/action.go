package sched

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
)

type actionFlags uint16

const (
	optional      actionFlags = 1 << iota // not required
	runnable                              // can be executed
	pseudo                                // ordering point that executes nothing
	migratable                            // part of a live migration, or compatible with one
	alwaysInGraph                         // included in the graph even if optional
	minRunnable                           // runnable once enough of its inputs are runnable
	onDC                                  // executed by the DC, whatever the state of the action's node
	abortMigrate                          // stop of a dangling migration
	visited                               // already visited by probeBeforeRestart
)

// Names of the pseudo-actions that mark the completion of a clone or group action.
const (
	taskNotified = "notified"
	taskRunning  = "running"
	taskStopped  = "stopped"
	taskPromoted = "promoted"
	taskDemoted  = "demoted"
)

// reasonNoQuorum is the reason of an action that no-quorum-policy forbids.
const reasonNoQuorum = "no quorum"

// action is an operation or pseudo-action that the scheduler considers. Most actions turn out to be optional. The graph
// consists of those that are both required and runnable.
type action struct {
	id       int
	rsc      *resource // nil for node and cluster actions
	node     *node
	task     string
	key      string
	interval int64
	flags    actionFlags
	// createdTask and createdNode are the task and node with which the action was created. The fields task and node may
	// change later, but the action's configuration is looked up with the original values.
	createdTask string
	createdNode *node
	meta        option.Values // overrides for the configured meta-attributes; see actionAttributes
	needs       model.Requirement
	reason      string
	dependency  *resource // the other resource that first made the action required or unrunnable, or nil
	priority    int
	before      []*relation // actions that must come first, in order of creation
	after       []*relation
	// For a minRunnable action, minInputs is the number of inputs that must be runnable. runnableInputs is the number
	// that update has counted so far.
	minInputs, runnableInputs int
	inGraph                   bool             // already added to the graph
	inputsMerged              bool             // mergeInputs has run
	resend                    bool             // a running recurring operation has changed; send it again
	flagCache                 []flagCacheEntry // per node; see cachedFlags
	lastScan                  instanceScan     // see updateInstances
}

// relation is one end of an ordering between two actions.
type relation struct {
	action       *action
	flags        orderFlags
	initialFlags orderFlags // flags at creation; link uses them to detect duplicates
}

func (a *action) is(f actionFlags) bool  { return a.flags&f == f }
func (a *action) any(f actionFlags) bool { return a.flags&f != 0 }
func (a *action) set(f actionFlags)      { a.setFlags(a.flags | f) }
func (a *action) clear(f actionFlags)    { a.setFlags(a.flags &^ f) }

func (a *action) setFlags(flags actionFlags) {
	if (flags^a.flags)&(optional|runnable) != 0 { // only these flags affect the flags cached by cloneFlags
		a.rsc.actionChanged()
	}
	a.flags = flags
}

// setNodeIfUnset assigns the action to n if it has no node yet.
func (a *action) setNodeIfUnset(n *node) {
	if a.node == nil && n != nil {
		a.node = n
		a.rsc.actionChanged()
	}
}

// setReason records the reason for the action. An existing reason is kept unless replace is true.
func (a *action) setReason(reason string, replace bool) {
	if a.reason == "" || replace {
		a.reason = reason
	}
}

// mayBeOn reports whether the action is on n. It also returns true if n is nil or the action has no node.
func (a *action) mayBeOn(n *node) bool { return n == nil || a.node == nil || a.node == n }

// actionAttributes returns the instance attributes and meta-attributes of an action: those configured for the
// operation, overridden by a.meta. They are resolved on demand, because most actions never reach the graph.
func (ws *workspace) actionAttributes(a *action) (params, meta option.Values) {
	if a.rsc == nil {
		return nil, a.meta
	}
	r, n, task := a.rsc.Resource, a.createdNode.modelNode(), a.createdTask
	if task == taskNotified {
		task = ophistory.Notify
	}
	op := ws.FindOp(r, task, a.interval, true)
	meta = ws.OpMeta(r, n, a.createdTask, a.interval, op)
	if !model.OnFailAllowed(a.createdTask, a.interval, meta) {
		meta.Remove("on-fail") // ignore a value that is invalid for this operation
	}
	if a.createdTask == graph.DeleteHistory {
		meta.Set("on-fail", "ignore")
	}
	meta.SetAll(a.meta)
	if op != nil {
		params = ws.OpParams(n, op)
	}
	return params, meta
}

func (ab *actionBuilder) pseudoOf(r *resource, task string, isOptional, isRunnable bool) *action {
	a := ab.rscAction(r, task, nil, isOptional)
	a.set(pseudo)
	a.clear(runnable)
	if isRunnable {
		a.set(runnable)
	}
	return a
}

// active reports whether r or any of its descendants is active.
func (r *resource) active() bool {
	if r.Kind != model.Primitive {
		return slices.ContainsFunc(r.Children, (*resource).active)
	}
	return slices.ContainsFunc(r.RunningOn, func(n *node) bool { return n.Online || n.Unclean || !r.Managed })
}

// find returns the newest action of r that matches key, task and n, or nil. An empty key, an empty task or a nil node
// matches every action.
func (r *resource) find(key, task string, n *node) *action {
	for i := len(r.actions) - 1; i >= 0; i-- {
		if a := r.actions[i]; (key == "" || a.key == key) && (task == "" || a.task == task) && (n == nil || a.node == n) {
			return a
		}
	}
	return nil
}

// findAll returns the actions of r with the given key on n, newest first. If n is nil, it returns those on all nodes.
// As a side effect, matching actions that have no node yet are assigned to n.
func (r *resource) findAll(key string, n *node) []*action {
	var out []*action
	for i := len(r.actions) - 1; i >= 0; i-- {
		if a := r.actions[i]; a.key == key && a.mayBeOn(n) {
			a.setNodeIfUnset(n)
			out = append(out, a)
		}
	}
	return out
}

// splitKey extracts the task and the interval from an operation key.
func splitKey(key string) (task string, intervalMS int64, ok bool) {
	i := strings.LastIndexByte(key, '_')
	n, err := strconv.ParseInt(key[i+1:], 10, 64)
	if i <= 0 || err != nil {
		return "", 0, false
	}
	rest := key[:i]
	for _, t := range []string{ophistory.MigrateTo, ophistory.MigrateFrom, graph.ClearFailCount, graph.DeleteHistory} {
		if strings.HasSuffix(rest, "_"+t) {
			return t, n, true
		}
	}
	i = strings.LastIndexByte(rest, '_')
	if i <= 0 {
		return "", 0, false
	}
	if task = rest[i+1:]; task == ophistory.Notify {
		for _, kind := range []string{"confirmed-pre", "confirmed-post", "pre", "post"} {
			if id, is := strings.CutSuffix(rest[:i], "_"+kind); is && id != "" {
				return kind + "_notify", n, true
			}
		}
	}
	return task, n, true
}
