package cli

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"

	"gpcs/internal/admin/backup"
	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/listing"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cli/console"
	clistatus "gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/status"
)

func newConfig() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "config", Summary: "Show, export, apply, back up and restore the cluster configuration."},
		subcommand.New(command.Descriptor{
			Name:       "config show",
			Summary:    "Show the complete cluster configuration.",
			Syntax:     command.Options(opt.File, opt.CorosyncConf, opt.ShowSecrets),
			Examples:   []string{""},
			Permission: auth.Read,
			Plan:       command.PlanCIB,
			Default:    true,
		}, subcommand.WithoutArgs(subcommand.WithCIB(configShow))),
		newConfigCheckpoint(), newConfigBackup(), newConfigRestore(), newConfigSchema(),
	)
}

func configShow(_ context.Context, c *console.Call, doc *cib.Document) error {
	name := listing.ClusterNameIn(doc)
	var nodes []string
	corosync, confErr := c.CorosyncConf()
	if confErr == nil {
		name, nodes = corosync.ClusterName(), corosync.NodeNames()
	} else if !c.Has("-f") && !c.OnRemoteNode() {
		return confErr
	}
	fmt.Fprintf(c.Stdout, "Cluster Name: %s\n", name)
	fmt.Fprint(c.Stdout, status.ConfiguredNodesText(nodes, clistatus.CIBNodeNames(doc)))
	c.PrintLines(listing.ConfigLines(doc, c.Has("--show-secrets"), c.Clock()))
	if confErr == nil && (!c.Has("-f") || c.Has("--corosync_conf")) {
		if text := strings.TrimRight(corosync.QuorumText(), "\n"); text != "" {
			fmt.Fprintf(c.Stdout, "\nQuorum:\n  %s\n", strings.ReplaceAll(text, "\n", "\n  "))
		}
	}
	return nil
}

func newConfigBackup() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "config backup",
		Usage:      "[filename]",
		Summary:    "Save this node's cluster configuration to an archive.",
		Details:    "Without a file name, the archive is written to standard output. It contains the cluster's keys.",
		Syntax:     command.Options(opt.Force.WithHelp("Overwrite an existing file.")),
		Examples:   []string{"/root/cluster-backup"},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.AtMost(1, configBackup))
}

func newConfigRestore() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "config restore",
		Usage:      "[--local] [filename]",
		Summary:    "Restore the configuration from an archive on all nodes that it lists.",
		Details:    "Without a file name, the archive is read from standard input. The cluster must be stopped.",
		Syntax:     command.Options(opt.Local.WithHelp("Restore the files on this node only."), opt.RequestTimeout),
		Examples:   []string{"/root/cluster-backup.tar.bz2"},
		Permission: auth.Full,
		Via:        []string{"/remote/config_restore"},
		Exempt:     command.WhileStopped,
		Plan:       command.PlanNodes,
		Delegate:   command.ToDaemon,
	}, subcommand.AtMost(1, configRestore))
}

func configBackup(ctx context.Context, c *console.Call) error {
	name := ""
	if len(c.Args) == 1 {
		if name = c.Args[0]; !strings.HasSuffix(name, console.BackupSuffix) {
			name += console.BackupSuffix
		}
		if _, err := os.Stat(name); err == nil && !c.Has("--force") {
			return console.Fail("%s already exists, use --force to overwrite", name)
		}
	}
	data, err := backup.Pack(c.Root, c.Clock())
	if err != nil {
		return console.Fail("unable to create tarball: %v", err)
	}
	if data, err = c.Compress(ctx, data); err != nil {
		return console.Fail("unable to create tarball: %v", err)
	}
	if name == "" {
		return c.WriteBinary(data)
	}
	if err := atomicfile.Write(name, data, 0o600); err != nil {
		return console.Fail("unable to write '%s': %s", name, console.PathReason(err))
	}
	return nil
}

func configRestore(ctx context.Context, c *console.Call) error {
	var data []byte
	var err error
	if len(c.Args) == 1 {
		data, err = bounded.ReadFile(c.Args[0], backup.MaxSize)
	} else {
		data, err = bounded.ReadAll(c.Stdin, backup.MaxSize)
	}
	if err != nil {
		return console.Fail("unable to read the tarball: %s", console.PathReason(err))
	}
	archive, err := backup.Open(data)
	if err != nil {
		return console.Fail("unable to read the tarball: %v", err)
	}
	warning, err := archive.Check()
	if err != nil {
		return err
	}
	if warning != "" {
		c.Report(report.NewWarning("BACKUP_VERSION", warning))
	}
	if c.Has("--local") {
		if c.Plan != nil {
			return console.Fail("a restore with --local cannot be planned: it only writes files on this node and contacts no other node")
		}
		if state, err := c.LocalState(ctx); err == nil && state.IsMember() {
			return console.Fail("Cluster is currently running on this node. You need to stop the cluster in order to restore the configuration.")
		}
		return restoreLocally(ctx, c, archive, data)
	}
	cluster, err := conf.ParseCorosync(archive["corosync.conf"])
	if err != nil {
		return console.Fail("unable to read the tarball: corosync.conf: %v", err)
	}
	if len(cluster.NodeNames()) == 0 {
		return console.Fail("no nodes found in the tarball")
	}
	return c.RunRollout(ctx, func(nodes *rollout.Env) (*rollout.Plan, error) { return nodes.Restore(ctx, cluster.NodeNames(), data) })
}

// restoreLocally restores the files of this node. If the command runs on behalf of another user, gpcsd restores them,
// so that the user's ACLs apply.
func restoreLocally(ctx context.Context, c *console.Call, archive backup.Archive, tarball []byte) error {
	daemons, err := c.Daemons()
	if err != nil {
		return err
	}
	if daemons.As == nil || daemons.As.Super() {
		return archive.Restore(c.Root)
	}
	if _, err := daemons.Local().Remote(ctx, "config_restore", url.Values{"tarball": {string(tarball)}}); err != nil {
		return console.Fail("unable to restore the configuration: %s", client.Reason(err))
	}
	return nil
}
