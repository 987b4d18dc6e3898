package command

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/engine/sched"
	"gpcs/internal/engine/simulate"
)

// simulatedCluster is an Env with two nodes. It runs the scheduler's actions on its CIB while an operation waits.
type simulatedCluster struct {
	Env
	doc     *cib.Document
	failing []simulate.Spec
	denied  bool // CheckEdit fails
	writes  int
	output  strings.Builder
}

func dummy(id string, meta ...string) string {
	return fmt.Sprintf(`<primitive id="%s" class="ocf" provider="heartbeat" type="Dummy">%s</primitive>`, id, metaXML(id, meta...))
}

func metaXML(id string, pairs ...string) string {
	text := `<meta_attributes id="` + id + `-meta">`
	for _, pair := range pairs {
		name, value, _ := strings.Cut(pair, "=")
		text += fmt.Sprintf(`<nvpair id="%s-%s" name="%[2]s" value="%s"/>`, id, name, value)
	}
	return text + `</meta_attributes>`
}

func location(id, node, score string) string {
	return fmt.Sprintf(`<rsc_location id="%s-%s" rsc="%[1]s" node="%[2]s" score="%s"/>`, id, node, score)
}

func newSimulatedCluster(t *testing.T, resources, constraints string) *simulatedCluster {
	t.Helper()
	const state = `<node_state id="%d" uname="n%[1]d" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="%[1]d"><instance_attributes id="s%[1]d"><nvpair id="s%[1]d-db" name="master-db" value="%[1]d"/>
</instance_attributes></transient_attributes></node_state>`
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" have-quorum="1" dc-uuid="1"><configuration><crm_config>
<cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>` + resources + `</resources><constraints>` + constraints +
		`</constraints></configuration><status>` + fmt.Sprintf(state, 1) + fmt.Sprintf(state, 2) + `</status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	c := &simulatedCluster{doc: doc}
	if _, err := c.WaitIdle(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *simulatedCluster) Clock() time.Time      { return time.Unix(1_790_000_000, 0) }
func (c *simulatedCluster) Offline() bool         { return false }
func (c *simulatedCluster) DryRun() bool          { return false }
func (c *simulatedCluster) DryRunOnFile() bool    { return false }
func (c *simulatedCluster) ChangeSummary() string { return fmt.Sprintf("%d writes.", c.writes) }

func (c *simulatedCluster) ReadCIB(context.Context) (*cib.Document, error) { return c.doc.Copy(), nil }

func (c *simulatedCluster) LocalState(context.Context) (api.State, error) {
	return api.State{}, nil
}

func (c *simulatedCluster) Report(reports ...report.Report) {
	for _, r := range reports {
		fmt.Fprintln(&c.output, r.String())
	}
}

func (c *simulatedCluster) Conclude(reports report.List) error {
	c.Report(reports...)
	if reports.Failed() {
		return errors.New("errors have occurred")
	}
	return nil
}

func (c *simulatedCluster) CheckEdit(context.Context, Edit) error {
	if c.denied {
		return cibacl.ErrDenied
	}
	return nil
}

func (c *simulatedCluster) EditCIB(_ context.Context, edit Edit) error {
	doc := c.doc.Copy()
	if err := c.Conclude(edit(doc)); err != nil {
		return err
	}
	c.doc = doc
	c.writes++
	return nil
}

func (c *simulatedCluster) Temporarily(ctx context.Context, set, unset Edit, during func()) error {
	if err := c.EditCIB(ctx, set); err != nil {
		return err
	}
	during()
	return c.EditCIB(ctx, unset)
}

func (c *simulatedCluster) WaitIdle(context.Context, time.Duration) (bool, error) {
	for range 10 {
		r, err := sched.Schedule(c.doc, sched.Options{Now: c.Clock().Unix()})
		if err != nil {
			return false, err
		}
		simulate.RunFailing(c.doc, r.Graph, func(id string) bool { return r.Cluster.Named(id) != nil }, c.Clock().Unix(), c.failing)
		for _, pair := range c.doc.Root().FindElements("//transient_attributes//nvpair") {
			if strings.HasPrefix(cib.Value(pair, "name"), "fail-count-") {
				pair.CreateAttr("value", "INFINITY") // as after a real start or stop
			}
		}
	}
	return true, nil
}

// placement returns "a@n1 b@n2" for the running instances once the cluster is idle.
func (c *simulatedCluster) placement(t *testing.T) string {
	t.Helper()
	s, err := Wait{}.settle(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	var list []string
	for _, i := range s.running("") {
		list = append(list, i.primitive+"@"+i.node)
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

func TestChange_ChecksItsOutcome(t *testing.T) {
	wait := Wait{Enabled: true}
	group := func(meta ...string) string {
		return `<group id="g">` + metaXML("g", meta...) + dummy("a") + dummy("b") + `</group>`
	}
	clone := `<clone id="c">` + dummy("a") + `</clone>`
	promotable := `<clone id="c">` + metaXML("c", "promotable=true") + dummy("db") + `</clone>`
	bundle := `<bundle id="box"><podman image="i" replicas="1"/><network control-port="3121"/>` + dummy("a") + `</bundle>`
	aOnN1, gOnN1 := location("a", "n1", "50"), location("g", "n1", "50")
	toN2 := func(id string) Placement { return Placement{Resource: id, Node: "n2"} }
	for name, c := range map[string]struct {
		resources, constraints string
		failing                string // "resource operation node..."
		denied                 bool
		change                 Change
		wantError              string // empty if the change must succeed
		refused                bool   // nothing may be written
		wantPlacement          string
	}{
		"restart": {resources: group(), constraints: gOnN1, change: RestartResource{ID: "g"}, wantPlacement: "a@n1 b@n1"},
		"restart of a member with its own role": {resources: `<group id="g">` + dummy("a", "target-role=Started") + `</group>`,
			constraints: gOnN1, change: RestartResource{ID: "g"}, wantPlacement: "a@n1"},
		"restart of a promotable clone": {resources: promotable, change: RestartResource{ID: "c"}, wantPlacement: "db@n1 db@n2"},
		"restart of a bundle": {resources: bundle, change: RestartResource{ID: "box"},
			wantPlacement: "a@box-0 box-0@n1 box-podman-0@n1"},
		"exact restart in a cloned group leaves the earlier member running": {resources: `<clone id="c">` + group() + `</clone>`,
			failing: "a stop n1 n2", change: RestartResource{ID: "b", Exact: true}, wantPlacement: "a@n1 a@n2 b@n1 b@n2"},
		"restart of a container": {resources: bundle, change: RestartResource{ID: "box-podman-0"},
			wantPlacement: "a@box-0 box-0@n1 box-podman-0@n1"},
		"ban of a bundle from its host": {resources: bundle, change: ConstrainResource{Placement: Placement{Resource: "box"}, Ban: true},
			wantPlacement: "a@box-0 box-0@n2 box-podman-0@n2"},
		"restart that fails over": {resources: dummy("a"), constraints: aOnN1, failing: "a start n1",
			change: RestartResource{ID: "a"}, wantPlacement: "a@n2"},
		"restart with a failed member": {resources: group(), constraints: gOnN1 + location("g", "n2", "-INFINITY"), failing: "b start n1",
			change: RestartResource{ID: "g"}, wantError: "resource 'b' did not start again", wantPlacement: "a@n1"},
		"restart with a failed dependent": {resources: dummy("a") + dummy("b"), constraints: aOnN1 + `<rsc_order id="ab" first="a" then="b"/>`,
			failing: "b start n1 n2", change: RestartResource{ID: "a"}, wantError: "resource 'b' did not start again", wantPlacement: "a@n1"},
		"restart with a failed instance": {resources: clone, failing: "a start n2", change: RestartResource{ID: "c", Node: "n2"},
			wantError: "resource 'a' did not start again", wantPlacement: "a@n1"},
		"restart with a failed stop": {resources: dummy("a"), constraints: aOnN1, failing: "a stop n1",
			change: RestartResource{ID: "a"}, wantError: "resource 'a' did not stop"},
		"restart of an unmanaged member": {resources: group(), constraints: gOnN1, change: after(ManageResources{IDs: []string{"b"}},
			RestartResource{ID: "b"}), wantError: "would not stop resource 'b'", refused: true, wantPlacement: "a@n1 b@n1"},
		"restart while another resource is being disabled": {resources: dummy("a") + dummy("b"), constraints: aOnN1,
			change: after(DisableResources{IDs: []string{"b"}}, RestartResource{ID: "a"}), wantPlacement: "a@n1"},

		"move": {resources: group("resource-stickiness=100"), constraints: gOnN1, change: MoveResource{Placement: toN2("g")},
			wantPlacement: "a@n2 b@n2"},
		"move that would return": {resources: group(), constraints: gOnN1, change: MoveResource{Placement: toN2("g")},
			wantError: "it would move again", refused: true, wantPlacement: "a@n1 b@n1"},
		"move of a promoted instance that would return": {resources: promotable, constraints: location("c", "n2", "50"),
			change:    MoveResource{Placement: Placement{Resource: "c", Node: "n1", Promoted: true}},
			wantError: "it would move again", refused: true, wantPlacement: "db@n1 db@n2"},
		"move of a promoted instance whose agent keeps its scores": {resources: promotable,
			change:    MoveResource{Placement: Placement{Resource: "c", Node: "n1", Promoted: true}},
			wantError: "did not move to node 'n1'", wantPlacement: "db@n1 db@n2"},
		"move without another node": {resources: dummy("a"), constraints: location("a", "n2", "-INFINITY"),
			change: MoveResource{Placement: Placement{Resource: "a"}}, wantError: "Unable to move resource 'a' off node 'n1'", refused: true,
			wantPlacement: "a@n1"},
		"move with a failed start": {resources: dummy("a", "resource-stickiness=100"), constraints: aOnN1, failing: "a start n2",
			change: MoveResource{Placement: toN2("a")}, wantError: "did not move to node 'n2'", wantPlacement: "a@n1"},
		"constraint that has no effect": {resources: dummy("a"), constraints: location("a", "n2", "-INFINITY"),
			change: ConstrainResource{Placement: toN2("a"), Wait: wait}, wantError: "The constraint remains", wantPlacement: "a@n1"},
		"ban from the last node": {resources: dummy("a"), constraints: location("a", "n2", "-INFINITY"),
			change: ConstrainResource{Placement: Placement{Resource: "a"}, Ban: true, Wait: wait}},

		"delete": {resources: group(), constraints: gOnN1, change: DeleteResources{IDs: []string{"b"}}, wantPlacement: "a@n1"},
		"delete that is denied": {resources: dummy("a"), constraints: aOnN1, denied: true, change: DeleteResources{IDs: []string{"a"}},
			wantError: cibacl.ErrDenied.Error(), refused: true, wantPlacement: "a@n1"},
		"delete with an unmanaged resource": {resources: dummy("a") + dummy("b"), constraints: aOnN1 + location("b", "n1", "50"),
			change:    after(ManageResources{IDs: []string{"b"}}, DeleteResources{IDs: []string{"a", "b"}}),
			wantError: "Cannot stop resource 'b'", refused: true, wantPlacement: "a@n1 b@n1"},
		"delete with a failed stop": {resources: dummy("a") + dummy("b"), constraints: aOnN1 + location("b", "n1", "50"), failing: "b stop n1",
			change: DeleteResources{IDs: []string{"a", "b"}}, wantError: "Cannot stop resource 'b'", wantPlacement: "a@n1"},

		"enable with a failed member": {resources: group("target-role=Stopped"), constraints: location("g", "n2", "-INFINITY"),
			failing: "b start n1", change: EnableResources{IDs: []string{"g"}, Wait: wait}, wantError: "resource 'b' is not running",
			wantPlacement: "a@n1"},
		"enable with a disabled member": {resources: `<group id="g">` + metaXML("g", "target-role=Stopped") + dummy("a") +
			dummy("b", "target-role=Stopped") + dummy("c") + `</group>`, constraints: gOnN1,
			change: EnableResources{IDs: []string{"g"}, Wait: wait}, wantPlacement: "a@n1"},
		"standby": {resources: dummy("a"), constraints: aOnN1,
			change: SetNodeMode{Mode: "standby", On: true, Nodes: []string{"n1"}, Wait: wait}, wantPlacement: "a@n2"},
		"standby with a failed stop": {resources: dummy("a"), constraints: aOnN1, failing: "a stop n1",
			change: SetNodeMode{Mode: "standby", On: true, Nodes: []string{"n1"}, Wait: wait}, wantError: "still active on node 'n1'"},
		"standby with a failed start": {resources: dummy("a"), constraints: aOnN1, failing: "a start n2",
			change: SetNodeMode{Mode: "standby", On: true, Nodes: []string{"n1"}, Wait: wait}, wantError: "'a' failed and did not recover"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := newSimulatedCluster(t, c.resources, c.constraints)
			cluster.denied = c.denied
			if spec := strings.Fields(c.failing); len(spec) > 0 {
				for _, node := range spec[2:] {
					cluster.failing = append(cluster.failing, simulate.Spec{Resource: spec[0], Task: spec[1], Node: node, RC: 1})
				}
			}
			err := c.change.Run(t.Context(), cluster)
			output := fmt.Sprint(cluster.output.String(), err)
			if (err != nil) != (c.wantError != "") || !strings.Contains(output, c.wantError) {
				t.Errorf("Run() printed:\n%s\nwant the error %q", output, c.wantError)
			}
			if c.refused && cluster.writes > 0 {
				t.Errorf("Run() wrote %d times, want a refusal before the first write", cluster.writes)
			}
			if got := cluster.placement(t); got != c.wantPlacement {
				t.Errorf("placement = %q, want %q", got, c.wantPlacement)
			}
		})
	}
}

// sequence runs a setup change, whose writes are not counted, and then the change under test.
type sequence struct {
	Change
	preparation Change
}

func after(preparation, change Change) Change { return sequence{change, preparation} }

func (s sequence) Run(ctx context.Context, env Env) error {
	if err := s.preparation.Run(ctx, env); err != nil {
		return err
	}
	env.(*simulatedCluster).writes = 0
	return s.Change.Run(ctx, env)
}

func TestRestartResource_KeepsTargetRole(t *testing.T) {
	c := newSimulatedCluster(t, `<clone id="c">`+metaXML("c", "promotable=true", "target-role=Unpromoted")+dummy("db")+`</clone>`, "")
	before := string(cib.Print(c.doc.Configuration()))
	if err := (RestartResource{ID: "c"}).Run(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	if got := string(cib.Print(c.doc.Configuration())); got != before {
		t.Errorf("configuration after the restart:\n%s\nwant:\n%s", got, before)
	}
}

func TestResumeWarnings(t *testing.T) {
	for _, loseScores := range []bool{false, true} {
		c := newSimulatedCluster(t, `<clone id="c">`+metaXML("c", "promotable=true")+dummy("db")+`</clone>`, "")
		if loseScores {
			for _, state := range cib.NodeStates(c.doc) {
				state.RemoveChild(state.SelectElement("transient_attributes"))
			}
		}
		inMaintenance := c.doc.Copy()
		inMaintenance.Section("crm_config").SelectElement("cluster_property_set").
			AddChild(cib.NewElement("nvpair", "id", "m", "name", "maintenance-mode", "value", "true"))
		got := ResumeWarnings(inMaintenance, c.doc, c.Clock())
		if (len(got) > 0) != loseScores || loseScores && !strings.Contains(got[0].Text, "would be demoted on n2") {
			t.Errorf("scores lost = %t: ResumeWarnings() = %v, want a demotion only without scores", loseScores, got)
		}
	}
}
