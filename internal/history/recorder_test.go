package history

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

const twoResources = `<configuration><crm_config/><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>
<resources><primitive id="web" class="ocf" provider="heartbeat" type="nginx"><operations>
<op id="web-monitor-interval-10s" interval="10s" name="monitor" timeout="20s"/></operations></primitive>
<primitive id="fence-bmc1" class="stonith" type="fence_ipmilan"><instance_attributes id="fence-bmc1-instance_attributes">
<nvpair id="fence-bmc1-passwd" name="passwd" value="hidden&amp;sesame"/></instance_attributes></primitive></resources><constraints/></configuration>`

func modify(xml string) cib.Op { return cib.Op{Kind: cib.Modify, XML: xml} }

func lines(list []Record) string {
	var b strings.Builder
	for _, r := range list {
		b.Write(r.Line())
	}
	return b.String()
}

func TestRecorder_GoldenRecords(t *testing.T) {
	p := newFakeCluster(t, twoResources)
	p.at("08:00:00").members(0, 1, 2, 3)
	p.decide("", nil, "Start web  node1")
	p.result(1, "web", "monitor", 0, 5, 7) // a probe that found nothing
	p.at("08:00:01").result(1, "web", "start", 0, 800, 0)
	p.result(1, "web", "monitor", 10000, 20, 0)
	p.at("08:10:00").edit("hacluster", "pcs resource update web op monitor timeout=40s", "slow since the upgrade",
		modify(`<resources><primitive id="web"><operations><op id="web-monitor-interval-10s" timeout="40s"/></operations></primitive></resources>`))
	p.at("08:20:00").edit("root", "pcs resource create db", "",
		modify(`<resources><primitive id="db" class="ocf" provider="heartbeat" type="pgsql"/></resources>`))
	p.at("08:30:00").edit("root", "pcs resource delete db", "", cib.Op{Kind: cib.Delete, Path: "//primitive[@id='db']"})
	p.at("08:40:11").result(1, "web", "monitor", 10000, 20, 7)
	p.at("08:41:00").members(1000, 2, 3)
	p.at("08:41:02").fenced(fence.Record{ID: "9e29", Target: "node1", Action: "reboot", State: fence.Success, Delegate: "node2", Device: "fence-bmc1"})
	golden(t, "records.jsonl", lines(p.list))
	var again []Record
	for line := range strings.Lines(lines(p.list)) {
		var r Record
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		again = append(again, r)
	}
	if lines(again) != lines(p.list) {
		t.Error("records differ after encoding and decoding")
	}
}

// The embedded structs of a Record share one JSON object. encoding/json would silently drop a duplicated field name.
func TestRecord_JSONNamesAreUnique(t *testing.T) {
	seen := map[string]bool{}
	var walk func(reflect.Type)
	walk = func(s reflect.Type) {
		for f := range s.Fields() {
			name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			switch {
			case f.Anonymous:
				walk(f.Type.Elem())
			case name == "" || seen[name]:
				t.Errorf("%s.%s: JSON name %q is empty or not unique", s.Name(), f.Name, name)
			}
			seen[name] = true
		}
	}
	walk(reflect.TypeFor[Record]())
}

func TestRecorder_MasksSecrets(t *testing.T) {
	p := newFakeCluster(t, twoResources)
	p.members(0, 1, 2)
	device := func(id, value string) cib.Op {
		return modify(`<resources><primitive id="` + id + `" class="stonith" type="fence_x"><instance_attributes id="` + id +
			`-a"><nvpair id="` + id + `-p" name="password" value="` + value + `"/><nvpair id="` + id + `-o" name="options" value="--key=` + value +
			` -v"/></instance_attributes></primitive></resources>`)
	}
	p.edit("root", "pcs stonith create f fence_x password=swordfish1", "", device("f", "swordfish1"))
	p.edit("root", "cibadmin --modify --xml-text <nvpair value='swordfish2'/>", "old one was swordfish1", device("f", "swordfish2"))
	p.edit("root", "pcs stonith delete f", "hidden&sesame is the other", cib.Op{Kind: cib.Delete, Path: "//primitive[@id='f']"})
	p.list = append(p.list, p.rec.Command("1", "", Attribution{Command: "pcs host auth node1 -u hacluster -p x --token=swordfish3", User: "root"}))
	got := lines(p.list)
	for _, secret := range []string{"swordfish", "sesame"} {
		if strings.Contains(got, secret) {
			t.Errorf("secret %s appears in the records:\n%s", secret, got)
		}
	}
	if !strings.Contains(got, `"was":"******","is":"******"`) {
		t.Errorf("the records do not show that a password was changed:\n%s", got)
	}
}
