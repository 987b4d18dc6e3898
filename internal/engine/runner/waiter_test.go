package runner

import (
	"context"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/cib/value"
)

func TestWaiter_AgentSeesTheSameAsWithoutWaiter(t *testing.T) {
	// Under nohup or in a background job, this process ignores these signals, and a direct child would inherit that.
	// gpcsd does not ignore them. A signal that is caught has its default action in a child.
	for _, sig := range []os.Signal{unix.SIGHUP, unix.SIGINT} {
		if signal.Ignored(sig) {
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
	n := newNode(t)
	n.agent("show", `echo "$0 $*"; pwd; umask; ulimit -n; ls /proc/$$/fd/; readlink /proc/$$/fd/0
tr '\0' '\n' </proc/$$/environ | cksum; cat /proc/$$/cgroup /proc/$$/oom_score_adj; grep SigIgn /proc/$$/status
set -- $(cat /proc/$$/stat); [ $5 = $$ ] && [ $6 = $$ ] && echo session leader; echo complaint >&2; exit 3`)
	for i, param := range []string{"first", "not UTF-8 \xff", strings.Repeat("long", 25_000), "NUL \x00", strings.Repeat("too long", 25_000), ""} {
		req := ocf("show", "start")
		req.Rsc.ID, req.Attrs = "rsc"+strconv.Itoa(i), []value.Attr{{Name: "param" + strconv.Itoa(i), Value: param}}
		want := n.Run(context.Background(), req)
		req.CallID = i + 1
		if got := n.Run(context.Background(), req); got != want {
			t.Errorf("Run(%.20q) through a waiter = %+v, want %+v", param, got, want)
		}
		if i == 0 && !strings.Contains(want.Stdout, "session leader") {
			t.Errorf("Run() = %+v, want the agent's complete output", want)
		}
	}
}

// waiterOf runs an action of an agent that prints its parent's process id, and returns that id.
func (n *node) waiterOf(rsc string) int {
	req := ocf("parent", "start")
	req.Rsc.ID, req.CallID = rsc, 1
	out := n.Run(context.Background(), req)
	pid, err := strconv.Atoi(strings.TrimSpace(out.Stdout))
	if err != nil || out.RC != 0 {
		n.t.Errorf("Run(%s) = %+v, want success and a process id", rsc, out)
	}
	return pid
}

// keepWaiters keeps the idle waiters from expiring, so that a test does not depend on timing.
func (n *node) keepWaiters() {
	n.waiters.mu.Lock()
	defer n.waiters.mu.Unlock()
	for _, w := range n.waiters.idle {
		w.expiry.Stop()
	}
}

func TestWaiter_IsReusedUntilItDiesOrExpires(t *testing.T) {
	n := newNode(t)
	n.agent("parent", "echo $OCF_RESOURCE_INSTANCE >>$HA_RSCTMP/runs; echo $PPID")
	first := n.waiterOf("a")
	n.keepWaiters()
	if second := n.waiterOf("b"); second != first || first == 0 {
		t.Fatalf("waiter of the second action = %d, want %d", second, first)
	}
	n.keepWaiters()
	if err := unix.Kill(first, unix.SIGKILL); err != nil {
		t.Fatal(err)
	}
	third := n.waiterOf("c")
	if got, want := n.read("/run/resource-agents/runs"), "a\nb\nc\n"; got != want || third == first {
		t.Errorf("after killing the idle waiter %d: waiter = %d, runs = %q, want a new waiter and %q", first, third, got, want)
	}
	if !poll(context.Background(), time.Minute, func() bool { return procStat(third) == nil }) {
		t.Errorf("idle waiter %d is still running, want it to exit", third)
	}
}

func TestWaiter_RunsOneAgentAtATime(t *testing.T) {
	n := newNode(t)
	n.agent("parent", `cd $HA_RSCTMP; : >$OCF_RESOURCE_INSTANCE; until [ -f a ] && [ -f b ]; do sleep 0.02; done; echo $PPID`)
	var a, b int
	var wg sync.WaitGroup
	wg.Go(func() { a = n.waiterOf("a") })
	wg.Go(func() { b = n.waiterOf("b") })
	wg.Wait()
	if a == b {
		t.Errorf("both agents have the waiter %d, want one each", a)
	}
	n.waiters.close()
	if procStat(a) != nil || procStat(b) != nil {
		t.Errorf("waiter %d or %d exists after close, want both reaped", a, b)
	}
}
