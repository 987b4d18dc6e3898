package history

import (
	"flag"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"gpcs/internal/admin/acl"
	"gpcs/internal/admin/alert"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/defaults"
	"gpcs/internal/admin/node"
	"gpcs/internal/admin/property"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/admin/tag"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/txn"
)

// someResources is a small initial configuration.
const someResources = `<configuration><crm_config/><nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes><resources>
<primitive id="a" class="ocf" provider="heartbeat" type="Dummy"><operations><op id="a-m" interval="10s" name="monitor" timeout="20s" on-fail="block"/></operations></primitive>
<group id="g"><primitive id="b" class="ocf" provider="heartbeat" type="Dummy"/><primitive id="c" class="ocf" provider="heartbeat" type="Dummy"/></group>
</resources><constraints><rsc_location id="l" rsc="a" node="node1" score="5"/></constraints></configuration>`

// editor changes a CIB as a user would, by calling the functions that implement the pcs commands.
type editor struct {
	undoes  []string // the changes that the change in progress reverts
	t       interface{ Fatalf(string, ...any) }
	draw    *rapid.T
	cluster *fakeCluster
	first   *cib.Document               // the initial CIB
	docs    map[string][2]*cib.Document // the CIBs before and after each change, by change ID
}

func (e *editor) one(of ...string) string { return rapid.SampledFrom(of).Draw(e.draw, "word") }

func (e *editor) some(of ...string) []string {
	return rapid.SliceOfNDistinct(rapid.SampledFrom(of), 1, min(3, len(of)), rapid.ID[string]).Draw(e.draw, "words")
}

func (e *editor) resource() string { return e.one("a", "b", "c", "d") }
func (e *editor) any() string      { return e.one("a", "b", "c", "d", "g", "h", "a-clone", "b-clone") }
func (e *editor) node() string     { return e.one("node1", "node2", "node3") }

func (e *editor) pairs(names ...string) edit.Pairs {
	var list edit.Pairs
	for _, n := range e.some(names...) {
		list = append(list, edit.Pair{Name: n, Value: e.one("", "1", "20", "30s", "x&y", "true")})
	}
	return list
}

var agentName = metadata.Name{Standard: "ocf", Provider: "heartbeat", Type: "Dummy"}

func dummy(name metadata.Name) metadata.Agent { return metadata.Agent{Name: name, Void: true} }

// commands returns common commands with random arguments, by name. A command that fails changes nothing.
func (e *editor) commands() map[string]func(*cib.Document) report.List {
	return map[string]func(*cib.Document) report.List{
		"create": func(d *cib.Document) report.List {
			r := resource.New{ID: e.resource(), Agent: dummy(agentName), Allow: resource.ForceCreate(true),
				Attributes: e.pairs("state", "fake", "password"),
				Operations: []edit.Pairs{{{Name: "name", Value: "monitor"}, {Name: "interval", Value: e.one("10s", "20s")}}}}
			switch e.one("plain", "clone", "group") {
			case "clone":
				r.Clone = &resource.Clone{}
			case "group":
				r.Group = &resource.GroupPosition{Group: e.one("g", "h")}
			}
			return resource.Create(d, r)
		},
		"update": func(d *cib.Document) report.List {
			return resource.Update(d, e.resource(), resource.Change{Attributes: e.pairs("state", "fake", "more", "password"), Meta: e.pairs("priority", "is-managed"),
				Operations: []edit.Pairs{{{Name: "name", Value: "monitor"}, {Name: "timeout", Value: e.one("", "30s", "40s")},
					{Name: "interval", Value: e.one("10s", "20s")}}}, Force: true}, dummy)
		},
		"meta": func(d *cib.Document) report.List {
			return resource.UpdateMeta(d, e.any(), e.pairs("priority", "target-role", "own"), dummy, true)
		},
		"delete": func(d *cib.Document) report.List {
			return resource.Delete(d, e.some("a", "b", "c", "d", "g"), resource.Deletion{Offline: true, Force: true})
		},
		"disable":  func(d *cib.Document) report.List { return resource.Disable(d, e.some("a", "b", "g", "a-clone")) },
		"enable":   func(d *cib.Document) report.List { return resource.Enable(d, e.some("a", "b", "g", "a-clone")) },
		"unmanage": func(d *cib.Document) report.List { return resource.Unmanage(d, e.some("a", "c", "g"), true) },
		"manage":   func(d *cib.Document) report.List { return resource.Manage(d, e.some("a", "c", "g"), true) },
		"clone": func(d *cib.Document) report.List {
			return resource.CloneResource(d, e.any(), resource.Clone{Meta: e.pairs("clone-max")}, dummy, true)
		},
		"unclone": func(d *cib.Document) report.List { return resource.Unclone(d, e.any()) },
		"group": func(d *cib.Document) report.List {
			return resource.AddToGroup(d, e.some("a", "b", "c", "d"), resource.GroupPosition{Group: e.one("g", "h")})
		},
		"order group": func(d *cib.Document) report.List {
			return resource.AddToGroup(d, e.some("a", "b"), resource.GroupPosition{Group: "g", Adjacent: e.resource(), After: e.one("", "x") == ""})
		},
		"ungroup": func(d *cib.Document) report.List { return resource.Ungroup(d, e.one("g", "h"), e.some("a", "b", "c")) },
		"op": func(d *cib.Document) report.List {
			return resource.AddOperation(d, e.resource(), edit.Pairs{{Name: "name", Value: e.one("start", "stop")}, {Name: "timeout", Value: "9s"}}, dummy, false, true)
		},
		"utilization": func(d *cib.Document) report.List {
			return resource.SetUtilization(d, e.resource(), edit.Pairs{{Name: "cpu", Value: e.one("", "1", "2")}})
		},
		"property": func(d *cib.Document) report.List {
			return property.Set(d, e.pairs("stonith-enabled", "no-quorum-policy", "own", "maintenance-mode"), property.Options{Force: true, Quiet: true})
		},
		"standby": func(d *cib.Document) report.List {
			return node.SetMode(d, "standby", e.one("", "x") == "", e.some("node1", "node2"), false)
		},
		"node": func(d *cib.Document) report.List {
			return node.SetAttributes(d, e.node(), e.pairs("rack", "site"), true)
		},
		"defaults": func(d *cib.Document) report.List {
			return defaults.Update(d, defaults.Resources, e.pairs("resource-stickiness", "priority"))
		},
		"tag": func(d *cib.Document) report.List { return tag.Create(d, e.one("t", "u"), e.some("a", "b", "c")) },
		"update tag": func(d *cib.Document) report.List {
			return tag.Update(d, e.one("t", "u"), tag.Change{Add: e.some("a", "b", "d"), Remove: nil})
		},
		"untag": func(d *cib.Document) report.List { return tag.Delete(d, e.some("t", "u")) },
		"role": func(d *cib.Document) report.List {
			return acl.CreateRole(d, e.one("r", "s"), e.one("", "of x"), []acl.Permission{{Kind: "read", Scope: "xpath", Value: "/cib"}})
		},
		"user": func(d *cib.Document) report.List {
			return acl.CreateTarget(d, "acl_target", e.one("joe", "ann"), e.some("r", "s"))
		},
		"no role": func(d *cib.Document) report.List { return acl.DeleteRole(d, e.one("r", "s"), true) },
		"alert": func(d *cib.Document) report.List {
			return alert.Create(d, alert.Args{Plain: edit.Pairs{{Name: "path", Value: "/bin/" + e.one("x", "y")}}, Options: e.pairs("to", "secret")})
		},
		"no alert": func(d *cib.Document) report.List { return alert.Delete(d, []string{"alert"}) },
		"prefer": func(d *cib.Document) report.List {
			return constraint.PreferNodes(d, constraint.Target{Name: e.any()},
				[]constraint.NodeScore{{Node: e.node(), Score: e.one("10", "INFINITY"), Given: true}}, e.one("", "x") == "", true)
		},
		"colocation": func(d *cib.Document) report.List {
			return constraint.AddColocation(d, constraint.NewColocation{Resource: e.any(), With: e.any(), Score: e.one("5", "INFINITY")}, true)
		},
		"order": func(d *cib.Document) report.List { return constraint.AddOrder(d, e.any(), e.any(), nil, true) },
		"order set": func(d *cib.Document) report.List {
			return constraint.AddOrderSet(d, []constraint.SetArg{{Resources: e.some("a", "b", "c")}}, nil, constraint.Overrides{InClone: true, Duplicate: true})
		},
		"no order": func(d *cib.Document) report.List { return constraint.DeleteOrders(d, e.some("a", "b")) },
		"move": func(d *cib.Document) report.List {
			return resource.AddMoveConstraint(d, resource.MoveConstraint{Resource: e.any(), Node: e.node(), Ban: e.one("", "x") == ""})
		},
		"level": func(d *cib.Document) report.List {
			return stonith.AddLevel(d, stonith.Level{Index: e.one("1", "2"), Target: &stonith.LevelTarget{Kind: "node", Value: e.node()},
				Devices: e.some("a", "b")}, stonith.LevelOverrides{UnknownNode: true, UnknownDevice: true})
		},
	}
}

// change runs a command on a copy of the CIB and applies the result as a patch, as the CLI does. It returns false if
// the command failed or changed nothing.
func (e *editor) change(what string, do func(*cib.Document) error) bool {
	edited := e.cluster.doc.Copy()
	if do(edited) != nil {
		return false
	}
	diff := cib.Diff(e.cluster.doc, edited)
	if cib.DiffEmpty(diff) {
		return false
	}
	before, known := e.cluster.doc, len(e.cluster.list)
	e.cluster.now += 1000
	by := e.cluster.by()
	by.User, by.Command = "root", what
	by.Undoes = e.undoes
	next, err := txn.Apply(before, txn.Request{Ops: []cib.Op{{Kind: cib.Patch, XML: string(cib.Print(diff))}}, Base: before.Base()}, "")
	if err != nil {
		e.t.Fatalf("%s: %v", what, err)
	}
	e.cluster.list = append(e.cluster.list, e.cluster.rec.Document(before, next, by)...)
	if len(e.cluster.list) != known+1 {
		e.t.Fatalf("%s created %d records, want 1", what, len(e.cluster.list)-known)
	}
	e.cluster.doc = next
	e.docs[e.cluster.list[known].ID] = [2]*cib.Document{before, next}
	return true
}

func failure(out report.List) error {
	if out.Failed() {
		return fmt.Errorf("%v", out)
	}
	return nil
}

func (e *editor) undo(id string) error { return e.undoAs("pcs undo "+id, id) }

func (e *editor) undoAs(command, id string) error {
	h := e.cluster.history()
	r, err := h.Find(id)
	if err != nil {
		return err
	}
	e.undoes = []string{r.ID}
	defer func() { e.undoes = nil }()
	e.change(command, func(d *cib.Document) error {
		err = h.Reverse(d, e.docs[id][0], e.docs[id][1], r)
		return err
	})
	return err
}

func configuration(d *cib.Document) string {
	return string(cib.Print(configRoot(d))) + string(cib.Print(d.Configuration()))
}

func newEditor(t *rapid.T, outer *testing.T) *editor {
	e := &editor{t: t, draw: t, docs: map[string][2]*cib.Document{}}
	e.cluster = newFakeCluster(outer, e.one(someResources, fullConfiguration))
	e.first = e.cluster.doc
	commands := e.commands()
	maps.Copy(commands, e.rareCommands())
	var names []string
	for name := range commands {
		names = append(names, name)
	}
	for range rapid.IntRange(2, 16).Draw(t, "changes") {
		name := e.one(slices.Sorted(slices.Values(names))...)
		e.change("pcs "+name, func(d *cib.Document) error { return failure(commands[name](d)) })
	}
	return e
}

// Undoing any sequence of changes in reverse order restores the initial configuration byte for byte.
func TestReverse_AllChangesRestoreInitialConfiguration(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		e := newEditor(rt, t)
		made := append([]Record{}, e.cluster.list...)
		for i := len(made) - 1; i >= 0; i-- {
			want := configuration(e.docs[made[i].ID][0])
			if err := e.undo(made[i].ID); err != nil {
				rt.Fatalf("undo of %s: %v", made[i].Text, err)
			}
			if got := configuration(e.cluster.doc); got != want {
				rt.Fatalf("undo of %s: got\n%s\nwant\n%s", made[i].Text, got, want)
			}
		}
		if got, want := configuration(e.cluster.doc), configuration(e.first); got != want {
			rt.Fatalf("got\n%s\nwant\n%s", got, want)
		}
	})
}

// Undoing the removal of an attribute restores the attribute at its original position.
func TestReverse_KeepsAttributeOrder(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		e := &editor{t: rt, draw: rt, cluster: newFakeCluster(t, someResources), docs: map[string][2]*cib.Document{}}
		first := configuration(e.cluster.doc)
		e.change("removed", func(d *cib.Document) error {
			cib.ByID(d, "a-m").RemoveAttr(e.one("interval", "name", "timeout", "on-fail"))
			return nil
		})
		if err := e.undo(e.cluster.list[0].ID); err != nil {
			rt.Fatal(err)
		}
		if got := configuration(e.cluster.doc); got != first {
			rt.Fatalf("got\n%s\nwant\n%s", got, first)
		}
	})
}

var undoFirstPattern = regexp.MustCompile(`(?m)^Undo change (\S+) first`)

// Changes can be undone in any order, provided that the conflicting change named in each error is undone first. The
// result is the initial configuration, except that restored elements may be in a different order.
func TestReverse_ConflictsCanBeUndoneFirst(t *testing.T) {
	// Use the same cases in every run. Pass another seed or more checks to explore further.
	for name, value := range map[string]string{"rapid.seed": "41", "rapid.checks": "400"} {
		f := flag.Lookup(name)
		if f.Value.String() != f.DefValue {
			continue
		}
		if err := f.Value.Set(value); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = f.Value.Set(f.DefValue) }()
	}
	rapid.Check(t, func(rt *rapid.T) {
		e := newEditor(rt, t)
		made := slices.Clone(e.cluster.list)
		steps := 0
		var undo func(id string)
		undo = func(id string) {
			for {
				if steps++; steps > 200 {
					rt.Fatalf("undoing %s does not terminate:\n%s", id, lines(e.cluster.list[:min(len(e.cluster.list), 14)]))
				}
				err := e.undo(id)
				if err == nil || strings.Contains(err.Error(), "was already undone") {
					return
				}
				m := undoFirstPattern.FindStringSubmatch(err.Error())
				if m == nil {
					rt.Fatalf("the error does not name a conflicting change: %v\n%s", err, text(e.cluster.history(), e.cluster.now, true))
				}
				other, err := e.cluster.history().Find(m[1])
				if err != nil {
					rt.Fatal(err)
				}
				undo(other.ID)
			}
		}
		// Undoing a change can restore an earlier change that it had reversed, so repeat until nothing changes.
		order := rapid.Permutation(made).Draw(rt, "order")
		for known := -1; known != len(e.cluster.list); {
			known = len(e.cluster.list)
			for _, r := range order {
				undo(r.ID)
			}
		}
		got, want := canonical(e.cluster.doc.Configuration()), canonical(e.first.Configuration())
		if got != want {
			rt.Fatalf("got\n%s\nwant\n%s\nafter\n%s", got, want, text(e.cluster.history(), e.cluster.now, true))
		}
	})
}

// canonical returns a text form of an element that ignores the order of children and omits empty containers.
func canonical(e *cib.Element) string {
	var inner []string
	for _, c := range e.ChildElements() {
		if s := canonical(c); s != "" {
			inner = append(inner, strings.ReplaceAll(s, "\n", "\n "))
		}
	}
	if len(inner) == 0 && slices.Contains(containerTags, e.Tag) {
		return ""
	}
	slices.Sort(inner)
	alone := e.Copy()
	for len(alone.Child) > 0 {
		alone.RemoveChildAt(0)
	}
	return string(cib.Line(alone)) + "\n " + strings.Join(inner, "\n ")
}
