package cluster

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/grammar"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/conf"
)

func newQuorumDeviceDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete",
		Synonym:    "remove",
		Summary:    "Remove the quorum device from the cluster.",
		Options:    opt.List{opt.Force.WithHelp("Remove the device even if the cluster loses quorum."), opt.CorosyncConf, opt.RequestTimeout, opt.SkipOffline},
		Examples:   []string{""},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        subcommand.WithoutArgs(quorumDeviceDelete),
	})
}

func newQuorumHeuristicsDelete() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "delete",
		Synonym:    "remove",
		Summary:    "Remove all heuristics from the quorum device.",
		Options:    opt.List{opt.CorosyncConf, opt.RequestTimeout, opt.SkipOffline},
		Examples:   []string{""},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        subcommand.WithoutArgs(subcommand.With(LibCorosyncConf, quorumHeuristicsDelete)),
	})
}

func newQuorumDevice() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "device", Summary: "Manage the cluster's quorum device."},
		newQuorumDeviceAdd(), newQuorumDeviceCheckLocalQnetdCerts(), newQuorumDeviceSetupLocalQnetdCerts(),
		newQuorumDeviceHeuristics(), newQuorumDeviceDelete(), newQuorumDeviceStatus(),
		newQuorumDeviceUpdate(),
	)
}

func newQuorumDeviceAdd() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "add [<generic options>] model <device model> [<model options>] [heuristics <heuristics options>]",
		Summary: "Add a quorum device to the cluster.",
		Details: "Model 'net' requires host (a qnetd server authenticated with 'pcs host auth') and algorithm (ffsplit or " +
			"lms). It also accepts connect_timeout, force_ip_version, keep_active_partition_tie_breaker, " +
			"port, tie_breaker and tls.",
		Options:    opt.List{opt.ForceValidation, opt.CorosyncConf, opt.RequestTimeout, opt.SkipOffline},
		Examples:   []string{"model net host=qnetd1 algorithm=ffsplit"},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        quorumDeviceAdd,
	})
}

func newQuorumDeviceCheckLocalQnetdCerts() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "check_local_qnetd_certs <qnetd host> <cluster name>",
		Summary:    "Check whether this node has the cluster's certificate for a qnetd server.",
		Permission: subcommand.Root,
		Hidden:     true,
		Run:        checkQnetdCertificate,
	})
}

func newQuorumDeviceSetupLocalQnetdCerts() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "setup_local_qnetd_certs <qnetd host> <cluster name>",
		Summary:    "Get a certificate from a qnetd server for this node only.",
		Permission: subcommand.Root,
		Hidden:     true,
		Run:        setupQnetdCertificate,
	})
}

func newQuorumDeviceHeuristics() *subcommand.Command {
	return subcommand.Group(subcommand.Spec{Use: "heuristics", Summary: "Manage the heuristics of the quorum device."},
		newQuorumHeuristicsDelete(),
	)
}

func newQuorumDeviceStatus() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:        "status [--full]",
		Summary:    "Show the state of the quorum device client on this node.",
		Options:    opt.List{opt.Full.WithHelp("Show more details.")},
		Examples:   []string{""},
		Permission: subcommand.Read,
		Delegate:   subcommand.ToDaemon,
		Run:        subcommand.WithoutArgs(quorumDeviceStatus),
	})
}

func newQuorumDeviceUpdate() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     "update [<generic options>] [model <model options>] [heuristics <heuristics options>]",
		Summary: "Change options of the quorum device.",
		Details: "An empty value removes an option.",
		Options: opt.List{opt.Force.WithHelp("Allow options that fail validation, or with which the cluster loses quorum."),
			opt.CorosyncConf, opt.RequestTimeout, opt.SkipOffline},
		Examples:   []string{"model algorithm=lms"},
		Permission: subcommand.Root,
		Plan:       subcommand.PlanNodes,
		Run:        quorumDeviceUpdate,
	})
}

// parseDeviceArgs parses the arguments of "pcs quorum device add" and "pcs quorum device update". given lists the kinds
// of options that were present: "model", "heuristics" and "generic".
func parseDeviceArgs(c *console.Call) (d conf.DeviceChange, given []string, err error) {
	err = grammar.Form{
		{Read: func(all *grammar.Clause) error {
			for _, k := range []string{"model", "heuristics"} {
				switch parsed := all.After(k); {
				case parsed == nil:
				case len(parsed.Args) == 0:
					return console.Fail("No %s options specified", k)
				default:
					given = append(given, k)
				}
			}
			if len(all.Args) > 0 {
				given = append(given, "generic")
			}
			if model := all.After("model"); c.Cmd.Name() == "add" {
				if model == nil || strings.Contains(model.Args[0], "=") {
					return console.ErrUsage
				}
				d.Model, model.Args = model.Args[0], model.Args[1:]
			}
			return grammar.Map(&d.Options)(all)
		}},
		{Name: "model", Once: true, Read: grammar.Map(&d.ModelOpts)},
		{Name: "heuristics", Once: true, Read: grammar.Map(&d.Heuristics)},
	}.Read(c.Args)
	if err != nil {
		return d, nil, err
	}
	if _, invalid := d.Options["model"]; invalid {
		return d, nil, console.Fail("Model cannot be specified in generic options")
	}
	return d, given, nil
}

// quorumDeviceAdd implements "pcs quorum device add".
func quorumDeviceAdd(ctx context.Context, c *console.Call) error {
	d, _, err := parseDeviceArgs(c)
	if err != nil {
		return err
	}
	add := command.AddQuorumDevice{Device: d, NodeOverrides: c.NodeOverrides()}
	return changeDevice(ctx, c, add, func(cluster *conf.Corosync) error {
		_, err := add.Apply(c, cluster)
		return err
	})
}

// changeDevice runs change on the cluster nodes. With --corosync_conf, it calls apply to edit that file instead.
func changeDevice(ctx context.Context, c *console.Call, change command.Change, apply func(*conf.Corosync) error) error {
	name, given := c.Value("--corosync_conf")
	if !given {
		return c.Execute(ctx, change)
	}
	cluster, err := LibCorosyncConf(c)
	if err != nil {
		return err
	}
	if err := apply(cluster); err != nil {
		return err
	}
	return writeCorosyncConf(c, name, cluster)
}

func quorumDeviceUpdate(ctx context.Context, c *console.Call) error {
	d, given, err := parseDeviceArgs(c)
	if err != nil {
		return err
	}
	if len(given) == 0 {
		return console.ErrUsage
	}
	update := command.UpdateQuorumDevice{Device: d, NodeOverrides: c.NodeOverrides()}
	return changeDevice(ctx, c, update, func(cluster *conf.Corosync) error { return update.Apply(c, cluster) })
}

func quorumDeviceDelete(ctx context.Context, c *console.Call) error {
	remove := command.RemoveQuorumDevice{NodeOverrides: c.NodeOverrides()}
	return changeDevice(ctx, c, remove, func(cluster *conf.Corosync) error { return c.Conclude(cluster.RemoveDevice()) })
}

func quorumHeuristicsDelete(ctx context.Context, c *console.Call, cluster *conf.Corosync) error {
	if err := c.Conclude(cluster.RemoveHeuristics()); err != nil {
		return err
	}
	return storeDevice(ctx, c, cluster, false)
}

// storeDevice is like StoreCorosyncConf, for a change that can affect the quorum device.
func storeDevice(ctx context.Context, c *console.Call, cluster *conf.Corosync, needsStop bool) error {
	if name, given := c.Value("--corosync_conf"); given {
		return writeCorosyncConf(c, name, cluster)
	}
	return c.RunRollout(ctx, func(e *rollout.Env) (*rollout.Plan, error) { return e.ChangeDevice(ctx, c.Base, cluster, needsStop) })
}

// quorumDeviceStatus implements "pcs quorum device status".
func quorumDeviceStatus(ctx context.Context, c *console.Call) error {
	state, err := c.LocalState(ctx)
	switch {
	case err == nil && state.Device != nil:
		_, err = fmt.Fprintln(c.Stdout, qdevice.StatusFromAPI(state.Device).Text(c.Has("--full")))
		return err
	case err == nil && state.Running:
		return console.Fail("Unable to get quorum status: no quorum device is defined in this cluster, or its client is stopped on this node")
	case err == nil || errors.Is(err, console.ErrNoDaemon):
		return console.Fail("Unable to get quorum status: the quorum device client is not running\n  %s", c.StoppedHint())
	}
	return err
}
