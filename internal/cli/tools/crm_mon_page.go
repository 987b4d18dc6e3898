package tools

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
	"gpcs/internal/cli/console"
)

// backgroundEnv is the environment entry that marks the background process of "crm_mon --daemonize".
const backgroundEnv = "GPCS_CRM_MON_DAEMON=1"

// crmMon implements crm_mon(8). It prints the status once, or redraws it on a terminal. With --daemonize, which
// ocf:pacemaker:ClusterMon uses, it keeps a file up to date in the background.
func crmMon(ctx context.Context, t *toolCall) int {
	options := &toolCall{Call: t.Call, name: t.name, argv: t.argv}
	err := options.parse(crmMonOptions + " " + outputOptions)
	if errors.Is(err, errHelp) {
		return exitOK
	}
	options.expandHTMLOptions()
	file := options.last("output-to")
	if file == "-" {
		file = ""
	}
	intervalMS, valid := durationMS(cmp.Or(options.last("interval"), "0"))
	interval := time.Duration(cmp.Or(intervalMS, 5000)) * time.Millisecond
	hasWork := file != "" || options.has("external-agent")
	switch {
	case err != nil || options.has("version") || !valid && !options.has("daemonize"):
		return t.showCluster(ctx) // showCluster reports the error or prints the version
	case !valid || interval < 0:
		return t.errorf(exitUsage, "Invalid value for -i: %s", options.last("interval"))
	case !options.has("daemonize") && options.redraws():
		return t.redraw(ctx, interval)
	case !options.has("daemonize"), !hasWork && options.cibFile() != "":
		return t.showCluster(ctx)
	case !hasWork:
		return t.errorf(exitUsage, "--daemonize requires at least one of --output-to (with value not set to '-') and --external-agent")
	case !slices.Contains(os.Environ(), backgroundEnv):
		return t.detach(options.last("pid-file"))
	}
	var notifier sync.WaitGroup
	defer notifier.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if options.has("external-agent") {
		notifier.Go(func() { options.notifyAgent(ctx) })
	}
	return t.updatePageLoop(ctx, file, options.last("pid-file"), interval)
}

// redraws reports whether the options request a continuously refreshed status on a terminal.
func (t *toolCall) redraws() bool {
	return t.has("interval") && t.lastOf("one-shot", "disable-ncurses", "as-xml", "simple-status", "output-to", "xml-file") == "" &&
		cmp.Or(t.last("output-as"), "console") == "console" && console.IsTerminal(console.UnwrapWriter(t.Stdout))
}

// redraw shows the status on the terminal at an interval, until ctx is cancelled.
func (t *toolCall) redraw(ctx context.Context, interval time.Duration) int {
	for {
		fmt.Fprint(console.UnwrapWriter(t.Stdout), "\x1b[H\x1b[2J")
		if code := (&toolCall{Call: t.Call, name: t.name, argv: t.argv}).showCluster(ctx); code == exitUsage {
			return code
		}
		select {
		case <-ctx.Done():
			return exitOK
		case <-time.After(interval):
		}
	}
}

// notifyAgent runs the program of --external-agent for each new result in the CIB, until ctx is cancelled.
func (t *toolCall) notifyAgent(ctx context.Context) {
	const pollInterval, agentTimeout = 500 * time.Millisecond, time.Minute
	notifier := crmtools.Notifier{Fencing: t.has("watch-fencing")}
	for {
		// While the CIB cannot be read, there is nothing to report.
		if doc, err := t.loadCIB(ctx); err == nil {
			for _, env := range notifier.NewResults(doc) {
				agentCtx, cancel := context.WithTimeout(ctx, agentTimeout)
				cmd := exec.CommandContext(agentCtx, t.last("external-agent"))
				cmd.Env = append(append(os.Environ(), env...), "CRM_notify_recipient="+t.last("external-recipient"))
				cmd.Env = slices.DeleteFunc(cmd.Env, func(v string) bool { return v == backgroundEnv })
				_ = cmd.Run() // Pacemaker ignores the result too
				cancel()
			}
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pollInterval):
		}
	}
}

// detach starts a copy of this process in a new session, and writes its process ID to pidFile unless that is "". The
// copy has the same command line, so that a check of the PID file finds a crm_mon process.
func (t *toolCall) detach(pidFile string) int {
	cmd := exec.Command("/proc/self/exe")
	cmd.Args = append([]string{t.name}, t.argv...)
	cmd.Env = append(os.Environ(), backgroundEnv)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return t.errorf(exitError, "cannot start the background process: %v", err)
	}
	if pidFile != "" {
		if err := atomicfile.Write(pidFile, []byte(fmt.Sprintf("%d\n", cmd.Process.Pid)), 0o644); err != nil {
			_ = cmd.Process.Kill()
			return t.errorf(exitError, "cannot write the PID file: %v", err)
		}
	}
	_ = cmd.Process.Release() // the child outlives this process
	return exitOK
}

// updatePageLoop rewrites the status file at an interval until ctx is cancelled, and then removes the PID file. While
// the cluster is stopped, the file contains the error message.
func (t *toolCall) updatePageLoop(ctx context.Context, file, pidFile string, interval time.Duration) int {
	if pidFile != "" {
		defer os.Remove(pidFile)
	}
	if file == "" { // only --external-agent was given
		<-ctx.Done()
		return exitOK
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		var page, stderr bytes.Buffer
		call := *t.Call
		call.Stdout, call.Stderr = &page, &stderr
		once := &toolCall{Call: &call, name: t.name, argv: t.argv, callerWritesFile: true}
		if status := once.showCluster(ctx); status != exitOK && page.Len() == 0 {
			fmt.Fprintf(&page, "<!DOCTYPE html>\n<html><body><p>%s</p></body></html>\n", strings.TrimSpace(stderr.String()))
		}
		if err := atomicfile.Write(file, page.Bytes(), 0o644); err != nil {
			return t.errorf(exitError, "cannot write the status file: %v", err)
		}
		select {
		case <-ctx.Done():
			return exitOK
		case <-ticker.C:
		}
	}
}
