package lab

import (
	"strings"
	"testing"
)

// The update installs the gpcs package again, and then kills every process in gpcsd's unit.
func TestRollingReboot_UpdateReplacesGpcs(t *testing.T) {
	l := up(t, 2)
	for _, n := range l.names {
		l.on(n, "systemctl enable --now pcsd")
	}
	l.on("node1", "pcs host auth node1 node2 -u hacluster -p hacluster && "+
		"pcs cluster setup lab node1 node2 --enable --start --wait=100")
	l.on("node1", "pcs property set stonith-enabled=false && pcs resource create web ocf:pacemaker:Dummy && "+
		"pcs status wait 60")

	// The manual ends a hung update in this way.
	l.on("node1", "systemd-run pcs cluster reboot --rolling node2 --yes --update 'echo hanging; sleep infinity'")
	l.awaitRebootStatus("node1", "| hanging")
	l.on("node2", "systemctl stop 'gpcs-update-*'")
	l.awaitRebootStatus("node1", "the update on node2 failed: signal: terminated")
	l.on("node1", "pcs cluster reboot --abort && pcs status wait 60")

	const update = `cat /proc/self/cgroup && dpkg -i /root/gpcs.deb && pcs status wait 60 && ` +
		`systemctl kill --signal=KILL gpcsd && sleep 2 && echo survived >>/root/runs`
	l.on("node1", "systemd-run pcs cluster reboot --rolling --yes --update '"+update+"'")
	var last string
	for range l.names {
		last = l.awaitShutdown()
		l.lab("boot", last)
	}
	l.awaitRebootStatus(last, last+": done")
	for _, n := range l.names {
		l.wantOutput(n, "cat /root/runs", "survived")
		if log := l.on(n, "cat /var/lib/gpcs/update.log"); !strings.Contains(log, "/gpcs-update-") ||
			!strings.Contains(log, "Setting up gpcs") {
			t.Errorf("the log on %s lacks the scope or the installation:\n%s", n, log)
		}
	}
}
