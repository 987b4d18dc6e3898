package node

import (
	"strings"
	"testing"

	"gpcs/internal/admin/booth"
	"gpcs/internal/admin/resource"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

func TestGuest_AddAndRemove(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.19.0")
	vm := cib.NewElement("primitive", "id", "vm", "class", "ocf", "provider", "heartbeat", "type", "VirtualDomain")
	doc.Section("resources").AddChild(vm)
	if out := AddGuest(doc, "g1", "vm", edit.Pairs{{Name: "remote-addr", Value: "a"}}, nil, false); out.Failed() {
		t.Fatal(out)
	}
	if nodes := edit.RemoteNodes(doc); len(nodes) != 1 || nodes[0] != (edit.RemoteNode{Name: "g1", Addr: "a"}) {
		t.Fatalf("RemoteNodes = %v, want g1 with address a", nodes)
	}
	if out := AddGuest(doc, "g2", "vm", nil, nil, false); !out.Failed() {
		t.Error("AddGuest succeeded for a resource that is already a guest node")
	}
	if out := AddGuest(doc, "g3", "vm", nil, []edit.RemoteNode{{Name: "g3", Addr: "x"}}, false); !strings.Contains(out[0].Text, "already exists") {
		t.Errorf("AddGuest with the name of a cluster node = %v, want an 'already exists' error", out)
	}
	if out := RemoveGuest(doc, "a", Removal{}); out.Failed() || len(edit.RemoteNodes(doc)) > 0 {
		t.Errorf("RemoveGuest = %v, want the guest node removed", out)
	}
	if out := RemoveGuest(doc, "a", Removal{Force: true}); !out.Failed() {
		t.Error("a guest was removed twice")
	}
}

// If the host of a guest node cannot be cleaned up, the node is restored with all its options.
func TestRestoreGuests_RestoresAllOptions(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.19.0")
	doc.Section("resources").AddChild(cib.NewElement("primitive", "id", "vm", "class", "ocf", "provider", "heartbeat", "type", "VirtualDomain"))
	options := edit.Pairs{{Name: "remote-addr", Value: "a"}, {Name: "remote-port", Value: "3122"}}
	if out := AddGuest(doc, "g1", "vm", options, nil, false); out.Failed() {
		t.Fatal(out)
	}
	before := string(doc.Bytes())
	leaving, _ := FindGuestNodes(doc, "g1", false)
	if out := RemoveGuest(doc, "g1", Removal{}); out.Failed() {
		t.Fatal(out)
	}
	RestoreGuests(doc, leaving)
	if after := string(doc.Bytes()); after != before {
		t.Errorf("CIB after RestoreGuests:\n%s\nwant:\n%s", after, before)
	}
}

// Location constraints for a node are removed with the node, so that they do not apply to a later node with the same
// name.
func TestDeleteResources_RemovesConstraintsOfRemoteNode(t *testing.T) {
	for _, id := range []string{"r", "vm"} {
		doc, err := cib.Parse([]byte(`<cib><configuration><resources><primitive id="r" class="ocf" provider="pacemaker" type="remote"/><primitive id="vm" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="m"><nvpair id="n" name="remote-node" value="g"/></meta_attributes></primitive><primitive id="d" class="ocf" provider="pacemaker" type="Dummy"/></resources>
<constraints><rsc_location id="on-r" rsc="d" node="r" score="1"/><rsc_location id="on-vm" rsc="d" node="g" score="1"/></constraints></configuration></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if out := resource.Delete(doc, []string{id}, resource.Deletion{}); out.Failed() {
			t.Fatal(out)
		}
		if left := doc.Find("constraints").ChildElements(); len(left) != 1 || cib.ID(left[0]) == "on-"+id {
			t.Errorf("after deleting %s, want only the constraint for the other node: %s", id, doc.Bytes())
		}
	}
}

func TestRenameNode(t *testing.T) {
	doc := cib.New("pacemaker-3.9", "3.19.0")
	for _, id := range []string{"one", "two"} {
		doc.Section("constraints").AddChild(cib.NewElement("rsc_location", "id", id, "rsc", "r", "node", id, "score", "1"))
	}
	if out := Rename(doc, "one", "three"); len(out) != 1 {
		t.Errorf("RenameNode = %v, want one report", out)
	}
	if e := cib.ByID(doc, "one"); e.SelectAttrValue("node", "") != "three" {
		t.Errorf("constraint node = %s, want three", e.SelectAttrValue("node", ""))
	}
	if out := Rename(doc, "one", "three"); out[0].Code != "CIB_NODE_RENAME_NO_CHANGE" {
		t.Errorf("second RenameNode = %v, want CIB_NODE_RENAME_NO_CHANGE", out)
	}
}

func TestBooth_CreateAndDelete(t *testing.T) {
	const config = "/etc/booth/booth.conf"
	doc := cib.New("pacemaker-3.9", "3.19.0")
	b := booth.NewSite{Instance: "booth", Config: config, IP: "10.0.0.1"}
	b.AddressAgent.Name.Standard, b.AddressAgent.Name.Provider, b.AddressAgent.Name.Type = "ocf", "heartbeat", "IPaddr2"
	b.SiteAgent.Name.Standard, b.SiteAgent.Name.Provider, b.SiteAgent.Name.Type = "ocf", "pacemaker", "booth-site"
	b.AddressAgent.Void, b.SiteAgent.Void = true, true
	if out := booth.Create(doc, b); out.Failed() {
		t.Fatal(out)
	}
	ids := booth.Resources(doc, config)
	if len(ids) != 1 || ids[0] != "booth-booth-service" {
		t.Fatalf("BoothResources = %v, want [booth-booth-service]", ids)
	}
	if ip := booth.Addresses(doc, config); len(ip) != 1 || ip[0] != "10.0.0.1" {
		t.Errorf("BoothAddresses = %v, want [10.0.0.1]", ip)
	}
	out := resource.Delete(doc, booth.WithAddresses(doc, ids), resource.Deletion{})
	if out.Failed() || len(cib.Resources(doc)) > 0 {
		t.Errorf("after deletion: resources = %v, reports = %v, want no resources and no errors", cib.Resources(doc), out)
	}
}
