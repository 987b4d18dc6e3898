package controller

import "time"

// viewConfirmation tracks a CIB request whose success proves that this DC still had quorum after the leases of the
// absent nodes had ended. Without that proof, a member could have formed a later view with an absent node and renewed
// that node's lease, while this DC's own lease is still valid.
type viewConfirmation struct {
	// confirmedAt is when the last successful request was submitted.
	confirmedAt time.Time
	// seq identifies the last request, and submittedAt is when it was submitted.
	seq         int
	submittedAt time.Time
}

// recordResult handles the result of a CIB request. If that is the last confirmation request and it succeeded, the view
// is confirmed.
func (v *viewConfirmation) recordResult(seq int, err error) {
	if seq == v.seq && err == nil {
		v.confirmedAt = v.submittedAt
	}
}

// releasedBy returns the time by which all lost nodes have released their virtual IPs.
// It returns the zero time if recovery does not have to wait for the release.
func (c *Controller) releasedBy(now time.Time) (latest time.Time) {
	for _, n := range c.view.Nodes {
		if !n.Online && !n.Left && n.ReleasedBy.After(latest) {
			latest = n.ReleasedBy
		}
	}
	if latest.IsZero() || c.options(now).skipsReleaseWait() {
		return time.Time{}
	}
	return latest
}

// confirmView reports whether the view is confirmed; see viewConfirmation. If it is not, confirmView submits a request
// to confirm it. It must not be called before the time that releasedBy returns.
func (c *Controller) confirmView(now time.Time) bool {
	if !c.view.Quorate || !c.releasedBy(now).After(c.confirmation.confirmedAt) {
		return true
	}
	c.confirmation.seq, c.confirmation.submittedAt = c.submitInView(), now
	return false
}
