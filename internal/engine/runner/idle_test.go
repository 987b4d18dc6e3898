package runner

import (
	"context"
	"testing"

	"gpcs/internal/cib/ophistory"
)

// A sleeping agent is counted as idle until it exits. An agent is not counted if it uses CPU or if the machine is
// overloaded.
func TestRun_CountsIdleAgents(t *testing.T) {
	n := newNode(t)
	if n.cgroups == nil {
		t.Skip("NOT RUN: measuring CPU usage requires a writable cgroup2 hierarchy")
	}
	counts := make(chan int, 99)
	busy := false
	n.idle.onChange, n.idle.busy = func(count int) { counts <- count }, func() bool { return busy }
	n.agent("works", `timeout 1.5 sh -c 'while :; do :; done'; :`)
	n.agent("waits", `read -r x < $HA_RSCTMP/fifo`)
	n.agent("sleeps", "sleep 1.5")
	for _, name := range []string{"works", "sleeps"} { // "sleeps" runs while the machine is overloaded
		if out := n.Run(context.Background(), ocf(name, ophistory.Start)); out.RC != 0 || len(counts) != 0 {
			t.Errorf("%s: outcome = %+v with %d count changes, want success and none", name, out, len(counts))
		}
		busy = !busy
	}
	busy = false
	n.agent("makes", `mkfifo $HA_RSCTMP/fifo`)
	n.Run(context.Background(), ocf("makes", ophistory.Start))
	done := make(chan ophistory.Outcome)
	go func() { done <- n.Run(context.Background(), ocf("waits", ophistory.Start)) }()
	if got := <-counts; got != 1 {
		t.Errorf("idle agents = %d, want 1", got)
	}
	n.agent("wakes", `echo > $HA_RSCTMP/fifo`)
	n.Run(context.Background(), ocf("wakes", ophistory.Start))
	if out := <-done; out.RC != 0 {
		t.Errorf("start = %+v, want success", out)
	}
	if got := <-counts; got != 0 {
		t.Errorf("idle agents after the exit = %d, want 0", got)
	}
}
