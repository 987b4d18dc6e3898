package status

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"gpcs/internal/cib"
	"gpcs/internal/status/finding"
)

// With a quorum device, the table has a row for the device's votes, and each member's row shows the device's state.
func TestQuorumText_WithDevice(t *testing.T) {
	votes := Votes{Now: testNow, NodeID: 1, Total: 3, Members: []Voter{{2, "beta", 1, false}, {1, "alpha", 1, false}}, Device: &DeviceVotes{Votes: 1, Cast: true}}
	for _, c := range []struct {
		cast bool
		want string
	}{{true, `
Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1    A,V,NMW alpha (local)
         2          1    A,V,NMW beta
         0          1            Qdevice
`}, {false, `
Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1   A,NV,NMW alpha (local)
         2          1   A,NV,NMW beta
         0          0            Qdevice (votes 1)
`}} {
		votes.Device.Cast = c.cast
		if diff := cmp.Diff(c.want, MembershipText(votes)); diff != "" {
			t.Error(diff)
		}
		if text := QuorumText(votes); !strings.HasSuffix(text, c.want) {
			t.Errorf("QuorumText does not end with the membership table:\n%s", text)
		}
	}
}

func TestQuorumText_ShowsTheDeviceVoteOfEachMember(t *testing.T) {
	text := QuorumText(Votes{Members: []Voter{{1, "alpha", 1, false}, {2, "beta", 1, true}}, Device: &DeviceVotes{1, true}})
	if !strings.Contains(text, "A,V,NMW alpha") || !strings.Contains(text, "A,NV,NMW beta") {
		t.Errorf("QuorumText() =\n%s\nwant a vote for alpha only", text)
	}
}

func TestQuorumText(t *testing.T) {
	votes := Votes{
		Now: testNow, NodeID: 1, RingID: "1.e", Quorate: true, Expected: 2, HighestExpected: 2, Total: 2, Needed: 1,
		Flags:   []string{"2Node", "Quorate", "WaitForAll"},
		Members: []Voter{{2, "beta", 1, false}, {1, "alpha", 1, false}},
	}
	want := `Quorum information
------------------
Date:             Tue Nov 14 22:20:00 2023
Quorum provider:  corosync_votequorum
Nodes:            2
Node ID:          1
Ring ID:          1.e
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   2
Highest expected: 2
Total votes:      2
Quorum:           1  
Flags:            2Node Quorate WaitForAll 

Membership information
----------------------
    Nodeid      Votes    Qdevice Name
         1          1         NR alpha (local)
         2          1         NR beta
`
	if diff := cmp.Diff(want, QuorumText(votes)); diff != "" {
		t.Error(diff)
	}
	want = `
Membership information
----------------------
    Nodeid      Votes Name
         1          1 alpha (local)
         2          1 beta
`
	if diff := cmp.Diff(want, MembershipText(votes)); diff != "" {
		t.Error(diff)
	}
	votes.Quorate = false
	if text := QuorumText(votes); !strings.Contains(text, "\nQuorum:           1 Activity blocked\n") {
		t.Errorf("QuorumText does not show the loss of quorum:\n%s", text)
	}
}

func TestFailcountsText(t *testing.T) {
	doc := parse(t, `<cib><configuration><nodes><node id="1" uname="alpha"/></nodes></configuration><status>
	  <node_state id="1"><transient_attributes id="1"><instance_attributes id="s1">
	    <nvpair id="a" name="fail-count-web#monitor_10000" value="2"/>
	    <nvpair id="b" name="last-failure-web#monitor_10000" value="1700000000"/>
	    <nvpair id="c" name="fail-count-web#start_0" value="3"/>
	    <nvpair id="d" name="fail-count-db#start_0" value="INFINITY"/>
	    <nvpair id="e" name="fail-count-db#stop_0" value="1"/>
	  </instance_attributes></transient_attributes></node_state></status></cib>`)
	list := ReadFailcounts(doc)
	for _, c := range []struct {
		filter FailcountFilter
		full   bool
		want   string
	}{
		{FailcountFilter{}, false, "Failcounts for resource 'db'\n  alpha: INFINITY\nFailcounts for resource 'web'\n  alpha: 5\n"},
		{FailcountFilter{Resource: "web"}, true,
			"Failcounts for resource 'web'\n  alpha:\n    monitor 10000ms: 2\n    start 0ms: 3\n"},
		{FailcountFilter{Resource: "web", Operation: "monitor", Interval: "10"}, false,
			"Failcounts for operation 'monitor' with interval '10' of resource 'web'\n  alpha: 2\n"},
		{FailcountFilter{Operation: "start"}, false, "Failcounts for operation 'start' of resource 'db'\n  alpha: INFINITY\n" +
			"Failcounts for operation 'start' of resource 'web'\n  alpha: 3\n"},
		{FailcountFilter{Resource: "web", Node: "beta"}, false, "No failcounts for resource 'web' on node 'beta'\n"},
		{FailcountFilter{Resource: "none"}, true, "No failcounts for resource 'none'\n"},
	} {
		if got := FailcountsText(list, c.filter, c.full); got != c.want {
			t.Errorf("%+v: got\n%swant\n%s", c.filter, got, c.want)
		}
	}
	if len(list) != 4 || list[0].Last != 1700000000 {
		t.Errorf("ReadFailcounts = %+v, want 4 entries, the first with its last-failure time", list)
	}
}

func TestWarnings(t *testing.T) {
	bare := parse(t, `<cib><configuration/></cib>`)
	if got := Warnings(bare, true, false); len(got) != 1 ||
		got[0].Cause != finding.CauseNoFenceDevice || got[0].Warning() != "No stonith devices and stonith-enabled is not false" {
		t.Errorf("without fence devices: Warnings = %+v, want pcs's warning", got)
	}
	byTemplate := parse(t, `<cib><configuration><resources><template id="t" class="stonith" type="fence_x"/><primitive `+
		`id="f" template="t"/></resources></configuration></cib>`)
	for _, silent := range [][]finding.Finding{Warnings(bare, false, false), Warnings(bare, true, true), Warnings(byTemplate, true, false)} {
		if len(silent) != 0 {
			t.Errorf("Warnings = %+v, want none", silent)
		}
	}
	locks := parse(t, `<cib><configuration><resources><clone id="c"><primitive id="dlm" class="ocf" provider="pacemaker" `+
		`type="controld"/></clone></resources></configuration></cib>`)
	if got := Warnings(locks, false, false); len(got) != 1 ||
		!strings.HasPrefix(got[0].Text, "Fencing is disabled, but the lock manager 'dlm' requires it: ") ||
		len(Warnings(locks, true, true)) != 0 {
		t.Errorf("lock manager without fencing: Warnings = %+v, want one warning, and none with fencing", got)
	}
	doc := parse(t, `<cib><configuration><resources>
	  <primitive id="f1" class="stonith" type="fence_x"><instance_attributes id="i">
	    <nvpair id="n1" name="action" value="off"/><nvpair id="n2" name="method" value="cycle"/></instance_attributes></primitive>
	  <primitive id="sbd" class="stonith" type="fence_sbd"><instance_attributes id="j">
	    <nvpair id="n3" name="method" value="cycle"/></instance_attributes></primitive>
	  </resources><constraints><rsc_location id="cli-prefer-web" rsc="web" node="alpha" score="INFINITY"/></constraints></configuration></cib>`)
	want := []string{
		"Following stonith devices have the 'action' option set, it is recommended to set 'pcmk_off_action', 'pcmk_reboot_action' instead: 'f1'",
		"Following stonith devices have the 'method' option set to 'cycle' which is potentially dangerous, please consider using 'onoff': 'f1'",
		"Following resources have been moved and their move constraints are still in place: 'web'\n" +
			"Run 'pcs constraint location' or 'pcs resource clear <resource id>' to view or remove the constraints, respectively",
	}
	if diff := cmp.Diff(want, finding.Warnings(Warnings(doc, true, false))); diff != "" {
		t.Error(diff)
	}
}

func TestResource_StateQueries(t *testing.T) {
	view, _ := loadView(t, "many")
	for _, c := range []struct {
		id   string
		q    StateQuery
		want bool
	}{
		{"cache-clone", StateQuery{State: "started", Instances: "any"}, true},
		{"cache-clone", StateQuery{State: "started", Instances: "all"}, false},
		{"cache", StateQuery{State: "started", Node: "beta", Instances: "any"}, true},
		{"cache", StateQuery{State: "started", Node: "gamma", Instances: "any"}, false},
		{"db", StateQuery{State: "unpromoted", Instances: "any"}, true},
		{"db", StateQuery{State: "promoted", Instances: "all"}, false},
		{"shop", StateQuery{State: "failed", Members: "all"}, true},
		{"shop", StateQuery{State: "stopped", Members: "none"}, true},
		{"idle", StateQuery{State: "disabled"}, true},
		{"idle", StateQuery{State: "enabled"}, false},
	} {
		if got := view.Aggregate(c.id).Is(c.q); got != c.want {
			t.Errorf("%s: Is(%+v) = %v, want %v", c.id, c.q, got, c.want)
		}
	}
	if (StateQuery{State: "sleepy"}).IsValid() || view.Aggregate("nobody") != nil {
		t.Error("an unknown state or resource was accepted")
	}
	if got := view.Aggregate("cache").NodeNames(); !slices.Equal(got, []string{"alpha", "beta"}) {
		t.Errorf("cache runs on %v, want alpha and beta", got)
	}
	if got := view.Placements("db"); !slices.Equal(got, []Placement{{"beta", false}, {"alpha", true}}) {
		t.Errorf("db runs on %v, want beta, and alpha as promoted", got)
	}
	for id, want := range map[string]string{
		"db": "resource 'db' is promoted on node 'alpha'; unpromoted on node 'beta'", "cache-clone": "resource 'cache-clone' is running on nodes 'alpha', 'beta'",
		"cache": "resource 'cache' is running on nodes 'alpha', 'beta'", "nobody": "resource 'nobody' is not running on any node",
	} {
		if got := view.ByRole(id).Text(id); got != want {
			t.Errorf("Text(%q) = %q, want %q", id, got, want)
		}
	}
	if got := view.Aggregate("shop").MemberIDs(); !slices.Equal(got, []string{"cart", "till"}) {
		t.Errorf("members of shop = %v, want cart and till", got)
	}
}

// The node and resource filters limit the resource list as they do in "pcs resource status".
func TestResourceLines_Filters(t *testing.T) {
	view, _ := loadView(t, "many")
	all := func(*Resource) bool { return true }
	for _, c := range []struct {
		show Show
		want string
	}{
		{Show{Inactive: true, OnlyResource: []string{"idle"}}, "  * idle\t(ocf:heartbeat:Dummy):\t Stopped (disabled)\n"},
		{Show{OnlyResource: []string{"idle"}}, ""},
		{Show{OnlyResource: []string{"till"}}, "  * Resource Group: shop:\n    * till\t(ocf:heartbeat:Dummy):\t FAILED alpha\n"},
		{Show{OnlyResource: []string{"cache"}, OnlyNode: []string{"beta"}}, "  * Clone Set: cache-clone [cache]:\n    * Started: [ beta ]\n"},
		{Show{OnlyResource: []string{"cache:1"}}, "  * Clone Set: cache-clone [cache]:\n    * Started: [ beta ]\n"},
	} {
		if got := view.ResourceLines(c.show, all); got != c.want {
			t.Errorf("%+v: got\n%swant\n%s", c.show, got, c.want)
		}
	}
}

func TestHistoryOwners(t *testing.T) {
	view, _ := loadView(t, "many")
	ids := func(list []*Resource) (ids []string) {
		for _, r := range list {
			ids = append(ids, r.ID)
		}
		return ids
	}
	till := view.Resource("till")
	if got := ids(till.HistoryOwners(false)); !slices.Equal(got, []string{"cart", "till"}) {
		t.Errorf("HistoryOwners(false) of a group member = %v, want all members", got)
	}
	if got := ids(till.HistoryOwners(true)); !slices.Equal(got, []string{"till"}) {
		t.Errorf("HistoryOwners(true) of a group member = %v, want only that member", got)
	}
	if got := ids(view.Resource("cache-clone").HistoryOwners(false)); !slices.Equal(got, []string{"cache"}) {
		t.Errorf("HistoryOwners of a clone = %v, want its primitive once", got)
	}
	var known []string
	for _, n := range view.NodesWithHistory(view.Resource("picky")) {
		known = append(known, n.Name)
	}
	if !slices.Equal(known, []string{"alpha", "beta", "gamma"}) {
		t.Errorf("nodes with a history of picky = %v, want all three", known)
	}
	if !view.HasFailed(till, view.Nodes[0]) || view.HasFailed(till, view.Nodes[1]) {
		t.Error("want till to have failed only on alpha")
	}
}

// An offline node that holds a shutdown lock is included, because a refresh on that node releases the lock.
func TestNodesWithHistory_IncludesShutdownLockHolder(t *testing.T) {
	off, on := &Node{Name: "off"}, &Node{Name: "on", Kind: Member, Online: true}
	view := &View{Nodes: []*Node{off, on}}
	if got := view.NodesWithHistory(&Resource{ID: "db", LockedTo: off}); !slices.Equal(got, []*Node{off}) {
		t.Errorf("with a shutdown lock: nodes = %v, want the offline node", got)
	}
	if got := view.NodesWithHistory(&Resource{ID: "db"}); !slices.Equal(got, []*Node{on}) {
		t.Errorf("without a shutdown lock: nodes = %v, want the online node", got)
	}
}

func TestFormatDuration(t *testing.T) {
	for ms, want := range map[int64]string{
		20: "20ms", 1000: "1000ms", 1495: "1.495s", 10000: "10s", 90009: "1m30.009s", 120000: "2m", 3600000: "1h", 90061000: "1d1h1m1s",
	} {
		if got := formatDuration(ms); got != want {
			t.Errorf("formatDuration(%d) = %q, want %q", ms, got, want)
		}
	}
}

// Durations shorter than a day are formatted without any loss of precision.
func TestFormatDuration_IsLossless(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ms := rapid.Int64Range(1001, 86400000-1).Draw(t, "ms")
		d, err := time.ParseDuration(formatDuration(ms))
		if err != nil || d.Milliseconds() != ms {
			t.Fatalf("%d ms is formatted as %q, which parses as %v (%v)", ms, formatDuration(ms), d, err)
		}
	})
}

func TestKeyResource(t *testing.T) {
	for key, want := range map[string]string{
		"web_monitor_10000": "web", "my_web_start_0": "my_web", "vm_migrate_to_0": "vm", "vm_reload-agent_0": "vm", "odd": "",
	} {
		if got := keyResource(key); got != want {
			t.Errorf("keyResource(%q) = %q, want %q", key, got, want)
		}
	}
}

func parse(t *testing.T, text string) *cib.Document {
	t.Helper()
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}
