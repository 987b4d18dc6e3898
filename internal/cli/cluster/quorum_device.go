package cluster

import (
	"context"
	"errors"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/auth"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cluster/qdevice"
	"gpcs/internal/conf"
)

func newQuorumDevice() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "quorum device", Summary: "Manage the cluster's quorum device."},
		newQuorumDeviceHeuristics(), newQuorumDeviceStatus(),
	)
}

func newQuorumDeviceHeuristics() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "quorum device heuristics", Summary: "Manage the heuristics of the quorum device."})
}

func newQuorumDeviceStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "quorum device status",
		Usage:      "[--full]",
		Summary:    "Show the state of the quorum device client on this node.",
		Syntax:     command.Options(opt.Full.WithHelp("Show more details.")),
		Examples:   []string{""},
		Permission: auth.Read,
		Delegate:   command.ToDaemon,
	}, subcommand.WithoutArgs(quorumDeviceStatus))
}

var _ = subcommand.FrontEnd(quorumDeviceAdd)

func quorumDeviceAdd(ctx context.Context, c *console.Call, r clustercmd.AddQuorumDevice) error {
	return changeCorosyncConf(ctx, c, r, func(cluster *conf.Corosync) error {
		_, err := r.Apply(c, cluster)
		return err
	})
}

var _ = subcommand.FrontEnd(quorumDeviceUpdate)

func quorumDeviceUpdate(ctx context.Context, c *console.Call, r clustercmd.UpdateQuorumDevice) error {
	return changeCorosyncConf(ctx, c, r, func(cluster *conf.Corosync) error { return r.Apply(c, cluster) })
}

var _ = subcommand.FrontEnd(quorumDeviceDelete)

func quorumDeviceDelete(ctx context.Context, c *console.Call, r clustercmd.RemoveQuorumDevice) error {
	remove := func(cluster *conf.Corosync) error { return c.Conclude(cluster.RemoveDevice()) }
	return changeCorosyncConf(ctx, c, r, remove)
}

var _ = subcommand.FrontEnd(quorumHeuristicsDelete)

func quorumHeuristicsDelete(ctx context.Context, c *console.Call, r clustercmd.RemoveHeuristics) error {
	remove := func(cluster *conf.Corosync) error { return c.Conclude(cluster.RemoveHeuristics()) }
	return changeCorosyncConf(ctx, c, r, remove)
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

var _ = subcommand.FrontEnd(checkQnetdCertificate)

func checkQnetdCertificate(ctx context.Context, c *console.Call, r clustercmd.CheckQnetdCertificate) error {
	present, err := r.Present(ctx, c)
	if err != nil {
		return err
	}
	state := "missing"
	if present {
		state = "present"
	}
	_, err = fmt.Fprintln(c.Stdout, "certificate "+state)
	return err
}
