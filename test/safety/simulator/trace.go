package simulator

import (
	"encoding/json"
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/lrm"
)

// This file writes the details of a verbose trace: the outputs of the state machines that a reader rarely needs, but that a
// change of behaviour can alter. scripts/same-traces compares them between commits. A line therefore has only values and
// stored or transmitted formats, and never a Go name, which a refactoring may change.

func (w *world) isVerbose() bool { return w.opt.Verbose && w.opt.Trace != nil }

// detailf is like logf, for a verbose trace only.
func (h *host) detailf(format string, args ...any) {
	if h.w.isVerbose() {
		h.w.logf("%s: "+format, append([]any{h.name}, args...)...)
	}
}

// traceJSON adds a value that gpcs stores or sends as JSON to a verbose trace.
func (h *host) traceJSON(label string, value any) {
	if !h.w.isVerbose() {
		return
	}
	text, err := json.Marshal(value)
	if err != nil {
		h.w.fail("cannot encode %s: %v", label, err)
	}
	h.detailf("%s %s", label, text)
}

// fromNow returns the time until t, or 0 for the zero time.
func (w *world) fromNow(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	return t.Sub(w.wall())
}

// traceView adds what the controller learns about the absent nodes to a verbose trace.
func (h *host) traceView(v controller.View) {
	w := h.w
	for _, n := range v.Nodes {
		if !n.Online && w.isVerbose() {
			h.detailf("view %d lacks %s: left %v, fence in %v, lease ends in %v, released in %v",
				v.Number, n.Name, n.Left, w.fromNow(n.FenceAfter), w.fromNow(n.LeaseEnd), w.fromNow(n.ReleasedBy))
		}
	}
}

// traceController adds an effect of the controller to a verbose trace. engine.submit traces the requests.
func (h *host) traceController(effect controller.Effect) {
	if !h.w.isVerbose() {
		return
	}
	switch e := effect.(type) {
	case controller.Wake:
		h.detailf("controller wakes in %v", h.w.fromNow(e.At))
	case controller.Query:
		h.detailf("controller queries node %d for %q", e.Node, e.Keys)
	case controller.Execute:
		h.detailf("controller sends %s %s to node %d in view %d", e.Act.Key, e.Key, e.Node, e.View)
		h.detailf("the action has the router %q and the attributes %v", e.Act.Router, e.Act.Attrs)
	case controller.Fence:
		h.detailf("controller begins plan %d: %s %s", e.Seq, e.Request.Action, e.Request.Target)
	case controller.Spare:
		h.detailf("controller spares the target of plan %d", e.Seq)
	case controller.Lost:
		h.detailf("controller reports nodes %v as lost to plan %d", e.Nodes, e.Seq)
	case controller.StopFencing:
		h.detailf("controller stops plan %d", e.Seq)
	}
}

// traceFencer adds an effect of the fencer to a verbose trace.
func (h *host) traceFencer(effect fencer.Effect) {
	if !h.w.isVerbose() {
		return
	}
	switch e := effect.(type) {
	case fencer.Wake:
		h.detailf("fencer wakes in %v", h.w.fromNow(e.At))
	case fencer.Send:
		h.detailf("fencer sends %s to node %d: %s", e.Kind, e.To, e.Payload)
	case fencer.AbortDevice:
		h.detailf("fencer aborts job %s", e.ID)
	case fencer.Expel:
		h.detailf("fencer expels node %d, incarnation %d, only if silent: %v", e.ID, e.Incarnation, e.IfSilent)
	}
}

// traceExecutor adds an effect of lrm.Core to a verbose trace.
func (h *host) traceExecutor(effect lrm.Effect) {
	if !h.w.isVerbose() {
		return
	}
	switch e := effect.(type) {
	case lrm.Wake:
		h.detailf("executor wakes in %v", h.w.fromNow(e.At))
	case lrm.Run:
		h.detailf("executor runs %s as call %d, adopted: %v", e.Op.Key(), e.CallID, e.Adopt)
	case lrm.Abort:
		h.detailf("executor aborts run %d", e.ID)
	case lrm.Save:
		h.traceJSON("executor saves", e.Entry)
	}
}
