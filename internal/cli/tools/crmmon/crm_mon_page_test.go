package crmmon

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
)

// While the cluster is stopped, the status page shows the connection error. The PID file is removed on exit.
func TestCrmMon_PageShowsStoppedCluster(t *testing.T) {
	dir := t.TempDir()
	page, pid := filepath.Join(dir, "page.html"), filepath.Join(dir, "pid")
	if err := os.WriteFile(pid, []byte("1\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	words, err := console.ParseCommandLine(nil)
	if err != nil {
		t.Fatal(err)
	}
	mon := &tool.Invocation{Call: &console.Call{Env: console.Env{Root: paths.Root(dir), Stdout: io.Discard, Stderr: io.Discard}, CommandLine: words},
		ToolName: "crm_mon", Argv: []string{"--output-as=html", "--output-to=" + page, "-d"}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // stop after the first write
	if status := updatePageLoop(ctx, mon, page, pid, time.Hour); status != tool.ExitOK {
		t.Errorf("exit status = %d, want %d", status, tool.ExitOK)
	}
	text, err := os.ReadFile(page)
	if err != nil || !strings.Contains(string(text), "<html>") || !strings.Contains(string(text), "Connection to cluster failed") {
		t.Errorf("read page = %q, %v; want HTML with the connection error", text, err)
	}
	if _, err := os.Stat(pid); err == nil {
		t.Error("the PID file still exists, want it removed on exit")
	}
}

func TestCrmMon_DaemonizeRejectsInvalidOptions(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, argv := range [][]string{{"-d"}, {"-d", "--output-to=-"}, {"-d", "--output-to=x", "-i", "often"}} {
		status := Tools()["crm_mon"].Run(t.Context(), nil, console.Env{Root: paths.Root(t.TempDir()), Stdout: io.Discard, Stderr: io.Discard}, "crm_mon", argv)
		if status != tool.ExitUsage {
			t.Errorf("Run(crm_mon %v) = %d, want %d", argv, status, tool.ExitUsage)
		}
		if _, err := os.Stat("x"); err == nil {
			t.Errorf("crm_mon %v created the page, want no change after a usage error", argv)
		}
	}
}
