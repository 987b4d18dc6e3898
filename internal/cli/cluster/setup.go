package cluster

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/base/machine"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

var _ = subcommand.FrontEnd(clusterSetup)

func clusterSetup(ctx context.Context, c *console.Call, r clustercmd.SetupCluster) error {
	if !c.Has("--corosync_conf") {
		return c.Execute(ctx, r)
	}
	s, err := r.WithUUID()
	if err != nil {
		return err
	}
	return writeSetup(ctx, c, s.Setup, r.Force)
}

// writeSetup validates s and writes the new configuration to the file of --corosync_conf, without contacting any node.
func writeSetup(ctx context.Context, c *console.Call, s conf.Setup, force bool) error {
	if _, err := os.Stat(c.Root.KnownHosts()); errors.Is(err, fs.ErrNotExist) {
		nodecmd.WarnNoKnownHosts(c)
	}
	known, _ := c.KnownHosts() // a user who cannot read known-hosts can specify the addresses
	offlineEnv := rollout.Env{Known: known, Report: c.Report}
	s.Nodes = offlineEnv.DefaultAddresses(s.Nodes, true)
	if err := c.Conclude(s.Validate(rollout.Resolves(ctx, machine.Or(c.Machine)), force)); err != nil {
		return err
	}
	name, _ := c.Value("--corosync_conf")
	if _, err := os.Stat(name); err == nil && !c.Has("--overwrite") {
		return console.Fail("Corosync configuration file '%s' already exists, use --overwrite to overwrite existing file(s)", name)
	}
	s.LogFile = c.Root.CorosyncLog()
	return writeCorosyncConf(c, name, s.Create())
}
