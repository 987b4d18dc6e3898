package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/admin/command/opt"
	"gpcs/internal/admin/command/statuscmd"
	"gpcs/internal/admin/rollout"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/status"
	"gpcs/internal/cli/subcommand"
)

// NewDR returns the command group "pcs dr".
func NewDR() *subcommand.Command {
	return subcommand.Group(command.Descriptor{Name: "dr", Summary: "Manage disaster recovery with a second, standby cluster."},
		newDRConfig(), newDRStatus(),
	)
}

func newDRConfig() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "dr config",
		Summary:    "Show the primary site and the recovery site.",
		Examples:   []string{""},
		Permission: auth.Super,
		ReadOnly:   true,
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
		ReadOnly:   true,
	}, subcommand.WithoutArgs(subcommand.With(readSites, drStatus)))
}

func readSites(c *console.Call) (rollout.Sites, error) { return clustercmd.ReadSites(c) }

func drConfig(_ context.Context, c *console.Call, sites rollout.Sites) error {
	fmt.Fprintf(c.Stdout, "Local site:\n  Role: %s\n", edit.Capitalized(sites.Local.Role))
	for _, s := range sites.Remote {
		fmt.Fprintf(c.Stdout, "Remote site:\n  Role: %s\n  Nodes:\n", edit.Capitalized(s.Role))
		for _, n := range s.Names() {
			fmt.Fprintf(c.Stdout, "    %s\n", n)
		}
	}
	return nil
}

func drStatus(ctx context.Context, c *console.Call, sites rollout.Sites) error {
	fmt.Fprintf(c.Stdout, "--- Local cluster - %s site ---\n", edit.Capitalized(sites.Local.Role))
	show := statuscmd.ShowStatus{Full: c.Has("--full"), HideInactive: c.Has("--hide-inactive")}
	if err := status.Show(ctx, c, show); err != nil {
		return err
	}
	missing := false
	for _, s := range sites.Remote {
		fmt.Fprintf(c.Stdout, "\n\n--- Remote cluster - %s site ---\n", edit.Capitalized(s.Role))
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
