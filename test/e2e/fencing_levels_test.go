package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// The BMC of the first fencing level does not respond. The second level has one device for each of the machine's two
// power supplies, and both must succeed.
func TestFencing_FallsBackToSecondLevel(t *testing.T) {
	slowTier(t)
	c, p := newFencedCluster(t, 2)
	victim := activeNode(t, c)
	survivor := peerOf(victim)
	for _, pdu := range []string{"pdu-a", "pdu-b"} {
		must(t, c, survivor, "pcs", "stonith", "create", pdu, "fence_power", p.socket(), "board="+pdu, "pcmk_host_list=node1,node2")
	}
	must(t, c, survivor, "pcs", "stonith", "level", "add", "1", victim, "fence-"+victim)
	must(t, c, survivor, "pcs", "stonith", "level", "add", "2", victim, "pdu-a", "pdu-b")
	must(t, c, survivor, "pcs", "stonith", "update", "fence-"+victim, "pcmk_reboot_retries=1", "pcmk_delay_base=")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	p.mu.Lock()
	p.brokenDevice = "bmc"
	p.mu.Unlock()
	if _, err := c.Cut(victim); err != nil {
		t.Fatal(err)
	}
	eventually(t, func() error {
		if got := p.poweredOff(); len(got) != 1 || got[0] != victim {
			return fmt.Errorf("powered off %v, want only %s", got, victim)
		}
		return nil
	})
	if now := activeNode(t, c); now != survivor {
		t.Errorf("the site is on %s, want %s", now, survivor)
	}
	p.mu.Lock()
	p.brokenDevice = ""
	p.mu.Unlock()
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	// As in Pacemaker, all levels together are one fencing operation, which succeeded.
	history := must(t, c, survivor, "pcs", "stonith", "history", "show", victim)
	if !strings.Contains(history, "reboot of "+victim+" successful: delegate="+survivor+", client=pacemaker-controld, origin="+survivor) ||
		!strings.HasSuffix(history, "\n1 event found\n") {
		t.Errorf("want one successful reboot in the history:\n%s", history)
	}
	if out := must(t, c, survivor, "pcs", "stonith", "ledger", "--verify"); !strings.Contains(out, "off verified by status; device pdu-a,pdu-b") {
		t.Errorf("the ledger lacks the two PDUs:\n%s", out)
	}
	if out := must(t, c, survivor, "crm_mon", "-1", "--output-as=xml"); !strings.Contains(out,
		`<fence_event action="reboot" target="`+victim+`" client="pacemaker-controld"`) {
		t.Errorf("crm_mon's XML has no history:\n%s", out)
	}
}

// hangingAgent is a resource agent whose stop action hangs once the resource has been started.
const hangingAgent = `#!/bin/sh
case $1 in
meta-data) cat <<END
<?xml version="1.0"?><resource-agent name="hang" version="1.0"><version>1.1</version>
<longdesc lang="en">hangs</longdesc><shortdesc lang="en">hangs</shortdesc><parameters/>
<actions><action name="start" timeout="20s"/><action name="stop" timeout="20s"/><action name="monitor" timeout="20s" interval="10s"/>
<action name="meta-data" timeout="5s"/></actions></resource-agent>
END
;;
start) touch /run/hang;;
stop) [ -e /run/hang ] && sleep 1000; exit 0;;
monitor) [ -e /run/hang ] || exit 7;;
esac
`

// A node that cannot stop a resource is fenced, and its resources are recovered.
func TestFencing_AfterStopTimeout(t *testing.T) {
	slowTier(t)
	c, p := newFencedCluster(t, 2)
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/lib/ocf/resource.d/heartbeat/hang", hangingAgent)
	}
	must(t, c, "node1", "pcs", "resource", "create", "hang", "ocf:heartbeat:hang", "op", "stop", "timeout=1s", "--disabled")
	must(t, c, "node1", "pcs", "constraint", "colocation", "add", "hang", "with", "virtual_ip")
	must(t, c, "node1", "pcs", "resource", "enable", "hang")
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	victim := activeNode(t, c)
	must(t, c, peerOf(victim), "pcs", "resource", "ban", "virtual_ip", victim)
	eventually(t, func() error {
		if got := p.poweredOff(); len(got) != 1 || got[0] != victim {
			return fmt.Errorf("powered off %v, want only %s", got, victim)
		}
		return nil
	})
	if now := activeNode(t, c); now != peerOf(victim) {
		t.Errorf("the site is on %s, want the other node", now)
	}
	if err := c.AwaitSettled(stepTimeout); err != nil {
		t.Fatal(err)
	}
	if out := must(t, c, peerOf(victim), "pcs", "status", "resources", "hang"); !strings.Contains(out, "Started "+peerOf(victim)) {
		t.Errorf("not recovered:\n%s", out)
	}
	if got := p.poweredOff(); len(got) != 1 {
		t.Errorf("powered off %v, want one node", got)
	}
}
