package runner

import (
	"context"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// abandon starts an action whose agent waits for the file "go" and then runs script. It returns when the agent is
// running and the runner has been replaced, as after a daemon restart.
func (n *node) abandon(req Request, script string) {
	n.t.Helper()
	n.agent("slow", `[ $1 = monitor ] && exit 7
trap 'exit 0' TERM; : >$HA_RSCTMP/began; until [ -f $HA_RSCTMP/go ]; do sleep 0.02; done; `+script)
	ctx, cancel := context.WithCancel(context.Background())
	left := make(chan struct{})
	go func() { defer close(left); n.Run(ctx, req) }()
	awaitFile(n.t, n.root.Join("/run/resource-agents/began"))
	cancel()
	<-left
	n.reopen()
}

func TestRunner_AdoptReturnsOutcomeOfEarlierDaemonsAction(t *testing.T) {
	for _, c := range []struct {
		name, script string
		hangs        bool
		want         ophistory.Outcome
	}{
		{name: "success", script: "exit 0"},
		{name: "failure", script: "echo ocf-exit-reason:busy >&2; exit 1", want: ophistory.Outcome{RC: 1, Reason: "busy", Stderr: "ocf-exit-reason:busy\n"}},
		{name: "signal", script: "kill -9 $$", want: ophistory.Outcome{RC: 1, Status: cib.ExecError, Reason: "Process interrupted by signal 9"}},
		{name: "launcher killed", script: "kill -9 $PPID; exit 0",
			want: ophistory.Outcome{RC: 1, Status: cib.ExecError, Reason: "The exit status of the resource agent was lost"}},
		{name: "timeout, exit 0 on SIGTERM", hangs: true, want: timedOut(2 * time.Second)},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := newNode(t)
			req := ocf("slow", "stop")
			req.CallID, req.Timeout = 7, time.Minute
			if c.hangs {
				req.Timeout = 2 * time.Second
			}
			n.abandon(req, c.script)
			if !c.hangs {
				n.file("/run/resource-agents/go", "")
			}
			req.Adopt = true
			got := n.Run(context.Background(), req)
			if c.hangs {
				got.Stderr = "" // some shells report the signal
			}
			if got != c.want {
				t.Errorf("Run(adopt) = %+v, want %+v", got, c.want)
			}
			req.CallID++
			if got := n.Run(context.Background(), req); got.Status != cib.ExecCancelled {
				t.Errorf("Run(adopt a call that never started) = %+v, want Cancelled", got)
			}
		})
	}
}

// A daemon of an earlier release leaves only the process file, without a status file.
func TestRunner_ProbeFailsAfterKillingUnrecordedStop(t *testing.T) {
	n := newNode(t)
	stop := ocf("slow", "stop")
	stop.Timeout = 2 * time.Second
	n.abandon(stop, "")
	if got := n.Run(context.Background(), ocf("slow", "monitor")); got.Status != cib.ExecTimeout {
		t.Errorf("Run(probe) = %+v, want a timeout", got)
	}
}

func TestRunner_RecordedActionReportsWhyAgentCannotStart(t *testing.T) {
	n := newNode(t)
	n.file("/usr/lib/ocf/resource.d/test/broken", "#!/no/such/interpreter\n")
	req := ocf("broken", "start")
	want := n.Run(context.Background(), req)
	req.CallID = 1
	if got := n.Run(context.Background(), req); got != want || got.Status != cib.ExecNotInstalled {
		t.Errorf("Run() with a call ID = %+v, want %+v", got, want)
	}
}
