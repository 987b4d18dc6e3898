package crash

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// Refusal returns the reason why the CIB does not permit an early monitor of a resource instance on a node, or "" if it
// does. now is the Unix time.
func Refusal(doc *cib.Document, now int64, node, instance string) string {
	c, err := model.UnpackForExecution(doc, now)
	if err != nil {
		return "the CIB cannot be read: " + err.Error()
	}
	r := activeOn(c.Node(node), instance)
	switch {
	case r == nil || r.Removed:
		return "the CIB does not show the resource as active on this node"
	case !r.Managed || len(c.ManagedOn(node, []string{instance})) == 0:
		return "the resource is unmanaged or in maintenance mode"
	case r.GuestName != "" || len(r.Fillers) > 0 || r.ContainedBy != nil || r.IsRemoteConnection:
		return "a failed monitor would restart a guest node or a container"
	case fencesOnFailure(c, r):
		return "a monitor has on-fail=fence"
	case r.MigrationThreshold > 0 && r.MigrationThreshold < model.Infinity && hasFailedRecently(c, r, now):
		return "the resource has a migration-threshold, and has failed in the last minute"
	}
	switch text := r.Meta.Get(option.MonitorOnCrash); {
	case text != "" && !value.True(text):
		return "the meta attribute " + option.MonitorOnCrash + " is " + text
	case text == "" && !option.DetectsCrashes(doc, now):
		return "the cluster property " + option.CrashDetection + " is off"
	}
	return ""
}

// activeOn returns the resource that is active on n under the name that the operation history uses, or nil.
func activeOn(n *model.Node, instance string) *model.Resource {
	if n == nil {
		return nil
	}
	i := slices.IndexFunc(n.Active, func(r *model.Resource) bool { return r.ID == instance || r.HistoryName == instance })
	if i < 0 {
		return nil
	}
	return n.Active[i]
}

// hasFailedRecently reports whether r has failed on any node in the last minute. Polling counts one failure per interval.
// With an early monitor for each crash, a fault of a few seconds could reach the migration-threshold of every node.
func hasFailedRecently(c *model.Cluster, r *model.Resource, now int64) bool {
	const windowS = 60
	return slices.ContainsFunc(c.Nodes, func(n *model.Node) bool {
		count, last := c.FailCount(r, n)
		return count > 0 && now-last < windowS
	})
}

// fencesOnFailure reports whether any enabled recurring monitor of r has on-fail=fence.
func fencesOnFailure(c *model.Cluster, r *model.Resource) bool {
	return slices.ContainsFunc(c.Ops(r), func(op model.ConfiguredOp) bool {
		return op.Name == ophistory.Monitor && op.Enabled && op.IntervalMS > 0 &&
			strings.EqualFold(c.OpMeta(r, nil, op.Name, op.IntervalMS, op.Element).Get("on-fail"), "fence")
	})
}
