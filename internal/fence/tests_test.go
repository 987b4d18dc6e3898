package fence

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
)

func cibWithDevice(t *testing.T) *cib.Document {
	return mustApply(t, cib.New("pacemaker-3.9", "3.16.1"), []cib.Op{
		{Kind: cib.Modify, XML: `<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/><node id="3" uname="n3"/></nodes>`},
		{Kind: cib.Modify, XML: `<resources><primitive id="d" class="stonith" type="fence_x"><instance_attributes id="a">` +
			`<nvpair id="a1" name="pcmk_host_list" value="n1"/><nvpair id="a2" name="passwd" value="geheim"/></instance_attributes>` +
			`<operations><op id="o" name="monitor" interval="2m"/><op id="o2" name="monitor" interval="60s"/>` +
			`<op id="o3" name="monitor" interval="5s" enabled="false"/></operations></primitive></resources>`},
		{Kind: cib.Modify, XML: `<constraints><rsc_location id="l" rsc="d" node="n3" score="-INFINITY"/></constraints>`},
	})
}

func TestDeviceTests_DetectUnusableDevices(t *testing.T) {
	doc := cibWithDevice(t)
	device := DevicesOf(doc, 0).On("")[0]
	good, bad := "", "no route"
	for _, c := range []struct {
		name        string
		online      string
		n1, n2      *string
		nowhere     bool
		onlyTargets []string
	}{
		{"all good", "n1 n2 n3", &good, &good, false, nil},
		{"the target does not reach it", "n1 n2 n3", &bad, &good, false, nil},
		{"only the target reaches it", "n1 n2 n3", &good, &bad, false, []string{"n1"}},
		{"no member reaches it", "n1 n2 n3", &bad, &bad, true, nil},
		{"not all have tested it", "n1 n2 n3", nil, &bad, false, nil},
		{"the only other eligible member is offline", "n1 n3", &good, &bad, false, nil},
		{"the target is offline, the other fails", "n2 n3", &good, &bad, true, nil},
		{"no member has tested it", "n1 n2 n3", nil, nil, false, nil},
	} {
		var tests []Test
		for node, failure := range map[string]*string{"n1": c.n1, "n2": c.n2} {
			if failure != nil {
				tests = append(tests, Test{Device: "d", Node: node, Config: ConfigOf(device), TriedMS: 9, Error: *failure})
			}
		}
		row := TestsByDevice(doc, strings.Fields(c.online), tests, 0)[0]
		if row.WorksNowhere() != c.nowhere || !slices.Equal(row.OnlyTargets(), c.onlyTargets) {
			t.Errorf("%s: WorksNowhere() = %t and OnlyTargets() = %v, want %t and %v", c.name, row.WorksNowhere(), row.OnlyTargets(), c.nowhere, c.onlyTargets)
		}
	}
	old := []Test{{Device: "d", Node: "n1", Config: "another", Error: bad}, {Device: "d", Node: "n2", Config: "another", Error: bad}}
	if row := TestsByDevice(doc, []string{"n1", "n2"}, old, 0)[0]; row.Tested() || row.WorksNowhere() {
		t.Error("tests of an earlier device configuration were not ignored")
	}
}

func TestTestsByDevice_ListsRemoteTargets(t *testing.T) {
	doc := mustApply(t, cibWithDevice(t), []cib.Op{
		{Kind: cib.Modify, XML: `<resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/>` +
			`<primitive id="other" class="ocf" provider="pacemaker" type="remote"/></resources>`},
	})
	cib.ByID(doc, "a1").CreateAttr("value", "n1 far")
	got := TestsByDevice(doc, nil, nil, 0)[0]
	if want := []string{"n1", "far"}; !slices.Equal(got.Targets, want) || len(got.Nodes) != 3 {
		t.Errorf("Targets = %q with tests on %d nodes, want %q and 3 nodes", got.Targets, len(got.Nodes), want)
	}
}

func TestDevice_HideMasksSecrets(t *testing.T) {
	d := Device{Params: map[string]string{"passwd": "geheim", "login": "admin", "password_script": "/bin/pw", "snmp_priv_passwd": "auch"}}
	if got := d.Hide("ipmitool -U admin -P geheim -x auch /bin/pw"); got != "ipmitool -U admin -P ****** -x ****** /bin/pw" {
		t.Errorf("Hide() = %q, want only the two passwords masked", got)
	}
}

func TestPlan_PrefersMembersWithSuccessfulTest(t *testing.T) {
	doc := cibWithDevice(t)
	config := ConfigOf(DevicesOf(doc, 0).On("")[0])
	doc = mustApply(t, doc, []cib.Op{{Kind: cib.Delete, Path: "/cib/configuration/constraints/rsc_location[@id='l']"}})
	p := NewPlan(doc, Request{Target: "n1", Action: Off, Members: []Member{{2, "n2"}, {3, "n3"}},
		Tests: []Test{{Device: "d", Node: "n2", Config: config, Error: "no route"}, {Device: "d", Node: "n3", Config: config}}})
	if m, ok := p.executor(DevicesOf(doc, 0).On("")[0]); !ok || m.Name != "n3" {
		t.Errorf("executor = %v, want n3", m)
	}
	p.recordFailure("n3", Reply{})
	if m, ok := p.executor(DevicesOf(doc, 0).On("")[0]); !ok || m.Name != "n2" {
		t.Errorf("executor = %v, want n2 as a last resort despite its failed test", m)
	}
}

// A plan that completes another DC's reboot only powers the target on, with all devices of the level.
func TestPlan_CompletesInterruptedReboot(t *testing.T) {
	doc := cibWithDevice(t)
	now := time.Unix(1000, 0)
	p := NewPlan(doc, Request{Target: "n1", Action: Reboot, TimeoutMS: 60000, SwitchOn: []string{"d", "gone"}, Members: []Member{{1, "n1"}, {2, "n2"}}})
	run := p.Begin(now)[0].(Run)
	if run.Action != On || run.Node.Name != "n2" || run.DelayMS != 0 {
		t.Fatalf("job = %+v, want on by n2 without a delay", run)
	}
	if e := p.HandleReply(now, run.Seq, Reply{Stale: true})[0].(Ended); !e.OK || !e.Unfinished {
		t.Errorf("result after a stale reply = %+v, want OK and Unfinished", e)
	}
	p = NewPlan(doc, Request{Target: "n1", Action: Reboot, SwitchOn: []string{"gone"}, Members: []Member{{2, "n2"}}})
	if e := p.Begin(now)[0].(Ended); !e.OK || e.Unfinished {
		t.Errorf("result for a deleted device = %+v, want OK and not Unfinished", e)
	}
}
