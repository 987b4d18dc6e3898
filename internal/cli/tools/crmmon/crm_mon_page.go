package crmmon

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/ctxtime"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

// backgroundEnv is the environment entry that marks the background process of "crm_mon --daemonize".
const backgroundEnv = "GPCS_CRM_MON_DAEMON=1"

// crmMon implements crm_mon(8). It prints the status once, or redraws it on a terminal. With --daemonize, which
// ocf:pacemaker:ClusterMon uses, it keeps a file up to date in the background.
func crmMon(ctx context.Context, t *tool.Invocation) int {
	options := t.Unparsed()
	err := options.Parse(crmMonOptions + " " + tool.OutputOptions)
	if errors.Is(err, tool.ErrHelp) {
		return tool.ExitOK
	}
	options.ExpandHTMLOptions()
	file := options.LastValue("output-to")
	if file == "-" {
		file = ""
	}
	intervalMS, valid := tool.DurationMS(cmp.Or(options.LastValue("interval"), "0"))
	interval := time.Duration(cmp.Or(intervalMS, 5000)) * time.Millisecond
	hasWork := file != "" || options.HasOption("external-agent")
	switch {
	case err != nil || options.HasOption("version") || !valid && !options.HasOption("daemonize"):
		return showCluster(ctx, t) // showCluster reports the error or prints the version
	case !valid || interval < 0:
		return t.Errorf(tool.ExitUsage, "Invalid value for -i: %s", options.LastValue("interval"))
	case !options.HasOption("daemonize") && redraws(options):
		return redraw(ctx, t, interval)
	case !options.HasOption("daemonize"), !hasWork && options.CIBFile() != "":
		return showCluster(ctx, t)
	case !hasWork:
		return t.Errorf(tool.ExitUsage, "--daemonize requires at least one of --output-to (with value not set to '-') and --external-agent")
	case !slices.Contains(os.Environ(), backgroundEnv):
		return detach(t, options.LastValue("pid-file"))
	}
	var notifier sync.WaitGroup
	defer notifier.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if options.HasOption("external-agent") {
		notifier.Go(func() { notifyAgent(ctx, options) })
	}
	return updatePageLoop(ctx, t, file, options.LastValue("pid-file"), interval)
}

// redraws reports whether the options request a continuously refreshed status on a terminal.
func redraws(t *tool.Invocation) bool {
	return t.HasOption("interval") && t.LastOf("one-shot", "disable-ncurses", "as-xml", "simple-status", "output-to", "xml-file") == "" &&
		cmp.Or(t.LastValue("output-as"), "console") == "console" && console.IsTerminal(console.UnwrapWriter(t.Stdout))
}

// redraw shows the status on the terminal at an interval, until ctx is cancelled.
func redraw(ctx context.Context, t *tool.Invocation, interval time.Duration) int {
	for {
		fmt.Fprint(console.UnwrapWriter(t.Stdout), "\x1b[H\x1b[2J")
		if code := showCluster(ctx, t.Unparsed()); code == tool.ExitUsage {
			return code
		}
		if !ctxtime.Sleep(ctx, interval) {
			return tool.ExitOK
		}
	}
}

// notifyAgent runs the program of --external-agent for each new result in the CIB, until ctx is cancelled.
func notifyAgent(ctx context.Context, t *tool.Invocation) {
	const pollInterval, agentTimeout = 500 * time.Millisecond, time.Minute
	notifier := crmtools.Notifier{Fencing: t.HasOption("watch-fencing")}
	for {
		// While the CIB cannot be read, there is nothing to report.
		if doc, err := t.LoadCIB(ctx); err == nil {
			for _, env := range notifier.NewResults(doc) {
				agentCtx, cancel := context.WithTimeout(ctx, agentTimeout)
				cmd := exec.CommandContext(agentCtx, t.LastValue("external-agent"))
				cmd.Env = append(append(os.Environ(), env...), "CRM_notify_recipient="+t.LastValue("external-recipient"))
				cmd.Env = slices.DeleteFunc(cmd.Env, func(v string) bool { return v == backgroundEnv })
				_ = cmd.Run() // Pacemaker ignores the result too
				cancel()
			}
		}
		if !ctxtime.Sleep(ctx, pollInterval) {
			return
		}
	}
}

// detach starts a copy of this process in a new session, and writes its process ID to pidFile unless that is "". The
// copy has the same command line, so that a check of the PID file finds a crm_mon process.
func detach(t *tool.Invocation, pidFile string) int {
	cmd := exec.Command("/proc/self/exe")
	cmd.Args = append([]string{t.ToolName}, t.Argv...)
	cmd.Env = append(os.Environ(), backgroundEnv)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return t.Errorf(tool.ExitError, "cannot start the background process: %v", err)
	}
	if pidFile != "" {
		if err := atomicfile.Write(pidFile, []byte(fmt.Sprintf("%d\n", cmd.Process.Pid)), 0o644); err != nil {
			_ = cmd.Process.Kill()
			return t.Errorf(tool.ExitError, "cannot write the PID file: %v", err)
		}
	}
	_ = cmd.Process.Release() // the child outlives this process
	return tool.ExitOK
}

// updatePageLoop rewrites the status file at an interval until ctx is cancelled, and then removes the PID file. While
// the cluster is stopped, the file contains the error message.
func updatePageLoop(ctx context.Context, t *tool.Invocation, file, pidFile string, interval time.Duration) int {
	if pidFile != "" {
		defer os.Remove(pidFile)
	}
	if file == "" { // only --external-agent was given
		<-ctx.Done()
		return tool.ExitOK
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		var page, stderr bytes.Buffer
		call := *t.Call
		call.Stdout, call.Stderr = &page, &stderr
		once := t.Unparsed()
		once.Call, once.CallerWritesFile = &call, true
		if status := showCluster(ctx, once); status != tool.ExitOK && page.Len() == 0 {
			fmt.Fprintf(&page, "<!DOCTYPE html>\n<html><body><p>%s</p></body></html>\n", strings.TrimSpace(stderr.String()))
		}
		if err := atomicfile.Write(file, page.Bytes(), 0o644); err != nil {
			return t.Errorf(tool.ExitError, "cannot write the status file: %v", err)
		}
		select {
		case <-ctx.Done():
			return tool.ExitOK
		case <-ticker.C:
		}
	}
}
