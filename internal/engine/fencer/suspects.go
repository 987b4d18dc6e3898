package fencer

import (
	"fmt"
	"slices"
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
// requests. It is reset when no query was needed for twice the maximum, so a node that is often suspected does not cause
// more requests than one that stays silent.
const (
	minQueryDelay = time.Second
	maxQueryDelay = 30 * time.Second
)

// offReportLifetime is how long a report that a node is off is used.
const offReportLifetime = 10 * time.Second

// Expel tells the caller to declare a member lost without waiting for the tolerance.
type Expel struct {
	ID          uint32
	Incarnation uint64
	// IfSilent spares a member that this node still hears. The node that asked the device may be the one that is cut off.
	IfSilent bool
}

func (Expel) effect() {}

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

// suspect is this node's state for a node that is or was suspected.
type suspect struct {
	// queries maps the ID of each query in progress to the report that is sent if the node is off.
	queries map[string]offReport
	// nextQueryAt is the earliest time of the next queries, and delay is the time between the last ones and that.
	nextQueryAt time.Time
	delay       time.Duration
	// off holds the time at which each device reported that the node is off. The reports concern the membership member.
	off    map[string]time.Time
	member controller.Node
	// needed is the latest offReport.Needed.
	needed []string
	// mayBeExpelled is true once any device has reported that the node is off. Some member may then have expelled it.
	mayBeExpelled bool
}

// isSeenOff reports whether all devices that must agree have recently reported that the node is off.
func (s *suspect) isSeenOff(now time.Time) bool {
	return len(s.needed) > 0 && !slices.ContainsFunc(s.needed, func(device string) bool {
		at, reported := s.off[device]
		return !reported || now.Sub(at) > offReportLifetime
	})
}

// addEvidence passes the reports about a lost node to the request for its fencing. They are used only once. If the node
// was expelled, any other attempt waits for the end of its lease, which is when its tolerance would have ended.
func (s *suspect) addEvidence(now time.Time, req *fence.Request) {
	if s.isSeenOff(now) {
		req.SeenOff = s.needed
	}
	if clear(s.off); s.mayBeExpelled && req.LeaseEnd.After(req.NotBefore) {
		req.NotBefore = req.LeaseEnd
	}
}

func (c *Core) suspectOf(id uint32) *suspect {
	if c.suspects[id] == nil {
		c.suspects[id] = &suspect{queries: map[string]offReport{}, off: map[string]time.Time{}}
	}
	return c.suspects[id]
}

// querySuspects starts the status queries that are due and for which this node is the executor.
func (c *Core) querySuspects(now time.Time) {
	for _, id := range c.cluster.Suspects {
		s, n := c.suspectOf(id), c.node(id)
		if len(s.queries) > 0 || now.Before(s.nextQueryAt) {
			continue
		}
		if now.Sub(s.nextQueryAt) > 2*maxQueryDelay {
			s.delay = 0
		}
		var queries []fence.Run
		if n.Online && slices.Contains(c.cluster.Dispensable, id) && !c.Fencing(n.Name) && fence.ChecksPower(c.cluster.Doc, now.Unix()) &&
			controller.MayFenceWhenLost(c.cluster.Doc, n.Name) {
			queries = c.powerPlan(now, n).PowerQueries(c.readingsOf(n))
		}
		if len(queries) == 0 {
			s.nextQueryAt = now.Add(minQueryDelay)
			continue
		}
		s.delay = min(max(2*s.delay, minQueryDelay), maxQueryDelay)
		s.nextQueryAt = now.Add(s.delay)
		var needed []string
		for _, q := range queries {
			needed = append(needed, q.Device.ID)
		}
		for _, q := range queries {
			if q.Node.ID == c.cfg.Self {
				c.lastID++
				queryID := fmt.Sprintf("%s-%d", c.cfg.ID, c.lastID)
				s.queries[queryID] = offReport{Node: id, Incarnation: n.Incarnation, Device: q.Device.ID, Needed: needed}
				q.TargetID = id
				c.out = append(c.out, RunDevice{ID: queryID, Job: q.Job})
			}
		}
	}
}

// nextQueryAt returns when querySuspects must run again, or the zero time.
func (c *Core) nextQueryAt() (at time.Time) {
	for _, id := range c.cluster.Suspects {
		if s := c.suspectOf(id); len(s.queries) == 0 && (at.IsZero() || s.nextQueryAt.Before(at)) {
			at = s.nextQueryAt
		}
	}
	return at
}

// powerPlan returns a plan that is never started, and that tells which devices can report the power status of n.
func (c *Core) powerPlan(now time.Time, n controller.Node) *fence.Plan {
	var members []fence.Member
	for _, m := range c.cluster.View.Nodes {
		if m.Online && m.ID != n.ID && !slices.Contains(c.cluster.Suspects, m.ID) {
			members = append(members, fence.Member{ID: m.ID, Name: m.Name})
		}
	}
	return fence.NewPlan(c.cluster.Doc, fence.Request{Target: n.Name, Action: fence.Off, Now: now.Unix(), Members: members,
		TimeoutMS: c.cluster.Tolerance.Milliseconds(), Tests: c.Tests(now)})
}

// queryOf returns the suspect that a query in progress is about, or nil.
func (c *Core) queryOf(id string) *suspect {
	for _, s := range c.suspects {
		if _, ok := s.queries[id]; ok {
			return s
		}
	}
	return nil
}

// queryFinished handles the result of a status query. A node that has been heard meanwhile is not off, whatever the
// device says.
func (c *Core) queryFinished(s *suspect, id string, r fence.Reply) {
	report := s.queries[id]
	delete(s.queries, id)
	report.Withdrawn = !r.PoweredOff || !slices.Contains(c.cluster.Suspects, report.Node)
	if _, reported := s.off[report.Device]; reported || !report.Withdrawn {
		c.broadcastOff(report)
	}
}

// reportFenced tells the members that the target of a job is off, if the job has completed its fencing level.
func (c *Core) reportFenced(j *job, r fence.Reply) {
	stopsNode := j.Job.Device.MayControlPower() || fence.ByDisk(j.Job.Device.Agent)
	if r.OK && j.takesDown() && stopsNode && len(j.Claim.Devices) > 0 && j.attemptTarget.Online {
		c.broadcastOff(offReport{Node: j.attemptTarget.ID, Incarnation: j.attemptTarget.Incarnation})
	}
}

func (c *Core) broadcastOff(report offReport) {
	for _, m := range c.members() {
		if m.ID != report.Node {
			c.send(Send{To: m.ID, Kind: kindOff}, report)
		}
	}
}

// handleOffReport expels a member if it is known to be off. It does not if the remaining members need its vote, because
// they would only stop their resources sooner.
func (c *Core) handleOffReport(now time.Time, report offReport) {
	if report.Withdrawn {
		delete(c.suspectOf(report.Node).off, report.Device)
		return
	}
	n := c.node(report.Node)
	if report.Device != "" {
		s := c.suspectOf(report.Node)
		if n.Online && n.Incarnation == report.Incarnation && !isSameMembership(s.member, n) {
			s.member = n
			clear(s.off)
		}
		if s.member.Incarnation == report.Incarnation || !n.Online {
			s.mayBeExpelled = true
			s.off[report.Device], s.needed = now, report.Needed
		}
	}
	if !n.Online || n.Incarnation != report.Incarnation || !slices.Contains(c.cluster.Dispensable, n.ID) {
		return
	}
	if report.Device != "" {
		s := c.suspectOf(n.ID)
		if !s.isSeenOff(now) {
			return
		}
		c.log(fmt.Sprintf("node %s is silent and is off according to %s", n.Name, strings.Join(s.needed, ",")))
	}
	c.out = append(c.out, Expel{ID: n.ID, Incarnation: n.Incarnation, IfSilent: report.Device != ""})
}

func isSameMembership(a, b controller.Node) bool {
	return a.Incarnation == b.Incarnation && a.Since == b.Since
}

// forgetReturnedSuspects drops the reports about nodes that have rejoined.
func (c *Core) forgetReturnedSuspects() {
	for id, s := range c.suspects {
		if n := c.node(id); n.Online && !isSameMembership(s.member, n) {
			s.mayBeExpelled = false
			clear(s.off)
		}
	}
}

// forgetRefutedReports drops the reports about the former suspects that are heard again.
func (c *Core) forgetRefutedReports(formerSuspects []uint32) {
	for _, id := range formerSuspects {
		if c.node(id).Online && !slices.Contains(c.cluster.Suspects, id) {
			clear(c.suspectOf(id).off)
		}
	}
}
