package clustercmd

import (
	"context"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// AddQuorumDevice adds a quorum device. This node must have a token for the qnetd server.
type AddQuorumDevice struct {
	Device conf.DeviceChange
	command.NodeOverrides
}

// Run implements Change.
func (r AddQuorumDevice) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	needsStop, err := r.Apply(env, cluster)
	if err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.AddDevice(ctx, base, cluster, needsStop) })
}

// Apply adds the device to a parsed corosync.conf and does not store it. needsStop reports whether the change requires
// a stopped cluster.
func (r AddQuorumDevice) Apply(env command.Env, cluster *conf.Corosync) (needsStop bool, err error) {
	if err := env.Conclude(cluster.ValidateAddDevice(r.Device, r.Force)); err != nil {
		return false, err
	}
	needsStop = cluster.AddDevice(r.Device)
	env.Report(cluster.HeuristicsWithoutCommands()...)
	return needsStop, nil
}

// AffectsResources implements NodeChange.
func (AddQuorumDevice) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *AddQuorumDevice) command.Descriptor {
	d := &r.Device
	return command.Descriptor{
		Name:    "quorum device add",
		Usage:   "[<generic options>] model <device model> [<model options>] [heuristics <heuristics options>]",
		Summary: "Add a quorum device to the cluster.",
		Details: "Model 'net' requires host (a qnetd server authenticated with 'pcs host auth') and algorithm " +
			"(ffsplit or lms). It also accepts connect_timeout, force_ip_version, " +
			"keep_active_partition_tie_breaker, port, tie_breaker and tls.",
		Examples:   []string{"model net host=qnetd1 algorithm=ffsplit"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: append(command.Syntax{deviceArgs(d, true)}, deviceOptions(&r.NodeOverrides, opt.ForceValidation.Help)...),
		API: []command.API{command.NewAPI("quorum.add_device", auth.Full,
			qnetdOptionsParam(d), deviceTimeoutsParam(d), heuristicsParam(d), command.SetParam(&d.Model, "net"),
			command.NodeOverridesParam(&r.NodeOverrides)).ContactsHosts()},
	}
})

func qnetdOptionsParam(d *conf.DeviceChange) param.Param {
	return param.Map("model_options", &d.ModelOpts).Label("qnetd server").Options("qnetd")
}

func deviceTimeoutsParam(d *conf.DeviceChange) param.Param {
	return param.Map("generic_options", &d.Options).Optional().Label("Timeouts").Options("quorum_device")
}

func heuristicsParam(d *conf.DeviceChange) param.Param {
	return param.Map("heuristics_options", &d.Heuristics).Optional().Label("Heuristics").Options("heuristics").
		Help("Each option whose name starts with exec_ is a command. The server prefers a partition whose commands succeed.")
}

// deviceOptions returns the terms for the options of the commands that change the quorum device.
func deviceOptions(o *command.NodeOverrides, forceHelp string) command.Syntax {
	return command.Syntax{command.Force(forceHelp, &o.Force), command.Accepts(opt.CorosyncConf, opt.RequestTimeout),
		command.Flag(opt.SkipOffline, &o.SkipOffline)}
}

// deviceArgs returns the term for the settings of a quorum device. If isNew is true, they must name the model.
func deviceArgs(d *conf.DeviceChange, isNew bool) command.Term {
	return command.Irregular(1,
		func(_ context.Context, in *command.Input) error { return parseDevice(d, isNew, in.Args) },
		func(l command.Line) command.Line {
			model := command.Line{}.Arg(d.Model).Values("", d.ModelOpts)
			return l.Values("", d.Options).Section("model", model.Args...).Values("heuristics", d.Heuristics)
		})
}

func parseDevice(d *conf.DeviceChange, isNew bool, args []string) error {
	err := grammar.Form{
		{Read: func(all *grammar.Clause) error {
			for _, keyword := range []string{"model", "heuristics"} {
				if clause := all.After(keyword); clause != nil && len(clause.Args) == 0 {
					return grammar.Fail("No %s options specified", keyword)
				}
			}
			if model := all.After("model"); isNew {
				if model == nil || strings.Contains(model.Args[0], "=") {
					return grammar.ErrUsage
				}
				d.Model, model.Args = model.Args[0], model.Args[1:]
			}
			return grammar.Map(&d.Options)(all)
		}},
		{Name: "model", Once: true, Read: grammar.Map(&d.ModelOpts)},
		{Name: "heuristics", Once: true, Read: grammar.Map(&d.Heuristics)},
	}.Read(args)
	if _, hasModel := d.Options["model"]; hasModel && err == nil {
		return grammar.Fail("Model cannot be specified in generic options")
	}
	return err
}

// UpdateQuorumDevice sets options of the quorum device. An empty value removes the option.
type UpdateQuorumDevice struct {
	Device conf.DeviceChange
	command.NodeOverrides
}

// Run implements Change.
func (r UpdateQuorumDevice) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	before := cluster.Device()
	if err := r.Apply(env, cluster); err != nil {
		return err
	}
	isChanged := func(option string) bool { return before.ModelOpts[option] != cluster.Device().ModelOpts[option] }
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		plan := func() (*rollout.Plan, error) { return e.ChangeDevice(ctx, base, cluster, false) }
		if isChanged("host") || isChanged("port") || isChanged("tls") {
			return changingWitness(ctx, env, e, plan)
		}
		return plan()
	})
}

// Apply sets the options in a parsed corosync.conf and does not store it.
func (r UpdateQuorumDevice) Apply(env command.Env, cluster *conf.Corosync) error {
	if err := env.Conclude(cluster.ValidateUpdateDevice(r.Device, r.Force)); err != nil {
		return err
	}
	cluster.UpdateDevice(r.Device)
	env.Report(cluster.HeuristicsWithoutCommands()...)
	return nil
}

// AffectsResources implements NodeChange.
func (UpdateQuorumDevice) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *UpdateQuorumDevice) command.Descriptor {
	d := &r.Device
	return command.Descriptor{
		Name:       "quorum device update",
		Usage:      "[<generic options>] [model <model options>] [heuristics <heuristics options>]",
		Summary:    "Change options of the quorum device.",
		Details:    "An empty value removes an option.",
		Examples:   []string{"model algorithm=lms"},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: append(command.Syntax{deviceArgs(d, false)},
			deviceOptions(&r.NodeOverrides, "Allow options that fail validation, or with which the cluster loses quorum.")...),
		API: []command.API{command.NewAPI("quorum.update_device", auth.Full,
			qnetdOptionsParam(d).Optional(), deviceTimeoutsParam(d), heuristicsParam(d),
			command.RequireChange(&d.ModelOpts, &d.Options, &d.Heuristics), command.NodeOverridesParam(&r.NodeOverrides)).ContactsHosts()},
	}
})

// RemoveQuorumDevice removes the quorum device.
type RemoveQuorumDevice struct{ command.NodeOverrides }

// Run implements Change.
func (r RemoveQuorumDevice) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := env.Conclude(cluster.RemoveDevice()); err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		return changingWitness(ctx, env, e, func() (*rollout.Plan, error) { return e.RemoveDevice(ctx, base, cluster) })
	})
}

// AffectsResources implements NodeChange.
func (RemoveQuorumDevice) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *RemoveQuorumDevice) command.Descriptor {
	return command.Descriptor{
		Name:       "quorum device delete",
		Synonym:    "remove",
		Summary:    "Remove the quorum device from the cluster.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: deviceOptions(&r.NodeOverrides, "Remove the device even if the cluster loses quorum."),
		API:    []command.API{command.NewAPI("quorum.remove_device", auth.Full, command.NodeOverridesParam(&r.NodeOverrides))},
	}
})

// RemoveHeuristics removes all heuristics from the quorum device.
type RemoveHeuristics struct{ command.NodeOverrides }

// Run implements Change.
func (r RemoveHeuristics) Run(ctx context.Context, env command.Env) error {
	base, cluster, err := command.ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := env.Conclude(cluster.RemoveHeuristics()); err != nil {
		return err
	}
	return r.RollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		return e.ChangeDevice(ctx, base, cluster, false)
	})
}

// AffectsResources implements NodeChange.
func (RemoveHeuristics) AffectsResources() bool { return false }

var _ = command.Declare(command.Plain, func(r *RemoveHeuristics) command.Descriptor {
	return command.Descriptor{
		Name:       "quorum device heuristics delete",
		Synonym:    "remove",
		Summary:    "Remove all heuristics from the quorum device.",
		Examples:   []string{""},
		Permission: auth.Super, Plan: command.PlanNodes,
		Syntax: command.Syntax{command.Accepts(opt.CorosyncConf, opt.RequestTimeout), command.Flag(opt.SkipOffline, &r.SkipOffline)},
		API:    []command.API{command.NewAPI("quorum.remove_device_heuristics", auth.Full, command.SkipOfflineParam(&r.NodeOverrides)).RequireWholeCIB()},
	}
})
