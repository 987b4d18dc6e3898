package expiry

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/admin/node"
	"gpcs/internal/admin/resource"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/rebootjob"
)

// Targets returns an OverrideTarget of the given kind for each node or resource name.
func Targets(kind string, names []string) []override.OverrideTarget {
	var targets []override.OverrideTarget
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		targets = append(targets, override.OverrideTarget{Kind: kind, Target: name})
	}
	return targets
}

// UnmanagedIDs returns the IDs of the resources on which Unmanage sets is-managed.
func UnmanagedIDs(doc *cib.Document, ids []string) []string {
	found, _ := resource.SelectResources(doc, ids)
	var all []string
	for _, e := range found {
		for _, r := range resource.Unmanageable(e) {
			all = append(all, cib.ID(r))
		}
	}
	return all
}

// Cancel requests that the overrides become permanent. If ACLs hide the status section, the existing expiries
// are not visible, so the request covers all targets.
func Cancel(doc *cib.Document, targets []override.OverrideTarget) report.List {
	var out report.List
	records := override.Records(doc)
	for _, t := range targets {
		expires := slices.ContainsFunc(records, func(r override.Record) bool { return r.OverrideTarget == t })
		if slices.ContainsFunc(records, func(r override.Record) bool { return r.OverrideTarget == t && !r.IsOwned() }) {
			out = append(out, report.NewWarning("OVERRIDE_EXPIRY_CANCELLED", fmt.Sprintf("The %s no longer expires", override.Describe(t))))
		}
		if expires || doc.Find("status") == nil ||
			slices.ContainsFunc(override.RequestedExpiries(doc), func(x override.Expiry) bool { return x.OverrideTarget == t }) {
			override.RequestExpiry(doc, override.Expiry{OverrideTarget: t})
		}
	}
	return out
}

// Set requests that the overrides expire after a duration. Call it before the edit that sets them. An
// override that is already in effect without an expiry stays permanent, because an administrator may rely on it.
// Set fails if all targets have such an override.
func Set(doc *cib.Document, targets []override.OverrideTarget, duration time.Duration) report.List {
	var out report.List
	permanent := override.Permanent(doc, targets)
	for _, t := range targets {
		if !slices.Contains(permanent, t) {
			override.RequestExpiry(doc, override.Expiry{OverrideTarget: t, Seconds: int64(duration / time.Second)})
			continue
		}
		if t.Kind == override.Standby && drainedForReboot(doc, t.Target) {
			out = append(out, report.NewError("OVERRIDE_BELONGS_TO_REBOOT", fmt.Sprintf("A rolling reboot has put node %s in standby, and "+
				"will take it out of standby. Try again after the node's reboot, or omit --for to keep the node in standby", t.Target)))
			continue
		}
		text := fmt.Sprintf("The %s is already in effect without an expiry", override.Describe(t))
		if len(permanent) == len(targets) {
			out = append(out, report.NewError("OVERRIDE_IS_PERMANENT", text+". End it first, or leave out --for"))
		} else {
			out = append(out, report.NewWarning("OVERRIDE_IS_PERMANENT", text+", and will stay in effect"))
		}
	}
	return out
}

// drainedForReboot reports whether a node was put in standby by a rolling reboot, which will also end the standby.
func drainedForReboot(doc *cib.Document, name string) bool {
	job := rebootjob.Read(doc)
	return job.Unfinished() && node.StandbyValue(doc, name) == rebootjob.Standby &&
		slices.ContainsFunc(job.Nodes, func(n rebootjob.Node) bool { return n.Name == name && n.OwnStandby })
}

// CheckTimedBan rejects a temporary ban if the previous constraints could not be restored when it expires.
func CheckTimedBan(doc *cib.Document, s resource.MoveConstraint) report.List {
	if !s.Until.IsZero() {
		return report.Fatalf("Only one of '--for', 'lifetime' can be used")
	}
	if c := resource.ConstraintByID(doc.Section("constraints"), "cli-prefer-"+s.Resource); c != nil && resource.NodeOfMove(c) == s.Node {
		return report.Fatalf("The ban would replace the constraint '%s', which moved '%s' to that node. Run 'pcs resource clear %[2]s %s' first, "+
			"or leave out --for", cib.ID(c), s.Resource, s.Node)
	}
	return nil
}
