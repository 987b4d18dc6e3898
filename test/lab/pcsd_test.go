package lab

import (
	"testing"
	"time"
)

// onAll runs a shell command on every node.
func (l *testLab) onAll(line string) {
	l.t.Helper()
	for _, n := range l.names {
		l.on(n, line)
	}
}

// awaitAllOnline waits until all nodes are cluster members and their management APIs answer.
func (l *testLab) awaitAllOnline() {
	l.t.Helper()
	l.await("all nodes and their management APIs to be online", func() bool {
		_, err := l.try(l.names[0], "pcs status | grep -q 'Online: . node1 node2 .' && pcs pcsd status")
		return err == nil
	})
}

func TestPcsd_ControlsOnlyManagementAPI(t *testing.T) {
	l := up(t, 2)
	l.tutorial()
	active := l.web()
	const processes = "systemctl show -P MainPID gpcsd; cat /run/nginx.pid"
	before := l.on(active, processes)

	requests := l.watch("pcsd stopped for a minute")
	l.onAll("systemctl stop pcsd")
	l.wantUnits(active, "is-active", "inactive active active")
	l.wantOutput(active, "pcs status | tail -1 | xargs", "pcsd: inactive/enabled")
	l.wantOutput(active, "pcs pcsd status | grep -c Offline", "2")
	l.on(l.other(active), "pcs resource create extra ocf:pacemaker:Dummy --wait") // the CIB is still replicated
	time.Sleep(time.Minute)                                                       // the length of the outage under test
	l.onAll("systemctl start pcsd")
	l.on(active, "pcs pcsd status && systemctl restart pcsd && pcs pcsd status")
	l.wantOutput(active, processes, before)
	requests.wantNoneLost()

	// A stopped API stays stopped when the daemon or cluster services restart.
	passive := l.other(active)
	l.on(passive, "systemctl stop pcsd && systemctl restart gpcsd && pcs cluster stop --force && pcs cluster start --wait")
	l.wantUnits(passive, "is-active", "inactive active active")
	l.wantOutput(active, "pcs pcsd status "+passive+" | grep -c Offline", "1")
	l.on(passive, "systemctl start pcsd")

	// Stopping gpcsd.service stops all components. Starting it brings the API back.
	l.on(active, "systemctl stop gpcsd")
	l.wantUnits(active, "is-active", "inactive inactive inactive")
	l.awaitWeb(passive)
	l.on(active, "systemctl start gpcsd && pcs cluster start")
	l.awaitAllOnline()
	l.wantUnits(active, "is-active", "active active active")

	// The cluster starts at boot without pcsd.
	l.on(passive, "systemctl disable pcsd")
	l.reboot(passive)
	l.wantShutdownOrder(passive, "Stopping pacemaker.service", "rsc=web_server op=stop", "rsc=virtual_ip op=stop", "Stopped corosync.service",
		"Stopped gpcsd.service", "Stopping networking.service")
	l.wantUnits(passive, "is-active", "inactive active active")
	l.wantOutput(active, "pcs pcsd status "+passive+" | grep -c Offline", "1")
	l.on(passive, "systemctl enable --now pcsd")
	l.awaitAllOnline()
}
