package e2e

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/sandbox"
)

// Each mistake makes node1 use its own BMC for node2.
func TestFencing_OwnBMCIsNotUsedForPeer(t *testing.T) {
	slowTier(t)
	c := newNodesWith(t, sandbox.Options{Nodes: 2, BMC: true})
	sh(t, c, "node1", "pcs host auth node1 node2 -u hacluster -p "+sandbox.Password+" && pcs cluster setup my_cluster node1 node2 --start --wait")
	sh(t, c, "node1", "touch /run/same-boot")
	for _, node := range c.Nodes() {
		install(t, c, node, "/usr/sbin/fence_ilo", "#!/bin/sh\ngrep -E '^action=(off|reboot)' >>/run/switched\nexit 0\n")
	}
	const shared, identified = "is configured for several nodes (node1, node2)", "reports that it controls node1"
	for _, mistake := range []struct{ device, warning, reason string }{
		{"fence_ipmilan lanplus=1", shared, identified},
		{"fence_ipmilan lanplus=1 pcmk_host_list=node2", "", identified},
		{"fence_ipmilan lanplus=1 pcmk_host_list=node1,node2", shared, identified},
		{"fence_ilo pcmk_host_list=node1,node2", shared, shared},
	} {
		out := sh(t, c, "node1", "pcs stonith create bmc "+mistake.device+" ip="+sandbox.BMCAddress(1)+" username=admin password=secret --force 2>&1")
		if !strings.Contains(out, mistake.warning) {
			t.Errorf("the creation of %s printed %q, want %q", mistake.device, out, mistake.warning)
		}
		sh(t, c, "node1", "pcs property set stonith-enabled=true")
		awaitShellOutput(t, c, "node1", "pcs status", mistake.reason)
		if r := runOn(t, c, "node1", "pcs", "stonith", "fence", "node2"); r.Code == 0 || !strings.Contains(r.Stderr, mistake.reason) {
			t.Errorf("with %s, the fencing exited with %d and printed %q, want %q", mistake.device, r.Code, r.Stderr, mistake.reason)
		}
		sh(t, c, "node1", "test -e /run/same-boot && test ! -s /run/switched && pcs stonith delete bmc --force")
	}

	// An imported CIB has swapped addresses, and a second device for node1's BMC that cannot read the GUID itself.
	const create = "pcs -f /run/new.xml stonith create %s ip=%s username=admin password=secret pcmk_host_list=%s --force"
	sh(t, c, "node1", "pcs cluster cib /run/new.xml")
	sh(t, c, "node1", fmt.Sprintf(create, "fence-node1 fence_ipmilan lanplus=1", sandbox.BMCAddress(2), "node1"))
	sh(t, c, "node1", fmt.Sprintf(create, "fence-node2 fence_ipmilan lanplus=1", sandbox.BMCAddress(1), "node2"))
	sh(t, c, "node1", fmt.Sprintf(create, "fallback fence_ilo", sandbox.BMCAddress(1), "node2"))
	sh(t, c, "node1", "pcs cluster cib-push /run/new.xml --config")
	awaitShellOutput(t, c, "node1", "pcs status", "No BMC can fence node 'node2'")
	sh(t, c, "node1", "! pcs stonith fence node2 && test -e /run/same-boot && test ! -s /run/switched")
}
