package lrm

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule"
)

// FailureCounter applies option.FailureThreshold to the results of one recurring operation. The zero value is ready to
// use.
type FailureCounter struct {
	// healthy is true if the latest result that was not tolerated found the resource working in the expected role. It
	// is false before the first result, which the DC waits for, and after a failure that the cluster has received.
	healthy bool
	// failures is the number of consecutive failures that have been tolerated.
	failures int
}

// Tolerate counts the result of a run. It reports whether the result is a failure that must be withheld from the
// cluster, and if so sets res.Tolerated and res.FailureThreshold.
//
// The threshold is read from doc at each failure, so a change needs no restart of the monitor. If doc is nil, no
// failure is tolerated.
func (f *FailureCounter) Tolerate(doc *cib.Document, res *ophistory.Result, nowS int64) bool {
	if f.healthy && doc != nil && mayBeTransient(*res) {
		rsc := res.Op.Rsc
		agent := rule.Resource{Class: rsc.Class, Provider: rsc.Provider, Type: rsc.Type}
		threshold := option.NewReader(doc).MonitorFailureThreshold(rsc.ID, agent, res.Op.IntervalMS, nowS)
		f.failures++
		if f.failures < threshold {
			res.Tolerated = f.failures
			res.FailureThreshold = threshold
			return true
		}
	}
	f.healthy = worksInExpectedRole(*res)
	f.failures = 0
	return false
}

// worksInExpectedRole reports whether a monitor found the resource active in the role that the cluster expects. It is
// false for every result of a monitor for the Stopped role.
func worksInExpectedRole(res ophistory.Result) bool {
	promoted := res.RC == ophistory.RCPromoted || res.RC == ophistory.RCDegradedProm
	switch ophistory.TargetRC(res.Op.TransitionKey) {
	case ophistory.RCOK:
		return res.Active() && !promoted
	case ophistory.RCPromoted:
		return res.Active() && promoted
	}
	return false
}

// mayBeTransient reports whether a result is a monitor failure that the next run may not repeat. A resource in the
// wrong role needs action at once, and a configuration error does not go away. A lost connection to a remote node is
// excluded too, because the node's resources are not monitored meanwhile.
func mayBeTransient(res ophistory.Result) bool {
	if res.Op.Operation != ophistory.Monitor || res.Op.Rsc.RemoteConnection() {
		return false
	}
	if res.Status != cib.ExecDone && res.Status != cib.ExecError {
		return res.Status == cib.ExecTimeout
	}
	switch res.RC {
	case ophistory.RCOK, ophistory.RCPromoted, ophistory.RCDegraded, ophistory.RCDegradedProm:
		return false // the resource is active, perhaps in the wrong role
	case ophistory.RCArgs, ophistory.RCUnimplemented, ophistory.RCPermission, ophistory.RCInstalled,
		ophistory.RCConfigured:
		return false // an error of the configuration or the installation
	case ophistory.RCFailedPromoted:
		return ophistory.TargetRC(res.Op.TransitionKey) == ophistory.RCPromoted
	}
	return true
}
