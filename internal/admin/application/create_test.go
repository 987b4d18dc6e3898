package application

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/trait"
)

const (
	protected = `<nvpair id="f" name="stonith-enabled" value="true"/><nvpair id="w" name="stonith-watchdog-timeout" value="30s"/>`
	device    = `<primitive id="bmc" class="stonith" type="fence_ipmilan"/>`
	volume    = `<primitive id="data" class="ocf" provider="heartbeat" type="Filesystem"/>`
)

var shop = New{ID: "shop", Web: "nginx", IP: "192.0.2.100/24", Health: "http://127.0.0.1/health"}

func documentWith(t *testing.T, properties, resources string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>
<cluster_property_set id="p">` + properties + `</cluster_property_set></crm_config><nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources>` + resources + `</resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

func create(doc *cib.Document, n New) report.List {
	void := func(name metadata.Name) metadata.Agent { return metadata.Agent{Name: name, Void: true} }
	return Create(doc, n, Agents{void(n.UnitAgent()), void(n.WebAgent()), void(metadata.Name(trait.IPaddr2)), void(resource.CheckName)}, time.Time{})
}

func mustCreate(t *testing.T, doc *cib.Document, applications ...New) *model.Cluster {
	t.Helper()
	for _, n := range applications {
		if out := create(doc, n); len(out) > 0 {
			t.Fatalf("Create(%+v) = %v", n, out)
		}
	}
	c, err := model.Unpack(doc.Copy(), 0)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestCreate_AddressWaitsOnlyForLocalData(t *testing.T) {
	doc := documentWith(t, protected, device+volume)
	mustCreate(t, doc, shop, New{ID: "wiki", IP: "192.0.2.101", Health: "http://localhost:8080/", Volume: "data"})
	want := []string{"data", "shop", "wiki", "wiki-check", "wiki-ip"}
	if got := slices.Sorted(slices.Values(stateless.NeverReleasable(doc))); !slices.Equal(got, want) {
		t.Errorf("resources that wait for the fencing = %q, want %q", got, want)
	}
}

func TestCreate_AddressWaitsForOtherClones(t *testing.T) {
	const marked = `<primitive id="p" class="systemd" type="httpd"><meta_attributes id="m"><nvpair id="r" name="requires" value="fencing"/></meta_attributes></primitive>`
	for _, member := range []string{volume, marked} {
		doc := documentWith(t, protected, device+`<clone id="c">`+member+`</clone>`)
		mustCreate(t, doc, shop)
		doc.Section("constraints").AddChild(cib.NewElement("rsc_colocation", "id", "k", "rsc", "shop-ip", "with-rsc", "c", "score", "INFINITY"))
		if got := stateless.NeverReleasable(doc); !slices.Contains(got, "shop-ip") {
			t.Errorf("with a clone of %s, only %q wait for the fencing, want the address too", member, got)
		}
	}
}

func TestChecksOf_SharedWebServerHasTheChecksOfAllApplications(t *testing.T) {
	c := mustCreate(t, documentWith(t, protected, device+volume), shop,
		New{ID: "blog", Web: "nginx.service", IP: "192.0.2.101", Health: "http://[::1]/"},
		New{ID: "wiki", Web: "nginx", IP: "192.0.2.102", Health: "http://localhost/", Volume: "data"},
		New{ID: "queue", IP: "192.0.2.103", Health: "http://localhost:81/"})
	got := map[string][]string{}
	for _, r := range c.All {
		if checks := ChecksOf(c, r); r.Kind == model.Primitive && checks != nil {
			got[r.ConfiguredID()] = checks
		}
	}
	const want = "map[blog:[blog-check] queue:[queue-check] shop:[shop-check] shop-web:[shop-check blog-check wiki-check] wiki:[wiki-check]]"
	if fmt.Sprint(got) != want {
		t.Errorf("checks = %v, want %s", got, want)
	}
}

func TestCreate_Refusals(t *testing.T) {
	const address = `<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="a">
<nvpair id="b" name="ip" value="192.0.2.100"/></instance_attributes></primitive>`
	for _, tc := range []struct {
		change          func(*New)
		resources, want string
	}{
		{func(n *New) { n.IP = "" }, "", "ip must be an IP address"},
		{func(n *New) { n.Health = "127.0.0.1/health" }, "", "health must be a URL"},
		{func(n *New) { n.Health = "http://192.0.2.100/" }, "", "would not test its own application"},
		{func(n *New) { n.Unit = "report.timer" }, "", "is a timer"},
		{func(n *New) { n.Unit = "nginx.service" }, "", "the same unit"},
		{func(*New) {}, address + `<primitive id="www" class="ocf" provider="heartbeat" type="nginx"/>`, "'pcs resource delete vip www'"},
		{func(*New) {}, `<primitive id="old" class="service" type="shop.service"/>`, "'pcs resource delete old'"},
		{func(*New) {}, `<primitive id="shop-ip" class="ocf" provider="heartbeat" type="Dummy"/>`, "'shop-ip' already exists"},
		{func(n *New) { n.Volume = "data" }, "", "is not a resource"},
		{func(n *New) { n.Volume = "data" }, `<clone id="c">` + volume + `</clone>`, "runs on several nodes"},
		{func(n *New) { n.Volume = "data" }, volume, "has no fencing"},
	} {
		n := shop
		tc.change(&n)
		if out := create(documentWith(t, "", tc.resources), n); !out.Failed() || !strings.Contains(out[0].Text, tc.want) {
			t.Errorf("Create(%+v) = %v, want an error with %q", n, out, tc.want)
		}
	}
}
