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
	if c.closed || state == nil || !cib.ControllerOnline(state) || cib.Incarnation(state) != membershipID {
		return nil
	}
	switch {
	case c.submitting || c.updating:
	case c.membershipID != membershipID && c.RecordState().OutlivedCutOff(doc, cib.NodeName(state), membershipID):
		// The DC unfences a node only after it has the record.
	case c.membershipID != membershipID || ophistory.RecordAwaited(state):
		c.nodeID = nodeID
		c.join(now, doc, state, membershipID)
	case ophistory.ResultsAwaited(state):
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

// Unprobed returns the resources that were active when this node rejoined, and that the CIB shows as stopped because they have
// no result since.
func (c *Core) Unprobed() (ids []string) {
	for id, r := range c.resources {
		if r.hasRejoined && r.entry.MayBeActive() && r.entry.Failure == nil && c.nextChange(r) == nil {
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
	cutOffBy     string
}

// RecordState returns the state of the operation record.
func (c *Core) RecordState() RecordState {
	s := RecordState{MembershipID: c.membershipID, cutOffBy: c.cutOffBy}
	for _, r := range c.resources {
		s.HasActive = s.HasActive || r.entry.MayBeActive()
	}
	return s
}

// OutlivedCutOff reports whether a node that was cut off from its storage must stop its resources and join again before it
// is unfenced. That is true of a joining node with active resources. The record does not outlive a reboot, so it does not
// matter which of this boot's daemons was fenced. It is also true of a member that learns of the fencing only after its join.
func (s RecordState) OutlivedCutOff(doc *cib.Document, node, membershipID string) bool {
	by := fence.CutOffBy(doc, node)
	if s.MembershipID == membershipID {
		return by != "" && by != s.cutOffBy
	}
	return by != "" && s.HasActive
}

// Resubmit reports the operation record again and probes every resource in it that has not failed. Call it if the DC is
// unaware of a resource that is active on this node.
func (c *Core) Resubmit(now Now) []Effect {
	if c.membershipID != "" && !c.closed {
		c.submit(now, &ophistory.NodeRecord{}, func(string) bool { return false })
	}
	return c.advance(now)
}

func (c *Core) join(now Now, doc *cib.Document, state *cib.Element, membershipID string) {
	fenced := incarnation(cib.FencedIncarnation(state))
	c.reader = nil // another partition's CIB may have the same version
	record := &ophistory.NodeRecord{Run: c.services.RunID, IsPause: c.membershipID == "" && c.hasKeptLease(now)}
	c.lastCall = max(c.lastCall, ophistory.LastCallID(doc, c.nodeID))
	c.membershipID, c.cutOffBy = membershipID, fence.CutOffBy(doc, cib.NodeName(state))
	for _, r := range c.sorted() {
		if fenced != "" && fenced == incarnation(r.entry.MembershipID) {
			c.clearFailure(r) // the node was fenced since; reporting the failure again would fence it again
		}
		if e := r.entry; e.lastFailure() != nil || e.InFlight != nil {
			e.MembershipID = membershipID
			c.save(r, e)
		}
	}
	c.dropDelayedStarts(now)
	c.resume(now, state, record)
	c.submit(now, record, probedByDC(doc, now.Unix()))
}

// CancelConnectionMonitors cancels the monitors of all connections to remote nodes. If this node's membership ID changes,
// the caller must call it and close the managed connections before it calls Document.
//
// The results that this node recorded for its remote nodes while it was outside the cluster are lost with its CIB.
// Reconnecting makes the cluster check that their history is complete, and probe them if it is not.
func (c *Core) CancelConnectionMonitors(now Now) []Effect {
	for _, r := range c.sorted() {
		if r.rsc.RemoteConnection() {
			c.cancelRecurring(r, nil)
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
	for _, w := range c.delayed {
		if w.j.op.Operation != ophistory.Start || w.r.entry.MayBeActive() {
			kept = append(kept, w)
			continue
		}
		w.j.began = now
		c.finish(now, w.r, w.j, ophistory.NotStarted("the node rejoined the cluster during the start-delay"))
	}
	c.delayed, c.nextDue = kept, time.Time{}
}

// submit reports record with the failures and the unfinished operations of the resources that it does not resume. Such a
// resource is not reported as active, because it may have lost its virtual IP or have been stopped by hand. If the DC will
// not probe the resource, this node probes it and reports the probe as pending. The DC then leaves the resource alone until
// the result arrives.
func (c *Core) submit(now Now, record *ophistory.NodeRecord, dcProbes func(rsc string) bool) {
	record.Life, record.KeptResources = c.membershipID, c.RecordState().HasActive && fence.MayUnfence(c.doc)
	isResumed := map[string]bool{}
	for _, h := range record.Histories {
		isResumed[h.Rsc.ID] = true
	}
	var delay time.Duration
	for _, r := range c.sorted() {
		if isResumed[r.rsc.ID] {
			continue
		}
		r.listed, r.failureListed, r.hasRejoined = false, false, true
		c.cleanups.recheck(r)
		if r.entry.Recovered != nil && !r.entry.MayBeActive() && !dcProbes(r.rsc.ID) {
			c.clearFailure(r) // no result would carry it to the CIB, where a cleanup can find it
		}
		e := r.entry
		record.Results = append(record.Results, e.unrecovered()...)
		j := c.nextChange(r)
		needsProbe := j == nil && e.Failure == nil && e.MayBeActive()
		if r.awaitsDCProbe = needsProbe && dcProbes(r.rsc.ID); r.awaitsDCProbe {
			c.probesVersion = c.doc.Version().Configuration()
		} else if needsProbe {
			j = c.probe(now, r, delay)
			delay += probeSpacing
		}
		if j != nil {
			record.Results = append(record.Results, ophistory.PendingOp(j.op, j.callID, now.Unix()))
		}
	}
	c.submitting = true
	c.report(ophistory.Result{Record: record})
}

// probeAbandoned probes the active resources that submit has left to the DC, if the DC no longer probes them. The CIB shows them
// as stopped, so a resource that is deleted before its probe would otherwise keep running.
func (c *Core) probeAbandoned(now Now) {
	if c.probesVersion == "" || c.probesVersion == c.doc.Version().Configuration() {
		return
	}
	c.probesVersion = ""
	dcProbes := probedByDC(c.doc, now.Unix())
	var delay time.Duration
	for _, r := range c.sorted() {
		switch {
		case !r.awaitsDCProbe || !r.hasRejoined || !r.entry.MayBeActive() || c.nextChange(r) != nil:
			r.awaitsDCProbe = false
		case dcProbes(r.rsc.ID):
			c.probesVersion = c.doc.Version().Configuration()
		default:
			r.awaitsDCProbe = false
			c.probe(now, r, delay)
			delay += probeSpacing
		}
	}
}

// config returns a reader for the latest CIB. It is shared, because its first use indexes the whole configuration.
func (c *Core) config() *option.Reader {
	if version := c.doc.Version().Configuration(); c.reader == nil || version != c.readerVersion {
		c.reader, c.readerVersion = option.NewReader(c.doc), version
	}
	return c.reader
}

// submitUpdate reports the unfinished operations to a new DC. The report is queued behind all earlier results.
func (c *Core) submitUpdate(now Now) {
	record := &ophistory.NodeRecord{Life: c.membershipID, Update: true}
	for _, r := range c.sorted() {
		if j := c.nextChange(r); j != nil {
			record.Results = append(record.Results, ophistory.PendingOp(j.op, j.callID, now.Unix()))
		}
	}
	c.updating = true
	c.report(ophistory.Result{Record: record})
}

// nextChange returns a resource's last unfinished state-changing job, or nil.
func (c *Core) nextChange(r *resource) (last *job) {
	consider := func(j *job) {
		if j != nil && j.recurring == nil && j.op.RecordsPending() && !j.unkillable && outlivesDaemon(r.rsc) && (last == nil || j.callID > last.callID) {
			last = j
		}
	}
	consider(r.running)
	for _, j := range r.queue {
		consider(j)
	}
	for _, w := range c.delayed {
		if w.r == r {
			consider(w.j)
		}
	}
	return last
}

// probe queues a probe with the recorded parameters. Its transition key is unique in the cluster.
func (c *Core) probe(now Now, r *resource, delay time.Duration) *job {
	c.lastCall++
	node, _ := strconv.Atoi(c.nodeID)
	attrs := slices.DeleteFunc(slices.Clone(r.entry.Attrs), func(a value.Attr) bool {
		return a.Name == "CRM_meta_name" || a.Name == "CRM_meta_interval" || strings.HasPrefix(a.Name, "CRM_meta_migrate_")
	})
	key := cib.TransitionKey{Action: c.lastCall, Transition: node, TargetRC: ophistory.RCNotRunning, UUID: cib.NoTransition}
	j := &job{callID: c.lastCall, due: now.Time, epoch: now.Epoch,
		op: ophistory.Op{Rsc: r.rsc, Operation: ophistory.Monitor, TimeoutMS: r.entry.TimeoutMS, Attrs: attrs, TransitionKey: key.String()}}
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
		top := tops[location.Resource] // "" for a pattern, a set, a tag or a template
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
