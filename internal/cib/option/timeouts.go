package option

import "gpcs/internal/base/version"

// CorosyncTimeouts is the cluster property that selects Corosync's default token and consensus timeouts even if fencing
// is disabled. If it is not set, the resources decide; see package stateless.
const CorosyncTimeouts = "corosync-timeouts"

// WrittenByPacemaker reports whether the cluster properties v were last maintained by a Pacemaker DC.
func (v Values) WrittenByPacemaker() bool {
	dc := v.Get("dc-version")
	return dc != "" && !version.IsOwnDC(dc)
}

// InheritsCorosyncTimeouts reports whether the DC has to set CorosyncTimeouts in the cluster properties v, because the
// migration from Pacemaker would otherwise shorten the tolerance.
func (v Values) InheritsCorosyncTimeouts() bool {
	_, set := v.Lookup(CorosyncTimeouts)
	return !set && v.WrittenByPacemaker() && !v.Flag("fencing-enabled")
}

// UsesCorosyncTimeouts reports whether a cluster with the properties v has Corosync's default timeouts
// regardless of its resources.
func (v Values) UsesCorosyncTimeouts() bool {
	return v.Flag("fencing-enabled") || v.Flag(CorosyncTimeouts) || v.InheritsCorosyncTimeouts()
}
