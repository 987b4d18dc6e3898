package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/conf"
)

// pairs returns a set of nvpairs. Each argument has the form name=value.
func pairs(tag, id string, settings ...string) string {
	text := fmt.Sprintf(`<%s id="%s-%s">`, tag, id, tag)
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%s" value="%s"/>`, id, name, name, value)
	}
	return text + "</" + tag + ">"
}

func primitive(id, agentType, content string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="%s">%s
		<operations><op id="%[1]s-monitor" name="monitor" interval="10s"/></operations></primitive>`, id, agentType, content)
}

func device(id, hosts string) string {
	return `<primitive id="` + id + `" class="stonith" type="fence_x">` + pairs("instance_attributes", id, "pcmk_host_list="+hosts) + `</primitive>`
}

func location(id, resource, node, score string) string {
	return fmt.Sprintf(`<rsc_location id="%s" rsc="%s" node="%s" score="%s"/>`, id, resource, node, score)
}

func colocation(a, b, score string) string {
	return fmt.Sprintf(`<rsc_colocation id="c-%s-%s" rsc="%[1]s" with-rsc="%[2]s" score="%s"/>`, a, b, score)
}

func order(a, b, kind string) string {
	return fmt.Sprintf(`<rsc_order id="o-%s-%s" first="%[1]s" then="%[2]s" kind="%s"/>`, a, b, kind)
}

// setup describes a stopped cluster of the nodes a, b and c, with the resources x, y and z.
type setup struct{ property, devices, resources, constraints, levels, nodeA string }

func (s setup) cluster(t *testing.T) Cluster {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>` +
		pairs("cluster_property_set", "p", strings.Fields(s.property)...) + `</crm_config><nodes><node id="1" uname="a">` + s.nodeA +
		`</node><node id="2" uname="b"/><node id="3" uname="c"/></nodes><resources>` + cmp.Or(s.devices, device("fence", "a b c")) +
		primitive("x", "Dummy", "") + primitive("y", "Dummy", "") + primitive("z", "Dummy", "") + s.resources +
		`</resources><constraints>` + s.constraints + `</constraints><fencing-topology>` + s.levels + `</fencing-topology></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	corosync := conf.Setup{Name: "test",
		Nodes: []conf.NewNode{{Name: "a", Addrs: []string{"a"}}, {Name: "b", Addrs: []string{"b"}}, {Name: "c", Addrs: []string{"c"}}}}
	return Cluster{CIB: doc, Corosync: corosync.Create(), Now: testNow}
}

func TestCheckConfigurationAndFailover(t *testing.T) {
	group := `<group id="g">` + primitive("g1", "Dummy", "") + primitive("g2", "Dummy", "") + `</group>`
	for _, test := range []struct {
		name string
		setup
		want string
	}{
		{"healthy", setup{resources: group, constraints: order("x", "y", "Mandatory") + colocation("y", "x", "INFINITY")}, ""},
		{"fencing off", setup{property: "stonith-enabled=false"}, "warning fencing-disabled"},
		{"node not listed", setup{devices: device("fence", "a b")}, "error node-unfenceable c"},
		{"device runs only on its target", setup{devices: device("f1", "a b") + device("f2", "c"),
			constraints: location("l1", "f2", "a", "-INFINITY") + location("l2", "f2", "b", "-INFINITY")}, "error node-unfenceable c"},
		{"incomplete level", setup{devices: device("f1", "a b c") + device("f2", "b"),
			levels: `<fencing-level id="l" index="1" target="a" devices="f1,f2"/>`}, "error node-unfenceable a"},
		{"fencing timeout", setup{property: "stonith-timeout=1s"}, "warning timeout-unsafe"},
		{"quorum ignored", setup{property: "no-quorum-policy=ignore"}, "warning quorum-ignored"},
		{"maintenance", setup{property: "maintenance-mode=true"}, "warning maintenance"},
		{"unmanaged", setup{resources: primitive("u", "Dummy", pairs("meta_attributes", "u", "is-managed=false"))}, "warning maintenance"},
		{"standby", setup{nodeA: pairs("instance_attributes", "a", "standby=on")}, "warning node-standby a"},
		{"operations", setup{resources: `<primitive id="r" class="ocf" provider="heartbeat" type="Dummy"><operations>
			<op id="r-stop" name="stop" interval="0" timeout="20ms"/></operations></primitive>`}, "warning monitor-missing; warning timeout-unsafe"},
		{"ban", setup{constraints: location("cli-ban-x-on-a", "x", "a", "-INFINITY")}, "warning ban-forgotten"},
		{"ban that expires", setup{constraints: `<rsc_location id="cli-ban-x-on-a" rsc="x"><rule id="r" score="-INFINITY">
			<expression id="e" attribute="#uname" operation="eq" value="a"/><date_expression id="d" operation="lt" end="2030-01-01"/></rule></rsc_location>`}, ""},
		{"order cycle", setup{constraints: order("x", "y", "Mandatory") + order("y", "z", "Mandatory") + order("z", "x", "Mandatory")}, "error order-cycle"},
		{"optional order", setup{constraints: order("x", "y", "Mandatory") + order("y", "x", "Optional")}, ""},
		{"order against a group", setup{resources: group, constraints: order("g2", "g1", "Mandatory")}, "error order-cycle"},
		{"together and apart", setup{constraints: colocation("y", "x", "INFINITY") + colocation("z", "y", "INFINITY") + colocation("z", "x", "-INFINITY")},
			"error colocation-conflict"},
		{"pinned and banned", setup{constraints: location("l1", "x", "a", "INFINITY") + location("l2", "x", "a", "-INFINITY")}, "warning location-conflict"},
		{"banned everywhere", setup{constraints: location("l1", "x", "a", "-INFINITY") + location("l2", "x", "b", "-INFINITY") +
			location("l3", "x", "c", "-INFINITY")}, "error location-conflict"},
		{"one allowed node", setup{constraints: location("l1", "x", "a", "-INFINITY") + location("l2", "x", "b", "-INFINITY")}, "warning no-failover-target c"},
		{"capacity", setup{property: "placement-strategy=utilization", nodeA: pairs("utilization", "a", "cpu=2"),
			resources: primitive("big", "Dummy", pairs("utilization", "big", "cpu=2"))}, "warning no-failover-target a"},
		{"clone", setup{resources: `<clone id="k">` + primitive("k1", "Dummy", "") + `</clone>`}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			in := test.cluster(t)
			before := string(in.CIB.Bytes())
			findings := slices.AppendSeq(CheckConfiguration(in), CheckFailover(in))
			if got := summarize(t, findings); got != test.want {
				t.Errorf("findings = %q, want %q\n%+v", got, test.want, findings)
			}
			if string(in.CIB.Bytes()) != before {
				t.Error("the checks modified the CIB")
			}
		})
	}
}

func TestCheckQuorum_LossOfOneNode(t *testing.T) {
	for _, test := range []struct {
		name       string
		online     []bool
		needed     int
		tieBreaker string
		want       string
	}{
		{"all of three", []bool{true, true, true}, 2, "0", ""},
		{"two of three", []bool{true, true, false}, 2, "0", "warning quorum-at-risk a,b"},
		{"two_node", []bool{true, true}, 1, "0", ""},
		{"sole survivor", []bool{true, false}, 1, "0", ""},
		{"tie breaker", []bool{true, true}, 2, "1", "warning quorum-at-risk a"},
	} {
		in := setup{}.cluster(t)
		in.Corosync.SetQuorumOptions(map[string]string{"auto_tie_breaker": test.tieBreaker})
		in.State = &api.State{View: api.View{Quorate: true}, Quorum: api.Quorum{Expected: len(test.online), Needed: test.needed}}
		for i, online := range test.online {
			in.State.View.Members = append(in.State.View.Members, api.Member{ID: uint32(i + 1), Name: "abc"[i : i+1], Online: online, Votes: 1})
			if online {
				in.State.Quorum.Total++
			}
		}
		if got := summarize(t, checkQuorum(in, &model.Cluster{})); got != test.want {
			t.Errorf("%s: findings = %q, want %q", test.name, got, test.want)
		}
	}
}

func TestNeedsOf_EarlierResourceMayCreateInterface(t *testing.T) {
	address := primitive("ip", "IPaddr2", pairs("instance_attributes", "ip", "ip=192.0.2.1", "nic=vlan7"))
	for agent, want := range map[string]bool{"iface-vlan": true, "IPaddr2": true, "Filesystem": false, "nginx": false} {
		c := unpack(t, setup{resources: `<group id="g">` + primitive("first", agent, "") + address + `</group>`}.cluster(t))
		if got := NeedsOf(c, "a").VirtualIPs; len(got) != 1 || got[0].AwaitsInterface != want {
			t.Errorf("after %s: VirtualIPs = %+v, want AwaitsInterface = %t", agent, got, want)
		}
	}
}

func TestNeedsOf_OmitsRuntimeFilesSecretsAndBannedResources(t *testing.T) {
	in := setup{resources: primitive("fs", "Filesystem", pairs("instance_attributes", "fs", "directory=/srv/data")) +
		primitive("web", "nginx", pairs("instance_attributes", "web", "configfile=/etc/web.conf", "pidfile=/etc/web.pid", "extra=/run/x",
			"shared=/srv/data/x.conf", "password=/slash-first", "token=lrm://")),
		constraints: location("l", "web", "b", "-INFINITY")}.cluster(t)
	c, err := model.Unpack(in.CIB, testNow.Unix())
	if err != nil {
		t.Fatal(err)
	}
	for node, want := range map[string]string{"a": "[{web configfile /etc/web.conf false }] [{web token}] [{web nginx.service false }]", "b": "[] [] []"} {
		needs := NeedsOf(c, node)
		if got := fmt.Sprint(needs.Files, needs.Secrets, needs.Units); got != want {
			t.Errorf("NeedsOf(%s) = %s, want %s", node, got, want)
		}
	}
}

func TestCheckFailover_CountsPromotedRole(t *testing.T) {
	db := `<clone id="db-clone">` + pairs("meta_attributes", "db-clone", "promotable=true") + primitive("db", "Replicated", "") + `</clone>`
	in := setup{resources: db, nodeA: pairs("instance_attributes", "a", "master-db=10")}.cluster(t)
	found := slices.Collect(CheckFailover(in))
	if len(found) != 1 || found[0].Summary != "If a is lost, no node can run db (promoted role)" {
		t.Errorf("CheckFailover() = %+v, want one finding about the promoted role", found)
	}
}
