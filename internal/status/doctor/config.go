package doctor

import (
	"slices"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/conf"
	"gpcs/internal/fence"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
	"gpcs/internal/status/finding"
)

// Cluster is the input of the checks that concern the whole cluster.
type Cluster struct {
	CIB      *cib.Document
	Corosync *conf.Corosync
	// State is the state of the running node that supplied the CIB. It is nil for a saved CIB, whose status is stale.
	State      *api.State
	FenceTests []fence.DeviceTests
	Now        time.Time
	// Pacemaker is true if the cluster runs Pacemaker, which lacks the defaults and the commands that gpcs adds.
	Pacemaker bool
}

// CheckConfiguration returns the findings about fencing, quorum, timeouts, constraints and the state of the resources.
// Their fixes contain no commands that change the CIB until Fixer.Offer has tried them.
func CheckConfiguration(in Cluster) []finding.Finding { return analyze(in).findings }

// analysis is the result of the checks of one CIB.
type analysis struct {
	in       Cluster
	findings []finding.Finding
	status   *decisions.Assessment // nil for a stopped cluster
}

func analyze(in Cluster) *analysis {
	a := &analysis{in: in}
	c, err := model.Unpack(in.CIB, in.Now.Unix())
	if err != nil {
		a.findings = []finding.Finding{Incomplete("cannot read the CIB: " + err.Error())}
		return a
	}
	a.findings = slices.Concat(checkFencing(in, c), checkQuorum(in, c), checkOperations(c), checkOverrides(in, c), checkConstraints(c), checkSettings(in, c))
	if in.State == nil {
		return a
	}
	a.findings = slices.Concat(a.findings, checkUnusedDevices(in, c), checkReservationKeys(in, c), checkClientTests(in))
	if a.status, err = decisions.Assess(in.CIB, in.Now); err != nil {
		a.findings = append(a.findings, Incomplete("the scheduler failed: "+err.Error()))
	} else {
		a.findings = slices.Concat(a.findings, checkStatus(c, a.status.Diagnoses), status.Weaknesses(c))
	}
	a.findings = append(a.findings, checkReplication(c, a.findings)...)
	a.findings = append(a.findings, checkBlockedDatabases(in, c, a.findings)...)
	return a
}
