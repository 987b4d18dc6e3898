package command

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/admin/expiry"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/property"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

// SetNodeMode puts nodes into standby or maintenance mode, or takes them out of it.
type SetNodeMode struct {
	Mode  string // "standby" or "maintenance"
	On    bool
	Nodes []string
	All   bool // all nodes instead of Nodes
	Wait  Wait
	// For, if not zero, is the time after which the cluster takes the nodes out of the mode again.
	For time.Duration
}

// Run implements Change.
func (r SetNodeMode) Run(ctx context.Context, env Env) error {
	set := func(doc *cib.Document) report.List { return node.SetMode(doc, r.Mode, r.On, r.Nodes, r.All) }
	if r.On {
		set = expiring(env, r.For, set, r.overrides)
	} else if err := refuseDuration(r.For, "to turn "+r.Mode+" on"); err != nil {
		return err
	}
	return r.Wait.afterEditCheck(ctx, env, nil, set, func(_, after *snapshot) report.List {
		switch {
		case r.Mode != "standby" || !r.On:
			return nil
		case r.All:
			return after.stillOn(edit.KnownNodes(after.doc))
		}
		return after.stillOn(r.Nodes)
	})
}

func (r SetNodeMode) overrides(doc *cib.Document) []override.OverrideTarget {
	if r.All {
		return expiry.Targets(r.Mode, edit.KnownNodes(doc))
	}
	return expiry.Targets(r.Mode, r.Nodes)
}

// CommandLine implements Described.
func (r SetNodeMode) CommandLine() Line {
	return pcs("node", choose(r.On, "", "un")+r.Mode).arg(r.Nodes...).flag("--all", r.All).wait(r.Wait).expiresAfter(r.For)
}

// SetNodeAttributes sets permanent attributes of a node. An empty value removes an attribute.
type SetNodeAttributes struct {
	Node         string
	Values       edit.Pairs
	AllowMissing bool // allow removing an attribute that is not set
}

// MissingAttributeError means that SetNodeAttributes was asked to remove an attribute that is not set. The error has
// already been reported to the user.
type MissingAttributeError struct{ error }

// Unwrap returns the error of the edit.
func (e MissingAttributeError) Unwrap() error { return e.error }

// Run implements Change.
func (r SetNodeAttributes) Run(ctx context.Context, env Env) error {
	missing := false
	err := env.EditCIB(ctx, func(doc *cib.Document) report.List {
		out := node.SetAttributes(doc, r.Node, r.Values, r.AllowMissing)
		missing = len(out) > 0 && out[0].Code == node.ErrNoAttribute
		return out
	})
	if err != nil && missing {
		return MissingAttributeError{err}
	}
	return err
}

// CommandLine implements Described.
func (r SetNodeAttributes) CommandLine() Line {
	return pcs("node", "attribute", r.Node).pairs("", r.Values).flag("--force", r.AllowMissing)
}

// SetNodeUtilization sets utilization attributes of a node. An empty value removes an attribute.
type SetNodeUtilization struct {
	Node   string
	Values edit.Pairs
}

// Run implements Change.
func (r SetNodeUtilization) Run(ctx context.Context, env Env) error {
	return env.EditCIB(ctx, func(doc *cib.Document) report.List {
		return append(node.UtilizationWarning(doc), node.SetUtilization(doc, r.Node, r.Values)...)
	})
}

// CommandLine implements Described.
func (r SetNodeUtilization) CommandLine() Line {
	return pcs("node", "utilization", r.Node).pairs("", r.Values)
}

// SetProperties sets cluster properties. An empty value removes a property.
type SetProperties struct {
	Values edit.Pairs
	Force  bool
	// For, if not zero, is the time after which maintenance mode ends. Values must then be only maintenance-mode=true.
	For time.Duration
}

// Run implements Change. It also checks the self-fencing timeouts if the request changes one of them.
func (r SetProperties) Run(ctx context.Context, env Env) error {
	options := propertyOptions(env, r.Force)
	set := func(doc *cib.Document) report.List {
		reports := property.Set(doc, r.Values, options)
		if reports.Failed() {
			return reports
		}
		return append(reports, checkFencingTimeouts(env, doc, r.Values)...)
	}
	mode, _ := r.Values.Get("maintenance-mode")
	if !value.True(mode) || len(r.Values) > 1 {
		if err := refuseDuration(r.For, "with maintenance-mode=true and no other property"); err != nil {
			return err
		}
	}
	if value.True(mode) {
		set = expiring(env, r.For, set, func(*cib.Document) []override.OverrideTarget {
			return []override.OverrideTarget{{Kind: override.ClusterMaintenance}}
		})
	}
	return env.EditCIB(ctx, set)
}

func propertyOptions(env Env, force bool) property.Options {
	// A running cluster accepts the property names of Pacemaker 2, so they cause no warning there.
	options := property.Options{Force: force, Quiet: !env.Offline()}
	if s, err := watchdog.Load(env.RootDir()); err == nil && s.Enabled {
		options.WatchdogS, options.SharedDisks = int64(s.Timeout/time.Second), len(s.Disks) > 0
	}
	return options
}

// checkFencingTimeouts compares the fencing timeouts in doc with this node's timeouts. It does nothing unless changed
// contains one of those properties.
func checkFencingTimeouts(env Env, doc *cib.Document, changed edit.Pairs) report.List {
	var timeouts fence.Timeouts
	if slices.ContainsFunc([]string{edit.WatchdogTimeoutProperty, edit.LegacyWatchdogTimeoutProperty, "fencing-timeout", "stonith-timeout"}, changed.Has) {
		timeouts = watchdog.WithLocalCorosync(env.RootDir(), watchdog.LocalTimeouts(env.RootDir()))
		// A changed SBD configuration applies only after a restart.
		timeouts.Watchdog = max(timeouts.Watchdog, fence.LongestWatchdogTimeout(doc))
	}
	return timeouts.WithCIB(doc, env.Clock().Unix()).Check()
}

// CommandLine implements Described.
func (r SetProperties) CommandLine() Line {
	return pcs("property", "set").pairs("", r.Values).flag("--force", r.Force).expiresAfter(r.For)
}
