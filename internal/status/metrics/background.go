package metrics

import (
	"time"

	"gpcs/internal/history"
	"gpcs/internal/status/finding"
)

// DoctorRun is the outcome of one run of the checks of "pcs doctor".
type DoctorRun struct {
	Ended     time.Time
	Succeeded bool
	Findings  []finding.Finding
}

// doctorFamilies returns the metrics for "pcs doctor". It exports only the codes and severities of the findings,
// because reading their details requires the 'full' permission.
func doctorFamilies(run *DoctorRun) []*Family {
	if run == nil {
		return nil
	}
	findings := gauge("gpcs_doctor_findings", "Number of 'pcs doctor' findings, by code and severity; absent if there are none")
	counts := map[[2]string]float64{}
	for _, f := range run.Findings {
		counts[[2]string{string(f.Code), string(f.Severity)}]++
	}
	for _, f := range run.Findings { // Print omits repeated samples
		code, severity := string(f.Code), string(f.Severity)
		findings.add(counts[[2]string{code, severity}], "code", code, "severity", severity)
	}
	return []*Family{findings,
		gauge("gpcs_doctor_success", "Whether the last run of the 'pcs doctor' checks on this node produced a result").flag(run.Succeeded),
		gauge("gpcs_doctor_last_run_timestamp_seconds", "When the 'pcs doctor' checks last ran on this node").add(float64(run.Ended.Unix()))}
}

func failoverFamilies(f *history.Failover) []*Family {
	if f == nil {
		return nil
	}
	cause := "resource"
	if f.NodeLost {
		cause = "node"
	}
	phases := gauge("gpcs_last_failover_phase_seconds", "Duration of each phase of the last recovery from a node or resource failure")
	for _, phase := range []struct {
		name string
		ms   int64
	}{{"detection", f.Detection}, {"fencing", f.Fencing}, {"scheduling", f.Scheduling}, {"stop", f.Stop}, {"start", f.Start}} {
		phases.add(float64(phase.ms)/1000, "cause", cause, "phase", phase.name)
	}
	return []*Family{phases, gauge("gpcs_last_failover_timestamp_seconds", "When the last recovery from a node or resource failure ended").
		add(float64(f.Ended)/1000, "cause", cause)}
}
