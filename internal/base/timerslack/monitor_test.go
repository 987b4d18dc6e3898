package timerslack

import (
	"context"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/priority"
)

func TestSlowMonitor_ChangesOnlyOneThreadUntilCancelled(t *testing.T) {
	slowThreads := func() (n int) {
		threads, err := priority.Threads()
		if err != nil {
			t.Fatal(err)
		}
		for _, id := range threads {
			if slack, _ := os.ReadFile("/proc/" + strconv.Itoa(id) + "/timerslack_ns"); strings.TrimSpace(string(slack)) == "4000000" {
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
