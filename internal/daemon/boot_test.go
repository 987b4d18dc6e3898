package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/admin/systemd"
	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/daemon/crashloop"
	"gpcs/test/testutil/wait"
)

// A restarted daemon listens before it has resumed cluster services. It must not report them as stopped in between,
// because the node is still a member and runs resources.
func TestBoot_RequestWaitsForClusterServices(t *testing.T) {
	result := make(chan error, 1)
	newNode(t, true, func(root paths.Root) {
		must(t, setMarker(systemd.RunningMarker(root), true))
		must(t, os.Remove(root.CorosyncAuthkey()))
		must(t, unix.Mkfifo(root.CorosyncAuthkey(), 0o600))
		go func() { result <- requestDuringStart(root) }()
	})
	must(t, <-result)
}

// If the start hangs, requests are answered after bootTimeout, and the state gives the reason.
func TestBoot_HangingStartDoesNotBlockRequests(t *testing.T) {
	n := newNode(t, true, enableAtBoot(t), func(root paths.Root) {
		must(t, os.Remove(root.CorosyncAuthkey()))
		must(t, unix.Mkfifo(root.CorosyncAuthkey(), 0o600))
	})
	c := client.New(client.Options{Root: n.root})
	defer c.Close()
	if state, err := c.Local().State(n.context()); err != nil || !strings.Contains(strings.Join(state.Warnings, " "), "still starting") {
		t.Errorf("State() has the warnings %q and the error %v, want a warning about the start", state.Warnings, err)
	}
	n.write(n.root.CorosyncAuthkey(), strings.Repeat("k", 256))
	wait.Until(t, "the start to finish", func() bool {
		state := n.State()
		return state.Running && !strings.Contains(strings.Join(state.Warnings, " "), "still starting")
	})
}

// requestDuringStart requests the node's state while the start is blocked on the cluster key, which must be a FIFO.
func requestDuringStart(root paths.Root) error {
	fifo, err := os.OpenFile(root.CorosyncAuthkey(), os.O_WRONLY, 0) // returns when the daemon opens the key
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	c := client.New(client.Options{Root: root})
	defer c.Close()
	response := make(chan error, 1)
	go func() {
		state, err := c.Local().State(ctx)
		if err == nil && !state.Running {
			err = fmt.Errorf("cluster services are reported as stopped during the start; warnings: %q", state.Warnings)
		}
		response <- err
	}()
	time.Sleep(100 * time.Millisecond) // a waiting request produces no event; a shorter delay would not fail the test
	_, err = fifo.WriteString(strings.Repeat("k", 256))
	return errors.Join(err, fifo.Close(), <-response)
}

// After a crash loop, the node stops its resources while the other nodes are about to recover them. Their agents may run
// crm_attribute, which must not wait.
func TestBoot_CrashLoopDoesNotDelayRequests(t *testing.T) {
	root := paths.Root(t.TempDir())
	must(t, os.MkdirAll(root.RunDir(), 0o755))
	for range crashloop.MaxCrashes {
		must(t, crashloop.NewCounter(root).Increment())
	}
	must(t, os.MkdirAll(filepath.Dir(root.CorosyncConf()), 0o755))
	must(t, unix.Mkfifo(root.CorosyncConf(), 0o600))
	d, err := New(Options{Root: root, Log: slog.New(slog.DiscardHandler), Host: "alone"})
	must(t, err)
	d.ctx = t.Context()
	t.Cleanup(d.work.Wait)
	d.work.Go(func() { _ = d.withCommandLock(d.startAtBoot) })

	fifo, err := os.OpenFile(root.CorosyncConf(), os.O_WRONLY, 0) // returns when the daemon begins to stop its resources
	must(t, err)
	defer fifo.Close()
	select {
	case <-d.started:
	default:
		t.Error("requests are delayed while the resources are being stopped")
	}
}
