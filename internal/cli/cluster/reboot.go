package cluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/reboot"
	"gpcs/internal/api"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib/rebootjob"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
)

var _ = subcommand.FrontEnd(clusterReboot)

func clusterReboot(ctx context.Context, c *console.Call, r nodecmd.RollingReboot) error {
	runs := r.Do != api.RebootAbort
	if c.Plan == nil {
		r.Review = func(plans []reboot.NodePlan) error { return reviewReboot(ctx, c, plans, runs) }
	}
	switch err := c.Execute(ctx, r); {
	case err != nil || c.Plan != nil:
		return err
	case !runs:
		c.Done("The rolling reboot is aborted. A node that has already left the cluster will still reboot")
		return nil
	}
	fmt.Fprintln(c.Stdout, "The rolling reboot runs in the background. To follow it from any node, run 'pcs cluster reboot --status --follow'.")
	return followReboot(ctx, c)
}

// reviewReboot prints the rolling reboot plan. If confirm is true, it prompts and returns an error if the user declines.
func reviewReboot(ctx context.Context, c *console.Call, plans []reboot.NodePlan, confirm bool) error {
	for i, p := range plans {
		fmt.Fprintf(c.Stdout, "%d. %s: %s\n", i+1, p.Node, p.Action())
		for _, outlook := range p.Outlooks() {
			for _, change := range outlook.Changes {
				fmt.Fprintf(c.Stdout, "     %s\n", change)
			}
		}
	}
	if !confirm {
		return nil
	}
	return confirmPlan(ctx, c, "these hosts will be rebooted")
}

// readRebootJob returns the latest rolling reboot job, or nil. It returns an unfinished job only if this node has
// quorum, because a node that has just booted may have a stale copy.
func readRebootJob(ctx context.Context, c *console.Call) (*rebootjob.Job, error) {
	state, err := c.LocalState(ctx)
	if err != nil {
		return nil, err
	}
	doc, err := c.LiveCIB(ctx)
	if err != nil {
		return nil, err
	}
	job := rebootjob.Read(doc)
	if job.Unfinished() && !state.View.Quorate {
		return nil, console.Fail("this node has no quorum, so its status of the rolling reboot may be stale. Try another node")
	}
	return job, nil
}

var _ = subcommand.FrontEnd(showReboot)

func showReboot(ctx context.Context, c *console.Call, r nodecmd.ShowReboot) error {
	job, err := readRebootJob(ctx, c)
	switch {
	case err != nil:
		return err
	case job == nil:
		fmt.Fprintln(c.Stdout, "There is no rolling reboot.")
		return nil
	}
	fmt.Fprintf(c.Stdout, "Rolling reboot by %s, started at %s: %s\n", printable.Line(job.User), job.Started.Format(time.DateTime), job.State)
	if r.Follow && job.State == rebootjob.Running {
		return followReboot(ctx, c)
	}
	for _, n := range job.Nodes {
		fmt.Fprintf(c.Stdout, "  %s: %s\n", n.Name, describePhase(n))
	}
	printUpdateOutput(ctx, c, job)
	return rebootResult(job)
}

// describePhase returns the phase of a node, or the result of its update if that is the latest news.
func describePhase(n rebootjob.Node) string {
	if n.Phase == rebootjob.PhaseUpdating && n.Update != rebootjob.UpdateRunning {
		return "update " + string(n.Update)
	}
	return string(n.Phase)
}

// printUpdateOutput prints the end of the output of an update that is running or has failed.
func printUpdateOutput(ctx context.Context, c *console.Call, job *rebootjob.Job) {
	n := job.IncompleteUpdate()
	if n == nil {
		return
	}
	var update api.UpdateOutput
	daemon, err := c.Local()
	if err == nil {
		update, err = daemon.UpdateOutput(ctx)
	}
	switch {
	case err != nil:
		fmt.Fprintf(c.Stdout, "Cannot show the output of the update: %s. It is in %s on %s.\n",
			console.ErrorReason(err), api.UpdateLog, n.Name)
	case update.Node == n.Name && update.Output != "":
		fmt.Fprintf(c.Stdout, "The output of the update on %s ends with these lines. See %s there.\n", n.Name,
			api.UpdateLog)
		for _, line := range printable.Lines(strings.Split(update.Output, "\n")) {
			fmt.Fprintf(c.Stdout, "  | %s\n", line)
		}
	}
}

// rebootResult returns an error if a job is halted or aborted.
func rebootResult(job *rebootjob.Job) error {
	switch job.State {
	case rebootjob.Halted:
		return console.Fail("the rolling reboot is halted: %s", printable.Line(reboot.HaltReason(job)))
	case rebootjob.Aborted:
		return console.Fail("the rolling reboot was aborted")
	}
	return nil
}

const (
	rebootPollInterval = 500 * time.Millisecond
	// rebootReadTimeout is how long followReboot tolerates errors, which a change of DC can cause.
	rebootReadTimeout = time.Minute
	// exitRebootContinues is the exit status if the command has to stop following the job because the local node reboots.
	exitRebootContinues = 2
)

// followReboot prints each change of a node's phase until the job ends.
func followReboot(ctx context.Context, c *console.Call) error {
	state, err := c.LocalState(ctx)
	if err != nil {
		return err
	}
	printed, mayReboot := map[string]string{}, false
	for lastRead := time.Now(); ; {
		job, err := readRebootJob(ctx, c)
		switch {
		case ctx.Err() != nil:
			return console.Fail("Interrupted. The rolling reboot continues. To end it, run 'pcs cluster reboot --abort'")
		case err == nil && job == nil:
			return console.Fail("the rolling reboot is no longer recorded in the CIB. See 'pcs history'")
		case err == nil:
			lastRead, mayReboot = time.Now(), isAboutToReboot(job, state.Node)
			printPhases(c, job, printed)
			if job.State == rebootjob.Done {
				fmt.Fprintln(c.Stdout, "The rolling reboot is done.")
			}
			if job.State != rebootjob.Running {
				printUpdateOutput(ctx, c, job)
				return rebootResult(job)
			}
		case mayReboot:
			fmt.Fprintln(c.Stdout, "This node has left the cluster to reboot. The rolling reboot continues.")
			return console.ExitError{Code: exitRebootContinues}
		case time.Since(lastRead) > rebootReadTimeout:
			return err
		}
		ctxtime.Sleep(ctx, rebootPollInterval)
	}
}

// isAboutToReboot reports whether a node is in progress, and its reboot is the next reason for it to leave the cluster.
// Until its update has succeeded, the reason is a restart of gpcsd.
func isAboutToReboot(job *rebootjob.Job, node string) bool {
	n := job.Current()
	return n != nil && n.Name == node && !job.NeedsUpdate(*n) &&
		n.Phase != rebootjob.PhasePending && n.Phase != rebootjob.PhaseRecovering
}

// printPhases prints each node's reboot phase if it differs from the one in the map printed, and updates that map.
func printPhases(c *console.Call, job *rebootjob.Job, printed map[string]string) {
	for _, n := range job.Nodes {
		phase := describePhase(n)
		if n.Phase != rebootjob.PhasePending && phase != printed[n.Name] {
			fmt.Fprintf(c.Stdout, "%s %s: %s\n", c.Clock().Format(time.TimeOnly), n.Name, phase)
		}
		printed[n.Name] = phase
	}
}
