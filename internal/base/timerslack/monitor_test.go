package timerslack

import (
	"context"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestSlowMonitor_ChangesOnlyOneThreadUntilCancelled(t *testing.T) {
	slowThreads := func() (n int) {
		threads, err := threadsByAge()
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range threads {
			if slack, _ := os.ReadFile("/proc/" + id + "/timerslack_ns"); strings.TrimSpace(string(slack)) == "4000000" {
				n++
			}
		}
		return n
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	result := make(chan error, 1)
	go func() { result <- SlowMonitor(ctx) }()
	for deadline := time.After(time.Minute); slowThreads() != 1; {
		select {
		case err := <-result:
			t.Skip("NOT RUN: this user may not change the timer slack of a thread:", err)
		case <-deadline:
			t.Fatalf("%d threads have the monitor's timer slack, want 1", slowThreads())
		case <-time.After(time.Millisecond):
		}
	}
	cancel()
	if err := <-result; err != nil || slowThreads() != 0 {
		t.Errorf("SlowMonitor() = %v and leaves %d slow threads, want nil and 0", err, slowThreads())
	}
}

func TestStart_ChildDoesNotInheritTheMonitorsSlack(t *testing.T) {
	text, err := os.ReadFile(mainSlackFile)
	if err != nil {
		t.Skip("NOT RUN: cannot read the timer slack:", err)
	}
	want := string(text)
	normalSlack.Store(&want)
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := setSlack(strconv.Itoa(syscall.Gettid()), "4000000"); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	cmd := exec.Command("cat", "/proc/self/timerslack_ns")
	cmd.Stdout = &out
	if err := Start(cmd); err != nil {
		t.Fatal(err)
	}
	if err := cmd.Wait(); err != nil || out.String() != want {
		t.Errorf("child's timer slack = %q, %v, want %q", out.String(), err, want)
	}
}
