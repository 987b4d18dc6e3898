package simulate

import (
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// result is the result of a simulated action or of an injected operation.
type result struct {
	name, task, node string // name is the resource's ID in the history
	agent            Agent
	interval         int64 // milliseconds
	rc, expected     int
	reason           string        // exit reason, recorded only for a failure
	action           *graph.Action // nil for an injected operation, whose parameters are unknown
}

// resultOf returns the expected result of an action.
func resultOf(a *graph.Action, name string, interval int64) result {
	expected, _ := strconv.Atoi(a.Attr("CRM_meta_op_target_rc")) // 0 if not set
	done := result{name: name, task: a.Operation, node: a.Node, agent: Agent{a.Rsc.Class, a.Rsc.Provider, a.Rsc.Type},
		interval: interval, rc: expected, expected: expected, reason: "User-injected result", action: a}
	if done.task == ophistory.ReloadAgent || done.task == "reload" {
		done.task = ophistory.Start // a reloaded resource is running
	}
	return done
}

// entryIDs returns the operation key of a result, and the IDs of the history entries that record it.
func (e result) entryIDs() (key string, ids []string) {
	key = ophistory.OpKey(e.name, e.task, e.interval)
	last, failure := e.name+"_last_0", e.name+"_last_failure_0"
	switch {
	case e.task == ophistory.Notify && e.action != nil:
		key = e.name + "_" + e.action.Attr("CRM_meta_notify_type") + "_notify_" + e.action.Attr("CRM_meta_notify_operation") + "_0"
	case e.task == ophistory.MigrateTo, e.task == ophistory.MigrateFrom:
	case e.rc != e.expected && e.interval == 0:
		return key, []string{last, failure}
	case e.rc != e.expected:
		return key, []string{failure}
	case e.interval == 0:
		return key, []string{last}
	}
	return key, []string{key}
}

// write records a result in the history of a node. It updates older entries with the same IDs, which keep the
// attributes that the result lacks.
func (r *runner) write(state *cib.Element, e result) {
	lrm := onlyChild(state, "lrm", cib.ID(state))
	rsc := r.history(ensureChild(lrm, "lrm_resources", ""), e.name)
	if rsc == nil {
		return // the history is ambiguous, so drop the result, as crm_simulate does
	}
	e.agent.setMissingAttrs(rsc)
	key, ids := e.entryIDs()
	h := cib.HistoryEntry{Key: key, Task: e.task, Node: e.node, CallID: nextCall(rsc), ExitStatus: e.rc, IntervalMS: e.interval, LastChange: r.now}
	h.TransitionKey = fakeTransitionKey(h.CallID, e.expected)
	if e.rc != e.expected {
		h.ExitReason = e.reason
	}
	for _, h.ID = range ids {
		entry := ensureChild(rsc, "lrm_rsc_op", h.ID)
		h.Write(entry, origin, "")
		if e.action == nil {
			continue
		}
		entry.CreateAttr("op-digest", digest.Operation(e.action.Attrs, e.interval))
		renewDigest(entry, "op-force-restart", "op-restart-digest", digest.Restart, e.action.Attrs)
		renewDigest(entry, "op-secure-params", "op-secure-digest", digest.Secure, e.action.Attrs)
		for _, end := range []string{"migrate_source", "migrate_target"} {
			if v := e.action.Attr("CRM_meta_" + end); v != "" {
				entry.CreateAttr(end, v)
			}
		}
	}
}

// renewDigest recomputes a digest that an entry has from a real operation. namesAttr is the attribute that lists the parameters for sum.
func renewDigest(entry *cib.Element, namesAttr, digestAttr string, sum func([]value.Attr, []string) string, params []value.Attr) {
	if entry.SelectAttr(digestAttr) != nil {
		entry.CreateAttr(digestAttr, sum(params, digest.ParseNames(cib.Value(entry, namesAttr))))
	}
}
