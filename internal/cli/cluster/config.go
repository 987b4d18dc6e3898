package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/conf"
	"gpcs/internal/conf/ignored"
)

// LibCorosyncConf reads corosync.conf, or the file given with --corosync_conf, and saves its contents in c.Base. Its
// errors imitate those of the commands that pcs implements in pcs.lib.
func LibCorosyncConf(c *console.Call) (*conf.Corosync, error) {
	data, parsed, err := command.ReadCorosyncConf(c)
	c.Base = data
	return parsed, err
}

// changeCorosyncConf runs change on the cluster nodes. With --corosync_conf, it calls apply to edit that file instead.
func changeCorosyncConf(ctx context.Context, c *console.Call, change command.Change,
	apply func(*conf.Corosync) error) error {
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

// writeCorosyncConf writes the configuration to the named file, given with --corosync_conf. It fails in a dry
// run.
func writeCorosyncConf(c *console.Call, name string, cluster *conf.Corosync) error {
	if c.Plan != nil {
		return console.Fail("the command would only write the file '%s' and would not change any node", name)
	}
	if err := atomicfile.Rewrite(name, cluster.Bytes(), 0o644); err != nil {
		return console.Fail("Unable to write Corosync configuration '%s': %v", name, err)
	}
	c.Advise(ignored.Warnings(ignored.Introduced(c.Base, cluster))...)
	return nil
}

func clusterConfigShow(ctx context.Context, c *console.Call) error {
	format, err := c.OutputFormat()
	if err != nil {
		return err
	}
	cluster, err := LibCorosyncConf(c)
	if err != nil {
		return err
	}
	switch format {
	case "cmd":
		if cluster.Device() != nil {
			fmt.Fprintln(c.Stderr, "Warning: Quorum device configuration detected but not yet supported by this command.")
		}
		fmt.Fprint(c.Stdout, cluster.Command(edit.ShellQuote))
	case "json":
		fmt.Fprint(c.Stdout, cluster.JSON())
	default:
		fmt.Fprint(c.Stdout, cluster.Text())
		if _, file := c.Value("--corosync_conf"); !file {
			if state, err := c.LocalState(ctx); err == nil && state.Jitter != nil { // skipped if the cluster is stopped on this node
				fmt.Fprintln(c.Stdout, tokenAdvice(*state.Jitter, len(cluster.Nodes())))
			}
		}
	}
	return nil
}

// tokenAdvice returns a line that gives the shortest token timeout that the measured heartbeat delays allow. The
// timeout is in the syntax of "pcs cluster config update".
func tokenAdvice(j api.Jitter, nodes int) string {
	period := fmt.Sprintf("%d h", j.OverS/3600)
	switch {
	case j.OverS < 120:
		period = fmt.Sprintf("%d s", j.OverS)
	case j.OverS < 2*3600:
		period = fmt.Sprintf("%d min", j.OverS/60)
	}
	token := fmt.Sprintf("token=%d", j.TokenMS)
	if nodes > 2 {
		token += " token_coefficient=0"
	}
	return fmt.Sprintf("Shortest token for these nodes: %s (heartbeats were up to %d ms late in the last %s)", token, j.LateMS, period)
}

var _ = subcommand.FrontEnd(clusterConfigUpdate)

func clusterConfigUpdate(ctx context.Context, c *console.Call, r clustercmd.UpdateCorosyncConf) error {
	return changeCorosyncConf(ctx, c, r, func(cluster *conf.Corosync) error {
		_, err := r.Apply(c, cluster)
		return err
	})
}

var _ = subcommand.FrontEnd(generateUUID)

func generateUUID(ctx context.Context, c *console.Call, r clustercmd.GenerateUUID) error {
	return changeCorosyncConf(ctx, c, r, func(cluster *conf.Corosync) error { return r.Apply(c, cluster) })
}

func clusterCorosync(ctx context.Context, c *console.Call) error {
	switch len(c.Args) {
	case 0:
		data, err := os.ReadFile(c.Root.CorosyncConf())
		if errors.Is(err, os.ErrNotExist) {
			return console.Fail("Unable to read %s: No such file or directory", c.Root.CorosyncConf())
		}
		if err != nil {
			return console.Fail("Unable to read %s: %v", c.Root.CorosyncConf(), err)
		}
		fmt.Fprintln(c.Stdout, strings.TrimRight(string(data), " \n"))
		return nil
	case 1:
		targets, err := c.Targets(c.Args)
		if err != nil {
			return err
		}
		text, err := targets[0].Remote(ctx, "get_corosync_conf", nil)
		if err != nil {
			return client.Legacy(err)
		}
		fmt.Fprintln(c.Stdout, strings.TrimRight(text, " \n"))
		return nil
	}
	return console.ErrUsage
}
