package history

import (
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// A machine can reboot faster than the others notice its silence. It then only rejoins, as after a restart of gpcsd, and no
// operation fails. The probes that follow reveal the difference.

// noteRejoined remembers the resources that were being monitored on a member whose daemon has been replaced.
func (r *Recorder) noteRejoined(doc *cib.Document, node, view string) {
	state := cib.NodeStateByName(doc, node)
	if state == nil {
		return
	}
	if r.expected == nil {
		r.expected = map[historyKey]string{}
	}
	for _, history := range cib.Histories(state) {
		if !cib.Stopped(history) && cib.AgentClass(history) != "stonith" && isMonitoredAndIdle(history) {
			r.expected[historyKey{cib.ID(state), cib.ID(history)}] = view
		}
	}
}

// isMonitoredAndIdle reports whether a resource has a monitor that finds it working, and no failed or pending operation. The
// connection to a remote node ends with its daemon, and does not count.
func isMonitoredAndIdle(history *cib.Element) bool {
	isMonitored := false
	for _, e := range cib.Operations(history) {
		h := cib.ReadEntry(e)
		if !isExpected(h) && !(h.Probe() && h.ExecStatus == cib.ExecDone) {
			return false
		}
		isMonitored = isMonitored || h.IntervalMS > 0 && h.ExitStatus != ophistory.RCNotRunning
	}
	return isMonitored && cib.Value(history, "type") != "remote"
}

// vanishedIn returns the view in which a node has rejoined without a resource, or "" if the new entry h does not show that.
func (r *Recorder) vanishedIn(p historyKey, h *cib.HistoryEntry) string {
	if h.ExecStatus == cib.ExecPending || h.Task == ophistory.Notify {
		return ""
	}
	view := r.expected[p]
	if delete(r.expected, p); !h.Probe() || h.ExecStatus != cib.ExecDone || h.ExitStatus != ophistory.RCNotRunning {
		return ""
	}
	return view
}

// forgetExpected forgets the resources of a node that has left the membership. Its loss explains their absence.
func (r *Recorder) forgetExpected(nodeID string) {
	for p := range r.expected {
		if p.node == nodeID {
			delete(r.expected, p)
		}
	}
}

// rebootedNodes returns the nodes that have rejoined in a view of the group without their resources.
func (s *EventGroup) rebootedNodes(view *Record) (nodes []string) {
	s.each(func(r *Record) {
		if r.Kind == Action && r.Result != nil && r.Vanished && slices.Contains(r.Cause, view.ID) && !slices.Contains(nodes, r.Node) {
			nodes = append(nodes, r.Node)
		}
	})
	return nodes
}

// rebootText describes nodes that have rejoined without their resources.
func rebootText(nodes ...string) string {
	return report.JoinAnd(nodes) + " restarted without leaving the cluster, and then lacked resources that it had been running"
}
