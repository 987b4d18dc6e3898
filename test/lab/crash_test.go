package lab

import (
	"fmt"
	"strings"
	"testing"
)

// upAlone creates a cluster of one node.
func upAlone(t *testing.T) *testLab {
	l := up(t, 1)
	l.on("node1", "pcs host auth node1 -u hacluster -p hacluster && pcs cluster setup alone node1 --start --wait=60 && "+
		"pcs property set stonith-enabled=false")
	return l
}

// create creates a resource, and waits until its first monitor has run.
func (l *testLab) create(id, agent, interval string) {
	l.t.Helper()
	l.on("node1", fmt.Sprintf("pcs resource create %s %s op monitor interval=%s && pcs status wait 60", id, agent, interval))
}

// repeat runs a shell command count times.
func (l *testLab) repeat(count int, line string) {
	l.t.Helper()
	l.on("node1", fmt.Sprintf("set -e; for i in $(seq %d); do %s; done", count, line))
}

// wantOneRecovery runs a command that crashes a resource, and checks that this is the resource's only crash and failure.
// That shows both that the resource is still watched, and that nothing earlier was taken for a crash.
func (l *testLab) wantOneRecovery(id, crash string) {
	l.t.Helper()
	l.wantOneFailure(id, crash)
	if got := l.crashes(id); len(got) != 1 {
		l.t.Errorf("logged crashes of %s = %q, want one", id, got)
	}
}

// wantOneFailure runs a command that crashes a resource, waits for the recovery, and checks that nothing else has failed.
func (l *testLab) wantOneFailure(id, crash string) {
	l.t.Helper()
	failCount := "pcs resource failcount show " + id + " | grep -o 'node1: .*'"
	l.wantOutput("node1", failCount, "")
	l.on("node1", crash)
	l.await("the recovery of "+id, func() bool {
		_, err := l.try("node1", failCount+" && pcs status wait 60 && pcs resource status "+id+" | grep Started")
		return err == nil
	})
	l.wantOutput("node1", failCount, "node1: 1")
}

// crashes returns the log messages about the crashes of a resource.
func (l *testLab) crashes(id string) []string {
	out, _ := l.try("node1", "journalctl --sync; journalctl -u gpcsd -o cat | grep 'crash detected.*rsc="+id+" '")
	return strings.FieldsFunc(out, func(r rune) bool { return r == '\n' })
}

// Shell commands for a running nginx. upgradeNginx is the sequence from nginx's manual.
const (
	reloadNginx  = "kill -HUP $(cat /run/nginx.pid); sleep 0.1"
	upgradeNginx = `old=$(cat /run/nginx.pid); kill -USR2 $old; until [ -s /run/nginx.pid.oldbin -a -s /run/nginx.pid ]; do sleep 0.01; done
		kill -WINCH $old; kill -QUIT $old; while [ -d /proc/$old ]; do sleep 0.01; done`
	awaitNginxWatched = "until grep -qx Pid:.$(cat /run/nginx.pid) /proc/$(systemctl show -P MainPID gpcsd)/fdinfo/*; do sleep 0.05; done"
)

// Each master is watched before it is replaced, so the monitor must be frequent. The upgrade begins right after a monitor,
// because polling can fail while nginx has no PID file.
func TestCrash_IgnoresMaintenanceOfNginx(t *testing.T) {
	l := upAlone(t)
	l.create("web", "ocf:heartbeat:nginx configfile=/etc/nginx/nginx.conf", "2s")
	l.repeat(100, reloadNginx)
	l.repeat(5, "curl -sf localhost; logrotate --force /etc/logrotate.d/nginx")
	l.repeat(20, upgradeNginx+"; "+awaitNginxWatched)
	l.wantOneRecovery("web", "pkill -9 -x nginx")
}

// The monitors run once an hour, so every failure in this test is due to crash detection.
func TestCrash_IgnoresMaintenanceOfUnits(t *testing.T) {
	l := upAlone(t)
	// Every stop of "rude" and "stubborn" ends in the state "failed". systemd restarts "phoenix" despite the cluster's override.
	l.on("node1", `cd /etc/systemd/system && mkdir nginx.service.d phoenix.service.d
		unit() { printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\n%b\n' "$2" >$1; }
		unit nginx.service.d/limit.conf ''
		unit rude.service 'ExecStart=/bin/sh -c "trap \\"exit 143\\" TERM; sleep infinity & wait"'
		unit stubborn.service 'ExecStart=/bin/sh -c "trap \\"\\" TERM; exec sleep infinity"\nTimeoutStopSec=100ms'
		unit phoenix.service 'ExecStart=/bin/sleep infinity'
		unit phoenix.service.d/99-restart.conf 'Restart=always\nRestartSec=200ms'
		ln -s stubborn.service nickname.service && systemctl daemon-reload`)
	for _, name := range []string{"nginx", "rude", "nickname", "phoenix"} {
		l.create(name, "systemd:"+name, "1h")
	}

	l.repeat(100, "systemctl reload nginx; sleep 0.1")
	l.repeat(20, "invoke-rc.d nginx upgrade; while [ -e /run/nginx.pid.oldbin ]; do sleep 0.01; done")
	l.repeat(20, "deb-systemd-invoke try-restart nginx.service; systemctl restart nginx rude stubborn; sleep 0.1")
	l.repeat(20, "deb-systemd-invoke stop nginx.service rude.service stubborn.service; systemctl is-failed rude; systemctl is-failed stubborn; "+
		"systemctl daemon-reload; sleep 0.2; systemctl start nginx rude stubborn; sleep 0.1")
	l.repeat(20, "systemctl kill --signal=KILL phoenix; sleep 0.1; until systemctl is-active phoenix; do sleep 0.05; done")
	if got := l.crashes("phoenix"); len(got) > 0 {
		t.Errorf("logged crashes of a unit that systemd restarts = %q, want none", got)
	}

	l.on("node1", "systemctl daemon-reexec")
	l.wantOneRecovery("nginx", "pkill -9 -x nginx")
	l.wantOneRecovery("nickname", "systemctl kill --signal=KILL stubborn")
	if got := l.crashes("rude"); len(got) > 0 {
		t.Errorf("logged crashes of a unit that was only stopped and restarted = %q, want none", got)
	}
	// The new daemon runs each monitor once, and then watches the unit. The crash can come before or after that monitor.
	l.on("node1", "systemctl restart gpcsd && pcs status wait 60")
	l.wantOneFailure("rude", "kill $(systemctl show -P MainPID rude)")
}

// The service leaves about 20 orphans a second, each of which kills itself. They look like main processes.
func TestCrash_ForkingServiceCausesNoStorm(t *testing.T) {
	l := upAlone(t)
	l.on("node1", `cat >/usr/local/bin/forker <<'END' && chmod +x /usr/local/bin/forker
#!/bin/sh
while :; do (sh -c 'sleep 0.3; kill -9 $$' &); sleep 0.05; done
END
cat >/etc/init.d/forker <<'END' && chmod +x /etc/init.d/forker
#!/bin/sh
### BEGIN INIT INFO
# Provides: forker
### END INIT INFO
case $1 in
start) start-stop-daemon --start --background --make-pidfile --pidfile /run/forker.pid --startas /usr/local/bin/forker;;
stop) start-stop-daemon --stop --oknodo --remove-pidfile --pidfile /run/forker.pid;;
status) echo >>/run/forker.monitors; start-stop-daemon --status --pidfile /run/forker.pid;;
esac
END`)
	l.create("forker", "lsb:forker", "2s")
	const seconds, polls, early = 40, 20, 5
	l.on("node1", fmt.Sprintf(": >/run/forker.monitors; sleep %d", seconds))
	var monitors int
	if _, err := fmt.Sscan(l.on("node1", "wc -l </run/forker.monitors"), &monitors); err != nil || monitors > polls+early+1 {
		t.Errorf("monitors in %d s = %d, %v; want a maximum of %d", seconds, monitors, err, polls+early+1)
	}
	crashes := len(l.crashes("forker"))
	if crashes > polls {
		t.Errorf("logged crashes = %d, want fewer than one for each monitor", crashes)
	}
	t.Logf("%d monitors and %d logged crashes in %d s", monitors, crashes, seconds)
	l.wantOutput("node1", "pcs resource failcount show forker | grep node1", "")
}
