package recorder

import (
	"strconv"
	"time"

	"gpcs/internal/cib"
)

// automaticRetryInterval is the time between two attempts to end an override or to roll back a change.
const automaticRetryInterval = 3 * time.Second

// automaticBasis returns the CIB on which an expiry or a rollback is based, and the value for txn.Request.View. The
// decision depends on which nodes the CIB shows as absent. The function therefore returns false unless this node has
// quorum and the DC has recorded the loss of every node outside the view.
func automaticBasis(c Cluster) (doc *cib.Document, view string, ok bool) {
	s := c.State()
	if !s.Quorate() {
		return nil, "", false
	}
	doc = c.Document()
	for _, m := range s.Members {
		if state := cib.NodeState(doc, strconv.FormatUint(uint64(m.ID), 10)); !m.Online && state != nil && cib.RecordedOnline(state) {
			return nil, "", false
		}
	}
	return doc, s.View.Ballot.String(), true
}
