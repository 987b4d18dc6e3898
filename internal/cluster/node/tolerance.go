package node

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// Timing holds the timeouts that follow from corosync.conf.
type Timing struct {
	// Fenced and Unfenced are the tolerance with and without fencing: how long a silent member stays a member.
	Fenced, Unfenced time.Duration
	// UpgradeDelay is how long release 0.2 waits after the loss of a node before it fences that node. It applies while
	// that release is a member, so that the delays which decide a fencing race keep their effect.
	UpgradeDelay time.Duration
}

// tolerance selects this node's tolerance according to the CIB.
type tolerance struct {
	Timing
	fencing bool
	// properties is the crm_config section from which fencing was read.
	properties *cib.Element
}

// read updates t from a CIB, and reports whether fencing has been enabled or disabled. A rule can change the setting
// without a new CIB, so fencing counts as enabled if it is enabled either with or without the rules.
func (t *tolerance) read(doc *cib.Document) bool {
	properties, was := doc.Find("crm_config"), t.fencing
	if properties == t.properties && properties != nil {
		return false
	}
	enabled := func(rulesHold bool) bool {
		return option.NewReader(doc).ClusterOptions(func(*cib.Element) bool { return rulesHold }).Flag("fencing-enabled")
	}
	t.properties, t.fencing = properties, enabled(false) || enabled(true)
	return t.fencing != was
}

// updateLeaseTerms passes the current lease terms to the heartbeat layer. Before its first view, a node has not seen the
// cluster's CIB, so it uses the longer tolerance.
func (c *Core) updateLeaseTerms() {
	terms := c.LeaseTerms()
	if terms.Tolerance = c.tolerance.Unfenced; c.tolerance.fencing || terms.View == nil {
		terms.Tolerance = c.tolerance.Fenced
	}
	c.absences.heartbeats.SetLeaseTerms(terms)
}

// longestGrant returns the value for Remember.LongestGrant. After the tolerance was lowered, the stored value stays until
// the longer grants have ended.
func (c *Core) longestGrant() time.Duration {
	stored, heartbeats := c.journal.last.LongestGrant, c.absences.heartbeats
	if tolerance := heartbeats.Tolerance(); c.View() != nil && tolerance != stored && (tolerance > stored || heartbeats.LongestGrant() <= tolerance) {
		return tolerance
	}
	return stored
}

// FencingEnabled reports whether this node's CIB enables fencing.
func (c *Core) FencingEnabled() bool { return c.tolerance.fencing }
