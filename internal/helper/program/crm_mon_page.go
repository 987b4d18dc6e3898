package program

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/cib/value"
	"gpcs/internal/durable"
)

// inBackground says in the environment that crm_mon is its own daemon.
const inBackground = "GPCS_CRM_MON_DAEMON=1"

// crmMon shows the cluster once, or keeps a page of it with --daemonize, as
// ocf:pacemaker:ClusterMon has it do.
func crmMon(ctx context.Context, t *toolCall) int {
	words := &toolCall{Call: t.Call, name: t.name, argv: t.argv}
	err := words.parse(crmMonOptions + " " + outputOptions)
	if errors.Is(err, errHelp) {
		return exitOK
	}
	if err != nil || !words.has("daemonize") || words.has("version") {
		return t.showCluster(ctx)
	}
	words.oldPages()
	file, _ := words.value("output-to")
	pid, _ := words.value("pid-file")
	every, known := int64(5000), true
	if span, given := words.value("interval"); given {
		every, known = value.Milliseconds(span)
	}
	if every == 0 {
		every = 5000 // as ocf:heartbeat:ClusterMon has it for less than a second
	}
	switch {
	case file == "" || file == "-":
		return t.fails(exitUsage, "--daemonize requires at least one of --output-to (with value not set to '-') and --external-agent")
	case !known || every < 0:
		return t.fails(exitUsage, "--interval needs a length of time")
	case words.has("external-agent") && !slices.Contains(os.Environ(), inBackground):
		t.fails(exitOK, "%s is not called, to be told of events use: pcs alert create path=%s", words.last("external-agent"), words.last("external-agent"))
	}
	if slices.Contains(os.Environ(), inBackground) {
		return t.keepPage(ctx, file, pid, time.Duration(every)*time.Millisecond)
	}
	return t.detach(pid)
}

// detach starts this program once more, in a session of its own, under the
// words it was called with: who looks for the PID file's process finds them.
func (t *toolCall) detach(pid string) int {
	cmd := exec.Command("/proc/self/exe")
	cmd.Args = append([]string{t.name}, t.argv...)
	cmd.Env = append(os.Environ(), inBackground)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Start(); err != nil {
		return t.fails(exitError, "cannot go to the background: %v", err)
	}
	if pid != "" {
		if err := durable.Write(pid, []byte(fmt.Sprintf("%d\n", cmd.Process.Pid)), 0o644); err != nil {
			_ = cmd.Process.Kill()
			return t.fails(exitError, "cannot write the PID file: %v", err)
		}
	}
	_ = cmd.Process.Release() // it outlives this process
	return exitOK
}

// keepPage writes the page until ctx ends. While the cluster is stopped the page
// says so.
func (t *toolCall) keepPage(ctx context.Context, file, pid string, every time.Duration) int {
	if pid != "" {
		defer os.Remove(pid)
	}
	ticker := time.NewTicker(every)
	defer ticker.Stop()
	for {
		var page, why bytes.Buffer
		call := *t.Call
		call.Stdout, call.Stderr = &page, &why
		once := &toolCall{Call: &call, name: t.name, argv: t.argv, ownFile: true}
		if status := once.showCluster(ctx); status != exitOK && page.Len() == 0 {
			fmt.Fprintf(&page, "<!DOCTYPE html>\n<html><body><p>%s</p></body></html>\n", strings.TrimSpace(why.String()))
		}
		if err := durable.Write(file, page.Bytes(), 0o644); err != nil {
			return t.fails(exitError, "cannot write the page: %v", err)
		}
		select {
		case <-ctx.Done():
			return exitOK
		case <-ticker.C:
		}
	}
}
