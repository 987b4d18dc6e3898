package node

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/stateless"
)

// Timing holds the times that follow from corosync.conf.
type Timing struct {
	// Fenced and Unfenced are tolerances: how long a silent member stays a member. Fenced has Corosync's defaults.
	// Unfenced has the short defaults of a cluster without fencing and without data.
	Fenced, Unfenced time.Duration
	// Grace is how long a member's daemon may take to restart, if that is longer than the tolerance.
	Grace time.Duration
	// Listen is the time within which a node that runs Corosync is heard.
	Listen time.Duration
}

// Cause is the part of the CIB that selects one of the tolerances in Timing.
type Cause int

// The causes, in ascending order of precedence. Data and the later ones select Timing.Fenced.
const (
	PropertyFalse Cause = iota // corosync-timeouts=false
	NoData
	Data
	PropertyTrue // corosync-timeouts=true, which a migration from Pacemaker implies
	Fencing
)

// Defaults describes which default timeouts a CIB selects.
type Defaults struct {
	Cause Cause
	// Resource is the ID of a resource that may have data, if Cause is Data.
	Resource string
}

// OfCorosync reports whether Timing.Fenced applies.
func (d Defaults) OfCorosync() bool { return d.Cause >= Data }

// DefaultsChanged reports that Status.Defaults has changed. It precedes the replica.Changed effect of the new CIB.
type DefaultsChanged struct{}

// tolerance selects this node's tolerance according to the CIB.
type tolerance struct {
	Timing
	defaults Defaults
	// byProperties is the cause that the crm_config section in properties gives. It is NoData if the resources decide.
	byProperties Cause
	properties   *cib.Element
	resources    stateless.Finder
	// takesOverAtLease is true if properties has takeover=lease. Only then does an exclusive vote of the quorum device
	// save the wait for a second tolerance.
	takesOverAtLease bool
}

// read updates t from a CIB, and reports whether t.defaults has changed.
func (t *tolerance) read(doc *cib.Document) bool {
	if properties := doc.Find("crm_config"); properties != t.properties || properties == nil {
		// A rule can change a property without a new CIB, so the more careful of both results applies.
		t.properties, t.byProperties = properties, max(causeByProperties(doc, false), causeByProperties(doc, true))
		t.takesOverAtLease = option.TakesOverAtLease(doc)
	}
	was := t.defaults
	if t.defaults = (Defaults{Cause: t.byProperties}); t.byProperties == NoData {
		if id := t.resources.WithData(doc); id != "" {
			t.defaults = Defaults{Data, id}
		}
	}
	return t.defaults != was
}

func causeByProperties(doc *cib.Document, rulesHold bool) Cause {
	v := option.NewReader(doc).ClusterOptions(func(*cib.Element) bool { return rulesHold })
	switch _, set := v.Lookup(option.CorosyncTimeouts); {
	case v.Flag("fencing-enabled"):
		return Fencing
	case v.UsesCorosyncTimeouts():
		return PropertyTrue
	case set:
		return PropertyFalse
	}
	return NoData
}

// ownTolerance returns the tolerance that this node's settings give. Before its first view, a node has not seen the
// cluster's CIB, so it uses the longer one.
func (c *Core) ownTolerance() time.Duration {
	if c.tolerance.defaults.OfCorosync() || c.View() == nil {
		return c.tolerance.Fenced
	}
	return c.tolerance.Unfenced
}

// dataTolerance returns the value for Status.DataTolerance. It also applies under NoData, because the DC's command can
// overtake the CIB change that has added the resource. A member with another corosync.conf may never
// use that tolerance, and must not keep the resource stopped.
func (c *Core) dataTolerance() time.Duration {
	if c.tolerance.byProperties != NoData || c.View() == nil || len(c.ConfigMismatches()) > 0 {
		return 0
	}
	return min(c.tolerance.Fenced, time.Hour) // a heartbeat cannot express a much longer grant
}

// updateLeaseTerms passes the current lease terms to the heartbeat layer.
func (c *Core) updateLeaseTerms() {
	terms := c.LeaseTerms()
	terms.Tolerance = c.ownTolerance()
	terms.DeviceExclusive = c.tolerance.takesOverAtLease && c.deviceVote.isExclusiveFor(terms.View)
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
func (c *Core) FencingEnabled() bool { return c.tolerance.defaults.Cause == Fencing }
