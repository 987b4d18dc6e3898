package cluster

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools/crmreport"
)

func newClusterReport() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:    "cluster report",
		Usage:   `[--from "YYYY-M-D H:M:S" [--to "YYYY-M-D H:M:S"]] <dest> [--overwrite]`,
		Summary: "Collect diagnostic data from all nodes into <dest>.tar.bz2.",
		Details: "The archive contains the configuration, status, logs, versions and network settings. Passwords, " +
			"keys and tokens are removed.",
		Syntax: command.Options(
			opt.Force.WithHelp("Same as --overwrite."),
			opt.From.WithHelp("Include logs from this time on. The default is 24 hours ago."),
			opt.Overwrite.WithHelp("Replace an existing archive."),
			opt.To.WithHelp("Include logs up to this time. Requires --from."),
		),
		Examples:   []string{"/tmp/outage --from '2026-11-23 08:00:00'"},
		Permission: auth.Super,
		ReadOnly:   true,
	}, subcommand.Exactly(1, clusterReport))
}

// clusterReport implements "pcs cluster report". If some data cannot be collected from a node, it prints a warning and
// omits that data.
func clusterReport(ctx context.Context, c *console.Call) error {
	if c.Has("--to") && !c.Has("--from") {
		return console.Fail("--to cannot be used without --from")
	}
	from, to, err := crmreport.ReportTimes(c, c.Clock())
	if err != nil {
		return err
	}
	name := strings.TrimSuffix(c.Args[0], console.BackupSuffix) + console.BackupSuffix
	if _, err := os.Stat(name); err == nil && !c.Has("--overwrite") && !c.Has("--force") {
		return console.Fail("File '%s' already exists, use --overwrite to override", name)
	}
	if _, err := os.Stat(c.Root.CorosyncConf()); errors.Is(err, fs.ErrNotExist) {
		return console.Fail("cluster is not configured on this node")
	}
	cluster := diagnostics.Cluster{Clock: c.Clock}
	if cluster.Corosync, err = c.CorosyncConf(); err != nil {
		return err
	}
	if cluster.Nodes, err = c.Rollout(); err != nil {
		return err
	}
	cluster.CIB, _ = console.LiveCIB(ctx, c) // a stopped cluster has a report too
	files, err := cluster.Report(ctx, from, to)
	if err != nil {
		return console.Fail("%v", err)
	}
	if err := crmreport.PackReport(ctx, c, name, files); err != nil {
		return err
	}
	c.Report(report.NewInfo("REPORT_WRITTEN", "Collected results are available in "+name))
	return nil
}
