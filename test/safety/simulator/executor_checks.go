package simulator

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
)

// checkRun checks that the core runs one operation of a resource at a time, and begins no start or promotion without a lease.
func (e *executor) checkRun(r lrm.Run) {
	for _, other := range e.running {
		if other.Op.Rsc.ID == r.Op.Rsc.ID && !e.aborted[other.ID] {
			e.h.w.fail("%s begins %s while %s is running", e.h.name, r.Op.Key(), other.Op.Key())
		}
	}
	if op := r.Op.Operation; (op == ophistory.Start || op == ophistory.Promote) && !r.Adopt && !e.h.mayActivate() {
		e.h.w.fail("%s begins %s without a lease", e.h.name, r.Op.Key())
	}
	e.running = append(e.running, r)
}

// checkReport checks that the core reports the result of a one-time operation once, unless it marks the repetition.
func (e *executor) checkReport(r ophistory.Result) {
	if r.Op.IntervalMS > 0 || r.IsRepeated || r.Record != nil || r.Status == cib.ExecPending {
		return
	}
	if slices.Contains(e.reported, r.CallID) {
		e.h.w.fail("%s reports the result of %s (call %d) twice", e.h.name, r.Op.Key(), r.CallID)
	}
	e.reported = append(e.reported, r.CallID)
}
