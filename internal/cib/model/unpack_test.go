package model_test

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// unpack returns the model of a two-node cluster without fencing. Node n1 has the given history and transient
// attributes.
func unpack(t *testing.T, resources, attributes, history string) *model.Cluster {
	t.Helper()
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="1" admin_epoch="0" have-quorum="1" dc-uuid="1">
<configuration><crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>%s</resources><constraints/></configuration>
<status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="s">%s</instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="a" class="ocf" provider="heartbeat" type="Dummy">%s</lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`, resources, attributes, history))
	if err != nil {
		t.Fatal(err)
	}
	c, err := model.Unpack(doc, 1700000000)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// entry returns the history entry of a completed operation whose expected exit status is 0.
func entry(task string, interval, call, rc int) string {
	return fmt.Sprintf(`<lrm_rsc_op id="a_%s_%d" operation_key="a_%[1]s_%[2]d" operation="%[1]s" interval="%[2]d" call-id="%d" rc-code="%d" op-status="0" `+
		`last-rc-change="1600000000" transition-key="3:4:0:u"/>`, task, interval, call, rc)
}

const dummy = `<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="a-m" name="monitor" ` +
	`interval="10s"/></operations></primitive>`

func TestUnpack_RunningResource(t *testing.T) {
	c := unpack(t, dummy, "", entry("start", 0, 2, 0)+entry("monitor", 10000, 3, 0))
	r := c.Resource("a")
	if r.Role != model.RoleStarted || len(r.RunningOn) != 1 || r.RunningOn[0].Name != "n1" || !r.Managed || r.Failed {
		t.Fatalf("role = %s on %v, managed = %t, failed = %t; want Started on n1, managed and not failed", r.Role, r.RunningOn, r.Managed, r.Failed)
	}
	if dc := c.DC(); dc == nil || dc.Name != "n1" {
		t.Errorf("DC() = %v, want n1", dc)
	}
	if len(c.FailedOps) != 0 {
		t.Errorf("FailedOps = %v, want none", c.FailedOps)
	}
}

func TestUnpack_FailedMonitor(t *testing.T) {
	c := unpack(t, dummy, `<nvpair id="f" name="fail-count-a#monitor_10000" value="2"/>`, entry("start", 0, 2, 0)+entry("monitor", 10000, 3, 7))
	r := c.Resource("a")
	if !r.Failed || r.Role != model.RoleStarted {
		t.Errorf("failed = %v, role = %s; want true, Started", r.Failed, r.Role)
	}
	if n, _ := c.FailCount(r, c.Node("n1")); n != 2 {
		t.Errorf("fail count %d, want 2", n)
	}
	if len(c.FailedOps) != 1 || c.FailedOps[0].Entry.Key != "a_monitor_10000" {
		t.Errorf("FailedOps = %v, want only a_monitor_10000", c.FailedOps)
	}
}

func TestUnpack_IgnoresEntryWithoutResult(t *testing.T) {
	monitor := strings.Replace(entry("monitor", 10000, 3, 0), ` rc-code="0"`, "", 1)
	if r := unpack(t, dummy, "", entry("start", 0, 2, 0)+monitor).Resource("a"); r.Failed || r.Role != model.RoleStarted {
		t.Errorf("failed = %v, role = %s; want false, Started", r.Failed, r.Role)
	}
}

// Only a valid result shows that a resource has stopped.
func TestUnpack_StopWithInvalidResultFailed(t *testing.T) {
	for _, rc := range []string{"", `rc-code="-1"`, `rc-code="256"`} {
		stop := strings.Replace(entry("stop", 0, 2, 0), `rc-code="0"`, rc, 1)
		if r := unpack(t, dummy, "", stop).Resource("a"); !r.Failed || len(r.RunningOn) != 1 {
			t.Errorf("%q: failed = %v on %d nodes; want true on 1", rc, r.Failed, len(r.RunningOn))
		}
	}
}

func TestUnpack_RemovedResource(t *testing.T) {
	r := unpack(t, "", "", entry("start", 0, 2, 0)).Resource("a")
	if r == nil || !r.Removed || len(r.RunningOn) != 1 {
		t.Fatalf("resource = %+v, want a removed resource that is active on one node", r)
	}
}

func TestUnpack_EntryWithoutTransitionKeyFailed(t *testing.T) {
	start := strings.Replace(entry("start", 0, 2, 0), ` transition-key="3:4:0:u"`, "", 1)
	if r := unpack(t, dummy, "", start).Resource("a"); !r.Failed || len(r.RunningOn) != 1 {
		t.Errorf("failed = %v on %d nodes; want true on 1", r.Failed, len(r.RunningOn))
	}
}

// The pending entry is older than the start by its transition, and newer than the monitor. The monitor is newer than
// the start by its call ID.
func TestOldestFirst_CyclicOrderEndsAsInPacemaker(t *testing.T) {
	start := strings.Replace(entry("start", 0, 2, 0), "3:4:0:u", "3:5:0:u", 1)
	c := unpack(t, dummy, "", start+entry("promote", 0, -1, 193)+entry("monitor", 10000, 3, 0))
	var tasks []string
	for _, h := range c.OldestFirst(cib.Histories(c.Node("n1").State)[0]) {
		tasks = append(tasks, h.Task)
	}
	if got, want := strings.Join(tasks, " "), "monitor promote start"; got != want {
		t.Errorf("order = %s, want %s", got, want)
	}
}

// The elements in the status of a shared CIB have no parent.
func TestUnpack_MatchesRenumberedNodeInSharedCIB(t *testing.T) {
	doc, err := cib.Parse([]byte(`<cib><configuration><nodes><node id="2" uname="n"/></nodes></configuration>` +
		`<status><node_state id="12" uname="n" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	doc.Share()
	if c, err := model.Unpack(doc, 0); err != nil || !c.Node("n").Online {
		t.Errorf("Unpack() = %v, want the node online", err)
	}
}
