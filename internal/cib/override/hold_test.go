package override

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// The attributes of a node_state.
const (
	online = `in_ccm="true" crmd="online" join="member" expected="member"`
	left   = `in_ccm="false" crmd="offline" join="down" expected="down"`
	lost   = `in_ccm="false" crmd="offline" join="down" expected="member"`
)

// history returns an lrm element in which the last operation of a resource has succeeded.
func history(resource, operation string) string {
	return fmt.Sprintf(`<lrm id="1"><lrm_resources><lrm_resource id="%[1]s" class="ocf" provider="heartbeat" type="Dummy">
<lrm_rsc_op id="%[1]s_last_0" operation_key="%[1]s_%[2]s_0" operation="%[2]s" transition-key="1:1:0:u" transition-magic="0:0;1:1:0:u"
 call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm>`, resource, operation)
}

// n1Is returns the operation that reports n2 as online, and gives the node_state of n1 these attributes and children.
// If attributes is empty, n1 has no node_state.
func n1Is(attributes, children string) cib.Op {
	n1 := ""
	if attributes != "" {
		n1 = `<node_state id="1" uname="n1" ` + attributes + `>` + children + `</node_state>`
	}
	return cib.Op{Kind: cib.Modify, XML: `<status>` + n1 + `<node_state id="2" uname="n2" ` + online + `/></status>`}
}

func TestCurrent_WaitsForNodeThatMayRunUnmanagedResources(t *testing.T) {
	const shutdown = `<transient_attributes id="1"><instance_attributes id="s"><nvpair id="s1" name="shutdown" value="9"/>` +
		`</instance_attributes></transient_attributes>`
	maintenance := func(node string) txn.Request {
		return root(set(node, "maintenance", "on"), after(OverrideTarget{Kind: NodeMaintenance, Target: node}, 60))
	}
	states := []struct {
		name   string
		status cib.Op
		mayRun bool
	}{
		{"online", n1Is(online, history("db", "start")), false},
		{"shutting down", n1Is(online, history("db", "start")+shutdown), true},
		{"left", n1Is(left, history("db", "start")), true},
		{"left after a stop", n1Is(left, history("db", "stop")), false},
		{"left, then refreshed", n1Is(left, `<lrm id="1"><lrm_resources/></lrm>`), true},
		{"lost", n1Is(lost, history("db", "start")), true},
		{"fenced", n1Is(left, ""), false},
		{"not seen since the cluster started", n1Is("", ""), true},
	}
	for _, tc := range []struct {
		name     string
		requests []txn.Request
		manages  bool // the expiry makes db managed on n1
	}{
		{"node maintenance", []txn.Request{maintenance("n1")}, true},
		{"maintenance mode", []txn.Request{root(set("o", "maintenance-mode", "true"), after(OverrideTarget{Kind: ClusterMaintenance}, 60))}, true},
		{"unmanage", []txn.Request{root(unmanageOn...)}, true},
		{"maintenance of another node", []txn.Request{root(set("n1", "maintenance", "on")), maintenance("n2")}, false},
		{"resource stays unmanaged", []txn.Request{root(set("n1", "maintenance", "on")), root(unmanageOn...)}, false},
		{"standby", []txn.Request{root(set("n1", "maintenance", "on")), root(standbyOn, after(standby, 60))}, false},
	} {
		for _, fencing := range []string{"true", "false"} {
			for _, n1 := range states {
				doc, err := run(t, append(tc.requests, root(set("o", "stonith-enabled", fencing), n1.status))...)
				if err != nil {
					t.Fatal(err)
				}
				hold, want := Current(doc, start)[0].Hold, tc.manages && n1.mayRun
				if strings.HasPrefix(hold, "node n1 has rejoined, because db") != want {
					t.Errorf("%s, fencing %s, n1 %s: hold = %q, want a hold: %t", tc.name, fencing, n1.name, hold, want)
				}
			}
		}
	}
}

func TestHold_NamesResourceThatLosesItsProtection(t *testing.T) {
	add := func(xml string) cib.Op { return cib.Op{Kind: cib.Create, Path: "//resources", XML: xml} }
	maintain, manage := set("o", "maintenance-mode", "true"), set("o", "maintenance-mode", "false")
	noFencing, dbStopped := set("o", "stonith-enabled", "false"), n1Is(left, history("db", "stop"))
	for _, tc := range []struct {
		name   string
		before []cib.Op
		change cib.Op
		want   string // the resource that the hold names
	}{
		{"fencing is disabled for a lost node", []cib.Op{n1Is(lost, history("db", "start"))}, noFencing, "db"},
		{"fencing is disabled after a clean stop", []cib.Op{n1Is(left, `<lrm id="1"/>`)}, noFencing, ""},
		{"another change with a lost node", []cib.Op{n1Is(lost, history("db", "start"))}, disableOn, ""},
		{"an unmanaged resource is deleted", []cib.Op{unmanageOn[0], remove("//acls"), n1Is(left, history("db", "start"))}, remove("//primitive"), "db"},
		{"a deleted resource", []cib.Op{maintain, remove("//acls"), remove("//primitive"), n1Is(left, history("db", "start"))}, manage, "db"},
		{"a fence device", []cib.Op{maintain, dbStopped, add(`<primitive id="f" class="stonith" type="fence_xvm"/>`)}, manage, ""},
		{"a clone", []cib.Op{dbStopped, add(`<clone id="c"><meta_attributes id="m"/><primitive id="web" class="lsb" type="web"/></clone>`),
			set("m", "is-managed", "false")}, set("m", "is-managed", "true"), "web"},
		{"a bundle", []cib.Op{maintain, dbStopped, add(`<bundle id="b"><podman image="i"/><network control-port="3121"/>` +
			`<primitive id="app" class="lsb" type="app"/></bundle>`)}, manage, "b-podman-0"},
	} {
		doc, err := run(t, root(tc.before...))
		if err != nil {
			t.Fatal(err)
		}
		next, err := Apply(doc, root(tc.change), start)
		if err != nil {
			t.Fatal(err)
		}
		if got := Hold(doc, next, start); (got == "") != (tc.want == "") || got != "" && !strings.Contains(got, "because "+tc.want+" may") {
			t.Errorf("%s: Hold() = %q, want a hold for %q", tc.name, got, tc.want)
		}
	}
}

func TestCurrent_WaitsForDisconnectedRemoteNode(t *testing.T) {
	const joined, disconnected = `in_ccm="true" node_fenced="0"`, `in_ccm="false" node_fenced="0"`
	const untilRejoined, untilEnded = "node r1 has rejoined, because db", "you make the change yourself, because db"
	node := cib.Op{Kind: cib.Create, Path: "//nodes",
		XML: `<node id="r1" uname="r1" type="remote"><instance_attributes id="r1-a"/></node>`}
	add := func(xml string) cib.Op { return cib.Op{Kind: cib.Create, Path: "//resources", XML: xml} }
	remote := add(`<primitive id="r1" class="ocf" provider="pacemaker" type="remote">` +
		`<meta_attributes id="m"/></primitive>`)
	guest := add(`<primitive id="vm" class="lsb" type="vm"><meta_attributes id="m">` +
		`<nvpair id="g" name="remote-node" value="r1"/></meta_attributes></primitive>`)
	r1Is := func(attributes, children string) cib.Op {
		return cib.Op{Kind: cib.Modify, XML: `<status><node_state id="r1" uname="r1" remote_node="true" ` +
			attributes + `>` + children + `</node_state></status>`}
	}
	ranDB, noFencing := r1Is(joined, history("db", "start")), set("o", "stonith-enabled", "false")
	nodeMaintenance := root(set("r1-a", "maintenance", "on"),
		after(OverrideTarget{Kind: NodeMaintenance, Target: "r1"}, 60))
	maintenanceMode := root(set("o", "maintenance-mode", "true"), after(OverrideTarget{Kind: ClusterMaintenance}, 60))
	unmanage := func(id string) txn.Request {
		return root(set("m", "is-managed", "false"), after(OverrideTarget{Kind: Unmanage, Target: id}, 60))
	}
	for _, tc := range []struct {
		name     string
		setup    []cib.Op
		override txn.Request
		want     string
	}{
		{"node maintenance", []cib.Op{remote, ranDB}, nodeMaintenance, untilRejoined},
		{"maintenance mode", []cib.Op{remote, ranDB}, maintenanceMode, untilEnded},
		{"unmanaged connection", []cib.Op{remote, ranDB}, unmanage("r1"), untilEnded},
		{"connection stays unmanaged", []cib.Op{remote, ranDB, set("m", "is-managed", "false")}, maintenanceMode, ""},
		{"connected", []cib.Op{remote, ranDB, n1Is(online, history("r1", "start"))}, nodeMaintenance, ""},
		{"left after a stop", []cib.Op{remote, r1Is(disconnected, history("db", "stop"))}, nodeMaintenance, ""},
		{"fenced", []cib.Op{remote, r1Is(`in_ccm="false" node_fenced="9"`, "")}, nodeMaintenance, ""},
		{"without fencing", []cib.Op{remote, ranDB, noFencing}, nodeMaintenance, ""},
		{"not seen since the cluster started", []cib.Op{remote}, nodeMaintenance, untilRejoined},
		{"not seen, without fencing", []cib.Op{remote, noFencing}, nodeMaintenance, untilRejoined},
		{"entry without a connection", nil, maintenanceMode, ""},
		{"guest", []cib.Op{guest, ranDB, noFencing}, nodeMaintenance, untilRejoined},
		{"unmanaged guest", []cib.Op{guest, ranDB}, unmanage("vm"), untilEnded},
		{"guest that was never started", []cib.Op{guest}, maintenanceMode, ""},
	} {
		doc, err := run(t, root(append([]cib.Op{node, n1Is(online, "")}, tc.setup...)...), tc.override)
		if err != nil {
			t.Fatalf("%s: %v", tc.name, err)
		}
		if hold := Current(doc, start)[0].Hold; (hold == "") != (tc.want == "") || !strings.HasPrefix(hold, tc.want) {
			t.Errorf("%s: hold = %q, want %q", tc.name, hold, tc.want)
		}
	}
}
