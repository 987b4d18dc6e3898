package lab

import "testing"

// Scripts that create two units and an init script for use as resources. Each unit notes the Restart setting with which
// it starts. An active target refers to "third", so systemd keeps it loaded.
const (
	makeUnits = `printf '[Service]\nExecStartPre=-/bin/sh -c "systemctl show -P Restart %%n >/run/%%N.restart"
ExecStart=/bin/sleep infinity\nRestart=always\n' |
tee /etc/systemd/system/thing.service >/etc/systemd/system/third.service
printf '[Unit]\nAfter=third.service\n' >/etc/systemd/system/holder.target; systemctl daemon-reload; systemctl start holder.target`
	makeInit = `cat >/etc/init.d/other <<'SH'
#!/bin/sh
### BEGIN INIT INFO
# Provides: other
# Short-Description: something old
### END INIT INFO
case $1 in
start) touch /run/other;;
stop) rm -f /run/other;;
status) test -e /run/other || exit 3;;
esac
SH
chmod +x /etc/init.d/other`
)

// systemd units and init scripts work as resources. The cluster, not systemd, restarts and stops them, and systemd and
// the cluster do not deadlock.
func TestServices(t *testing.T) {
	l := up(t, 2)
	l.tutorial()
	for _, n := range l.names {
		l.on(n, makeUnits)
		l.on(n, makeInit)
	}
	l.on("node1", "pcs resource create thing systemd:thing op monitor interval=10s")
	l.on("node1", "pcs resource create old lsb:other op monitor interval=10s")
	l.on("node1", "pcs resource create third service:third op monitor interval=10s")
	l.on("node1", "pcs constraint colocation add third with virtual_ip")
	l.on("node1", "pcs constraint colocation add thing with virtual_ip")
	l.on("node1", "pcs constraint colocation add old with virtual_ip")
	l.on("node1", "pcs status wait 60")
	active := l.web()
	l.await("the units and the init script on "+active, func() bool {
		_, err := l.try(active, "systemctl -q is-active thing && systemctl -q is-active third && test -e /run/other")
		return err == nil
	})
	l.wantOutput(active, "cat /run/thing.restart /run/third.restart | xargs", "no no")
	l.wantOutput(active, "cat /run/systemd/system/thing.service.d/50-pacemaker.conf",
		"[Unit]\nDescription=Cluster Controlled thing\nBefore=pacemaker.service pacemaker_remote.service\n\n[Service]\nRestart=no")

	// The cluster, not systemd, restarts a failed unit.
	before := l.on(active, "systemctl show -P MainPID thing")
	l.on(active, "kill -9 "+before)
	l.await("the restart of the unit", func() bool {
		now, _ := l.try(active, "systemctl show -P MainPID thing")
		return now != "0" && now != before
	})
	l.wantOutput("node1", "pcs resource failcount show thing | grep -c thing", "1")

	l.on(active, "systemctl stop pacemaker")
	l.wantOutput(active, "systemctl is-active thing third | xargs; ls /run/other /run/systemd/system/thing.service.d 2>/dev/null", "inactive inactive")
	l.awaitWeb(l.other(active))
	l.await("the unit on the other node", func() bool {
		_, err := l.try(l.other(active), "systemctl -q is-active thing && systemctl -q is-active third && test -e /run/other")
		return err == nil
	})
	l.on(active, "systemctl start pacemaker && pcs status wait 60")

	// At shutdown, the cluster stops the unit, not systemd.
	l.awaitWeb(l.names...)
	active = l.web()
	l.reboot(active)
	l.awaitWeb(l.names...)
	l.wantShutdownOrder(active, "Stopping pacemaker.service", "rsc=thing op=stop interval=0 rc=0 status=complete", "Stopped pacemaker.service")
}

// Monitors, starts and stops ride out a systemd that re-executes itself, as it does in package upgrades.
func TestServices_SurviveDaemonReexec(t *testing.T) {
	l := up(t, 1)
	l.on("node1", makeUnits)
	l.on("node1", `systemctl start pcsd && pcs host auth node1 -u hacluster -p hacluster && pcs cluster setup one node1 --start --wait=60 &&
pcs property set stonith-enabled=false && pcs resource create thing systemd:thing op monitor interval=1s --wait=60 &&
pcs resource create third systemd:third --wait=60`)
	before := l.on("node1", "systemctl show -P MainPID thing")
	l.on("node1", `while [ ! -e /run/done ]; do systemctl daemon-reexec; sleep 0.3; done >/dev/null 2>&1 &
for i in 1 2 3 4 5; do pcs resource restart third --wait=60 || failed=1; done; touch /run/done; wait; [ -z "$failed" ]`)
	l.wantOutput("node1", "pcs resource failcount show", "No failcounts")
	l.wantOutput("node1", "systemctl show -P MainPID thing", before)
}
