package status

import (
	"fmt"
	"time"

	"gpcs/internal/api"
)

// timeoutSection returns the section that says after how long a silent node is lost, and why. Scripts search the short
// status for resource names and compare it with pcs's output. Unless full is true, the section therefore appears only
// if data has lengthened the timeouts, and names no resource.
func timeoutSection(state api.State, full bool) string {
	t := state.Timing
	if len(state.View.Members) < 2 || t.Reason == "" || t.Reason != api.TimingData && !full {
		return ""
	}
	var why string
	switch t.Reason {
	case api.TimingFencing:
		why = "Corosync's defaults apply, because fencing is enabled"
	case api.TimingData:
		resource := "a resource" // ACLs can hide its name
		if t.Resource != "" && full {
			resource = "'" + t.Resource + "'"
		}
		why = "Corosync's defaults apply, because fencing is disabled and " + resource + " may have data"
	case api.TimingPropertyTrue:
		why = "Corosync's defaults apply, because corosync-timeouts is true"
	case api.TimingPropertyFalse:
		why = "The short defaults apply, because corosync-timeouts is false"
	default:
		why = "The short defaults apply, because fencing is disabled and no resource has data"
	}
	if t.TokenSet {
		why += ". corosync.conf sets the token"
	}
	tolerance := time.Duration(t.ToleranceMS) * time.Millisecond
	text := fmt.Sprintf("\nTimeouts:\n  A silent node is lost after %v. %s.\n", tolerance, why)
	if own := time.Duration(t.TokenMS+t.ConsensusMS) * time.Millisecond; tolerance < own {
		text += fmt.Sprintf("  That gives %v, but another member uses a shorter time. Compare the versions and corosync.conf.\n", own)
	}
	return text
}
