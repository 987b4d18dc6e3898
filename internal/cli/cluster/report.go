package cluster

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gpcs/internal/admin/checkup"
	"gpcs/internal/admin/diagnostics"
	"gpcs/internal/status/doctor"

	"gpcs/internal/admin/command/opt"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/cli/tools/crmreport"
)

func newClusterReport() *subcommand.Command {
	return subcommand.New(subcommand.Spec{
		Use:     `report [--from "YYYY-M-D H:M:S" [--to "YYYY-M-D H:M:S"]] <dest> [--overwrite]`,
		Summary: "Collect diagnostic data from all nodes into <dest>.tar.bz2.",
		Details: "The archive contains the configuration, status, logs, versions and network settings. Passwords, " +
			"keys and tokens are removed.",
		Options: opt.List{
			opt.Force.WithHelp("Same as --overwrite."),
			opt.From.WithHelp("Include logs from this time on. The default is 24 hours ago."),
			opt.Overwrite.WithHelp("Replace an existing archive."),
			opt.To.WithHelp("Include logs up to this time. Requires --from."),
		},
		Examples:   []string{"/tmp/outage --from '2026-11-23 08:00:00'"},
		Permission: subcommand.Root,
		Run:        subcommand.Exactly(1, clusterReport),
	})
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
	nodes, err := c.ClusterNodes()
	if err != nil {
		return err
	}
	summary := diagnostics.Summary{From: from, To: to, Nodes: append(nodes, remoteHosts(ctx, c)...)}
	files, err := crmreport.CollectReport(ctx, c, summary.Nodes, from, to)
	if err != nil {
		return err
	}
	summary.Cluster, summary.Findings = reportFindings(ctx, c)
	if err := diagnostics.AddSummary(files, summary); err != nil {
		return console.Fail("unable to create the summary of the report: %v", err)
	}
	if err := crmreport.PackReport(ctx, c, name, files); err != nil {
		return err
	}
	c.Report(report.NewInfo("REPORT_WRITTEN", "Collected results are available in "+name))
	return nil
}

// remoteHosts returns the remote and guest nodes for which this node has a token.
func remoteHosts(ctx context.Context, c *console.Call) []string {
	doc, err := console.LiveCIB(ctx, c)
	known, hostsErr := c.KnownHosts()
	if err != nil || hostsErr != nil {
		return nil // these errors are reported when the cluster members are queried
	}
	return slices.DeleteFunc(edit.RemoteNodeNames(doc), func(n string) bool { return known.Hosts[n].Token == "" })
}

// reportFindings returns the cluster's name and the output of "pcs doctor". It runs no agent, because the cluster may be in trouble.
func reportFindings(ctx context.Context, c *console.Call) (cluster, text string) {
	corosync, err := c.CorosyncConf()
	if err != nil {
		return "", "The doctor did not run: " + err.Error()
	}
	var e *checkup.Checkup
	var result doctor.Report
	nodes, err := c.Rollout()
	if err == nil {
		e, err = checkup.New(nodes, corosync, c.Clock)
	}
	if err == nil {
		e.SkipAgents = true
		result, err = e.Run(ctx)
	}
	if err != nil {
		return corosync.ClusterName(), "The doctor did not run: " + err.Error()
	}
	return corosync.ClusterName(), doctor.Text(result.Findings) + "\nThe agents of the resources were not tested.\n"
}
