package lab

import (
	"bytes"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// watchSite requests the web site every 50 ms. The returned function stops the requests and returns the nodes that
// responded in order, with "-" for each interruption.
func (l *testLab) watchSite() (stop func() []string) {
	l.t.Helper()
	var out bytes.Buffer
	// The long timeout keeps a slow response on a busy machine from counting as an interruption.
	cmd := exec.CommandContext(l.t.Context(), l.path, "client", filepath.Join(filepath.Dir(l.path), "httpwatch"), "http://192.168.1.100/", "50", "5000")
	cmd.Stdout = &out
	if err := cmd.Start(); err != nil {
		l.t.Fatal(err)
	}
	return func() (served []string) {
		_ = cmd.Process.Signal(syscall.SIGTERM) // Wait reports an early exit
		if err := cmd.Wait(); err != nil {
			l.t.Fatal("httpwatch: ", err)
		}
		lines, failed := strings.Split(out.String(), "\n"), 0
		slices.SortFunc(lines, func(a, b string) int { // by the time of the response, or by the start of a failed request
			return strings.Compare(requestTime(a), requestTime(b))
		})
		for _, line := range lines {
			switch f := strings.Fields(line); {
			case len(f) < 4:
			case f[2] == "1":
				served = append(served, f[3])
			default:
				served, failed = append(served, "-"), failed+1
			}
		}
		l.t.Logf("%d of %d requests failed", failed, len(served))
		return slices.Compact(served)
	}
}

func requestTime(line string) string {
	if f := strings.Fields(line); len(f) >= 4 && f[2] == "1" {
		return f[1]
	}
	return line
}

// awaitShutdown waits until a node has shut down, and fails if another node is down too. A container does not boot again
// by itself, so the test acts as the firmware.
func (l *testLab) awaitShutdown() string {
	l.t.Helper()
	var down []string
	l.await("a node to shut down", func() bool {
		down = slices.DeleteFunc(slices.Clone(l.names), func(n string) bool { _, err := l.command("leader", n); return err == nil })
		return len(down) > 0
	})
	if len(down) > 1 {
		l.t.Fatalf("%v are down at the same time", down)
	}
	return down[0]
}

func (l *testLab) awaitRebootStatus(node, text string) {
	l.t.Helper()
	l.await("the rolling reboot to show "+text, func() bool {
		out, _ := l.try(node, "pcs cluster reboot --status")
		return strings.Contains(out, text)
	})
}

// A rolling reboot of three nodes interrupts the site only for its planned move. If one node does not come back, the
// others are not rebooted.
func TestRollingReboot(t *testing.T) {
	l := up(t, 3)
	for _, n := range l.names {
		l.on(n, "systemctl enable --now pcsd")
	}
	l.on("node1", "pcs host auth node1 node2 node3 -u hacluster -p hacluster && pcs cluster setup lab node1 node2 node3 --enable --start --wait=100")
	l.on("node1", "pcs property set stonith-enabled=false && pcs resource defaults update resource-stickiness=100")
	l.runTutorialLines("pcs resource ", "pcs constraint ")
	l.on("node1", "pcs status wait 60")
	first := l.web()

	stopWatching := l.watchSite()
	l.on(first, "systemd-run --unit=rolling pcs cluster reboot --rolling --yes")
	var order []string
	for range l.names {
		node := l.awaitShutdown()
		order = append(order, node)
		l.lab("boot", node)
	}
	l.awaitRebootStatus(order[0], first+": done")
	l.await("the job to end", func() bool { // until then, a second job is refused
		out, _ := l.try(order[0], "pcs cluster reboot --status | head -n 1")
		return strings.HasSuffix(strings.TrimSpace(out), ": done")
	})
	served, last := stopWatching(), l.web()
	output := l.on(first, "journalctl -b -1 -u rolling -o cat")
	t.Logf("served by %v:\n%s", served, output)
	if order[2] != first || order[0] == order[1] || slices.Contains(order[:2], first) {
		t.Errorf("order = %v, want each node once and %s last", order, first)
	}
	if strings.Count(output, "web_server would") != 1 || !strings.Contains(output, "web_server would move from "+first+" to "+last) {
		t.Errorf("the plan does not have exactly the move from %s to %s", first, last)
	}
	if !slices.Equal(served, []string{first, "-", last}) && !slices.Equal(served, []string{first, last}) {
		t.Errorf("the site was served by %v, want only the move from %s to %s", served, first, last)
	}
	for _, n := range l.names {
		l.wantShutdownOrder(n, "rebooting the host for a rolling reboot", "Stopped gpcsd.service")
	}

	const bootID = "cat /proc/sys/kernel/random/boot_id"
	boots := map[string]string{}
	for _, n := range l.names {
		boots[n] = l.on(n, bootID)
	}
	stopWatching = l.watchSite()
	l.on(last, "systemd-run --unit=rolling pcs cluster reboot --rolling --step-timeout 30s --yes")
	lost := l.awaitShutdown()
	l.awaitRebootStatus(last, "while waiting for "+lost+" to come back")
	l.lab("boot", lost)
	l.awaitRebootStatus(lost, "halted: timed out")
	l.on(last, "pcs status wait 60 && pcs cluster reboot --abort && pcs status wait 60")
	for _, n := range l.names {
		if rebooted := l.on(n, bootID) != boots[n]; rebooted != (n == lost) {
			t.Errorf("%s rebooted: %t, want only %s to reboot", n, rebooted, lost)
		}
	}
	l.wantOutput(last, "pcs node attribute | grep -c standby", "0")
	if served := stopWatching(); !slices.Equal(served, []string{last}) {
		t.Errorf("the site was served by %v, want only %s", served, last)
	}
}
