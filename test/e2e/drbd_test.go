package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// fencePeer imitates DRBD's fence-peer handler, which runs when the connection to a peer is lost. It bans promotion on
// all nodes except $1, unless the CIB has changed in the meantime.
const fencePeer = `cd $(mktemp -d)
cibadmin -Q | tee cib.xml.orig >cib.xml
export CIB_file=cib.xml
crm_mon --as-xml | grep -q '<current_dc .*with_quorum="true"'
cibadmin --modify --allow-create -o constraints -X '<rsc_location rsc="data-clone" id="fence-data">
 <rule role="Master" score="-INFINITY" id="fence-data-rule">
  <expression attribute="#uname" operation="ne" value="'$1'" id="fence-data-expr"/>
 </rule>
</rsc_location>'
crm_diff -o cib.xml.orig -n cib.xml >patch || [ $? = 1 ] # status 1 means that the files differ
unset CIB_file
cibadmin --patch --xml-pipe <patch
again=0; cibadmin --patch --xml-pipe <patch 2>/dev/null || again=$?
echo "a second time: $again"`

// When DRBD loses a peer, it uses the peer's state in the cluster to decide whether to continue writing. A peer is
// alive only if it responds; it is not enough that it is still a member.
func TestDRBD_FencePeerHandler(t *testing.T) {
	slowTier(t)
	c := newCluster(t, 3)
	sh(t, c, "node1", `pcs property set stonith-enabled=false
pcs resource create data ocf:pacemaker:Stateful promotable notify=true
pcs constraint location data-clone rule role=Promoted score=10 \#uname eq node1
pcs status wait 30`)
	expect := func(call, want string) {
		t.Helper()
		r := runOn(t, c, "node1", strings.Fields(call)...)
		if got := fmt.Sprintf("%d %s", r.Code, strings.TrimSpace(r.Stdout)); got != want {
			t.Errorf("%s: %q, want %q\n%s", call, got, want, r.Stderr)
		}
	}
	expect("crmadmin -t 3600ms -S node2", "0 Controller on node2 in state S_NOT_DC: ok")
	expect("crm_node --quorum -VVV", "0 1")
	expect("crm_attribute -Q -t nodes -N node2 -n replication", "105 ")
	if out := must(t, c, "node1", "sh", "-ec", fencePeer, "sh", "node1"); strings.TrimSpace(out) != "a second time: 103" {
		t.Errorf("want the second patch to fail with status 103, got: %s", out)
	}
	bans := sh(t, c, "node1", `cibadmin -Q | CIB_file=/proc/self/fd/0 crm_mon --as-xml | grep '<ban '`)
	for _, node := range []string{"node2", "node3"} {
		if !strings.Contains(bans, `id="fence-data-rule" resource="data-clone" node="`+node+`"`) {
			t.Errorf("%s may be promoted: %s", node, bans)
		}
	}
	must(t, c, "node1", "cibadmin", "-D", "-X", `<rsc_location rsc="data-clone" id="fence-data"/>`)
	expect("cibadmin -Q --xpath //rsc_location[@id='fence-data']", "105 ")

	if err := c.Pause("node2"); err != nil {
		t.Fatal(err)
	}
	expect("crmadmin -t 3600ms -S node2", "124 ")
	if err := c.Resume("node2"); err != nil {
		t.Fatal(err)
	}
}
