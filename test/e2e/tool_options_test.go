package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// These options of the Pacemaker tools need a running cluster.
func TestTools_LiveOptions(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 1)
	must(t, c, "node1", "pcs", "property", "set", "stonith-enabled=false")

	// The attribute's default delay applies to a later change, which a query returns before the CIB has it. With --wait,
	// the command returns only after the delay.
	script := `attrd_updater -n load -U 1 && attrd_updater -n load -Y -d 1h && attrd_updater -n load -U 2 && attrd_updater -n load &&
		crm_attribute -l reboot -n load -Gq && attrd_updater -n load -U 3 -d 1s --wait local && crm_attribute -l reboot -n load -Gq`
	want := `name="load" host="node1" value="2"` + "\n1\n3"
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

	// --restart takes any resource that runs on the node, and restarts a member of a cloned group without the others.
	script = `for id in base top; do pcs resource create $id ocf:pacemaker:Dummy group stack --future; done
		pcs resource clone stack && crm_resource --wait
		call() { cibadmin -Q --xpath "//lrm_rsc_op[@id='$1_last_0']" | grep -o 'call-id="[0-9]*"'; }
		restart() { crm_resource --restart "$@" >/dev/null; echo -n "$? "; }
		for id in base top; do
			before=$(call $id); restart -r top
			[ "$before" = "$(call $id)" ] && echo $id kept || echo $id restarted
		done
		restart -r app --node node1; restart -r top --node node1; restart -r app --node nowhere; restart -r top:0`
	want = "0 base kept\n0 top restarted\n0 0 105 2"
	if got := sh(t, c, "node1", script); got != want {
		t.Errorf("%s printed %q, want %q", script, got, want)
	}
}
