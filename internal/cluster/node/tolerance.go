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
	// long is true if Timing.Fenced applies, which is also the case after a migration from Pacemaker.
	long bool
	// properties is the crm_config section from which fencing and long were read.
	properties *cib.Element
}

// read updates t from a CIB, and reports whether the tolerance has changed. A rule can change a property without a new
// CIB, so a property counts as enabled if it is enabled either with or without the rules.
func (t *tolerance) read(doc *cib.Document) bool {
	properties, was := doc.Find("crm_config"), t.long
	if properties == t.properties && properties != nil {
		return false
	}
	t.properties, t.fencing, t.long = properties, false, false
	for _, rulesHold := range []bool{false, true} {
		v := option.NewReader(doc).ClusterOptions(func(*cib.Element) bool { return rulesHold })
		t.fencing, t.long = t.fencing || v.Flag("fencing-enabled"), t.long || v.UsesCorosyncTimeouts()
	}
	return t.long != was
}

// ownTolerance returns the tolerance that this node's settings give. Before its first view, a node has not seen the
// cluster's CIB, so it uses the longer one.
func (c *Core) ownTolerance() time.Duration {
	if c.tolerance.long || c.View() == nil {
		return c.tolerance.Fenced
	}
	return c.tolerance.Unfenced
}

// updateLeaseTerms passes the current lease terms to the heartbeat layer.
func (c *Core) updateLeaseTerms() {
	terms := c.LeaseTerms()
	terms.Tolerance = c.ownTolerance()
	c.absences.heartbeats.SetLeaseTerms(terms)
}

// longestGrant returns the value for Remember.LongestGrant. It is based on this node's own tolerance, because the one in
// effect can rise to it at any time. After the tolerance was lowered, the stored value stays until the longer grants
// have ended.
func (c *Core) longestGrant() time.Duration {
	stored, own := c.journal.last.LongestGrant, c.ownTolerance()
	if c.View() != nil && own != stored && (own > stored || c.absences.heartbeats.LongestGrant() <= own) {
		return own
	}
	return stored
}

// FencingEnabled reports whether this node's CIB enables fencing.
func (c *Core) FencingEnabled() bool { return c.tolerance.fencing }

// UsesFencedTiming reports whether this node's CIB selects Timing.Fenced.
func (c *Core) UsesFencedTiming() bool { return c.tolerance.long }
