package runner

import (
	"runtime"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/testutil/filetest"
)

// An agent whose interpreter is on a hung disk has its timeout, and delays neither other agents nor the daemon.
func TestRun_BlockedInterpreter(t *testing.T) {
	n := newNode(t)
	shell, release := filetest.BlockedShell(t)
	n.file("/usr/lib/ocf/resource.d/test/blocked", "#!"+shell+"\necho $OCF_RESOURCE_INSTANCE >>$HA_RSCTMP/runs\n")
	n.agent("free", "exit 0")
	patient := make(chan ophistory.Outcome)
	go func() {
		req := ocf("blocked", "monitor")
		req.Rsc.ID, req.Timeout = "patient", time.Minute
		patient <- n.Run(t.Context(), req)
	}()
	awaitFile(t, n.processFile("patient"))
	runtime.GC()
	for callID, action := range []string{"monitor", "start"} {
		req := ocf("blocked", action)
		req.CallID, req.Timeout = callID, 50*time.Millisecond
		if got, want := n.Run(t.Context(), req), timedOut(req.Timeout); got != want {
			t.Errorf("Run(blocked %s) = %+v, want %+v", action, got, want)
		}
		req = ocf("free", action)
		req.CallID = callID
		if got := n.Run(t.Context(), req); got != (ophistory.Outcome{}) {
			t.Errorf("Run(free %s) = %+v, want success", action, got)
		}
	}
	release()
	if got, runs := <-patient, n.read("/run/resource-agents/runs"); got != (ophistory.Outcome{}) || runs != "patient\n" {
		t.Errorf("after the block: Run(patient) = %+v with the runs %q, want success and no other run", got, runs)
	}
}

func TestFindAgent_TimesOut(t *testing.T) {
	hung := make(chan struct{})
	defer close(hung)
	req := Request{Timeout: time.Millisecond}
	path, out := findAgent(t.Context(), req, func(Request) (string, ophistory.Outcome) { <-hung; return "/agent", ophistory.Outcome{} })
	if path != "" || out != timedOut(req.Timeout) {
		t.Errorf("findAgent() = %q, %+v, want a timeout", path, out)
	}
}

func TestRun_AgentLeadsASessionInItsCgroup(t *testing.T) {
	n := newNode(t)
	n.agent("show", `pwd; readlink /proc/$$/fd/0; set -- $(cat /proc/$$/stat); [ $5 = $$ ] && [ $6 = $$ ] && echo leader; grep ^0:: /proc/$$/cgroup`)
	for callID := range 2 {
		req := ocf("show", "start")
		req.CallID = callID
		got := n.Run(t.Context(), req).Stdout
		if !strings.HasPrefix(got, "/\n/dev/null\nleader\n") || n.cgroups != nil && !strings.HasSuffix(got, "/rsc-r-show\n") {
			t.Errorf("output with call ID %d = %q, want the root directory, no input, a session and the resource's cgroup", callID, got)
		}
	}
}
