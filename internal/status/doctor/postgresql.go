package doctor

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/remedy"
	"gpcs/internal/status/replication"
)

var replicationCodes = map[replication.ProblemKind]Code{
	replication.NoPrimary: ResourceNotPromoted, replication.CommitsBlocked: CommitsBlocked, replication.DamagedRecord: DatabaseUnsafe,
	replication.NoStandby: StandbyMissing, replication.PrimaryWarning: DatabaseUnsafe, replication.ReplicaStuck: ReplicaStuck,
	replication.ReplicaLagging: ReplicaLagging, replication.RestartPending: RestartPending, replication.LowSpace: DatabaseDiskLow,
	replication.ReplicaUnready: ReplicaUnready,
}

var replicationSeverities = map[replication.Severity]Severity{replication.Critical: Error, replication.Warning: Warning, replication.Info: Note}

// checkReplication finds the problems of the running PostgreSQL databases, except for a missing primary that is in reported.
func checkReplication(c *model.Cluster, reported []Finding) (found []Finding) {
	for _, d := range replication.Read(c) {
		isReported := slices.ContainsFunc(reported, func(f Finding) bool { return f.Code == ResourceNotPromoted && f.Resource == d.Clone })
		for _, p := range d.Problems {
			if p.Kind == replication.NoPrimary && isReported {
				continue
			}
			f := newFinding(replicationSeverities[p.Severity], replicationCodes[p.Kind], "%s", p.Summary).forResource(d.ID).about(p.Node).
				withEvidence("%s", p.Detail).withFix("%s", p.Advice())
			if p.Node != "" {
				f = f.onNodes(p.Node)
			}
			found = append(found, f)
		}
	}
	return found
}

// checkDatabaseSettings finds the settings with which ocf:gpcs:postgresql does not start, or does not recover by itself.
func checkDatabaseSettings(c *model.Cluster) (found []Finding) {
	for _, r := range postgresql.Resources(c) {
		id, top := r.ConfiguredID(), r.Top()
		if !top.Promotable {
			found = append(found, newFinding(Error, CloneMisconfigured, "%s cannot start", id).forResource(id).about("promotable").
				withEvidence("its agent works only in a promotable clone").withFix("make %s a promotable clone with notify=true", top.ID))
			continue
		}
		if !top.Notify {
			found = append(found, newFinding(Error, CloneMisconfigured, "%s cannot start without notifications", id).forResource(id).about("notify").
				withEvidence("notify is not true for %s", top.ID).withRemedy(setMeta(top.ID, "notify", "true")))
		}
		if r.Meta.Duration("failure-timeout") <= 0 {
			found = append(found, newFinding(Warning, RecoveryLimited, "A failed instance of %s may not return without a cleanup", id).
				forResource(id).about("failure-timeout").withEvidence("failure-timeout is not set, so one failed start bans the node for good").
				withRemedy(setMeta(top.ID, "failure-timeout", "30s")))
		}
		cluster, _ := postgresql.ReadCluster(c, id) // checkReplication reports a damaged record
		if mode, _ := postgresql.ReplicationSettings(c, r, nil); mode == postgresql.Always && cluster.Instances == 2 {
			found = append(found, newFinding(Warning, RecoveryLimited, "Commits of %s block while either of its two instances is down", id).
				forResource(id).about("synchronous").withEvidence("with synchronous=%s, each commit waits for the only standby", mode).
				withFix("add a third instance; or, to let one node accept commits that only it stores, run: pcs resource update %s synchronous=%s",
					shellWord(id), postgresql.IfPossible))
		}
	}
	return found
}

func setMeta(id, name, value string) remedy.Remedy {
	return remedy.Run(remedy.Meta(id, false, name, value)).Or(remedy.Advise("set the meta attribute %s of %s to %s", name, id, value))
}
