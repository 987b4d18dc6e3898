package nodecmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
)

// mayHaveUnmanaged reports whether a CIB has an option that can make a resource unmanaged.
func mayHaveUnmanaged(e *cib.Element) bool {
	if e.Tag != "nvpair" {
		return slices.ContainsFunc(e.ChildElements(), mayHaveUnmanaged)
	}
	name, on := cib.Value(e, "name"), value.True(cib.Value(e, "value"))
	return on && (name == "maintenance-mode" || name == "maintenance") || !on && name == "is-managed"
}

// ResumeWarnings warns if an edit returns active, unmanaged resources to the cluster's control, and the cluster would
// then stop, demote or move them, or start them on another node.
func ResumeWarnings(before, after *cib.Document, now time.Time) report.List {
	if !mayHaveUnmanaged(before.Configuration()) {
		return nil
	}
	was, err := model.Unpack(before, now.Unix())
	if err != nil {
		return nil
	}
	is, err := model.Unpack(after, now.Unix())
	if err != nil {
		return nil
	}
	var resumed []string
	for _, r := range was.All {
		if next := is.Find(r.ID); r.Kind == model.Primitive && !r.Managed && len(r.RunningOn) > 0 && next != nil && next.Managed {
			resumed = append(resumed, r.ConfiguredID())
		}
	}
	held := heldWarnings(before, after, is, now)
	if len(resumed) == 0 {
		return held
	}
	outlook, err := decisions.Change(before, after, now)
	if err != nil {
		return held
	}
	effects := slices.DeleteFunc(outlook.Changes, func(sentence string) bool {
		subject, _, _ := strings.Cut(sentence, " ")
		return !slices.Contains(resumed, model.BaseName(subject))
	})
	if len(effects) == 0 {
		return held
	}
	return append(held, report.NewWarning("MANAGING_RESOURCES_CHANGES_THEM",
		"The cluster manages these resources again and will change their state:\n  "+strings.Join(effects, "\n  ")))
}

// heldWarnings warns if an edit ends the maintenance of resources that an absent node keeps. is is the model of after.
func heldWarnings(before, after *cib.Document, is *model.Cluster, now time.Time) (list report.List) {
	for _, r := range leftrunning.Absent(after) {
		managed := func(doc *cib.Document) int {
			c, err := model.UnpackConfiguration(doc, now.Unix())
			if err != nil {
				return 0
			}
			return len(c.ManagedOn(r.Node, r.IDs()))
		}
		switch n := is.Node(r.Node); {
		case n == nil || managed(after) <= managed(before):
		case r.IsLost && !is.Config.Fencing:
			list = append(list, report.NewWarning("RESOURCES_STILL_ON_NODE", fmt.Sprintf("Node '%s' was lost with %s, and has not been "+
				"fenced. If it is still running, the cluster starts a second instance. Power the node off", r.Node, command.ResourceList(r.IDs()))))
		case n.KeepsResources:
			list = append(list, report.NewWarning("RESOURCES_STILL_ON_NODE", "Some resources stay unmanaged. "+status.LeftRunning(r).Warning()))
		}
	}
	return list
}

// leftRunningTimeout limits the request for the CIB, because a node must be able to stop without a DC.
const leftRunningTimeout = 2 * time.Second

// leftRunning calls the function found for each of the given nodes on which the cluster will leave resources running.
// It does nothing if the CIB is not available.
func leftRunning(ctx context.Context, env command.Env, nodes []string, found func(cluster *model.Cluster, n *model.Node, ids []string)) {
	ctx, cancel := context.WithTimeout(ctx, leftRunningTimeout)
	defer cancel()
	doc, err := env.LiveCIB(ctx)
	if err != nil || env.DryRunOnFile() {
		return
	}
	cluster, err := model.Unpack(doc, env.Clock().Unix())
	if err != nil {
		return
	}
	for _, n := range cluster.Nodes {
		var ids []string
		for _, r := range n.Active {
			if !r.Managed && !r.Blocked && !r.IsFenceDevice && !r.IsRemoteConnection {
				ids = append(ids, r.ConfiguredID())
			}
		}
		if len(ids) > 0 && slices.Contains(nodes, n.Name) {
			found(cluster, n, ids)
		}
	}
}

// disarmsUnnoticed reports whether SBD is in use, and at least half of the nodes are offline.
func disarmsUnnoticed(c *model.Cluster) bool {
	lead := 0 // of the online nodes over the offline ones
	for _, n := range c.Nodes {
		if n.Kind == model.Member && n.Online {
			lead++
		} else if n.Kind == model.Member {
			lead--
		}
	}
	return lead <= 0 && fence.ReliesOnSelfFencing(c.Document(), c.Now)
}

const ifMaintenanceEnds = "Otherwise the node is fenced or, if no device can fence it, its resources stay unmanaged."

// WarnIfNodeInMaintenance warns if a node that is about to leave the cluster is in maintenance and has active resources.
// Maintenance mode causes no warning if all nodes leave, as they do for an upgrade or a migration.
func WarnIfNodeInMaintenance(ctx context.Context, env command.Env, nodes []string) {
	leftRunning(ctx, env, nodes, func(cluster *model.Cluster, n *model.Node, ids []string) {
		stays := func(m *model.Node) bool { return m.Kind == model.Member && m.Online && !slices.Contains(nodes, m.Name) }
		switch {
		case !n.Online:
		case disarmsUnnoticed(cluster):
			env.Report(report.NewWarning("NODE_IN_MAINTENANCE", fmt.Sprintf("The cluster will not stop %s on node '%s', and cannot tell that "+
				"to the offline nodes. Start them first. After a stop with --force, they can start a resource twice.", command.ResourceList(ids), n.Name)))
		case n.Maintenance:
			env.Report(report.NewWarning("NODE_IN_MAINTENANCE", fmt.Sprintf("Node '%s' is in maintenance, so the cluster will not stop %s. "+
				"Keep the node in maintenance until it has rejoined. %s", n.Name, command.ResourceList(ids), ifMaintenanceEnds)))
		case cluster.Config.Maintenance && slices.ContainsFunc(cluster.Nodes, stays):
			env.Report(report.NewWarning("NODE_IN_MAINTENANCE", fmt.Sprintf("The cluster is in maintenance mode, so it will not stop %s on node '%s'. "+
				"Keep maintenance mode until the node has rejoined. %s", command.ResourceList(ids), n.Name, ifMaintenanceEnds)))
		}
	})
}

// leftRunningRecords returns the records of the stopped nodes. It reads the saved CIB if cluster services are stopped here.
func leftRunningRecords(ctx context.Context, env command.Env) []leftrunning.Record {
	if env.DryRunOnFile() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, leftRunningTimeout)
	defer cancel()
	if doc, err := env.LiveCIB(ctx); err == nil {
		return leftrunning.Absent(doc)
	}
	if doc, err := nodefacts.SavedCIB(env.RootDir()); err == nil && doc != nil {
		return leftrunning.Stored(doc) // the saved status is outdated
	}
	return nil
}

// CheckNodesRemovable fails if the user may not delete the nodes from the CIB. Unless force is true, it also fails if
// unmanaged resources would keep running on them, because the cluster would start those resources a second time.
func CheckNodesRemovable(ctx context.Context, env command.Env, nodes []string, force bool) error {
	var reports report.List
	leftRunning(ctx, env, nodes, func(_ *model.Cluster, n *model.Node, ids []string) {
		text := fmt.Sprintf("%s unmanaged and would keep running on node '%s', where the cluster could no longer monitor it. "+
			"End the maintenance first", command.ResourcesAre(ids), n.Name)
		if !n.LeftRunning {
			reports = append(reports, report.NewOverridable("RESOURCES_STILL_ON_NODE", text, report.Force, force))
		}
	})
	for _, r := range leftRunningRecords(ctx, env) {
		if !r.IsLost && slices.Contains(nodes, r.Node) {
			reports = append(reports, report.NewOverridable("RESOURCES_STILL_ON_NODE", status.LeftRunning(r).Warning()+
				". The cluster would otherwise start a second instance", report.Force, force))
		}
	}
	if err := env.Conclude(reports); err != nil {
		return err
	}
	if state, err := env.LocalState(ctx); err != nil || !state.Running || env.DryRun() {
		return nil
	}
	return env.CheckEdit(ctx, func(doc *cib.Document) report.List {
		section := doc.Section("nodes")
		for _, n := range section.SelectElements("node") {
			if slices.Contains(nodes, cib.Value(n, "uname")) {
				section.RemoveChild(n)
			}
		}
		return nil
	})
}
