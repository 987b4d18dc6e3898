package decisions_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/simulate"
	"gpcs/internal/fence"
	"gpcs/internal/history/downtime"
	"gpcs/internal/status/decisions"
)

const (
	secondNode = `<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/>`
	ipAndWeb   = `<group id="g"><primitive id="ip" class="ocf" provider="heartbeat" type="Dummy">
<instance_attributes id="a"><nvpair id="a1" name="fake" value="wrong"/></instance_attributes></primitive>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></group>`
	bmc = `<primitive id="bmc" class="stonith" type="fence_ipmilan">
<instance_attributes id="b"><nvpair id="b1" name="pcmk_host_list" value="n1"/></instance_attributes></primitive>`
)

// replaced returns a copy of doc in whose XML the first occurrence of old is replaced.
func replaced(t *testing.T, doc *cib.Document, old, with string) *cib.Document {
	t.Helper()
	text := string(doc.Bytes())
	next, err := cib.Parse([]byte(strings.Replace(text, old, with, 1)))
	if err != nil || !strings.Contains(text, old) {
		t.Fatalf("replace %q: not found, or %v", old, err)
	}
	return next
}

// failedToStart returns a cluster in which ip has failed to start on its only node.
func failedToStart(t *testing.T) *cib.Document {
	doc := twoNodeCIB(t, ipAndWeb, "")
	agent := func(string) (simulate.Agent, bool) {
		return simulate.Agent{Class: "ocf", Provider: "heartbeat", Type: "Dummy"}, true
	}
	if _, errs := simulate.Inject(doc, []simulate.Event{{Kind: "op-inject", Value: "ip_start_0@n1=1"}}, agent, now.Unix()); errs != nil {
		t.Fatal(errs)
	}
	// An injected result has neither the fail count of a real failed start nor the digest of the parameters.
	digest := cib.Value(settled(t, twoNodeCIB(t, ipAndWeb, "")).Root().FindElement("//lrm_rsc_op[@id='ip_last_0']"), "op-digest")
	doc.Root().FindElement("//nvpair[@name='fail-count-ip#start_0']").CreateAttr("value", "INFINITY")
	failure := doc.Root().FindElement("//lrm_resource[@id='ip']/lrm_rsc_op")
	failure.CreateAttr("id", "ip_last_failure_0")
	failure.CreateAttr("op-digest", digest)
	return settled(t, doc)
}

func TestChange_ClearsFailuresAsTheClusterDoes(t *testing.T) {
	before := failedToStart(t)
	refreshed := func(r controller.Refresh) *cib.Document {
		doc := before.Copy()
		if err := decisions.Refresh(doc, now, r); err != nil {
			t.Fatal(err)
		}
		return doc
	}
	ofMember := before.Copy()
	decisions.Cleanup("web", "", false)(ofMember, now)
	repaired := []string{"The failures of ip on n1 would be cleared.", "ip would start on n1.", "web would start on n1."}
	for name, c := range map[string]struct {
		after *cib.Document
		want  []string
	}{
		"corrected parameter":          {replaced(t, before, `value="wrong"`, `value="right"`), repaired},
		"unrelated change":             {replaced(t, before, `id="web"`, `id="web" description="site"`), nil},
		"cleanup of another member":    {ofMember, repaired},
		"cleanup of the operation":     {refreshed(controller.Refresh{Operation: "start", Failed: true}), repaired},
		"cleanup of another operation": {refreshed(controller.Refresh{Operation: "promote", Failed: true}), nil},
	} {
		if o, err := decisions.Change(before, c.after, now); err != nil || !slices.Equal(o.Changes, c.want) {
			t.Errorf("%s: Change() = %+v, %v; want the changes %q", name, o, err, c.want)
		}
	}
}

func TestChange_NewAgentRestartsOnce(t *testing.T) {
	before := settled(t, twoNodeCIB(t, `<primitive id="ip" class="ocf" provider="heartbeat" type="Dummy"/>`, ""))
	o, err := decisions.Change(before, replaced(t, before, `provider="heartbeat"`, `provider="pacemaker"`), now)
	if want := []string{"stop ip on n1", "start ip on n1"}; err != nil || o.Endless || !slices.Equal(o.Steps, want) {
		t.Errorf("Change() = %+v, %v; want the steps %q", o, err, want)
	}
}

// fencedCluster returns a cluster with fencing in which n1 runs ip and web. Only n1 can be fenced.
func fencedCluster(t *testing.T) *cib.Document {
	return settled(t, replaced(t, twoNodeCIB(t, ipAndWeb+bmc, secondNode), `value="false"`, `value="true"`))
}

func TestForecaster_FailedFencingBlocksRecovery(t *testing.T) {
	doc := fencedCluster(t)
	tested := func(failure string) []fence.DeviceTests {
		return fence.TestsByDevice(doc, []string{"n1", "n2"}, []fence.Test{{Device: "bmc", Node: "n2", Error: failure}}, now.Unix())
	}
	for _, c := range []struct {
		doc      *cib.Document
		tests    []fence.DeviceTests
		want     string
		recovers bool
	}{
		{doc, tested(""), "Fencing of n1 can succeed: bmc passed the last test.", true},
		{doc, tested("no route"), "Fencing of n1 would fail: the last test of bmc on n2 failed (no route).", false},
		{replaced(t, doc, `value="n1"`, `value="n1,n3"`), tested("no route"), "Fencing of n1 is configured, but no test result of bmc is known.", true},
		{replaced(t, doc, `value="n1"`, `value="n3"`), nil, "Fencing of n1 would fail: it is not in the pcmk_host_list", false},
	} {
		after := c.doc.Copy()
		decisions.NodeLost("n1")(after, now)
		forecaster := decisions.Forecaster{Now: now, Fencing: &decisions.FencingFacts{Tests: c.tests, Tested: doc}}
		o, err := forecaster.Change(c.doc, after)
		if err != nil {
			t.Fatal(err)
		}
		stopped, err := forecaster.LeftStopped(c.doc, o.End)
		if err != nil || o.Endless || !strings.Contains(strings.Join(o.Changes, "\n"), c.want) ||
			slices.Contains(o.Steps, "start web on n2") != c.recovers || (len(stopped) == 0) != c.recovers {
			t.Errorf("Change() = %+v, stopped = %q, %v; want %q and recovery=%t", o, stopped, err, c.want, c.recovers)
		}
	}
}

// releasingCluster is like fencedCluster, but n1 gives up its resources at the end of its lease.
func releasingCluster(t *testing.T) *cib.Document {
	doc := replaced(t, fencedCluster(t), `<nvpair id="o1"`, `<nvpair id="t" name="takeover" value="lease"/><nvpair id="o1"`)
	return replaced(t, doc, `<node_state id="1"`, `<node_state watchdog="15000" releases="ip web" id="1"`)
}

func TestChange_NamesResourcesThatSkipFencing(t *testing.T) {
	before := releasingCluster(t)
	after := before.Copy()
	decisions.NodeLost("n1")(after, now)
	const want = "ip and web would not wait for that, but only for the end of the lease of n1."
	if o, err := decisions.Change(before, after, now); err != nil || !slices.Contains(o.Changes, want) {
		t.Errorf("Change() = %+v, %v, want %q", o, err, want)
	}
}

func TestChange_ExpectsComparableOutages(t *testing.T) {
	fenced, unfenced := fencedCluster(t), settled(t, twoNodeCIB(t, ipAndWeb, secondNode))
	for kind, c := range map[downtime.Kind]struct {
		before *cib.Document
		event  decisions.Event
	}{
		downtime.PlannedMove:      {unfenced, decisions.NodesStop([]string{"n1"})},
		downtime.FencedNodeLoss:   {fenced, decisions.NodeLost("n1")},
		downtime.ReleasedNodeLoss: {releasingCluster(t), decisions.NodeLost("n1")},
		downtime.UnfencedNodeLoss: {unfenced, decisions.NodeLost("n1")},
	} {
		after := c.before.Copy()
		c.event(after, now)
		o, err := decisions.Change(c.before, after, now)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(downtime.Expected{kind: {"ip": true, "web": true}}, o.Outages); diff != "" {
			t.Errorf("outages (-want +got):\n%s", diff)
		}
	}
}

// Allocations stand in for time, because they do not depend on the machine.
func TestLeftStopped_DoesNotRunSchedulerPerResource(t *testing.T) {
	allocations := func(groups int) float64 {
		var resources strings.Builder
		for i := range groups {
			fmt.Fprintf(&resources, `<group id="g%d"><primitive id="a%[1]d" class="lsb" type="a"/><primitive id="b%[1]d" class="lsb" type="b"/></group>`, i)
		}
		before := settled(t, twoNodeCIB(t, resources.String(), ""))
		after := before.Copy()
		decisions.NodesStop([]string{"n1"})(after, now)
		return testing.AllocsPerRun(1, func() {
			o, err := decisions.Change(before, after, now)
			if err != nil {
				t.Fatal(err)
			}
			if stopped, err := (decisions.Forecaster{Now: now}).LeftStopped(before, o.End); err != nil || len(stopped) != 2*groups {
				t.Fatalf("LeftStopped() returned %d resources, %v; want %d", len(stopped), err, 2*groups)
			}
		})
	}
	if small, large := allocations(10), allocations(100); large > 15*small {
		t.Errorf("10 groups need %.0f allocations and 100 groups need %.0f, want linear growth", small, large)
	}
}

// orderedCluster returns a cluster in which vip, a and b start in this order, and the group g starts after b.
func orderedCluster(t *testing.T) *cib.Document {
	var resources, constraints string
	for _, id := range []string{"vip", "a", "b"} {
		resources += `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="Dummy"/>`
	}
	for _, o := range [][2]string{{"vip", "a"}, {"a", "b"}, {"b", "g"}} {
		constraints += fmt.Sprintf(`<rsc_order id="%s-%s" first="%[1]s" then="%[2]s"/>`, o[0], o[1])
	}
	for _, id := range []string{"vip", "a", "b", "g"} {
		constraints += fmt.Sprintf(`<rsc_location id="l-%s" rsc="%[1]s" node="n1" score="50"/>`, id)
	}
	return settled(t, replaced(t, twoNodeCIB(t, resources+ipAndWeb, secondNode), `<constraints/>`, `<constraints>`+constraints+`</constraints>`))
}

func TestChange_NamesOrderingAsReason(t *testing.T) {
	before := orderedCluster(t)
	for name, c := range map[string]struct {
		constraint string
		want       []string
	}{
		"move": {`<rsc_location id="x" rsc="vip" node="n2" score="INFINITY"/>`, []string{
			"a would be restarted on n1, because constraint 'vip-a' orders it after vip, which moves.",
			"b would be restarted on n1, because constraint 'a-b' orders it after a, which restarts.",
			"ip would be restarted on n1, because constraint 'b-g' orders it after b, which restarts.",
			"web would be restarted on n1, because group 'g' orders it after ip, which restarts."}},
		"ban": {banVIP, []string{"a would stop on n1, because constraint 'vip-a' orders it after vip, which stops."}},
	} {
		o, err := decisions.Change(before, replaced(t, before, `</constraints>`, c.constraint+`</constraints>`), now)
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			if !slices.Contains(o.Changes, want) {
				t.Errorf("%s: changes = %q, want %q", name, o.Changes, want)
			}
		}
	}
}

const banVIP = `<rsc_location id="x1" rsc="vip" node="n1" score="-INFINITY"/><rsc_location id="x2" rsc="vip" node="n2" score="-INFINITY"/>`

func TestChange_OmitsResourcesThatWereAlreadyBlocked(t *testing.T) {
	before := settled(t, replaced(t, orderedCluster(t), `</constraints>`, banVIP+`</constraints>`))
	after := replaced(t, before, `</resources>`, `<primitive id="new" class="ocf" provider="heartbeat" type="Dummy"/></resources>`)
	o, err := decisions.Change(before, after, now)
	if err != nil || len(o.Changes) != 1 || !strings.HasPrefix(o.Changes[0], "new would start") {
		t.Errorf("Change() = %+v, %v; want only the start of new", o, err)
	}
}
