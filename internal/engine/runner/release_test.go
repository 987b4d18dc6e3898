package runner

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/engine/lrm"
	"gpcs/test/testutil/wait"
)

var (
	webServer = graph.Resource{ID: "web", Class: "ocf", Provider: "heartbeat", Type: "nginx"}
	database  = graph.Resource{ID: "db:0", Class: "ocf", Provider: "gpcs", Type: "postgresql"}
)

// serviceAgent runs a copy of sleep that is named postgres. Each monitor leaves a background job, if the file "jobs" exists. An
// action blocks if the file with its name exists.
const serviceAgent = `#!/bin/sh
cd $HA_RSCTMP
running() { grep -qs '^State:.[^Z]' /proc/$(cat pid 2>/dev/null || echo none)/status; }
if [ -f $1 ]; then echo $$ >blocked.new; mv blocked.new blocked; sleep 300; fi
case $1 in
start) running && exit 0
       setsid ./postgres 300 >/dev/null 2>&1 & echo $! >pid
       until grep -qx postgres /proc/$!/comm; do :; done ;;
stop) ! running || kill $(cat pid); rm -f pid ;;
monitor) [ -f jobs ] && setsid sleep 300 >/dev/null 2>&1 &
       running || exit 7; [ ! -f promoted ] || exit 8 ;;
promote) touch promoted ;;
demote) rm promoted ;;
esac`

// releasingNode is a node that has promised to release webServer and database.
type releasingNode struct {
	*node
	lacksLease, mustRelease atomic.Bool
	killed                  []string
}

func newReleasingNode(t *testing.T) *releasingNode {
	n := &releasingNode{node: newNode(t)}
	if n.cgroups == nil {
		t.Skip("NOT RUN: a release requires a writable cgroup2 hierarchy (run as root)")
	}
	sleep, err := os.ReadFile("/bin/sleep")
	if err != nil {
		t.Fatal(err)
	}
	n.file(stateDir+"/postgres", string(sleep))
	n.file("/usr/lib/ocf/resource.d/heartbeat/nginx", serviceAgent)
	n.file("/usr/lib/ocf/resource.d/gpcs/postgresql", serviceAgent)
	n.enable()
	return n
}

func (n *releasingNode) enable(record ...lrm.Entry) {
	n.EnableRelease(ReleaseOptions{
		HoldsLease:     func() bool { return !n.lacksLease.Load() },
		SetMustRelease: n.mustRelease.Store,
		Released: func(killed []lrm.KilledResource) {
			for _, rsc := range killed {
				n.killed = append(n.killed, rsc.ID)
			}
		},
		Record: record, Promised: []string{"web", "db"}})
}

func (n *releasingNode) do(rsc graph.Resource, action string) ophistory.Outcome {
	return n.Run(context.Background(), Request{Rsc: rsc, Action: action, Timeout: time.Minute, Epoch: n.Epoch()})
}

func (n *releasingNode) succeed(rsc graph.Resource, actions ...string) {
	n.t.Helper()
	for _, action := range actions {
		if out := n.do(rsc, action); !out.Active() {
			n.t.Fatalf("%s of %s = %+v, want success", action, rsc.ID, out)
		}
	}
}

// startByHand starts the service outside the resource's cgroup.
func (n *releasingNode) startByHand() {
	cmd := exec.Command(n.root.Join(stateDir+"/postgres"), "300")
	if err := cmd.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	n.file(stateDir+"/pid", strconv.Itoa(cmd.Process.Pid))
}

func (n *releasingNode) await(problem string, isDone func() bool) {
	n.t.Helper()
	if err := wait.Poll(10*time.Second, time.Millisecond, func() error {
		if !isDone() {
			return os.ErrDeadlineExceeded
		}
		return nil
	}); err != nil {
		n.t.Fatal(problem)
	}
}

func (n *releasingNode) expect(when string, mustRelease bool, unkillable ...string) {
	n.t.Helper()
	if got := n.Unkillable(); n.mustRelease.Load() != mustRelease || !slices.Equal(got, unkillable) {
		n.t.Errorf("%s: must release = %t with unkillable %v, want %t with %v", when, n.mustRelease.Load(), got, mustRelease, unkillable)
	}
}

func TestRelease_KillsServiceAndAllowsOnlyStop(t *testing.T) {
	n := newReleasingNode(t)
	n.expect("while stopped", false)
	n.succeed(webServer, "start")
	n.expect("after the start", true)
	pid := n.read(stateDir + "/pid")
	if unkilled := n.Release(); unkilled != nil || !slices.Equal(n.killed, []string{"web"}) {
		t.Errorf("Release() = %v and killed %v, want only web killed", unkilled, n.killed)
	}
	n.expect("after the release", false)
	n.await("the service has survived the release", func() bool { return !alive(pid) })
	for _, action := range []string{"monitor", "start"} {
		if out := n.do(webServer, action); out.Status != cib.ExecCancelled {
			t.Errorf("%s before the stop = %+v, want it cancelled", action, out)
		}
	}
	n.succeed(webServer, "stop", "start", "monitor")
	n.expect("after the next start", true)
	n.succeed(webServer, "stop")
	n.expect("after the stop", false)
}

func TestRelease_SparesStandbyAndUnpromisedResource(t *testing.T) {
	n := newReleasingNode(t)
	n.succeed(database, "start", "promote", "monitor")
	n.expect("as the primary", true)
	n.succeed(database, "demote", "notify")
	n.expect("as a standby", false)
	n.Release()
	n.succeed(database, "promote")
	n.Promise([]string{"web"})
	n.expect("after the retraction", false)
	if n.Release(); n.killed != nil {
		t.Errorf("killed %v, want nothing", n.killed)
	}
	n.succeed(database, "monitor")
}

func TestRelease_KillsActivationInFlight(t *testing.T) {
	for _, action := range []string{"start", "promote"} {
		n := newReleasingNode(t)
		if action == "promote" {
			n.succeed(database, "start")
		}
		n.file(stateDir+"/"+action, "")
		ended := make(chan ophistory.Outcome)
		go func() { ended <- n.do(database, action) }()
		n.await("the agent has not begun", func() bool { _, err := os.Stat(n.root.Join(stateDir + "/blocked")); return err == nil })
		n.expect("during the "+action, true)
		n.Release()
		if out := <-ended; out.Status != cib.ExecCancelled {
			t.Errorf("%s = %+v, want it cancelled", action, out)
		}
		n.expect("after the release", false)
		n.await("processes have survived the release", func() bool { return len(n.cgroups.processes(database.ID)) == 0 })
	}
}

// slowLauncher calls beforeStart before it starts a process.
type slowLauncher struct {
	machine.Machine
	beforeStart func()
}

func (m slowLauncher) Start(ctx context.Context, cmd *launch.Cmd) (machine.Child, error) {
	m.beforeStart()
	return m.Machine.Start(ctx, cmd)
}

func TestRelease_IsConfirmedOnlyAfterLaunch(t *testing.T) {
	n := newReleasingNode(t)
	n.file(stateDir+"/start", "")
	n.opts.Machine = slowLauncher{machine.Local, sync.OnceFunc(func() {
		if n.Release(); !n.mustRelease.Load() {
			t.Error("the release is confirmed although an agent is about to start")
		}
	})}
	if out := n.do(webServer, "start"); out.Status != cib.ExecCancelled {
		t.Errorf("start = %+v, want it cancelled", out)
	}
	n.expect("after the launch", false)
}

func TestRun_RefusesPromisedActivationWithoutLease(t *testing.T) {
	n := newReleasingNode(t)
	n.succeed(database, "start")
	ordered := Request{Rsc: webServer, Action: "start", Epoch: n.Epoch()}
	n.Release()
	if out := n.Run(t.Context(), ordered); out.Status != cib.ExecCancelled {
		t.Errorf("start from before the release = %+v, want it cancelled", out)
	}
	n.lacksLease.Store(true)
	if out := n.do(database, "promote"); out.Status != cib.ExecCancelled {
		t.Errorf("promotion without a lease = %+v, want it cancelled", out)
	}
	if n.expect("after the refusals", false); n.Promise(nil) {
		t.Error("Promise() = true without a lease, want false")
	}
}

func TestRelease_IsNotConfirmedForServerStartedByHand(t *testing.T) {
	n := newReleasingNode(t)
	n.startByHand()
	n.file(stateDir+"/jobs", "")
	n.succeed(database, "monitor")
	n.expect("as a standby", false)
	n.succeed(database, "promote", "monitor")
	n.expect("as the primary", true, "db")
	if unkilled := n.Release(); !slices.Equal(unkilled, []string{database.ID}) {
		t.Errorf("Release() = %v, want the database", unkilled)
	}
	n.expect("after the release", true, "db")
	n.succeed(database, "stop")
	n.expect("after the stop", false)
}

func TestRelease_NoticesRestartByHandSinceLastMonitor(t *testing.T) {
	n := newReleasingNode(t)
	n.succeed(webServer, "start")
	if _, err := n.cgroups.killAll("web"); err != nil {
		t.Fatal(err)
	}
	n.startByHand()
	if unkilled := n.Release(); unkilled == nil || !n.mustRelease.Load() {
		t.Errorf("Release() = %v with must release = %t, want web and true", unkilled, n.mustRelease.Load())
	}
}

func TestRelease_KillsResourceOfEarlierDaemon(t *testing.T) {
	n := newReleasingNode(t)
	n.succeed(database, "start", "promote")
	entry := func(last string) lrm.Entry {
		return lrm.Entry{Rsc: database, Active: true, Run: "r1", Last: &ophistory.Result{Op: ophistory.Op{Operation: last}}}
	}
	n.reopen()
	n.enable(entry("start"))
	n.expect("with a recorded standby", false)
	n.reopen()
	n.enable(entry("promote"))
	n.expect("with a recorded primary", true)
	n.Release()
	n.expect("after the release", false)
	n.await("the server has survived the release", func() bool { return !alive(n.read(stateDir + "/pid")) })
}

// unitProperties is a systemdConn whose unit has the given properties.
type unitProperties struct {
	systemdConn
	all map[string]any
}

func (u unitProperties) GetUnitPropertiesContext(context.Context, string) (map[string]any, error) {
	return u.all, nil
}

func (u unitProperties) GetUnitTypePropertiesContext(context.Context, string, string) (map[string]any, error) {
	return u.all, nil
}

func TestUnit_IsKillableOnlyIfSystemdLeavesItDown(t *testing.T) {
	const path = "/system.slice/nginx.service"
	for _, c := range []struct {
		name  string
		value any
		want  string
	}{
		{"TriggeredBy", []string{}, path},
		{"TriggeredBy", []string{"nginx.socket"}, ""},
		{"UpheldBy", []string{"site.target"}, ""},
		{"OnFailure", []string{"repair.service"}, ""},
		{"Restart", "on-failure", ""},
		{"RestartForceExitStatus", []any{[]int32{}, []int32{9}}, ""},
		{"ControlGroup", "/", ""},
	} {
		conn := unitProperties{all: map[string]any{"Restart": "no", "ControlGroup": path}}
		conn.all[c.name] = c.value
		u := unit{name: "nginx.service", manager: &manager{conn: conn}}
		if got := u.killableCgroup(t.Context()); got != c.want {
			t.Errorf("killableCgroup() with %s=%v = %q, want %q", c.name, c.value, got, c.want)
		}
	}
}

func TestRelease_IsConfirmedOnlyWhenAddressIsGone(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n := &releasingNode{node: newNode(t)}
	n.enable()
	n.Promise([]string{"vip"})
	n.SetUnmanaged(map[string]bool{"vip": true}) // the other nodes may not know that yet
	n.want(vip("start", "ip", "10.9.0.100"), 0)
	busy := n.addresses.entry("vip")
	busy.mu.Lock()
	n.Release()
	if !n.mustRelease.Load() {
		t.Error("the release is confirmed although the address is still there")
	}
	n.addresses.unlock(busy)
	n.await("the release is not confirmed", func() bool { return !n.mustRelease.Load() })
	if got := describeAddr(t, "10.9.0.100"); got != "" {
		t.Errorf("address after the release = %s, want none", got)
	}
}
