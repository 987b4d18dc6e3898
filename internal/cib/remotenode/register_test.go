package remotenode

import (
	"fmt"
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

func TestRegisterOps_AddsNodeOnce(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.16.1")
	doc, err := txn.Apply(doc, txn.Request{Ops: RegisterOps(doc, "r1")}, "")
	if err != nil {
		t.Fatal(err)
	}
	if n := doc.Section("nodes").FindElement("node[@id='r1']"); n == nil || n.SelectAttrValue("type", "") != "remote" {
		t.Errorf("nodes section = %s, want a remote node r1", cib.Print(doc.Section("nodes")))
	}
	if again := RegisterOps(doc, "r1"); again != nil {
		t.Errorf("second registration = %v, want no operations", again)
	}
}

func TestRegisterInherited(t *testing.T) {
	const text = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="0"><configuration>
<crm_config><cluster_property_set id="options"><nvpair id="dc" name="dc-version" value="%s"/></cluster_property_set></crm_config>
<nodes><node id="known" type="remote" uname="known"/></nodes><resources>
<primitive id="new" class="ocf" provider="pacemaker" type="remote"/>
<primitive id="known" class="ocf" provider="pacemaker" type="remote"/>
<group id="group"><meta_attributes id="m"><nvpair id="r" name="target-role" value="stopped"/></meta_attributes>
<primitive id="disabled" class="ocf" provider="pacemaker" type="remote"/></group>
<primitive id="vm" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="v"><nvpair id="g" name="remote-node" value="guest"/></meta_attributes></primitive>
</resources><constraints/></configuration><status/></cib>`
	for dcVersion, want := range map[string][]string{"2.1.5-a3f44794f94": {"new"}, "3.0.2-gpcs": nil, "": nil} {
		doc, err := cib.Parse(fmt.Appendf(nil, text, dcVersion))
		if err != nil {
			t.Fatal(err)
		}
		if got := RegisterInherited(doc); !slices.Equal(got, want) {
			t.Errorf("dc-version %q: RegisterInherited() = %q, want %q", dcVersion, got, want)
		}
		if nodes, epoch := len(cib.Nodes(doc)), int(doc.Version().Epoch); nodes != 1+len(want) || epoch != 5+len(want) {
			t.Errorf("dc-version %q: got %d nodes at epoch %d, want %d at epoch %d", dcVersion, nodes, epoch, 1+len(want), 5+len(want))
		}
	}
}
