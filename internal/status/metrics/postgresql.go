package metrics

import "gpcs/internal/status/replication"

// postgresqlFamilies returns the metrics of the databases of ocf:gpcs:postgresql.
func postgresqlFamilies(databases []replication.Database) []*Family {
	hasPrimary := gauge("gpcs_postgresql_has_primary", "Whether a database has a running primary")
	blocked := gauge("gpcs_postgresql_commits_blocked", "Whether commits wait because no synchronous standby is streaming")
	canFailOver := gauge("gpcs_postgresql_can_fail_over", "Whether a standby could take over if the primary were lost now")
	maxLag := gauge("gpcs_postgresql_max_lag_bytes", "The parameter max_lag of a database")
	state := gauge("gpcs_postgresql_instance_state", "Whether an instance is in a state")
	synchronous := gauge("gpcs_postgresql_instance_synchronous", "Whether an instance is in the synchronous set")
	reporting := gauge("gpcs_postgresql_instance_reporting", "Whether an instance is a reporting standby, which is never promoted")
	lag := gauge("gpcs_postgresql_instance_lag_bytes", "WAL that a streaming standby has yet to replay, rounded down by up to half; 0 below 1 MB")
	progress := gauge("gpcs_postgresql_instance_copy_ratio", "Completed part of the copy that an instance is making, from 0 to 1")
	needsRestart := gauge("gpcs_postgresql_instance_needs_restart", "Whether a changed setting of an instance awaits a restart")
	for _, d := range databases {
		hasPrimary.flag(d.Primary != "", "resource", d.ID)
		blocked.flag(d.CommitsBlocked, "resource", d.ID)
		canFailOver.flag(d.CanFailOver, "resource", d.ID)
		maxLag.add(float64(d.MaxLagBytes), "resource", d.ID)
		for _, i := range d.Instances {
			labels := []string{"resource", d.ID, "node", i.Node}
			for _, s := range replication.States {
				state.flag(i.State == s, "resource", d.ID, "node", i.Node, "state", string(s))
			}
			synchronous.flag(i.Synchronous, labels...)
			reporting.flag(i.Reporting, labels...)
			needsRestart.flag(i.NeedsRestart, labels...)
			if i.LagBytes != nil {
				lag.add(float64(*i.LagBytes), labels...)
			}
			if i.Progress != nil {
				progress.add(float64(*i.Progress)/100, labels...)
			}
		}
	}
	return []*Family{hasPrimary, blocked, canFailOver, maxLag, state, synchronous, reporting, lag, progress, needsRestart}
}
