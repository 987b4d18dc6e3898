package configcmd

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/property"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
	"gpcs/internal/fence/watchdog"
)

// SetProperties sets cluster properties. An empty value removes a property.
type SetProperties struct {
	Values edit.Pairs
	Force  bool
	// For, if not zero, is the time after which maintenance mode ends. Values must then be only maintenance-mode=true.
	For time.Duration
}

// Run implements Change. It also checks the self-fencing timeouts if the request changes one of them.
func (r SetProperties) Run(ctx context.Context, env command.Env) error {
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
		if err := command.RefuseDuration(r.For, "with maintenance-mode=true and no other property"); err != nil {
			return err
		}
	}
	if value.True(mode) {
		set = command.Expiring(env, r.For, set, func(*cib.Document) []override.OverrideTarget {
			return []override.OverrideTarget{{Kind: override.ClusterMaintenance}}
		})
	}
	return env.EditCIB(ctx, set)
}

func propertyOptions(env command.Env, force bool) property.Options {
	// A running cluster accepts the property names of Pacemaker 2, so they cause no warning there.
	options := property.Options{Force: force, Quiet: !env.Offline()}
	if s, err := watchdog.Load(env.RootDir()); err == nil && s.Enabled {
		options.WatchdogS, options.SharedDisks = int64(s.Timeout/time.Second), len(s.Disks) > 0
	}
	return options
}

// checkFencingTimeouts compares the fencing timeouts in doc with this node's timeouts. It does nothing unless changed
// contains one of those properties.
func checkFencingTimeouts(env command.Env, doc *cib.Document, changed edit.Pairs) report.List {
	var timeouts fence.Timeouts
	if slices.ContainsFunc([]string{edit.WatchdogTimeoutProperty, edit.LegacyWatchdogTimeoutProperty, "fencing-timeout", "stonith-timeout"}, changed.Has) {
		timeouts = watchdog.WithLocalCorosync(env.RootDir(), watchdog.LocalTimeouts(env.RootDir()))
		// A changed SBD configuration applies only after a restart.
		timeouts.Watchdog = max(timeouts.Watchdog, fence.LongestWatchdogTimeout(doc))
	}
	return timeouts.WithCIB(doc, env.Clock().Unix()).Check()
}

var _ = command.DeclareVariants(command.ConfigEdit, func(r *SetProperties) []command.Descriptor {
	var overrides command.NodeOverrides
	enableACLs := func(value string) command.Syntax {
		return command.Syntax{command.Check(func(context.Context, *command.Input) error {
			r.Values = edit.Pairs{{Name: "enable-acl", Value: value}}
			return nil
		}), command.Accepts(opt.File)}
	}
	return []command.Descriptor{{
		Name:       "property set",
		Usage:      "<property>=[<value>]... [--force] [--for <duration>]",
		Summary:    "Set cluster properties.",
		Details:    "An empty value removes a property.",
		Examples:   []string{"maintenance-mode=true", "maintenance-mode=true --for 2h"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Syntax: command.Syntax{command.PairArgs(1, &r.Values), command.Force("Allow unknown properties and invalid values.", &r.Force),
			command.Accepts(opt.File),
			command.ForOption(opt.For.WithHelp("With maintenance-mode=true, end maintenance mode after this time, such as 30min or 2h."),
				&r.For)},
		API: []command.API{command.NewAPI("cluster_property.set_properties", auth.Write,
			param.RequiredPairs("cluster_properties", &r.Values).Options("properties"), command.ForceFlagsParam(&overrides),
			command.ForParam(&r.For), param.Implicit(func(*param.Values) { r.Force = overrides.Force })).InV1()},
	}, {
		Name:       "property unset",
		Usage:      "<property>... [--force]",
		Summary:    "Remove cluster properties, so that their defaults apply.",
		Examples:   []string{"maintenance-mode"},
		Permission: auth.Write, Plan: command.PlanCIB,
		Via: []string{"cluster_property.set_properties"},
		Syntax: command.Syntax{command.Irregular(1, r.parseUnset, nil), command.Force("Do not fail if a property is not set.", &r.Force),
			command.Accepts(opt.File)},
	}, {
		Name:       "acl enable",
		Summary:    "Enforce the ACLs.",
		Details:    "Users other than root and hacluster can then access only what their roles allow.",
		Examples:   []string{""},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Via:    []string{"cluster_property.set_properties"},
		Syntax: enableACLs("true"),
	}, {
		Name:       "acl disable",
		Summary:    "Stop enforcing the ACLs.",
		Details:    "The roles stay in the configuration.",
		Examples:   []string{""},
		Permission: auth.Grant, Plan: command.PlanCIB,
		Via:    []string{"cluster_property.set_properties"},
		Syntax: enableACLs("false"),
	}}
})

func (r *SetProperties) parseUnset(_ context.Context, in *command.Input) error {
	for _, name := range in.Args {
		r.Values = r.Values.With(name, "")
	}
	return grammar.UniqueArgs(in.Args)
}
