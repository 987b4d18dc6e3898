package service

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/cib/option"
	"gpcs/internal/status/replication"
)

// blockedCommits returns the verdict on a database whose commits wait, and whether they do. db may be nil.
func (j *judge) blockedCommits(db *replication.Database) (v verdict, isBlocked bool) {
	if db == nil {
		return verdict{}, false
	}
	c, err := postgresql.ReadCluster(j.c, db.ID)
	if problem, exists := db.Problem(replication.WALStalled); exists {
		v = newVerdict(api.ServiceDown, true, "commits are blocked: %s", problem.Detail).withRemedy(problem.Advice())
		v.blockedSinceMS = c.Node(db.Primary).Status.WALStalledSinceMS
		return v, true
	}
	var sinceMS int64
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
		problem, _ := db.Problem(replication.CommitsBlocked)
		v = newVerdict(api.ServiceDown, true, "commits are blocked: %s", problem.Detail).withRemedy(problem.Advice())
	default:
		return verdict{}, false
	}
	v.blockedSinceMS = sinceMS
	return v, true
}

// blockedInMaintenance returns the verdict on a service in maintenance mode whose primary has seen its commits wait, and whether it has.
// The standbys' states are outdated then, so they alone do not count.
func (j *judge) blockedInMaintenance(parts []part) (verdict, bool) {
	for _, p := range parts {
		if v, _ := j.blockedCommits(replication.Find(j.databases, p.id)); v.blockedSinceMS != 0 {
			return v, true
		}
	}
	return verdict{}, false
}

// refusedClients returns the verdict on a database that refuses new clients, and whether it does. db may be nil. The client test cannot
// see that, because it does not log in. A service without a client test is exempt, because a pool may use all connections by design.
func (j *judge) refusedClients(d definition, db *replication.Database) (v verdict, isRefusing bool) {
	if db == nil || db.Primary == "" {
		return verdict{}, false
	}
	c, err := postgresql.ReadCluster(j.c, db.ID)
	if err != nil {
		return verdict{}, false
	}
	switch s := c.Node(db.Primary).Status; {
	case s.FullSinceMS != 0:
		v = newVerdict(api.ServiceDown, true, "the primary on %s refuses new clients, because all its connections are in use", db.Primary).
			withRemedy("end the idle sessions that pg_stat_activity lists on " + db.Primary + ", and then limit the clients' pools or raise max_connections")
		v.blockedSinceMS = s.FullSinceMS
	case s.Refused.LockedOutSinceMS != 0 && s.Refused.IsDoubtful:
		v = newVerdict(api.ServiceUnknown, false, "the primary on %s has other clients, but refuses all the remote ones that it has seen: %s", db.Primary, s.Refused.Text).
			withRemedy("check that the application can log in; if so, this ends within an hour")
		v.needsLogin = true
	case s.Refused.LockedOutSinceMS != 0:
		v = newVerdict(api.ServiceDown, true, "the primary on %s refuses its usual clients: %s", db.Primary, s.Refused.Text).
			withRemedy("unless that is intended, permit the login again on " + db.Primary + ", and reload PostgreSQL if that changes pg_hba.conf")
		v.blockedSinceMS = s.Refused.LockedOutSinceMS
	default:
		return verdict{}, false
	}
	return v, d.testSetting(j.CIB, j.c.Now) != option.ClientTestNone
}

// hasRejoiningStandby reports whether an instance is on its way to becoming a standby that could take over.
func hasRejoiningStandby(db *replication.Database) bool {
	return slices.ContainsFunc(db.Instances, func(i replication.Instance) bool {
		return !i.Reporting && (i.State == postgresql.Connecting || i.State == postgresql.Rewinding || i.State == postgresql.Copying ||
			i.State == postgresql.Streaming && !i.Synchronous && db.Mode != postgresql.Never)
	})
}
