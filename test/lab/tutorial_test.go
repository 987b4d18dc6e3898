package lab

import "testing"

// The test installs the package, runs the tutorial, and checks that the cluster survives reboots of its nodes.
func TestTutorial(t *testing.T) {
	l := up(t, 2)
	l.wantUnits("node1", "is-active", "active inactive inactive")
	l.tutorial()
	for _, n := range l.names {
		l.wantUnits(n, "is-active", "active active active")
		l.wantUnits(n, "is-enabled", "enabled enabled enabled")
	}
	l.wantOutput("node1", "pcs status | tail -3 | xargs", "corosync: active/enabled pacemaker: active/enabled pcsd: active/enabled")

	// After both nodes reboot at once, the cluster recovers by itself.
	l.reboot(l.names...)
	l.awaitWeb(l.names...)
	for _, n := range l.names {
		l.wantUnits(n, "is-active", "active active active")
		l.on(n, "pcs status")
	}

	// In a clean reboot of one node, its resources stop before its network does.
	active := l.web()
	l.reboot(active)
	l.awaitWeb(l.names...)
	l.wantUnits(active, "is-active", "active active active")
	l.wantShutdownOrder(active, "Stopping pacemaker.service", "rsc=web_server op=stop", "rsc=virtual_ip op=stop",
		"Stopped pacemaker.service", "Stopped corosync.service",
		"Stopped pcsd.service", "Stopped gpcsd.service", "Stopping networking.service")
}

// systemctl commands on the units apply to the cluster, and pcs commands are reflected in the units.
func TestUnits(t *testing.T) {
	l := up(t, 2)
	l.tutorial()

	active := l.web()
	l.on(active, "systemctl stop pacemaker")
	l.wantUnits(active, "is-active", "active active inactive")
	l.awaitWeb(l.other(active))
	l.on(active, "systemctl start pacemaker")
	l.wantUnits(active, "is-active", "active active active")
	l.on(active, "systemctl stop corosync")
	l.wantUnits(active, "is-active", "active inactive inactive")
	l.wantOutput(active, "pcs status >/dev/null 2>&1; echo $?", "1")
	l.on(active, "systemctl start corosync pacemaker")
	l.wantUnits(active, "is-active", "active active active")
	l.on(active, "systemctl restart pacemaker")
	l.wantUnits(active, "is-active", "active active active")

	l.on("node1", "pcs cluster stop node2 --force")
	l.wantUnits("node2", "is-active", "active inactive inactive")
	l.on("node1", "pcs cluster start node2")
	l.wantUnits("node2", "is-active", "active active active")
	l.on("node2", "pcs cluster kill")
	l.wantUnits("node2", "is-active", "active inactive inactive")
	l.on("node2", "pcs cluster start")
	l.wantUnits("node2", "is-active", "active active active")

	l.on("node1", "pcs cluster disable --all")
	l.wantUnits("node2", "is-enabled", "enabled disabled disabled")
	l.on("node2", "systemctl enable corosync pacemaker")
	l.wantOutput("node2", "pcs status | tail -3 | head -2 | xargs", "corosync: active/enabled pacemaker: active/enabled")
	l.on("node2", "systemctl disable corosync pacemaker")
	l.wantOutput("node2", "pcs status | tail -3 | head -2 | xargs", "corosync: active/disabled pacemaker: active/disabled")

	// If the units are disabled, the node stays out of the cluster after a reboot until it is started.
	l.reboot("node2")
	l.wantUnits("node2", "is-active", "active inactive inactive")
	l.on("node2", "systemctl start pacemaker")
	l.wantUnits("node2", "is-active", "active active active")

	l.on("node1", "pcs cluster destroy --all")
	l.wantUnits("node1", "is-active", "active inactive inactive")
	l.wantUnits("node1", "is-enabled", "enabled disabled disabled")
	l.wantOutput("node1", "systemctl start pacemaker 2>/dev/null; echo $?", "1")
	l.on("node1", "journalctl -u corosync -o cat | grep -q 'this node is not part of a cluster'")
}

// A daemon restart, an upgrade and a crash do not affect resources.
func TestRestart(t *testing.T) {
	l := up(t, 2)
	l.tutorial()
	active := l.web()
	master := l.on(active, "cat /run/nginx.pid")
	for _, line := range []string{
		"echo PCSD_SESSION_LIFETIME=60 >>/etc/default/pcsd; systemctl restart pcsd",
		"systemctl restart gpcsd",
		"kill -9 $(systemctl show -P MainPID gpcsd); until systemctl -q is-active gpcsd; do sleep 0.1; done",
		"dpkg -i /root/gpcs.deb",
	} {
		before := l.on(active, "systemctl show -P MainPID gpcsd")
		l.on(active, line)
		l.await("pcs status after "+line, func() bool { _, err := l.try(active, "pcs status"); return err == nil })
		if after := l.on(active, "systemctl show -P MainPID gpcsd"); after == before {
			t.Errorf("%s: the daemon was not restarted", line)
		}
		if web := l.web(); web != active {
			t.Errorf("%s: the web server is on %q, want %q", line, web, active)
		}
		l.wantOutput(active, "cat /run/nginx.pid", master)
		l.wantUnits(active, "is-active", "active active active")
	}
	fed := l.on(active, "systemctl show -P WatchdogTimestampMonotonic gpcsd")
	l.await("the daemon to feed its watchdog", func() bool {
		return l.on(active, "systemctl show -P WatchdogTimestampMonotonic gpcsd") != fed
	})
	l.wantOutput(active, "cat /proc/$(cat /run/nginx.pid)/oom_score_adj", "0")

	// Removing the package keeps its state, and purging deletes it.
	l.on(active, "apt-get remove -y gpcs && apt-get install -s pcs >/dev/null")
	l.awaitWeb(l.other(active))
	l.on(active, "test -e /var/lib/pacemaker/cib/cib.xml && test -e /etc/corosync/corosync.conf && ! test -e /usr/sbin/pcs")
	l.on(active, "apt-get purge -y gpcs pacemaker-common")
	l.wantOutput(active, "ls -d /var/lib/pcsd /var/lib/pacemaker /var/lib/gpcs /etc/corosync /etc/default/gpcsd 2>/dev/null", "")
}
