package command

import (
	"context"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/param"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/conf"
)

// AddQuorumDevice adds a quorum device. This node must have a token for the qnetd server.
type AddQuorumDevice struct {
	Device conf.DeviceChange
	NodeOverrides
}

// Run implements Change.
func (r AddQuorumDevice) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	needsStop, err := r.Apply(env, cluster)
	if err != nil {
		return err
	}
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.AddDevice(ctx, base, cluster, needsStop) })
}

// Apply adds the device to a parsed corosync.conf and does not store it. needsStop reports whether the change requires
// a stopped cluster.
func (r AddQuorumDevice) Apply(env Env, cluster *conf.Corosync) (needsStop bool, err error) {
	if err := env.Conclude(cluster.ValidateAddDevice(r.Device, r.Force)); err != nil {
		return false, err
	}
	needsStop = cluster.AddDevice(r.Device)
	env.Report(cluster.HeuristicsWithoutCommands()...)
	return needsStop, nil
}

// AffectsResources implements NodeChange.
func (AddQuorumDevice) AffectsResources() bool { return false }

var _ = declare(plain, func(r *AddQuorumDevice) Descriptor {
	d := &r.Device
	return Descriptor{
		Print: r.print,
		API: []API{endpoint("quorum.add_device", auth.Full,
			qnetdOptionsParam(d), deviceTimeoutsParam(d), heuristicsParam(d), set(&d.Model, "net"),
			nodeOverridesParam(&r.NodeOverrides)).contactsHosts()},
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

func (r *AddQuorumDevice) print() Line {
	d := r.Device
	return pcs("quorum", "device", "add").values("", d.Options).arg("model", d.Model).values("", d.ModelOpts).
		values("heuristics", d.Heuristics).overrides(r.NodeOverrides)
}

// UpdateQuorumDevice sets options of the quorum device. An empty value removes the option.
type UpdateQuorumDevice struct {
	Device conf.DeviceChange
	NodeOverrides
}

// Run implements Change.
func (r UpdateQuorumDevice) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := r.Apply(env, cluster); err != nil {
		return err
	}
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) { return e.ChangeDevice(ctx, base, cluster, false) })
}

// Apply sets the options in a parsed corosync.conf and does not store it.
func (r UpdateQuorumDevice) Apply(env Env, cluster *conf.Corosync) error {
	if err := env.Conclude(cluster.ValidateUpdateDevice(r.Device, r.Force)); err != nil {
		return err
	}
	cluster.UpdateDevice(r.Device)
	env.Report(cluster.HeuristicsWithoutCommands()...)
	return nil
}

// AffectsResources implements NodeChange.
func (UpdateQuorumDevice) AffectsResources() bool { return false }

var _ = declare(plain, func(r *UpdateQuorumDevice) Descriptor {
	d := &r.Device
	return Descriptor{
		Print: r.print,
		API: []API{endpoint("quorum.update_device", auth.Full,
			qnetdOptionsParam(d).Optional(), deviceTimeoutsParam(d), heuristicsParam(d),
			requireChange(&d.ModelOpts, &d.Options, &d.Heuristics), nodeOverridesParam(&r.NodeOverrides)).contactsHosts()},
	}
})

func (r *UpdateQuorumDevice) print() Line {
	d := r.Device
	return pcs("quorum", "device", "update").values("", d.Options).values("model", d.ModelOpts).
		values("heuristics", d.Heuristics).overrides(r.NodeOverrides)
}

// RemoveQuorumDevice removes the quorum device.
type RemoveQuorumDevice struct{ NodeOverrides }

// Run implements Change.
func (r RemoveQuorumDevice) Run(ctx context.Context, env Env) error {
	base, cluster, err := ReadCorosyncConf(env)
	if err != nil {
		return err
	}
	if err := env.Conclude(cluster.RemoveDevice()); err != nil {
		return err
	}
	return r.rollOut(ctx, env, func(e *rollout.Env) (*rollout.Plan, error) {
		return e.RemoveDevice(ctx, base, cluster)
	})
}

// AffectsResources implements NodeChange.
func (RemoveQuorumDevice) AffectsResources() bool { return false }

var _ = declare(plain, func(r *RemoveQuorumDevice) Descriptor {
	return Descriptor{
		Name:   "quorum device delete",
		Syntax: Syntax{flag(opt.Force, &r.Force), flag(opt.SkipOffline, &r.SkipOffline)},
		API:    []API{endpoint("quorum.remove_device", auth.Full, nodeOverridesParam(&r.NodeOverrides))},
	}
})
