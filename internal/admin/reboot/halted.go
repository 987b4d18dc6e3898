package reboot

import (
	"slices"

	"gpcs/internal/admin/database"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/forecast"
)

// HoldsStandby reports whether a job is halted, and still has a node in standby. job may be nil.
func HoldsStandby(job *rebootjob.Job) bool {
	return job != nil && job.State == rebootjob.Halted && job.Current() != nil && job.Current().OwnStandby
}

// releaseStandby returns the step that ends the standby of a halted job if a service is down because of it, or else
// nil. The job stays halted. If it is resumed, it drains the node again unless the node has rebooted.
func releaseStandby(c Cluster, job *rebootjob.Job) *Step {
	if job.Updating() != nil {
		return nil // the service would start while its programs are being replaced
	}
	s, err := c.Unpack()
	if err != nil {
		return nil // the scheduler could not start anything either
	}
	n := job.Current()
	down := s.KeptDownByStandby(n.Name)
	if len(down) == 0 {
		return nil
	}
	edited := c.Doc.Copy()
	UnsetStandby(edited, n.Name)
	n.OwnStandby = false
	job.Error += ". Node " + n.Name + " was taken out of standby to run " + forecast.DescribeServices(down)
	return c.step(job, edited, "return %s to service, because no other node can run %s", n.Name, forecast.DescribeServices(down))
}

// KeptDownByStandby returns the services that can run only if a job ends its standby of a node. It returns nil if the
// node is not healthy, or if an administrator has taken the standby over. A PostgreSQL standby counts as a service if
// all commits wait for it.
func (s *Snapshot) KeptDownByStandby(name string) []string {
	n := s.Model.Node(name)
	if n == nil || !s.IsMember(name) || !n.Online || n.Pending || n.Unclean || n.ShuttingDown {
		return nil
	}
	released := s.Doc.Copy()
	UnsetStandby(released, name)
	ifKept, keptErr := decisions.Settle(s.Doc.Copy(), s.Now.Unix())
	ifReleased, releasedErr := decisions.Settle(released, s.Now.Unix())
	if keptErr != nil || releasedErr != nil {
		return nil
	}
	with, without := runningServices(ifKept.End, ""), runningServices(ifReleased.End, "")
	down := without.lostIn(with)
	// An instance gets its promotion score only when it runs, so the simulation may not promote it.
	for _, r := range s.Model.All {
		id := r.ConfiguredID()
		if s.Idle && r.Promotable && r.TargetRole != model.RoleUnpromoted && with[id+forecast.PromotedSuffix] == 0 && without[id] > with[id] {
			down = append(down, id+forecast.PromotedSuffix)
		}
	}
	for _, r := range postgresql.Resources(s.Model) {
		id := r.ConfiguredID()
		if d, err := database.Find(s.Model, id); err == nil && d.NeedsStandbyOn(name) && without[id] > with[id] {
			down = append(down, "the synchronous standby of "+id)
		}
	}
	slices.Sort(down)
	return slices.Compact(down)
}
