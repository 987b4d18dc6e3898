package lease

import (
	"time"

	"gpcs/internal/base/invariant"
)

// checkBeginning reports whether a node without a lease may acquire one. If not, the caller must leave the node without
// one. That takes nothing from the node, and the next quorate view gives it another chance.
func (h *Holder) checkBeginning() bool {
	v := h.terms.View
	return invariant.Check(v != nil && v.Quorum.Quorate && v != h.lostIn,
		"a lease begins only in a quorate view in which it was not lost")
}

// checkLength returns until, or an earlier time if no lease may last that long. A heartbeat has promised the peers that
// this node's lease ends within one tolerance.
func (h *Holder) checkLength(until, now time.Duration) time.Duration {
	if !invariant.Check(until <= now+h.tolerance+Guard(h.tolerance), "a lease lasts for one tolerance at most") {
		return now + h.tolerance
	}
	return until
}
