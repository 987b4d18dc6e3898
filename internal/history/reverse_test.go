package history

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/tag"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// If a later change conflicts with an undo, the error names the change to undo first.
func TestReverse_NamesConflictingChange(t *testing.T) {
	create := func(id string) func(*cib.Document) report.List {
		return func(d *cib.Document) report.List {
			return resource.Create(d, resource.New{ID: id, Agent: dummy(agentName), Allow: resource.ForceCreate(true),
				Operations: []edit.Pairs{{{Name: "name", Value: "monitor"}, {Name: "interval", Value: "10s"}}}})
		}
	}
	timeout := func(value string) func(*cib.Document) report.List {
		return func(d *cib.Document) report.List {
			return resource.Update(d, "a", resource.Change{Operations: []edit.Pairs{{{Name: "name", Value: "monitor"},
				{Name: "timeout", Value: value}}}, Force: true}, dummy)
		}
	}
	order := func(d *cib.Document) report.List { return constraint.AddOrder(d, "db", "a", nil, true) }
	group := func(d *cib.Document) report.List {
		return resource.AddToGroup(d, []string{"db"}, resource.GroupPosition{Group: "g"})
	}
	remove := func(d *cib.Document) report.List {
		return resource.Delete(d, []string{"db"}, resource.Deletion{Offline: true, Force: true})
	}
	meta := func(name string) func(*cib.Document) report.List {
		return func(d *cib.Document) report.List {
			return resource.UpdateMeta(d, "a", edit.Pairs{{Name: name, Value: "1"}}, dummy, true)
		}
	}
	addAlert := func(path string) func(*cib.Document) report.List {
		return func(d *cib.Document) report.List {
			return alert.Create(d, alert.Args{Plain: edit.Pairs{{Name: "path", Value: path}}})
		}
	}
	noAlert := func(d *cib.Document) report.List { return alert.Delete(d, []string{"alert"}) }
	addTag := func(d *cib.Document) report.List { return tag.Create(d, "t", []string{"db"}) }
	type steps []func(*cib.Document) report.List
	var out strings.Builder
	for _, c := range []struct {
		name string
		do   steps
		undo []string // "c41"
	}{
		{"used by a constraint", steps{create("db"), order}, []string{"c41", "c42", "c41"}},
		{"not the first", steps{meta("priority"), create("db"), order}, []string{"c42"}},
		{"used by a tag", steps{create("db"), addTag}, []string{"c41"}},
		{"moved into a group", steps{create("db"), group}, []string{"c41"}},
		{"deleted", steps{create("db"), remove}, []string{"c41", "c42", "c41"}},
		{"changed again", steps{timeout("30s"), timeout("40s"), create("db")}, []string{"c41", "c42", "c41"}},
		{"already undone", steps{timeout("30s")}, []string{"c41", "c41"}},
		{"undone and done again", steps{timeout("30s")}, []string{"c41", "c42", "c41", "c41"}},
		{"undone without its number", steps{meta("priority"), timeout("30s")}, []string{"last", "c42", "last", "c42"}},
		{"independent changes", steps{meta("priority"), meta("own")}, []string{"c41", "c42"}},
		{"its section is gone", steps{addAlert("/bin/x"), addAlert("/bin/y"), noAlert}, []string{"c42", "c43", "c41"}},
		{"a later change is undone", steps{timeout("30s"), timeout("40s"), timeout("50s")}, []string{"c43", "c41"}},
	} {
		out.WriteString("== " + c.name + "\n")
		e := &editor{t: t, cluster: newFakeCluster(t, someResources), docs: map[string][2]*cib.Document{}}
		for _, do := range c.do {
			if !e.change("", func(d *cib.Document) error { return failure(do(d)) }) {
				t.Fatalf("%s: a setup command failed or changed nothing", c.name)
			}
		}
		for _, id := range c.undo {
			command := "pcs undo " + id
			if id == "last" {
				command, id = "pcs undo --yes", e.cluster.list[len(e.cluster.list)-1].ID
			}
			r, err := e.cluster.history().Find(id)
			if err != nil {
				t.Fatal(err)
			}
			if err := e.undoAs(command, r.ID); err != nil {
				out.WriteString(command + ": " + err.Error() + "\n")
				continue
			}
			out.WriteString(command + ": done as " + Short(e.cluster.list[len(e.cluster.list)-1].ID) + "\n")
		}
	}
	golden(t, "undo.txt", out.String())
}

// "pcs resource move" removes its own constraint when it finishes. Undoing that last change would restore the
// constraint.
func TestUserCommand_LeavesNothing(t *testing.T) {
	p := newFakeCluster(t, someResources)
	ban := func(command string) {
		p.edit("root", command, "", modify(`<constraints><rsc_location id="ban" rsc="a" node="node1" score="-INFINITY"/></constraints>`))
	}
	lift := func(command string) {
		p.edit("root", command, "", cib.Op{Kind: cib.Delete, Path: "//rsc_location[@id='ban']"})
	}
	ban("pcs resource move a")
	lift("pcs resource move a")
	ban("pcs resource ban a")
	lift("pcs resource clear a")
	ban("pcs undo --yes")
	lift("pcs undo --yes")
	h, got := p.history(), ""
	for i := range h.Records {
		got += fmt.Sprint(h.CommandOf(h.Records[i].ID).LeavesNothing(), " ")
	}
	if got != "true true false false false false " {
		t.Errorf("LeavesNothing = %s, want true only for the two changes of the move", got)
	}
}

func TestLastCommand_LeavesNothingAfterDrillOrSwitchover(t *testing.T) {
	add := modify(`<constraints><rsc_location id="ban" rsc="a" node="node1" score="-INFINITY"/></constraints>`)
	remove := cib.Op{Kind: cib.Delete, Path: "//rsc_location[@id='ban']"}
	other := modify(`<crm_config><cluster_property_set id="other"/></crm_config>`)
	newEpoch := modify(`<cib epoch="50"/>`)
	type change struct {
		user, client, command, invocation string
		op                                cib.Op
	}
	drill := func(text string, op cib.Op) change { return change{"root", "pcs", "drill: " + text, "job", op} }
	switchover := change{"root", "cibadmin", "pcs resource switchover a", "1", add}
	cleanup := change{"", "gpcs", "end of the switchover of a", "", remove}
	withBan := switchover
	withBan.op = modify(`<constraints><rsc_location id="ban" rsc="a" node="node1" score="-INFINITY"/>` +
		`<rsc_location id="stop" rsc="a" node="node2" score="-INFINITY"/></constraints>`)
	liftBan := cleanup
	liftBan.op = cib.Op{Kind: cib.Delete, Path: "//rsc_location[@id='stop']"}
	for name, c := range map[string]struct {
		changes       []change
		want          string
		leavesNothing bool
	}{
		"drill": {[]change{drill("1", add), drill("2", remove), drill("3", add), drill("4", remove)}, "drill: 1", true},
		"drill that stores its progress": {
			[]change{drill("1", newEpoch), drill("2", add), drill("3", remove)}, "drill: 1", true},
		"extended expiry":                       {[]change{{"root", "cibadmin", "ban", "1", add}, {"root", "cibadmin", "ban --for 2h", "2", newEpoch}}, "ban --for 2h", true},
		"drill in progress":                     {[]change{drill("1", add), drill("2", remove), drill("3", add)}, "drill: 1", false},
		"the DC ends a switchover":              {[]change{switchover, cleanup}, switchover.command, true},
		"the DC ends a switchover in two steps": {[]change{withBan, liftBan, cleanup}, switchover.command, true},
		"the DC has taken the first step":       {[]change{withBan, liftBan}, switchover.command, false},
		"the DC ends a switchover after another command": {
			[]change{switchover, {"root", "cibadmin", "pcs other", "2", other}, cleanup}, "pcs other", false},
	} {
		p := newFakeCluster(t, someResources)
		for _, e := range c.changes {
			by := p.by()
			by.User, by.Client, by.Command, by.Invocation = e.user, e.client, e.command, e.invocation
			p.apply(by, e.op)
		}
		if got, _ := p.history().LastCommand(); got.First.Command != c.want || got.LeavesNothing() != c.leavesNothing {
			t.Errorf("%s: LastCommand() = %q with LeavesNothing() = %t, want %q and %t",
				name, got.First.Command, got.LeavesNothing(), c.want, c.leavesNothing)
		}
	}
}
