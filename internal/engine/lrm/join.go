package lrm

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

// probeSpacing is the time between the starts of two probes that the node runs on its own. The DC's limit on
// concurrent actions does not apply to them.
const probeSpacing = 50 * time.Millisecond

// Document gives the core the newest CIB, this node's ID and its current controller.View.MembershipID.
//
// Once the DC has written that membership to the CIB, the core reports the record as a Result with Record set. The
// caller must call Submitted when the cluster has applied that result.
// Later CIBs show which failures an administrator has cleaned up.
func (c *Core) Document(now Now, doc *cib.Document, nodeID, membershipID string) []Effect {
	c.doc = doc
	state := cib.NodeState(doc, nodeID)
	isAdmitted := state != nil && cib.ControllerOnline(state) && cib.Incarnation(state) == membershipID
	if c.closed || !isAdmitted {
		return nil
	}
	isNewMembership := c.membershipID != membershipID
	switch {
	case c.submitting || c.updating:
		// doc may be older than the record. It would cause a second submission, or look like a cleanup.
	case isNewMembership && c.RecordState().OutlivedCutOff(doc, cib.NodeName(state), membershipID):
		// The DC unfences a node only after it has the record. Withholding it keeps the resources from their storage.
	case isNewMembership || ophistory.RecordAwaited(state): // the DC starts nothing until it has the record
		c.nodeID = nodeID
		c.join(now, state, membershipID)
	case ophistory.ResultsAwaited(state): // a new DC must learn what its predecessor has ordered here
		c.submitUpdate(now)
	default:
		c.followCleanups(doc, state)
		c.probeAbandoned(now)
	}
	return c.advance(now)
}

// Submitted tells the core that the cluster has applied the record. The caller must call Document next.
func (c *Core) Submitted() { c.submitting, c.updating = false, false }

// Joined reports whether the cluster has received this daemon's operation record.
func (c *Core) Joined() bool { return c.membershipID != "" && !c.submitting }

// Unprobed returns the resources that were active when this node rejoined, and that the CIB shows as stopped because
// they have no result since.
func (c *Core) Unprobed() (ids []string) {
	for id, r := range c.resources {
		if r.hasRejoined && c.needsProbe(r) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// RecordState summarizes the operation record.
type RecordState struct {
	// MembershipID is the membership in which this daemon last submitted the record, or "" if it never has.
	MembershipID string
	HasActive    bool // a resource may be active
	HasKilled    bool // resources were killed at the end of the lease, and the node has not joined since
	cutOffBy     string
}

// RecordState returns the state of the operation record.
func (c *Core) RecordState() RecordState {
	s := RecordState{MembershipID: c.membershipID, HasKilled: c.hasKilled, cutOffBy: c.cutOffBy}
	for _, r := range c.resources {
		s.HasActive = s.HasActive || r.entry.MayBeActive()
	}
	return s
}

// OutlivedCutOff reports whether a node that was cut off from its storage must stop its resources and join again before
// it is unfenced. That is true of a joining node with active resources. The record does not outlive a reboot, so it
// does not matter which of this boot's daemons was fenced. It is also true of a member that learns of the fencing only
// after its join.
func (s RecordState) OutlivedCutOff(doc *cib.Document, node, membershipID string) bool {
	by := fence.CutOffBy(doc, node)
	if by == "" {
		return false
	}
	if hasJoined := s.MembershipID == membershipID; hasJoined {
		return by != s.cutOffBy
	}
	return s.HasActive
}

// Resubmit reports the operation record again and probes every resource in it that has not failed. Call it if the DC is
// unaware of a resource that is active on this node.
func (c *Core) Resubmit(now Now) []Effect {
	if c.membershipID != "" && !c.closed {
		dcProbesNothing := func(string) bool { return false }
		c.submitRecord(now, &ophistory.NodeRecord{}, dcProbesNothing)
	}
	return c.advance(now)
}

// join begins a membership, and submits the operation record. state is this node's node_state.
func (c *Core) join(now Now, state *cib.Element, membershipID string) {
	// A later join of the same daemon means that the node has been out of the cluster.
	isFirstJoin := c.membershipID == ""
	record := &ophistory.NodeRecord{Run: c.services.RunID, IsPause: isFirstJoin && c.hasKeptLease(now)}

	c.membershipID = membershipID
	c.hasKilled = false
	c.cutOffBy = fence.CutOffBy(c.doc, cib.NodeName(state))
	c.reader = nil // another partition's CIB may have the same version
	// The DC may have kept results that the record lacks, such as those of stopped resources.
	c.lastCall = max(c.lastCall, ophistory.LastCallID(c.doc, c.nodeID))

	// The first two calls change the entries, so they precede those that copy the entries into the record. submitRecord
	// handles the resources that resume leaves out.
	c.moveEntriesToMembership(state)
	c.dropDelayedStarts(now)
	c.resume(now, state, record)
	c.submitRecord(now, record, probedByDC(c.doc, now.Unix()))
}

// moveEntriesToMembership clears the failures of a daemon that has since been fenced, because reporting them would get
// the node fenced again. The other failures and the operations in flight then belong to the current membership.
func (c *Core) moveEntriesToMembership(state *cib.Element) {
	fencedDaemon := incarnation(cib.FencedIncarnation(state))
	for _, r := range c.sortedResources() {
		if fencedDaemon != "" && fencedDaemon == incarnation(r.entry.MembershipID) {
			c.clearFailure(r)
		}
		if e := r.entry; e.lastFailure() != nil || e.InFlight != nil {
			e.MembershipID = c.membershipID
			c.saveEntry(r, e)
		}
	}
}

// CancelConnectionMonitors cancels the monitors of all connections to remote nodes. If this node's membership ID
// changes, the caller must call it and close the managed connections before it calls Document.
//
// The results that this node recorded for its remote nodes while it was outside the cluster are lost with its CIB.
// Reconnecting makes the cluster check that their history is complete, and probe them if it is not.
func (c *Core) CancelConnectionMonitors(now Now) []Effect {
	for _, r := range c.sortedResources() {
		if r.rsc.RemoteConnection() {
			c.cancelAllRecurring(r)
		}
	}
	return c.advance(now)
}

// incarnation returns the part of a membership ID that identifies the daemon.
func incarnation(membershipID string) string {
	daemon, _, _ := strings.Cut(membershipID, "-")
	return daemon
}

// dropDelayedStarts cancels the starts that are still waiting for their start-delay. They were ordered in an earlier
// membership, and the resource may have been started elsewhere since.
func (c *Core) dropDelayedStarts(now Now) {
	var kept []delayedJob
	for _, d := range c.delayed {
		// A cancelled start is recorded as "not running", which must be true.
		if d.job.op.Operation != ophistory.Start || d.resource.entry.MayBeActive() {
			kept = append(kept, d)
			continue
		}
		d.job.began = now
		c.finish(now, d.resource, d.job, ophistory.NotStarted("the node rejoined the cluster during the start-delay"))
	}
	c.delayed = kept
	c.invalidateNextDue()
}

// submitRecord reports record with the failures and the unfinished operations of the resources that it does not resume.
// Such a resource is not reported as active, because it may have lost its virtual IP or have been stopped by hand. If
// the DC will not probe the resource, this node probes it and reports the probe as pending. The DC then leaves the
// resource alone until the result arrives.
func (c *Core) submitRecord(now Now, record *ophistory.NodeRecord, dcProbes func(rsc string) bool) {
	record.Life = c.membershipID
	record.KeptResources = c.RecordState().HasActive && fence.MayUnfence(c.doc)
	isResumed := map[string]bool{}
	for _, h := range record.Histories {
		isResumed[h.Rsc.ID] = true
	}
	var delay time.Duration
	for _, r := range c.sortedResources() {
		if isResumed[r.rsc.ID] {
			continue
		}
		isProbedByDC := dcProbes(r.rsc.ID)
		c.expectErasedHistory(r)
		if r.entry.Recovered != nil && !r.entry.MayBeActive() && !isProbedByDC {
			c.clearFailure(r) // no result would carry it to the CIB, where a cleanup can find it
		}
		results := r.entry.unrecovered()
		pending := c.pendingJob(r)
		needsProbe := c.needsProbe(r)
		r.awaitsDCProbe = needsProbe && isProbedByDC
		switch {
		case r.awaitsDCProbe:
			c.probesVersion = c.doc.Version().Configuration()
		case needsProbe:
			pending = c.queueProbe(now, r, delay)
			delay += probeSpacing
		}
		if pending != nil {
			results = append(results, pending.pendingResult(now))
		}
		if !isAccountedFor(r, results) {
			results = append(results, c.queueProbe(now, r, noDelay).pendingResult(now))
		}
		record.Results = append(record.Results, results...)
	}
	c.submitting = true
	c.report(ophistory.Result{Record: record})
}

// expectErasedHistory prepares for the CIB in which the record has erased a resource's history. That is not a cleanup.
func (c *Core) expectErasedHistory(r *resource) {
	r.hasHistoryInCIB = false
	r.isFailureInCIB = false
	r.hasRejoined = true
	c.cleanups.recheck(r)
}

// needsProbe reports whether a resource may be active, and only a probe would tell the DC. The record reports a failure
// or a pending operation itself.
func (c *Core) needsProbe(r *resource) bool {
	return r.entry.MayBeActive() && r.entry.Failure == nil && c.pendingJob(r) == nil
}

// probeAbandoned probes the active resources that submitRecord has left to the DC, if the DC no longer probes them. The
// CIB shows them as stopped, so a resource that is deleted before its probe would otherwise keep running.
func (c *Core) probeAbandoned(now Now) {
	if c.probesVersion == "" || c.probesVersion == c.doc.Version().Configuration() {
		return
	}
	c.probesVersion = ""
	dcProbes := probedByDC(c.doc, now.Unix())
	var delay time.Duration
	for _, r := range c.sortedResources() {
		isStillUnprobed := r.awaitsDCProbe && r.hasRejoined && r.entry.MayBeActive()
		switch {
		case !isStillUnprobed || c.pendingJob(r) != nil:
			r.awaitsDCProbe = false
		case dcProbes(r.rsc.ID):
			c.probesVersion = c.doc.Version().Configuration()
		default:
			r.awaitsDCProbe = false
			c.queueProbe(now, r, delay)
			delay += probeSpacing
		}
	}
}

// configReader returns a reader for the latest CIB. It is shared, because its first use indexes the whole
// configuration.
func (c *Core) configReader() *option.Reader {
	if version := c.doc.Version().Configuration(); c.reader == nil || version != c.readerVersion {
		c.reader = option.NewReader(c.doc)
		c.readerVersion = version
	}
	return c.reader
}

// submitUpdate reports the unfinished operations to a new DC. The report is queued behind all earlier results. Once it
// has arrived, the DC therefore knows the effect of each command of its predecessor.
func (c *Core) submitUpdate(now Now) {
	record := &ophistory.NodeRecord{Life: c.membershipID, Update: true}
	for _, r := range c.sortedResources() {
		if j := c.pendingJob(r); j != nil {
			record.Results = append(record.Results, j.pendingResult(now))
		}
	}
	c.updating = true
	c.report(ophistory.Result{Record: record})
}

// pendingJob returns the latest unfinished job that changes the state of a resource, or nil. The jobs of fence devices
// and connections do not count, because nothing that they start outlives the daemon.
func (c *Core) pendingJob(r *resource) (latest *job) {
	if !outlivesDaemon(r.rsc) {
		return nil
	}
	consider := func(j *job) {
		// An unkillable job already has its result.
		isPending := j.recurring == nil && j.op.RecordsPending() && !j.unkillable && !j.isRefused
		if isPending && (latest == nil || j.callID > latest.callID) {
			latest = j
		}
	}
	if r.running != nil {
		consider(r.running)
	}
	for _, j := range r.queue {
		consider(j)
	}
	for _, d := range c.delayed {
		if d.resource == r {
			consider(d.job)
		}
	}
	return latest
}

// queueProbe queues a probe with the recorded parameters. Its transition key is unique in the cluster.
func (c *Core) queueProbe(now Now, r *resource, delay time.Duration) *job {
	callID := c.newCallID()
	nodeID, _ := strconv.Atoi(c.nodeID)
	key := cib.TransitionKey{
		Action:     callID,
		Transition: nodeID,
		TargetRC:   ophistory.RCNotRunning,
		UUID:       cib.NoTransition,
	}
	// The recorded attributes are those of another operation, such as a start or a migration.
	attrs := slices.DeleteFunc(slices.Clone(r.entry.Attrs), func(a value.Attr) bool {
		namesOperation := a.Name == "CRM_meta_name" || a.Name == "CRM_meta_interval"
		return namesOperation || strings.HasPrefix(a.Name, "CRM_meta_migrate_")
	})
	op := ophistory.Op{
		Rsc:           r.rsc,
		Operation:     ophistory.Monitor,
		TimeoutMS:     r.entry.TimeoutMS,
		Attrs:         attrs,
		TransitionKey: key.String(),
	}
	j := newJob(now, op, callID)
	c.schedule(now, delay, r, j)
	return j
}

// probedByDC returns a function that reports whether the scheduler is certain to probe a resource on every member.
// If in doubt, the function returns false, which only causes one extra probe.
func probedByDC(doc *cib.Document, now int64) func(rsc string) bool {
	probed := map[string]bool{}
	tops := topLevels(doc)
	if option.Read(doc, now).Flag("enable-startup-probes") {
		for id := range tops {
			probed[id] = true
		}
	}
	for _, e := range cib.Locations(doc) {
		location := cib.ReadConstraint(e)
		if location.Discovery.Or("always") == "always" {
			continue
		}
		// top is "" for a pattern, a set, a tag or a template, each of which may apply to any resource.
		top := tops[location.Resource]
		for id := range probed {
			if top == "" || tops[id] == top {
				delete(probed, id)
			}
		}
	}
	return func(rsc string) bool { return probed[rsc] }
}

// topLevels maps the id of each configured resource to the id of its outermost parent, or to itself.
func topLevels(doc *cib.Document) map[string]string {
	tops := map[string]string{}
	var add func(e *cib.Element, top string)
	add = func(e *cib.Element, top string) {
		tops[cib.ID(e)] = top
		for _, member := range cib.Members(e) {
			add(member, top)
		}
	}
	for _, e := range cib.TopResources(doc) {
		add(e, cib.ID(e))
	}
	return tops
}
