package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/test/internal/failover"
)

// The monitor interval is an hour, so only crash detection can cause a recovery in this test.
func TestCrash_KilledNginxIsRecovered(t *testing.T) {
	fastTier(t)
	c := newCluster(t, 1)
	sh(t, c, "node1", "pcs property set stonith-enabled=false && pcs resource create web ocf:heartbeat:nginx "+
		"configfile=/etc/nginx/nginx.conf op monitor interval=1h && pcs status wait 60")
	await := func(line string) {
		t.Helper()
		eventually(t, func() error { _, err := c.Sh("node1", line); return err })
	}
	awaitRecovery := func(failures int) {
		t.Helper()
		await(fmt.Sprintf("pcs resource failcount show web | grep 'node1: %d$' && pcs status wait 60 && curl -sf localhost", failures))
	}

	sh(t, c, "node1", failover.KillNginx)
	awaitRecovery(1)
	if status := sh(t, c, "node1", "pcs status"); !strings.Contains(status, "(nginx) ") {
		t.Errorf("pcs status does not name the crashed process:\n%s", status)
	}

	// A new daemon watches the same processes. The workers of a killed master keep its port.
	sh(t, c, "node1", killGpcsd)
	await("pcs status wait 60 && grep -qx Pid:.$(cat /run/nginx.pid) /proc/$(pgrep -xo gpcsd)/fdinfo/*")
	sh(t, c, "node1", "kill -9 $(cat /run/nginx.pid)")
	awaitRecovery(2)

	// The cause of the crash is still there at the first start.
	sh(t, c, "node1", "echo broken >>/etc/nginx/nginx.conf && kill -9 $(cat /run/nginx.pid)")
	await("pcs status | grep 'web.start'")
	sh(t, c, "node1", "sed -i '$d' /etc/nginx/nginx.conf")
	awaitRecovery(3)

	// Turning it off restarts nothing, and applies to the running monitor.
	master := sh(t, c, "node1", "cat /run/nginx.pid")
	sh(t, c, "node1", "pcs resource defaults update monitor-on-crash=false && pcs status wait 60 && kill -9 "+master)
	await("grep 'not running the monitor early.*monitor-on-crash is false' /var/log/gpcsd.log")
	if r := runOn(t, c, "node1", "pcs", "resource", "meta", "web", "monitor-on-crash=maybe"); r.Code == 0 {
		t.Error("pcs resource meta accepted monitor-on-crash=maybe")
	}
}
