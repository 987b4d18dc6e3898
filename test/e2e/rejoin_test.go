package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
)

// recordingAgent logs each probe, start, stop and notification.
const recordingAgent = `#!/bin/sh
state=/run/recording-${OCF_RESOURCE_INSTANCE%:*}
note() { echo "$1 ${OCF_RESOURCE_INSTANCE%:*}" >> /var/tmp/actions; }
case $1 in
meta-data) cat <<XML
<resource-agent name="recording" version="1.0"><version>1.0</version><longdesc lang="en">Logs its actions.</longdesc>
<shortdesc lang="en">Recording</shortdesc><parameters/><actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/><action name="notify" timeout="20s"/><action name="meta-data" timeout="5s"/></actions></resource-agent>
XML
;;
start) note start; touch $state;;
stop) note stop; rm -f $state;;
monitor) [ "$OCF_RESKEY_CRM_meta_interval" != 0 ] || note probe; [ -e $state ] || exit 7;;
notify) note "$OCF_RESKEY_CRM_meta_notify_type-$OCF_RESKEY_CRM_meta_notify_operation";;
*) exit 3;;
esac
`

// The DC is isolated and rejoins several times. The other nodes see no probe, start or stop. They are notified of each
// start, even when two clones start at the same time.
func TestRejoin_DoesNotDisturbOtherNodes(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	for _, node := range c.Nodes() {
		sh(t, c, node, "cat >/usr/lib/ocf/resource.d/heartbeat/recording <<'EOF'\n"+recordingAgent+"EOF\nchmod +x /usr/lib/ocf/resource.d/heartbeat/recording")
	}
	for _, name := range []string{"one", "two"} {
		must(t, c, "node1", "pcs", "resource", "create", name, "ocf:heartbeat:recording", "clone", "notify=true")
	}
	for range 3 {
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
		dc := sh(t, c, "node1", `crm_mon -1 | sed -n 's/.*Current DC: \([^ ]*\) .*/\1/p'`)
		if _, err := c.Cut(dc); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), stepTimeout)
		_, _, err := c.AwaitLost(ctx, dc)
		cancel()
		if err != nil {
			t.Fatal(err)
		}
		var others []string
		for _, node := range c.Nodes() {
			if node != dc {
				others = append(others, node)
			}
		}
		if err := c.AwaitIdle(others[0], stepTimeout); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error { // the isolated node has no quorum, so it stops its resources
			if left := sh(t, c, dc, "ls /run/recording-* 2>/dev/null || true"); left != "" {
				return fmt.Errorf("%s still runs %s", dc, left)
			}
			return nil
		})
		for _, node := range others {
			sh(t, c, node, "rm -f /var/tmp/actions")
		}
		if err := c.Heal(dc); err != nil {
			t.Fatal(err)
		}
		eventually(t, func() error {
			if n := sh(t, c, dc, "ls /run/recording-* 2>/dev/null | wc -l"); n != "2" {
				return fmt.Errorf("%s of 2 instances run again on %s", n, dc)
			}
			return nil
		})
		if err := c.AwaitSettled(stepTimeout); err != nil {
			t.Fatal(err)
		}
		for _, node := range others {
			actions := sh(t, c, node, "cat /var/tmp/actions")
			for _, what := range []string{"probe", "start", "stop"} {
				if strings.Contains("\n"+actions, "\n"+what+" ") {
					t.Errorf("%s came back, and %s was disturbed:\n%s", dc, node, actions)
				}
			}
			// A concurrent change can cause a notification to be sent twice.
			if n := strings.Count(actions, "pre-start one") + strings.Count(actions, "pre-start two"); n < 2 || n > 6 {
				t.Errorf("%s came back, and %s received %d pre-start notifications, want 2 to 6:\n%s", dc, node, n, actions)
			}
		}
	}
}
