package fencer

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// This file gathers evidence about members that are suspected because they are silent; see fence/power_check.go.
//
// All members choose the same executor for a device, so one member at a time queries it. That member reports a status
// of "off" to the others. A member that has such reports from all devices that must agree expels the suspect. A node
// whose fencing has succeeded is expelled in the same way.

// The delay between two queries about one node doubles between these bounds, because cloud providers limit the rate of
// requests. It is reset when no query was needed for twice the maximum, so a node that is often suspected does not
// cause more requests than one that stays silent.
const (
	minQueryDelay = time.Second
	maxQueryDelay = 30 * time.Second
)

// offReportLifetime is how long a report that a node is off is used.
const offReportLifetime = 10 * time.Second

// offReport states that a member's machine is off.
type offReport struct {
	Node        uint32 `json:"node"`
	Incarnation uint64 `json:"incarnation"`
	// Device is the device that reported the status. It is empty if the node has been fenced.
	Device string `json:"device,omitempty"`
	// Needed lists the devices that must agree. It is empty if Device is.
	Needed []string `json:"needed,omitempty"`
	// Withdrawn is true if the device no longer reports that the node is off.
	Withdrawn bool `json:"withdrawn,omitempty"`
}

// isAboutFencing reports whether the node is off because it was fenced, and not according to a status query.
func (r offReport) isAboutFencing() bool { return r.Device == "" }

// suspect is this node's state for a node that is or was suspected.
type suspect struct {
	// queries maps the ID of each query in progress on this node to the report that is sent if the suspect is off.
	queries map[string]offReport
	// nextQueryAt is the earliest time of the next queries, and delay is the time between the last ones and that.
	nextQueryAt time.Time
	delay       time.Duration

	// off holds the time at which each device reported that the node is off. recordStatusReport adds an entry. The map
	// is cleared when the node is heard again or rejoins, and when a fencing has used it.
	off map[string]time.Time
	// member is the membership that the entries of off concern.
	member controller.Node
	// needed is the latest offReport.Needed.
	needed []string
	// mayBeExpelled is true once any device has reported that the node is off. Some member may then have expelled it
	// before the end of its tolerance. forgetReturnedSuspects clears it.
	mayBeExpelled bool
}

// isSeenOff reports whether all devices that must agree have recently reported that the node is off. With several
// devices, such as two power feeds, one "off" does not show that the machine has no power.
func (s *suspect) isSeenOff(now time.Time) bool {
	for _, device := range s.needed {
		reportedAt, isReported := s.off[device]
		if !isReported || now.Sub(reportedAt) > offReportLifetime {
			return false
		}
	}
	return len(s.needed) > 0
}

// addEvidence passes the reports about a lost node to the request for its fencing. They are used only once. If the node
// was expelled, any other attempt waits for the end of its lease, which is when its tolerance would have ended.
func (s *suspect) addEvidence(now time.Time, req *fence.Request) {
	if s.isSeenOff(now) {
		req.SeenOff = s.needed
	}
	clear(s.off)
	if s.mayBeExpelled && req.LeaseEnd.After(req.NotBefore) {
		req.NotBefore = req.LeaseEnd
	}
}

// suspectOf returns the state for a node, and creates it if necessary.
func (c *Core) suspectOf(id uint32) *suspect {
	if c.suspects[id] == nil {
		c.suspects[id] = &suspect{queries: map[string]offReport{}, off: map[string]time.Time{}}
	}
	return c.suspects[id]
}

// querySuspects starts the status queries that are due and for which this node is the executor. The delay between the
// queries about one node grows; see maxQueryDelay.
func (c *Core) querySuspects(now time.Time) {
	for _, id := range c.cluster.Suspects {
		s := c.suspectOf(id)
		if len(s.queries) > 0 || now.Before(s.nextQueryAt) {
			continue
		}
		if isNewSuspicion := now.Sub(s.nextQueryAt) > 2*maxQueryDelay; isNewSuspicion {
			s.delay = 0
		}
		n := c.nodeByID(id)
		queries := c.powerQueries(now, n)
		if len(queries) == 0 { // no device gets a request, so the delay does not grow
			s.nextQueryAt = now.Add(minQueryDelay)
			continue
		}
		s.delay = min(max(2*s.delay, minQueryDelay), maxQueryDelay)
		s.nextQueryAt = now.Add(s.delay)
		c.startOwnQueries(s, n, queries)
	}
}

// powerQueries returns the queries, of any executor, that must all report "off" to end the tolerance of a suspect. It
// returns nil if no answer could lead to an earlier fencing.
func (c *Core) powerQueries(now time.Time, n controller.Node) []fence.Run {
	isExpellable := n.Online && c.isDispensable(n.ID)
	if !isExpellable || c.Fencing(n.Name) {
		return nil
	}
	if !fence.ChecksPower(c.cluster.Doc, now.Unix()) || !controller.MayFenceWhenLost(c.cluster.Doc, n.Name) {
		return nil
	}
	// The executors are in the order of the view, so that all members make the same choice.
	var executors []fence.Member
	for _, m := range c.cluster.View.Nodes {
		if m.Online && m.ID != n.ID && !c.isSuspect(m.ID) {
			executors = append(executors, fence.Member{ID: m.ID, Name: m.Name})
		}
	}
	// The plan is never started. It only selects the devices and their executors.
	plan := fence.NewPlan(c.cluster.Doc, fence.Request{
		Target:    n.Name,
		Action:    fence.Off,
		Now:       now.Unix(),
		Members:   executors,
		TimeoutMS: c.cluster.Tolerance.Milliseconds(),
		Tests:     c.Tests(now),
	})
	return plan.PowerQueries(c.readingsOf(n))
}

// startOwnQueries runs those of the queries about n whose executor is this node.
func (c *Core) startOwnQueries(s *suspect, n controller.Node, queries []fence.Run) {
	var needed []string
	for _, q := range queries {
		needed = append(needed, q.Device.ID)
	}
	for _, q := range queries {
		if q.Node.ID != c.cfg.Self {
			continue
		}
		id := c.newID()
		s.queries[id] = offReport{Node: n.ID, Incarnation: n.Incarnation, Device: q.Device.ID, Needed: needed}
		q.TargetID = n.ID
		c.out = append(c.out, RunDevice{ID: id, Job: q.Job})
	}
}

// nextQueryAt returns when querySuspects must run again, or the zero time.
func (c *Core) nextQueryAt() (at time.Time) {
	for _, id := range c.cluster.Suspects {
		if s := c.suspectOf(id); len(s.queries) == 0 {
			at = earliest(at, s.nextQueryAt)
		}
	}
	return at
}

// suspectByQueryID returns the suspect that a query in progress is about, or nil.
func (c *Core) suspectByQueryID(id string) *suspect {
	for _, s := range c.suspects {
		if _, ok := s.queries[id]; ok {
			return s
		}
	}
	return nil
}

// queryFinished tells the members that a device reports the suspect as off, or that it no longer does. A node that has
// been heard meanwhile is not off, whatever the device says.
func (c *Core) queryFinished(s *suspect, id string, r fence.Reply) {
	report := s.queries[id]
	delete(s.queries, id)
	isOff := r.PoweredOff && c.isSuspect(report.Node)
	_, wasReportedOff := s.off[report.Device]
	if isOff || wasReportedOff {
		report.Withdrawn = !isOff
		c.broadcastOff(report)
	}
}

// reportFenced tells the members that a job has fenced another member, so that they need not wait for its tolerance. A
// fabric device does not count, because it leaves its target running.
func (c *Core) reportFenced(j *job, r fence.Reply) {
	isProven := r.OK && j.takesDown() && j.completesLevel()
	stopsNode := j.Job.Device.MayControlPower() || j.byDisk()
	if target := j.attempt.target; isProven && stopsNode && target.Online {
		c.broadcastOff(offReport{Node: target.ID, Incarnation: target.Incarnation})
	}
}

// broadcastOff sends a report to all members but the one that it concerns.
func (c *Core) broadcastOff(report offReport) {
	for _, m := range c.members() {
		if m.ID != report.Node {
			c.send(Send{To: m.ID, Kind: kindOff}, report)
		}
	}
}

// handleOffReport expels a member if it is known to be off. Its fencing and the recovery then need not wait for the
// tolerance.
func (c *Core) handleOffReport(now time.Time, report offReport) {
	if report.Withdrawn {
		delete(c.suspectOf(report.Node).off, report.Device)
		return
	}
	n := c.nodeByID(report.Node)
	if report.isAboutFencing() {
		if c.mayExpel(n, report) {
			c.out = append(c.out, Expel{ID: n.ID, Incarnation: n.Incarnation})
		}
		return
	}
	s := c.suspectOf(report.Node)
	s.recordStatusReport(now, n, report)
	if c.mayExpel(n, report) && s.isSeenOff(now) {
		c.log(fmt.Sprintf("node %s is silent and is off according to %s", n.Name, strings.Join(s.needed, ",")))
		c.out = append(c.out, Expel{ID: n.ID, Incarnation: n.Incarnation, IfSilent: true})
	}
}

// mayExpel reports whether a report may end the membership of n. The node may have booted since the report. If the
// remaining members need its vote, expelling it would only stop their resources sooner.
func (c *Core) mayExpel(n controller.Node, report offReport) bool {
	return report.concernsMember(n) && c.isDispensable(n.ID)
}

// concernsMember reports whether n is a member, and still has the daemon that the report is about.
func (r offReport) concernsMember(n controller.Node) bool {
	return n.Online && n.Incarnation == r.Incarnation
}

// recordStatusReport stores that a device has reported n as off. A report that arrives after the loss of n is stored
// too, because another member may have expelled n first.
func (s *suspect) recordStatusReport(now time.Time, n controller.Node, report offReport) {
	if report.concernsMember(n) && !isSameMembership(s.member, n) {
		// The stored reports are about an earlier membership.
		s.member = n
		clear(s.off)
	}
	if s.member.Incarnation == report.Incarnation || !n.Online {
		s.mayBeExpelled = true
		s.off[report.Device] = now
		s.needed = report.Needed
	}
}

// forgetReturnedSuspects drops the reports about nodes that have rejoined. Such a report would let a later fencing of
// the running node skip its tolerance and delays.
func (c *Core) forgetReturnedSuspects() {
	for id, s := range c.suspects {
		if n := c.nodeByID(id); n.Online && !isSameMembership(s.member, n) {
			s.mayBeExpelled = false
			clear(s.off)
		}
	}
}

// forgetRefutedReports drops the reports about the former suspects that are heard again. A node that sends heartbeats
// is not off, whatever a device has said.
func (c *Core) forgetRefutedReports(formerSuspects []uint32) {
	for _, id := range formerSuspects {
		if c.nodeByID(id).Online && !c.isSuspect(id) {
			clear(c.suspectOf(id).off)
		}
	}
}
