package doctor

import (
	"fmt"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib/model"
	"gpcs/internal/conf"
)

func withParams(id, agentType string, params ...string) string {
	return primitive(id, agentType, pairs("instance_attributes", id, params...))
}

func withMeta(id string, meta ...string) string {
	return primitive(id, "Dummy", pairs("meta_attributes", id, meta...))
}

func fenceAgent(id, agent string, params ...string) string {
	return `<primitive id="` + id + `" class="stonith" type="` + agent + `">` + pairs("instance_attributes", id, params...) + `</primitive>`
}

func groupOf(id, members string) string { return `<group id="` + id + `">` + members + `</group>` }

const promotableDB = `<clone id="db-clone"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="true"/>
	<nvpair id="m2" name="notify" value="true"/></meta_attributes>
	<primitive id="db" class="ocf" provider="linbit" type="drbd"><operations><op id="o1" name="monitor" interval="10s"/>
	<op id="o2" name="monitor" interval="11s" role="Promoted"/></operations></primitive></clone>`

func unpack(t *testing.T, in Cluster) *model.Cluster {
	t.Helper()
	c, err := model.Unpack(in.CIB, testNow.Unix())
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestCheckSettings(t *testing.T) {
	bmc := func(id string, params ...string) string { return fenceAgent(id, "fence_ipmilan", params...) }
	bmcA, vip := bmc("fa", "ip=10.0.0.1", "pcmk_host_list=a"), withParams("vip", "IPaddr2", "ip=192.0.2.9")
	fs := func(params ...string) string {
		return withParams("fs", "Filesystem", append(params, "device=/dev/vg/lv", "directory=/srv/data")...)
	}
	web := withParams("web", "nginx", "configfile=/srv/data/nginx.conf")
	onPromoted := `<rsc_colocation id="p" rsc="vip" with-rsc="db-clone" with-rsc-role="Promoted" score="INFINITY"/>`
	set := func(tag, attributes string) string {
		return fmt.Sprintf(`<%s id="%[1]s" %s><resource_set id="%[1]s-set"><resource_ref id="fs"/><resource_ref id="x"/>`+
			`<resource_ref id="web"/></resource_set></%[1]s>`, tag, attributes)
	}
	for _, test := range []struct {
		name string
		setup
		want string
	}{
		{"one BMC each", setup{devices: bmcA + bmc("fb", "ip=10.0.0.2", "pcmk_host_list=b,b.example.com")}, ""},
		{"two devices for one node", setup{devices: bmcA + fenceAgent("fb", "fence_redfish", "ip=10.0.0.1", "pcmk_host_list=a")}, ""},
		{"one BMC for two nodes", setup{devices: bmcA + fenceAgent("fb", "fence_redfish", "ipaddr=10.0.0.1", "ipport=443", "pcmk_host_list=b")},
			"error fence-wrong-machine a,b"},
		{"virtual BMCs", setup{devices: bmcA + bmc("fb", "ip=10.0.0.1", "ipport=6231", "pcmk_host_list=b")}, ""},
		{"chassis", setup{devices: fenceAgent("fa", "fence_redfish", "ip=h", "systems_uri=/1", "pcmk_host_list=a") +
			fenceAgent("fb", "fence_redfish", "ip=h", "systems_uri=/2", "pcmk_host_list=b")}, ""},
		{"BMC lists two nodes", setup{devices: bmc("f", "ip=10.0.0.1", "pcmk_host_list=a b")}, "error fence-wrong-machine a,b"},
		{"BMC without a host list", setup{devices: bmc("f", "ip=10.0.0.1")}, "error fence-wrong-machine"},
		{"host list is overridden", setup{devices: bmc("f", "ip=10.0.0.1", "pcmk_host_list=a", "pcmk_host_check=none")}, "error fence-wrong-machine"},
		{"addresses in a host map", setup{devices: bmc("f", "port_as_ip=1", "pcmk_host_map=a:10.0.0.1;b:10.0.0.2")}, ""},
		{"node's own address", setup{devices: bmc("f", "ip=a", "pcmk_host_list=a")}, "error fence-wrong-machine a"},
		{"hypervisor", setup{devices: fenceAgent("f", "fence_vmware_rest", "ip=h", "pcmk_host_map=a:vm1;b:vm2")}, ""},
		{"hypervisor lists its machines", setup{devices: fenceAgent("f", "fence_vmware_rest", "ip=h")}, ""},
		{"plug is mapped twice", setup{devices: fenceAgent("f", "fence_vmware_rest", "ip=h", "pcmk_host_map=a:vm1;b:vm1")}, "error fence-wrong-machine a,b"},
		{"plug is copied", setup{devices: fenceAgent("fa", "fence_apc", "ip=h", "plug=1", "pcmk_host_list=a") +
			fenceAgent("fb", "fence_apc", "ip=h", "plug=1", "pcmk_host_list=b")}, "error fence-wrong-machine a,b"},

		{"valid and custom options", setup{property: "last-lrm-refresh=1 stonith-action=poweroff",
			resources: withMeta("r", "target-role=Master", "master-max=1", "owner=web-team", "failure-timeout=PT1M") + withParams("s", "Dummy", "priority=1")}, ""},
		{"misspelled meta attribute", setup{resources: withMeta("r", "resource-stickyness=100")}, "warning option-ignored"},
		{"underscore", setup{resources: withMeta("r", "migration_threshold=3")}, "warning option-ignored"},
		{"misspelled value", setup{resources: withMeta("r", "target-role=Stoped")}, "warning option-ignored"},
		{"whole number with a fraction", setup{resources: withMeta("r", "resource-stickiness=100.0")}, ""},
		{"truncated number", setup{resources: withMeta("r", "resource-stickiness=1e3")}, "warning option-ignored"},
		{"meta attribute as a parameter", setup{resources: withParams("r", "Dummy", "migration-threshold=3")}, "warning option-ignored"},
		{"meta attribute as a property", setup{property: "resource-stickiness=100"}, "warning option-ignored"},
		{"misspelled property", setup{property: "stonith-enable=true"}, "warning option-ignored"},
		{"misspelled property value", setup{property: "no-quorum-policy=freze"}, "warning option-ignored"},

		{"one address twice", setup{resources: vip + withParams("vip2", "IPaddr2", "ip=192.0.2.9")}, "warning virtual-ip-conflict"},
		{"node's address", setup{resources: withParams("vip", "IPaddr2", "ip=192.0.2.3")}, "error virtual-ip-conflict c"},
		{"address with any instance", setup{resources: vip + promotableDB, constraints: colocation("vip", "db-clone", "INFINITY")}, "warning colocation-role"},
		{"group with any instance", setup{resources: groupOf("g", vip) + promotableDB,
			constraints: colocation("g", "db-clone", "INFINITY")}, "warning colocation-role"},
		{"address with the promoted role", setup{resources: vip + promotableDB, constraints: colocation("vip", "db-clone", "INFINITY") + onPromoted}, ""},
		{"address with a plain clone", setup{resources: vip + `<clone id="k">` + withMeta("k1") + `</clone>`, constraints: colocation("vip", "k", "INFINITY")}, ""},
		{"promoted role is not monitored", setup{resources: `<clone id="k">` + pairs("meta_attributes", "k", "promotable=true") + withMeta("k1") + `</clone>`},
			"warning monitor-missing"},

		{"cloned XFS", setup{resources: `<clone id="k">` + groupOf("g", fs("fstype=xfs")) + `</clone>`}, "error filesystem-unsafe"},
		{"cloned read-only XFS", setup{resources: `<clone id="k">` + fs("fstype=xfs", "options=noatime,ro") + `</clone>`}, ""},
		{"cloned OCFS2", setup{resources: `<clone id="k">` + fs("fstype=ocfs2") + `</clone>` + web, constraints: order("k", "web", "Mandatory")}, ""},
		{"storage first", setup{resources: groupOf("g", withParams("lv", "LVM-activate", "vgname=vg")+fs()+web)}, ""},
		{"storage last", setup{resources: groupOf("g", web+fs())}, "warning dependency-missing"},
		{"volume group last", setup{resources: groupOf("g", fs()+withParams("lv", "LVM-activate", "vgname=vg"))}, "warning dependency-missing"},
		{"storage is unrelated", setup{resources: fs() + web}, "warning dependency-missing; warning dependency-missing"},
		{"storage is only ordered", setup{resources: fs() + web, constraints: order("fs", "web", "Mandatory")}, "warning dependency-missing"},
		{"storage follows its user", setup{resources: fs() + web, constraints: order("fs", "web", "Mandatory") + colocation("fs", "web", "INFINITY")}, ""},
		{"storage in sets", setup{resources: fs() + web, constraints: set("rsc_order", "") + set("rsc_colocation", `score="INFINITY"`)}, ""},

		{"unknown node", setup{constraints: location("l", "x", "nod", "100")}, "warning node-unknown"},
	} {
		t.Run(test.name, func(t *testing.T) {
			in := test.cluster(t)
			in.Corosync = conf.Setup{Name: "test", Nodes: []conf.NewNode{
				{Name: "a", Addrs: []string{"a"}}, {Name: "b", Addrs: []string{"b"}}, {Name: "c", Addrs: []string{"192.0.2.3"}}}}.Create()
			findings := checkSettings(in, unpack(t, in))
			if got := summarize(t, findings); got != test.want {
				t.Errorf("findings = %q, want %q\n%+v", got, test.want, findings)
			}
		})
	}
}

func TestCheckOptions_FixEnablesOnlyHarmlessOptions(t *testing.T) {
	for meta, want := range map[string]string{
		"resource-stickyness=100": "pcs resource meta r resource-stickiness=100 && pcs resource meta r resource-stickyness=",
		"target-rol=Stopped":      "remove it, and set the meta attribute target-role if you still need it",
	} {
		if got := checkOptions(setup{resources: withMeta("r", meta)}.cluster(t).CIB)[0].Remedy.Key(); got != want {
			t.Errorf("fix for %s = %q, want %q", meta, got, want)
		}
	}
}

func TestCheckVotes(t *testing.T) {
	for expected, want := range map[string]string{"3": "", "1": "warning votes-mismatch"} {
		in := setup{}.cluster(t)
		in.Corosync.SetQuorumOptions(map[string]string{"expected_votes": expected})
		if got := summarize(t, checkVotes(in)); got != want {
			t.Errorf("expected_votes %s: findings = %q, want %q", expected, got, want)
		}
	}
}

func TestCheckRemoteProbes(t *testing.T) {
	for code, want := range map[int]string{7: "", 5: "warning program-missing far"} {
		in := setup{resources: `<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>`}.cluster(t)
		in.State = &api.State{}
		setStatus(t, &in, memberState("a", lastResult("far", "start", 0))+
			`<node_state id="far" uname="far" remote_node="true" in_ccm="true">`+lrmOf(lastResult("x", "monitor", code))+`</node_state>`)
		if got := summarize(t, checkSettings(in, unpack(t, in))); got != want {
			t.Errorf("probe returned %d: findings = %q, want %q", code, got, want)
		}
	}
}
