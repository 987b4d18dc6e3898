package command_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	_ "gpcs/internal/admin/command/all" // registers the commands
	"gpcs/internal/admin/command/commandtest"
	"gpcs/internal/admin/command/nodecmd"
	"gpcs/internal/admin/command/resourcecmd"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/engine/simulate"
)

func TestChange_ChecksItsOutcome(t *testing.T) {
	wait := command.Wait{Enabled: true}
	group := func(meta ...string) string {
		return `<group id="g">` + commandtest.MetaXML("g", meta...) + commandtest.Dummy("a") + commandtest.Dummy("b") + `</group>`
	}
	clone := `<clone id="c">` + commandtest.Dummy("a") + `</clone>`
	promotable := `<clone id="c">` + commandtest.MetaXML("c", "promotable=true") + commandtest.Dummy("db") + `</clone>`
	bundle := `<bundle id="box"><podman image="i" replicas="1"/><network control-port="3121"/>` + commandtest.Dummy("a") + `</bundle>`
	aOnN1, gOnN1 := commandtest.Location("a", "n1", "50"), commandtest.Location("g", "n1", "50")
	toN2 := func(id string) resourcecmd.Placement { return resourcecmd.Placement{Resource: id, Node: "n2"} }
	for name, c := range map[string]struct {
		resources, constraints string
		failing                string // "resource operation node..."
		denied                 bool
		change                 command.Change
		wantError              string // empty if the change must succeed
		refused                bool   // nothing may be written
		wantPlacement          string
	}{
		"restart": {resources: group(), constraints: gOnN1, change: resourcecmd.RestartResource{ID: "g"}, wantPlacement: "a@n1 b@n1"},
		"restart of a member with its own role": {resources: `<group id="g">` + commandtest.Dummy("a", "target-role=Started") + `</group>`,
			constraints: gOnN1, change: resourcecmd.RestartResource{ID: "g"}, wantPlacement: "a@n1"},
		"restart of a promotable clone": {resources: promotable, change: resourcecmd.RestartResource{ID: "c"}, wantPlacement: "db@n1 db@n2"},
		"restart of a bundle": {resources: bundle, change: resourcecmd.RestartResource{ID: "box"},
			wantPlacement: "a@box-0 box-0@n1 box-podman-0@n1"},
		"exact restart in a cloned group leaves the earlier member running": {resources: `<clone id="c">` + group() + `</clone>`,
			failing: "a stop n1 n2", change: resourcecmd.RestartResource{ID: "b", Exact: true}, wantPlacement: "a@n1 a@n2 b@n1 b@n2"},
		"restart of a container": {resources: bundle, change: resourcecmd.RestartResource{ID: "box-podman-0"},
			wantPlacement: "a@box-0 box-0@n1 box-podman-0@n1"},
		"ban of a bundle from its host": {resources: bundle,
			change:        resourcecmd.ConstrainResource{Placement: resourcecmd.Placement{Resource: "box"}, Ban: true},
			wantPlacement: "a@box-0 box-0@n2 box-podman-0@n2"},
		"restart that fails over": {resources: commandtest.Dummy("a"), constraints: aOnN1, failing: "a start n1",
			change: resourcecmd.RestartResource{ID: "a"}, wantPlacement: "a@n2"},
		"restart with a failed member": {resources: group(), constraints: gOnN1 + commandtest.Location("g", "n2", "-INFINITY"), failing: "b start n1",
			change: resourcecmd.RestartResource{ID: "g"}, wantError: "resource 'b' did not start again", wantPlacement: "a@n1"},
		"restart with a failed dependent": {resources: commandtest.Dummy("a") + commandtest.Dummy("b"),
			constraints: aOnN1 + `<rsc_order id="ab" first="a" then="b"/>`,
			failing:     "b start n1 n2", change: resourcecmd.RestartResource{ID: "a"}, wantError: "resource 'b' did not start again", wantPlacement: "a@n1"},
		"restart with a failed instance": {resources: clone, failing: "a start n2", change: resourcecmd.RestartResource{ID: "c", Node: "n2"},
			wantError: "resource 'a' did not start again", wantPlacement: "a@n1"},
		"restart with a failed stop": {resources: commandtest.Dummy("a"), constraints: aOnN1, failing: "a stop n1",
			change: resourcecmd.RestartResource{ID: "a"}, wantError: "resource 'a' did not stop"},
		"restart of an unmanaged member": {resources: group(), constraints: gOnN1, change: after(resourcecmd.ManageResources{IDs: []string{"b"}},
			resourcecmd.RestartResource{ID: "b"}), wantError: "would not stop resource 'b'", refused: true, wantPlacement: "a@n1 b@n1"},
		"restart while another resource is being disabled": {resources: commandtest.Dummy("a") + commandtest.Dummy("b"), constraints: aOnN1,
			change: after(resourcecmd.DisableResources{IDs: []string{"b"}}, resourcecmd.RestartResource{ID: "a"}), wantPlacement: "a@n1"},

		"move": {resources: group("resource-stickiness=100"), constraints: gOnN1, change: resourcecmd.MoveResource{Placement: toN2("g")},
			wantPlacement: "a@n2 b@n2"},
		"move that would return": {resources: group(), constraints: gOnN1, change: resourcecmd.MoveResource{Placement: toN2("g")},
			wantError: "it would move again", refused: true, wantPlacement: "a@n1 b@n1"},
		"move of a promoted instance that would return": {resources: promotable, constraints: commandtest.Location("c", "n2", "50"),
			change:    resourcecmd.MoveResource{Placement: resourcecmd.Placement{Resource: "c", Node: "n1", Promoted: true}},
			wantError: "it would move again", refused: true, wantPlacement: "db@n1 db@n2"},
		"move of a promoted instance whose agent keeps its scores": {resources: promotable,
			change:    resourcecmd.MoveResource{Placement: resourcecmd.Placement{Resource: "c", Node: "n1", Promoted: true}},
			wantError: "did not move to node 'n1'", wantPlacement: "db@n1 db@n2"},
		"move without another node": {resources: commandtest.Dummy("a"), constraints: commandtest.Location("a", "n2", "-INFINITY"),
			change:    resourcecmd.MoveResource{Placement: resourcecmd.Placement{Resource: "a"}},
			wantError: "Unable to move resource 'a' off node 'n1'", refused: true,
			wantPlacement: "a@n1"},
		"move with a failed start": {resources: commandtest.Dummy("a", "resource-stickiness=100"), constraints: aOnN1, failing: "a start n2",
			change: resourcecmd.MoveResource{Placement: toN2("a")}, wantError: "did not move to node 'n2'", wantPlacement: "a@n1"},
		"constraint that has no effect": {resources: commandtest.Dummy("a"), constraints: commandtest.Location("a", "n2", "-INFINITY"),
			change: resourcecmd.ConstrainResource{Placement: toN2("a"), Wait: wait}, wantError: "The constraint remains", wantPlacement: "a@n1"},
		"ban from the last node": {resources: commandtest.Dummy("a"), constraints: commandtest.Location("a", "n2", "-INFINITY"),
			change: resourcecmd.ConstrainResource{Placement: resourcecmd.Placement{Resource: "a"}, Ban: true, Wait: wait}},

		"delete": {resources: group(), constraints: gOnN1, change: resourcecmd.DeleteResources{IDs: []string{"b"}}, wantPlacement: "a@n1"},
		"delete that is denied": {resources: commandtest.Dummy("a"), constraints: aOnN1, denied: true, change: resourcecmd.DeleteResources{IDs: []string{"a"}},
			wantError: cibacl.ErrDenied.Error(), refused: true, wantPlacement: "a@n1"},
		"delete with an unmanaged resource": {resources: commandtest.Dummy("a") + commandtest.Dummy("b"),
			constraints: aOnN1 + commandtest.Location("b", "n1", "50"),
			change:      after(resourcecmd.ManageResources{IDs: []string{"b"}}, resourcecmd.DeleteResources{IDs: []string{"a", "b"}}),
			wantError:   "Cannot stop resource 'b'", refused: true, wantPlacement: "a@n1 b@n1"},
		"delete with a failed stop": {resources: commandtest.Dummy("a") + commandtest.Dummy("b"),
			constraints: aOnN1 + commandtest.Location("b", "n1", "50"), failing: "b stop n1",
			change: resourcecmd.DeleteResources{IDs: []string{"a", "b"}}, wantError: "Cannot stop resource 'b'", wantPlacement: "a@n1"},

		"enable with a failed member": {resources: group("target-role=Stopped"), constraints: commandtest.Location("g", "n2", "-INFINITY"),
			failing: "b start n1", change: resourcecmd.EnableResources{IDs: []string{"g"}, Wait: wait}, wantError: "resource 'b' is not running",
			wantPlacement: "a@n1"},
		"enable with a disabled member": {resources: `<group id="g">` + commandtest.MetaXML("g", "target-role=Stopped") + commandtest.Dummy("a") +
			commandtest.Dummy("b", "target-role=Stopped") + commandtest.Dummy("c") + `</group>`, constraints: gOnN1,
			change: resourcecmd.EnableResources{IDs: []string{"g"}, Wait: wait}, wantPlacement: "a@n1"},
		"standby": {resources: commandtest.Dummy("a"), constraints: aOnN1,
			change: nodecmd.SetNodeMode{Mode: "standby", On: true, Nodes: []string{"n1"}, Wait: wait}, wantPlacement: "a@n2"},
		"standby with a failed stop": {resources: commandtest.Dummy("a"), constraints: aOnN1, failing: "a stop n1",
			change: nodecmd.SetNodeMode{Mode: "standby", On: true, Nodes: []string{"n1"}, Wait: wait}, wantError: "still active on node 'n1'"},
		"standby with a failed start": {resources: commandtest.Dummy("a"), constraints: aOnN1, failing: "a start n2",
			change: nodecmd.SetNodeMode{Mode: "standby", On: true, Nodes: []string{"n1"}, Wait: wait}, wantError: "'a' failed and did not recover"},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := commandtest.NewCluster(t, c.resources, c.constraints)
			cluster.Denied = c.denied
			if spec := strings.Fields(c.failing); len(spec) > 0 {
				for _, node := range spec[2:] {
					cluster.Failing = append(cluster.Failing, simulate.Spec{Resource: spec[0], Task: spec[1], Node: node, RC: 1})
				}
			}
			err := c.change.Run(t.Context(), cluster)
			output := fmt.Sprint(cluster.Output.String(), err)
			if (err != nil) != (c.wantError != "") || !strings.Contains(output, c.wantError) {
				t.Errorf("Run() printed:\n%s\nwant the error %q", output, c.wantError)
			}
			if c.refused && cluster.Writes > 0 {
				t.Errorf("Run() wrote %d times, want a refusal before the first write", cluster.Writes)
			}
			if got := cluster.Placement(t); got != c.wantPlacement {
				t.Errorf("placement = %q, want %q", got, c.wantPlacement)
			}
		})
	}
}

// sequence runs a setup change, whose writes are not counted, and then the change under test.
type sequence struct {
	command.Change
	preparation command.Change
}

func after(preparation, change command.Change) command.Change { return sequence{change, preparation} }

func (s sequence) Run(ctx context.Context, env command.Env) error {
	if err := s.preparation.Run(ctx, env); err != nil {
		return err
	}
	env.(*commandtest.Cluster).Writes = 0
	return s.Change.Run(ctx, env)
}

func TestRestartResource_KeepsTargetRole(t *testing.T) {
	c := commandtest.NewCluster(t,
		`<clone id="c">`+commandtest.MetaXML("c", "promotable=true", "target-role=Unpromoted")+commandtest.Dummy("db")+`</clone>`, "")
	before := string(cib.Print(c.Doc.Configuration()))
	if err := (resourcecmd.RestartResource{ID: "c"}).Run(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	if got := string(cib.Print(c.Doc.Configuration())); got != before {
		t.Errorf("configuration after the restart:\n%s\nwant:\n%s", got, before)
	}
}

func TestResumeWarnings(t *testing.T) {
	for _, loseScores := range []bool{false, true} {
		c := commandtest.NewCluster(t, `<clone id="c">`+commandtest.MetaXML("c", "promotable=true")+commandtest.Dummy("db")+`</clone>`, "")
		if loseScores {
			for _, state := range cib.NodeStates(c.Doc) {
				state.RemoveChild(state.SelectElement("transient_attributes"))
			}
		}
		inMaintenance := c.Doc.Copy()
		inMaintenance.Section("crm_config").SelectElement("cluster_property_set").
			AddChild(cib.NewElement("nvpair", "id", "m", "name", "maintenance-mode", "value", "true"))
		got := nodecmd.ResumeWarnings(inMaintenance, c.Doc, c.Clock())
		if (len(got) > 0) != loseScores || loseScores && !strings.Contains(got[0].Text, "would be demoted on n2") {
			t.Errorf("scores lost = %t: ResumeWarnings() = %v, want a demotion only without scores", loseScores, got)
		}
	}
}
