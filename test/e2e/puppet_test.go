package e2e

import (
	"strings"
	"testing"
)

// puppetCalls are the commands that the pcs provider of the Puppet corosync module runs for its cs_* types. Some change
// the live cluster, and some change a shadow CIB that is pushed as one change.
const puppetCalls = `set -eu
pcs property show dc-version
pcs cluster cib
pcs property set stonith-enabled=false
pcs resource defaults resource-stickiness=100
pcs resource create --force vip ocf:heartbeat:IPaddr2 ip=192.168.1.100 op monitor interval=10s
pcs resource op remove vip monitor interval=60s || true
pcs resource update vip ip=192.168.1.100 op monitor interval=10s
pcs resource create --force db ocf:pacemaker:Stateful op monitor interval=11s role=Promoted op monitor interval=12s role=Unpromoted
pcs resource master ms_db db meta clone-max=2
pcs resource create --force all ocf:pacemaker:Dummy meta priority=2
pcs resource clone all clone-max=2 interleave=true
id='/cib/configuration/resources/clone[descendant::primitive[@id="all"]]'
cibadmin --replace --xpath "$id" --xml-text "$(cibadmin --query --xpath "$id" | sed 's/id="all-clone"/id="everywhere"/')"
pcs constraint colocation add vip with master ms_db INFINITY id=vip_with_db
pcs constraint order promote ms_db then start vip INFINITY kind=Mandatory id=db_before_vip symmetrical=true

pcs cluster cib /root/shadow
cp /root/shadow /root/shadow.ori
pcs resource create --force m1 ocf:pacemaker:Dummy op monitor interval=10s -f /root/shadow
pcs resource group add site m1 -f /root/shadow
pcs constraint location add m1_on_2 m1 node2 50 -f /root/shadow
pcs cluster cib-push /root/shadow diff-against=/root/shadow.ori
cibadmin --modify --xml-text '<cib admin_epoch="admin_epoch++"/>'
pcs status wait 60
`

// Puppet's commands create the configuration that its manifest describes.
func TestPuppet_ProviderCalls(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 2)
	sh(t, c, "node1", puppetCalls)
	status := must(t, c, "node1", "pcs", "status", "resources")
	for _, want := range []string{"Clone Set: ms_db [db] (promotable)",
		"Clone Set: everywhere [all]:\n    * Started: [ node1 node2 ]", "m1\t(ocf:pacemaker:Dummy):\t Started node2"} {
		if !strings.Contains(status, want) {
			t.Errorf("there is no %q in\n%s", want, status)
		}
	}
	if out := sh(t, c, "node1", "cibadmin --query --xpath /cib -n"); !strings.Contains(out, `admin_epoch="1"`) {
		t.Errorf("admin_epoch++ did not increment the value: %s", out)
	}
	constraints := must(t, c, "node1", "pcs", "constraint")
	for _, want := range []string{"resource 'vip' with Promoted resource 'ms_db'",
		"promote resource 'ms_db' then start resource 'vip'", "'m1' prefers node 'node2' with score 50"} {
		if !strings.Contains(constraints, want) {
			t.Errorf("there is no %q in\n%s", want, constraints)
		}
	}
}
