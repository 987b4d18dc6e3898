package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// These options of the Pacemaker tools need a running cluster.
func TestTools_DelayAndExternalAgent(t *testing.T) {
	fastTier(t)
	c := newCluster(t, 1)
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")

	// The attribute's default delay applies to a later change. With --wait, the command returns only after the delay.
	script := `attrd_updater -n load -U 1 && attrd_updater -n load -Y -d 1h && attrd_updater -n load -U 2 && attrd_updater -n load &&
		attrd_updater -n load -U 3 -d 1s --wait local && attrd_updater -n load`
	want := `name="load" host="node1" value="1"` + "\n" + `name="load" host="node1" value="3"`
	if got := sh(t, c, "node1", script); got != want {
		t.Errorf("%s printed %q, want %q", script, got, want)
	}

	sh(t, c, "node1", `printf '#!/bin/sh\necho "$CRM_notify_recipient $CRM_notify_rsc $CRM_notify_task" >>/tmp/events\n' >/tmp/notify
		chmod +x /tmp/notify; touch /tmp/events; crm_mon --daemonize --external-agent /tmp/notify --external-recipient ops
		pcs resource create app ocf:pacemaker:Dummy && crm_resource --wait`)
	eventually(t, func() error {
		// crm_mon reports only the operation results that arrive after it first reads the CIB.
		if events := sh(t, c, "node1", "crm_resource --restart -r app >/dev/null; cat /tmp/events"); !strings.Contains(events, "ops app start") {
			return fmt.Errorf("the external agent received %q, want the start of app", events)
		}
		return nil
	})
}
