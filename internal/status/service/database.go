package service

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/status/replication"
)

// blockedCommits returns the verdict on a database whose commits wait, and whether they do. db may be nil.
func (j *judge) blockedCommits(db *replication.Database) (v verdict, isBlocked bool) {
	if db == nil {
		return verdict{}, false
	}
	var sinceMS int64
	c, err := postgresql.ReadCluster(j.c, db.ID)
	if err == nil && db.Primary != "" && len(c.Record.Standbys) > 0 {
		sinceMS = c.Node(db.Primary).Status.StalledSinceMS
	}
	// A standby that is connected or tries to connect does not need a start or more time.
	isElsewhere := func(i replication.Instance) bool {
		return i.Synchronous && i.State != postgresql.Streaming && i.State != postgresql.Connecting
	}
	switch {
	case sinceMS != 0 && !(db.CommitsBlocked && slices.ContainsFunc(db.Instances, isElsewhere)):
		standbys := joinNames(c.Record.Standbys)
		v = newVerdict(api.ServiceDown, true, "commits are blocked: the primary on %s gets no confirmation from %s", db.Primary, standbys).
			withRemedy("check the network, the firewall and the disk of " + standbys + ", and run 'pcs postgresql status " + db.ID + "'")
	case db.CommitsBlocked:
		problem := db.Problems[slices.IndexFunc(db.Problems, func(p replication.Problem) bool { return p.Kind == replication.CommitsBlocked })]
		v = newVerdict(api.ServiceDown, true, "commits are blocked: %s", problem.Detail).withRemedy(problem.Advice())
	default:
		return verdict{}, false
	}
	v.blockedSinceMS = sinceMS
	return v, true
}

// hasRejoiningStandby reports whether an instance is on its way to becoming a standby that could take over.
func hasRejoiningStandby(db *replication.Database) bool {
	return slices.ContainsFunc(db.Instances, func(i replication.Instance) bool {
		return i.State == postgresql.Connecting || i.State == postgresql.Rewinding || i.State == postgresql.Copying ||
			i.State == postgresql.Streaming && !i.Synchronous && db.Mode != postgresql.Never
	})
}
