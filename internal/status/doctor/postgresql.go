package doctor

import (
	"slices"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
	"gpcs/internal/status/replication"
)

// checkReplication finds the problems of the running PostgreSQL databases, except for a missing primary that is in reported.
func checkReplication(c *model.Cluster, reported []finding.Finding) (found []finding.Finding) {
	for _, d := range replication.Read(c) {
		isReported := slices.ContainsFunc(reported, func(f finding.Finding) bool { return f.Code == finding.ResourceNotPromoted && f.Resource == d.Clone })
		found = append(found, slices.DeleteFunc(d.Findings(), func(f finding.Finding) bool { return isReported && f.Code == finding.ResourceNotPromoted })...)
	}
	return found
}

// checkDatabaseSettings finds the settings with which ocf:gpcs:postgresql does not start, or does not recover by itself.
func checkDatabaseSettings(c *model.Cluster) (found []finding.Finding) {
	for _, r := range postgresql.Resources(c) {
		id, top := r.ConfiguredID(), r.Top()
		if !top.Promotable {
			found = append(found, finding.CloneMisconfigured.Errorf("%s cannot start", id).ForResource(id).About("promotable").
				WithEvidence("its agent works only in a promotable clone").WithFix("make %s a promotable clone with notify=true", top.ID))
			continue
		}
		if !top.Notify {
			found = append(found, finding.CloneMisconfigured.Errorf("%s cannot start without notifications", id).ForResource(id).About("notify").
				WithEvidence("notify is not true for %s", top.ID).WithRemedy(setMeta(top.ID, "notify", "true")))
		}
		if r.Meta.Duration("failure-timeout") <= 0 {
			found = append(found, finding.RecoveryLimited.Warningf("A failed instance of %s may not return without a cleanup", id).
				ForResource(id).About("failure-timeout").WithEvidence("failure-timeout is not set, so one failed start bans the node for good").
				WithRemedy(setMeta(top.ID, "failure-timeout", "30s")))
		}
		cluster, _ := postgresql.ReadCluster(c, id) // checkReplication reports a damaged record
		reporting := slices.DeleteFunc(slices.Clone(cluster.Nodes), func(n postgresql.Node) bool { return !n.IsReporting })
		if mode, _ := postgresql.ReplicationSettings(c, r, nil); mode == postgresql.Always && cluster.Instances-len(reporting) == 2 {
			found = append(found, finding.RecoveryLimited.Warningf("Commits of %s block while either of its two instances is down", id).
				ForResource(id).About("synchronous").WithEvidence("with synchronous=%s, each commit waits for the only standby", mode).
				WithFix("add a third instance; or, to let one node accept commits that only it stores, run: pcs resource update %s synchronous=%s",
					shellWord(id), postgresql.IfPossible))
		}
	}
	return found
}

func setMeta(id, name, value string) remedy.Remedy {
	return remedy.Run(remedy.Meta(id, false, name, value)).Or(remedy.Advise("set the meta attribute %s of %s to %s", name, id, value))
}
