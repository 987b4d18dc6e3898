package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/charset"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
)

// NewDR returns the command group "pcs dr".
func NewDR() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "dr", Summary: "Manage disaster recovery with a second, standby cluster."},
		newDRConfig(), newDRStatus(), newDRSetRecoverySite(), newDRDestroy(),
	)
}

func newDRConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "dr config",
		Summary:    "Show the primary site and the recovery site.",
		Examples:   []string{""},
		Permission: auth.Super,
	}, subcommand.WithoutArgs(subcommand.With(readSites, drConfig)))
}

func newDRStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "dr status",
		Usage:      "[--full] [--hide-inactive]",
		Summary:    "Show the cluster status of all sites.",
		Syntax:     command.Options(opt.Full.WithHelp("Show more details."), opt.HideInactive, opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Super,
	}, subcommand.WithoutArgs(subcommand.With(readSites, drStatus)))
}

func newDRSetRecoverySite() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "dr set-recovery-site",
		Usage:      "<recovery site node>",
		Summary:    "Make this cluster the primary site, and the named node's cluster the recovery site.",
		Syntax:     command.Options(opt.RequestTimeout),
		Examples:   []string{"backup-node1"},
		Permission: auth.Super,
		Plan:       command.PlanNodes,
	}, subcommand.Exactly(1, subcommand.With(LibCorosyncConf, drSetRecoverySite)))
}

func newDRDestroy() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "dr destroy",
		Summary:    "Delete the disaster recovery configuration from all sites.",
		Syntax:     command.Options(opt.SkipOffline, opt.RequestTimeout),
		Examples:   []string{""},
		Permission: auth.Super,
		Plan:       command.PlanNodes,
	}, subcommand.WithoutArgs(subcommand.With(readSites, drDestroy)))
}

// capitalize returns a site role as pcs prints it, such as "Primary".
func capitalize(role string) string {
	if role == "" {
		return role
	}
	return strings.ToUpper(role[:1]) + strings.ToLower(role[1:])
}

// readSites reads the disaster recovery configuration of this node.
func readSites(c *console.Call) (rollout.Sites, error) {
	var s rollout.Sites
	file := c.Root.DisasterRecovery()
	data, err := os.ReadFile(file)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return s, c.Conclude(report.List{report.NewError("DR_CONFIG_DOES_NOT_EXIST", "Disaster-recovery is not configured")})
	case err != nil:
		return s, console.Fail("Unable to read disaster-recovery configuration '%s': %s", file, console.PathReason(err))
	}
	if err := charset.JSON(data, &s); err != nil {
		return s, console.Fail("Unable to parse disaster-recovery configuration '%s': %v", file, err)
	}
	return s, nil
}

func drConfig(_ context.Context, c *console.Call, sites rollout.Sites) error {
	fmt.Fprintf(c.Stdout, "Local site:\n  Role: %s\n", capitalize(sites.Local.Role))
	for _, s := range sites.Remote {
		fmt.Fprintf(c.Stdout, "Remote site:\n  Role: %s\n  Nodes:\n", capitalize(s.Role))
		for _, n := range s.Names() {
			fmt.Fprintf(c.Stdout, "    %s\n", n)
		}
	}
	return nil
}

func drSetRecoverySite(ctx context.Context, c *console.Call, cluster *conf.Corosync) error {
	return c.RunRollout(ctx, func(nodes *rollout.Env) (*rollout.Plan, error) { return nodes.RecoverySite(ctx, cluster, c.Args[0]) })
}

func drDestroy(ctx context.Context, c *console.Call, sites rollout.Sites) error {
	cluster, err := LibCorosyncConf(c)
	if err != nil {
		return err
	}
	return c.RunRollout(ctx, func(nodes *rollout.Env) (*rollout.Plan, error) { return nodes.RemoveSites(cluster, sites) })
}

func drStatus(ctx context.Context, c *console.Call, sites rollout.Sites) error {
	fmt.Fprintf(c.Stdout, "--- Local cluster - %s site ---\n", capitalize(sites.Local.Role))
	show := command.ShowStatus{Full: c.Has("--full"), HideInactive: c.Has("--hide-inactive")}
	if err := status.Show(ctx, c, show); err != nil {
		return err
	}
	missing := false
	for _, s := range sites.Remote {
		fmt.Fprintf(c.Stdout, "\n\n--- Remote cluster - %s site ---\n", capitalize(s.Role))
		text, err := remoteStatus(ctx, c, s.Names())
		if err != nil {
			missing = true
			text = "Error: Unable to get status of the cluster from any node\n"
		}
		fmt.Fprint(c.Stdout, text)
	}
	if missing {
		return console.Fail("Unable to get status of all sites")
	}
	return nil
}

// remoteStatus returns the status text of another cluster. It tries that cluster's nodes in order until one responds.
func remoteStatus(ctx context.Context, c *console.Call, nodes []string) (string, error) {
	targets, err := c.Targets(nodes)
	if err != nil {
		return "", err
	}
	options, err := json.Marshal(map[string]bool{"verbose": c.Has("--full"), "hide_inactive_resources": c.Has("--hide-inactive")})
	if err != nil {
		return "", err
	}
	failure := errors.New("the site has no nodes")
	for _, t := range targets {
		var response struct {
			Status string `json:"status"`
			Data   string `json:"data"`
		}
		err := t.RemoteJSON(ctx, "cluster_status_plaintext", url.Values{"data_json": {string(options)}}, &response)
		if err == nil && response.Status == "success" {
			return response.Data + "\n", nil
		}
		if failure = err; err == nil {
			failure = errors.New(response.Status)
		}
		c.Report(report.NewWarning("DR_STATUS", t.Name+": "+failure.Error()))
	}
	return "", failure
}
