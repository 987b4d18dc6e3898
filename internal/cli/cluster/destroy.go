package cluster

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

const destroyWarning = "This would kill all cluster processes and then PERMANENTLY remove cluster state and configuration"

var _ = subcommand.FrontEnd(clusterDestroy)

func clusterDestroy(ctx context.Context, c *console.Call, r clustercmd.DestroyCluster) error {
	if yes, err := MayDestroy(ctx, c); err != nil || !yes {
		return err
	}
	return c.Execute(ctx, r)
}

// MayDestroy reports whether the cluster may be destroyed. At a terminal it prompts for confirmation, unless --yes or
// --force is given or this is a dry run. After a confirmation it sets --yes, so that the user is prompted only once.
func MayDestroy(ctx context.Context, c *console.Call) (bool, error) {
	if !c.Interactive() || c.Has("--yes") || c.Has("--force") || c.Plan != nil {
		return true, nil
	}
	fmt.Fprintln(c.Stderr, "Warning: It is recommended to run 'pcs cluster stop' before destroying the cluster.")
	yes, err := c.Confirm(ctx, destroyWarning)
	if yes {
		c.Values["--yes"] = []string{""}
	}
	return yes, err
}

var _ = subcommand.FrontEnd(destroyLocal)

func destroyLocal(ctx context.Context, c *console.Call, _ clustercmd.DestroyLocalNode) error {
	clustercmd.WarnOfUnreleasedDatabases(ctx, c)
	if yes, err := MayDestroy(ctx, c); err != nil || !yes {
		return err
	}
	c.Done("Shutting down pacemaker/corosync services...")
	if err := c.RunOnLocalNode(ctx, api.ClusterCommand{Do: "destroy"}, "unable to destroy cluster"); err != nil {
		return err
	}
	c.Done("Killing any remaining services...")
	c.Done("Removing all cluster configuration files...")
	return nil
}

// ConfirmAction reports whether the user has confirmed an action that cannot be undone. At a terminal it prints the
// warning and prompts. Scripts confirm with --yes, or with --force as in pcs 0.11 and earlier.
func ConfirmAction(ctx context.Context, c *console.Call, warning string) (bool, error) {
	if c.Has("--force") && !c.Has("--yes") {
		c.Report(report.NewDeprecation("DEPRECATED_OPTION", "Using --force to confirm this action is deprecated and might be removed "+
			"in a future release, use --yes instead"))
	}
	switch {
	case c.Has("--yes") || c.Has("--force") || c.Plan != nil:
		c.Report(report.NewWarning("CONFIRMED", warning))
		return true, nil
	case !c.Interactive():
		return false, console.Fail("%s, use --yes to override", warning)
	}
	return c.Confirm(ctx, warning)
}
