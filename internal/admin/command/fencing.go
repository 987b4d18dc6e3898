package command

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
)

func levelTarget(t *stonith.LevelTarget) string {
	return choose(t.Kind == "node", "", t.Kind+"%") + t.Value
}

// AddLevel creates a fencing level.
type AddLevel struct {
	Level stonith.Level
	Allow stonith.LevelOverrides
}

// Run implements Change.
func (r AddLevel) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List { return stonith.AddLevel(doc, r.Level, r.Allow) })
}

// CommandLine implements Described.
func (r AddLevel) CommandLine() Line {
	return pcs("stonith", "level", "add", r.Level.Index, levelTarget(r.Level.Target)).arg(r.Level.Devices...).
		pair("id", r.Level.ID).flag("--force", r.Allow != stonith.LevelOverrides{})
}

// DeleteLevels deletes the fencing levels that match a filter. An empty filter matches all levels.
type DeleteLevels struct {
	Filter stonith.Level
	// IgnoreMissing suppresses the error if no level matches.
	IgnoreMissing bool
	// TargetMayBeDevice treats the target name as a comma-separated list of devices if no level exists for a node with
	// that name.
	TargetMayBeDevice bool
}

// Run implements Change.
func (r DeleteLevels) Run(ctx context.Context, env Env) error {
	noMatch := func(out report.List) bool { return len(out) == 1 && out[0].Code == "CIB_FENCING_LEVEL_DOES_NOT_EXIST" }
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		f := r.Filter
		out := stonith.DeleteLevels(doc, f)
		if noMatch(out) && r.TargetMayBeDevice && f.Target != nil && f.Target.Kind == "node" && len(f.Devices) == 0 {
			if !stonith.DeleteLevels(doc, stonith.Level{Index: f.Index, Devices: strings.Split(f.Target.Value, ",")}).Failed() {
				return nil
			}
		}
		if noMatch(out) && r.IgnoreMissing {
			return nil
		}
		return out
	})
}

// CommandLine implements Described.
func (r DeleteLevels) CommandLine() Line {
	l := pcs("stonith", "level", choose(r.Filter.Index == "", "clear", "delete"), r.Filter.Index)
	if r.Filter.Target != nil {
		l = l.arg("target", levelTarget(r.Filter.Target))
	}
	return l.section("stonith", r.Filter.Devices...)
}

// VerifyLevels checks that the nodes and devices of all fencing levels exist.
type VerifyLevels struct{}

// Query implements Query. The result is nil.
func (VerifyLevels) Query(ctx context.Context, env Env) (any, error) {
	doc, err := env.ReadCIB(ctx)
	if err != nil {
		return nil, err
	}
	return nil, env.Conclude(stonith.VerifyLevels(doc))
}

// FenceNode reboots a node or powers it off.
type FenceNode struct {
	Node string
	Off  bool
}

// Run implements Change.
func (r FenceNode) Run(ctx context.Context, env Env) error {
	request := api.FenceRequest{Do: api.FenceReboot, Node: r.Node}
	if r.Off {
		request.Do = api.FenceOff
	}
	if err := env.Fence(ctx, request); err != nil {
		return Errorf("FENCING_FAILED", report.Payload{"node": r.Node, "reason": err.Error()}, "unable to fence '%s'\n%s", r.Node, err)
	}
	env.Report(report.NewInfo("NODE_FENCED", "Node: "+r.Node+" fenced").With(report.Payload{"node": r.Node}))
	return nil
}

// CommandLine implements Described.
func (r FenceNode) CommandLine() Line { return pcs("stonith", "fence", r.Node).flag("--off", r.Off) }

// ConfirmFencing tells the cluster that a node is powered off. The cluster does not verify this.
type ConfirmFencing struct{ Node string }

// Run implements Change.
func (r ConfirmFencing) Run(ctx context.Context, env Env) error {
	if err := env.Fence(ctx, api.FenceRequest{Do: api.FenceConfirm, Node: r.Node}); err != nil {
		return Errorf("FENCING_CONFIRMATION_FAILED", report.Payload{"node": r.Node, "reason": err.Error()},
			"unable to confirm fencing of node '%s'\n%s", r.Node, err)
	}
	return nil
}

// CommandLine implements Described.
func (r ConfirmFencing) CommandLine() Line {
	return pcs("stonith", "confirm", r.Node).flag("--yes", true)
}

// CleanFenceHistory deletes the fencing history of a node, or of all nodes if Node is empty.
type CleanFenceHistory struct{ Node string }

// Run implements Change.
func (r CleanFenceHistory) Run(ctx context.Context, env Env) error {
	if err := env.Fence(ctx, api.FenceRequest{Do: api.FenceForget, Node: r.Node}); err != nil {
		return Errorf("FENCE_HISTORY_COMMAND_ERROR", report.Payload{"reason": err.Error()}, "unable to cleanup fence history\n%s", err)
	}
	env.Report(report.NewInfo("FENCE_HISTORY_CLEANED", "cleaning up fencing-history for node "+cmp.Or(r.Node, "*")))
	return nil
}

// CommandLine implements Described.
func (r CleanFenceHistory) CommandLine() Line { return pcs("stonith", "history", "cleanup", r.Node) }

// EnableSBD configures SBD on all nodes.
type EnableSBD struct {
	SBD                  conf.SBD
	NoWatchdogValidation bool
	NodeOverrides
}

// Run implements Change.
func (r EnableSBD) Run(ctx context.Context, env Env) error {
	if _, err := env.ClusterNodes(); err != nil {
		return err
	}
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		p, err := e.EnableSBD(ctx, base, cluster, r.SBD, r.NoWatchdogValidation)
		if err == nil {
			warnAboutWatchdogFencing(ctx, env, "After the cluster has been restarted, set the property again")
		}
		return p, err
	})
}

// AffectsResources implements NodeChange.
func (EnableSBD) AffectsResources() bool { return false }

// CommandLine implements Described.
func (r EnableSBD) CommandLine() Line {
	s := r.SBD
	l := pcs("stonith", "sbd", "enable").pair("watchdog", s.Watchdog)
	for _, node := range slices.Sorted(maps.Keys(s.Watchdogs)) {
		l = l.pair("watchdog", s.Watchdogs[node]+"@"+node)
	}
	for _, device := range s.Devices {
		l = l.pair("device", device)
	}
	for _, node := range slices.Sorted(maps.Keys(s.NodeDevs)) {
		for _, device := range s.NodeDevs[node] {
			l = l.pair("device", device+"@"+node)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Options)) {
		l = l.arg(name + "=" + s.Options[name])
	}
	return l.flag("--force", r.Force || s.AllowUnknownOptions || s.AllowInvalidValues).flag("--skip-offline", r.SkipOffline).
		flag("--no-watchdog-validation", r.NoWatchdogValidation)
}

// DisableSBD disables SBD on all nodes.
type DisableSBD struct{ NodeOverrides }

// Run implements Change.
func (r DisableSBD) Run(ctx context.Context, env Env) error {
	nodes, err := env.ClusterNodes()
	if err != nil {
		return err
	}
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		p, err := e.DisableSBD(ctx, nodes)
		if err == nil {
			warnAboutWatchdogFencing(ctx, env, "Create a fence device to replace the watchdog")
		}
		return p, err
	})
}

// AffectsResources implements NodeChange.
func (DisableSBD) AffectsResources() bool { return false }

// CommandLine implements Described.
func (r DisableSBD) CommandLine() Line {
	return pcs("stonith", "sbd", "disable").flag("--force", r.Force).flag("--skip-offline", r.SkipOffline)
}
