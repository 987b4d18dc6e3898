package runner

import (
	"context"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

// A service that keeps the agent's output open must not block the action, and only the next start may kill it.
func TestRun_ServiceOutlivesAgent(t *testing.T) {
	n := newNode(t)
	n.agent("daemon", `
case $1 in
start) setsid sh -c 'echo $$ > $HA_RSCTMP/pid.new; mv $HA_RSCTMP/pid.new $HA_RSCTMP/pid; echo still here >&2; exec sleep 300' &
       until [ -f $HA_RSCTMP/pid ]; do :; done ;;
stop)  exit 0 ;;
esac`)
	if out := n.Run(context.Background(), ocf("daemon", "start")); out.RC != 0 || out.Status != cib.ExecDone {
		t.Fatalf("start: %+v", out)
	}
	pid := n.read("/run/resource-agents/pid")
	t.Cleanup(func() {
		if id, _ := strconv.Atoi(strings.TrimSpace(pid)); id > 1 {
			_ = unix.Kill(id, unix.SIGKILL)
		}
	})
	n.Run(context.Background(), ocf("daemon", "monitor"))
	n.Close()
	n.reopen()
	n.Run(context.Background(), ocf("daemon", "monitor"))
	if !alive(pid) {
		t.Fatal("the service was killed by a probe or by the daemon's restart")
	}
	if out := n.Run(context.Background(), ocf("daemon", "stop")); out.RC != 0 || !alive(pid) {
		t.Fatalf("stop = %+v, process alive = %v, want success and the process left alone", out, alive(pid))
	}
	if n.cgroups == nil {
		t.Skip("NOT RUN, the rest: killing leftover processes requires a writable cgroup2 hierarchy")
	}
	start := ocf("daemon", "start")
	start.Attrs = []value.Attr{{Name: "CRM_meta_kill_leftover_processes", Value: "false"}}
	if n.Run(context.Background(), start); !alive(pid) {
		t.Fatal("a start with kill-leftover-processes=false killed the leftover process")
	}
	n.Run(context.Background(), ocf("daemon", "stop"))
	if n.Run(context.Background(), ocf("daemon", "start")); alive(pid) {
		t.Error("the leftover process survived the next start")
	}
}

func TestRun_StartKillsLeftovers(t *testing.T) {
	n := newNode(t)
	if n.cgroups == nil {
		t.Skip("NOT RUN: killing leftover processes requires a writable cgroup2 hierarchy (run as root)")
	}
	// The lock simulates a listening port. A leftover process that holds it makes the next start fail.
	n.agent("messy", `
case $1 in
start) exec 9>$HA_RSCTMP/port; flock -n 9 || { echo "ocf-exit-reason:port taken" >&2; exit 1; }
       rm -f $HA_RSCTMP/pid
       setsid sh -c 'trap "" TERM; echo $$ > $HA_RSCTMP/pid.new; mv $HA_RSCTMP/pid.new $HA_RSCTMP/pid; while :; do sleep 1; done' >/dev/null 2>&1 &
       until [ -f $HA_RSCTMP/pid ]; do :; done ;;
monitor) exit 7 ;;
esac`)
	for i := range 2 {
		n.Run(context.Background(), ocf("messy", "monitor"))
		if out := n.Run(context.Background(), ocf("messy", "start")); out.RC != 0 {
			t.Fatalf("start %d: %+v", i, out)
		}
	}
}

func TestRun_StopKillsLeftoversOnlyOnRequest(t *testing.T) {
	n := newNode(t)
	if n.cgroups == nil {
		t.Skip("NOT RUN: killing leftover processes requires a writable cgroup2 hierarchy (run as root)")
	}
	n.agent("false-stop", `[ $1 = stop ] || { setsid sleep 300 >/dev/null 2>&1 & }`)
	n.Run(context.Background(), ocf("false-stop", "start"))
	for _, kills := range []bool{false, true} {
		stop := ocf("false-stop", "stop")
		stop.KillsLeftovers = kills
		out := n.Run(context.Background(), stop)
		if left := n.cgroups.processes(stop.Rsc.ID); out.RC != 0 || (len(left) == 0) != kills {
			t.Errorf("KillsLeftovers = %t: the stop returned %d and left the processes %v", kills, out.RC, left)
		}
	}
}

func TestRun_StopRemovesEmptyCgroup(t *testing.T) {
	n := newNode(t)
	if n.cgroups == nil {
		t.Skip("NOT RUN: requires a writable cgroup2 hierarchy (run as root)")
	}
	n.agent("tidy", "exit 0")
	n.Run(context.Background(), ocf("tidy", "stop"))
	if _, err := os.Stat(n.cgroups.dir("r-tidy")); err == nil {
		t.Error("the empty cgroup was not removed")
	}
}

// A DC that takes over during a start may request it again. The processes from the first start must not be killed as
// leftovers.
func TestRun_RepeatedStartKeepsService(t *testing.T) {
	n := newNode(t)
	if n.cgroups == nil {
		t.Skip("NOT RUN: killing leftover processes requires a writable cgroup2 hierarchy (run as root)")
	}
	n.agent("twice", `
case $1 in
start) [ -f $HA_RSCTMP/pid ] && exit 0
       setsid sh -c 'echo $$ > $HA_RSCTMP/pid.new; mv $HA_RSCTMP/pid.new $HA_RSCTMP/pid; exec sleep 300' >/dev/null 2>&1 &
       until [ -f $HA_RSCTMP/pid ]; do :; done ;;
esac`)
	for i := range 2 {
		if out := n.Run(context.Background(), ocf("twice", "start")); out.RC != 0 {
			t.Fatalf("start %d: %+v", i, out)
		}
	}
	if !alive(n.read("/run/resource-agents/pid")) {
		t.Error("the second start killed the service from the first start")
	}
	n.Run(context.Background(), ocf("twice", "stop"))
}

func TestOwnCgroup(t *testing.T) {
	const hybrid = "30 25 0:26 / /sys/fs/cgroup ro - tmpfs tmpfs ro\n31 30 0:27 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
	for _, c := range []struct{ mounts, self, want string }{
		{hybrid, "3:cpuset:/\n0::/\n", "/sys/fs/cgroup/unified"},
		{"31 30 0:27 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw\n", "0::/system.slice/gpcsd.service\n", "/sys/fs/cgroup/system.slice/gpcsd.service"},
		{"31 30 0:27 /box /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n", "0::/box/node1\n", "/sys/fs/cgroup/node1"},
		{"31 30 0:27 /other /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n", "0::/box\n", ""},
		{"30 25 0:26 / /sys/fs/cgroup ro - tmpfs tmpfs ro\n", "0::/\n", ""},
		{hybrid, "3:cpuset:/\n", ""},
	} {
		mounts, err := mountinfo.GetMountsFromReader(strings.NewReader(c.mounts), nil)
		if err != nil {
			t.Fatal(err)
		}
		got, err := ownCgroup(mounts, c.self)
		if got != c.want || (err == nil) != (c.want != "") {
			t.Errorf("ownCgroup(%q): %q, %v, want %q", c.self, got, err, c.want)
		}
	}
}
