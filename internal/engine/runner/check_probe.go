package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/base/endpoint"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
)

// checkProbe runs a check once, and returns why the run failed. The error may be logged, so it contains neither the URL
// nor the command line nor their output.
type checkProbe func(context.Context) error

func (r *Runner) newProbe(rsc string, cfg builtin.Check) checkProbe {
	switch {
	case cfg.URL != "":
		return withTimeout(cfg.Timeout, func(ctx context.Context) error {
			_, err := endpoint.Get(ctx, r.opts.Machine, endpoint.Request{URL: cfg.URL, VerifiesTLS: cfg.VerifyTLS})
			return err
		})
	case cfg.TCP != "":
		return withTimeout(cfg.Timeout, func(ctx context.Context) error { return endpoint.Connect(ctx, r.opts.Machine, cfg.TCP) })
	}
	return func(ctx context.Context) error { return r.runCheckCommand(ctx, rsc, cfg) }
}

var errNoResponse = errors.New("no response")

// withTimeout adds a timeout to a probe. Unlike the deadline of a context, the timeout is extended if gpcsd was stalled.
func withTimeout(timeout time.Duration, probe checkProbe) checkProbe {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		var err error
		done := make(chan ophistory.Outcome, 1)
		go func() {
			err = probe(ctx)
			done <- ophistory.Outcome{}
		}()
		if _, finished := supervise(ctx, command{timeout: timeout}, done, func() {}); !finished {
			return fmt.Errorf("%w within %v", errNoResponse, timeout)
		}
		return err
	}
}

// checkCommandAction is the action name in the process file of a check's command.
const checkCommandAction = "run"

// checkCommandID returns the resource ID under which a check's commands run. They have their own process file and
// cgroup, so that the resource's actions do not wait for them. No resource can have this ID.
func checkCommandID(rsc string) string { return rsc + "@check" }

// runCheckCommand runs the command of a check like an agent. It does not start the command while an earlier one is
// running, which may have outlived its daemon or SIGKILL. It first kills the processes that earlier runs left behind.
// Programs such as su and timeout leave the command's process group, so they would pile up while a service hangs.
func (r *Runner) runCheckCommand(ctx context.Context, rsc string, cfg builtin.Check) error {
	id := checkCommandID(rsc)
	if _, proceed := r.awaitOrphan(ctx, Request{Rsc: graph.Resource{ID: id}}); !proceed {
		return errors.New("the previous command cannot be killed")
	}
	if _, err := r.cgroups.killAll(id); err != nil {
		return fmt.Errorf("kill the processes of the previous command: %w", err)
	}
	// The end of the context would leave the command running, so it aborts the command instead.
	out := r.run(context.WithoutCancel(ctx), command{rsc: id, action: checkCommandAction, path: "/bin/sh",
		args: []string{"-c", cfg.Command}, env: catalog.Environment("pacemaker-execd"), timeout: cfg.Timeout,
		abort: ctx.Done(), silent: true})
	switch {
	case out.Status == cib.ExecTimeout:
		return fmt.Errorf("the command did not exit within %v", cfg.Timeout)
	case out.Status != cib.ExecDone:
		return errors.New(out.Reason)
	case out.RC != 0:
		return fmt.Errorf("the command exited with status %d", out.RC)
	}
	return nil
}

// cleanUpCheckCommands kills the processes that the commands of a check have left behind.
func (r *Runner) cleanUpCheckCommands(rsc string) error {
	id := checkCommandID(rsc)
	r.killAgent(id)
	_, err := r.cgroups.killAll(id)
	r.cgroups.remove(id)
	return err
}
