package controller

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
)

// restartedBed returns a testBed for a daemon that starts with the stored part of doc. Its scheduler adds the names of
// the unclean nodes to the returned set.
func restartedBed(t *testing.T, doc *cib.Document) (*testBed, map[string]bool) {
	b, unclean := newTestBed(t), map[string]bool{}
	b.c.cfg.Schedule = func(doc *cib.Document, now int64) (*graph.Graph, error) {
		b.schedulerRuns++
		c, err := model.Unpack(doc, now)
		if err != nil {
			t.Fatal(err)
		}
		for _, n := range c.Nodes {
			if n.Unclean {
				unclean[n.Name] = true
			}
		}
		return &graph.Graph{}, nil
	}
	if doc != nil {
		b.doc = doc
		b.change(cib.Op{Kind: cib.Delete, Path: "/cib/status/node_state"})
	}
	return b, unclean
}

// waitOutDeadtime advances the clock past dc-deadtime.
func (b *testBed) waitOutDeadtime() {
	b.now = b.now.Add(time.Minute)
	b.do(b.c.Tick(b.now))
}

func wantUnclean(t *testing.T, when string, unclean map[string]bool, want ...string) {
	t.Helper()
	if len(unclean) != len(want) || slices.ContainsFunc(want, func(name string) bool { return !unclean[name] }) {
		t.Errorf("%s: unclean nodes = %v, want %v", when, unclean, want)
	}
}

func TestNewNode_IsNotFencedUntilItHasJoined(t *testing.T) {
	b, unclean := restartedBed(t, nil)
	b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
	beforeAdd := b.doc
	b.do(b.c.View(b.now, view(2, node(1), node(2), node(3), lost(4))))
	b.waitOutDeadtime()
	wantUnclean(t, "after the addition", unclean)
	added := b.doc
	b.do(b.c.View(b.now, view(3, node(1), node(2), node(3), node(4))))
	joined := b.doc
	if v := joined.Version(); v.Epoch == added.Version().Epoch {
		t.Errorf("version after the first join = %s, want a new epoch, so that the CIB is stored", v)
	}

	for _, tc := range []struct {
		name  string
		doc   *cib.Document
		nodes []Node
		want  []string
	}{
		{"added while the cluster was stopped", beforeAdd, []Node{node(1), node(2), node(3), lost(4)}, nil},
		{"restart before the first join", added, []Node{node(1), node(2), node(3), lost(4)}, nil},
		{"restart after the first join", joined, []Node{node(1), node(2), node(3), lost(4)}, []string{"n4"}},
		{"quorum without a majority", added, []Node{node(1), node(2), lost(3), lost(4)}, []string{"n3", "n4"}},
		{"no majority, but all earlier nodes", added, []Node{node(1), node(2), node(3), lost(4), lost(5), lost(6)}, nil},
		{"empty CIB", nil, []Node{node(1), node(2), lost(3)}, []string{"n3"}},
	} {
		b, unclean := restartedBed(t, tc.doc)
		b.do(b.c.View(b.now, view(1, tc.nodes...)))
		b.waitOutDeadtime()
		wantUnclean(t, tc.name, unclean, tc.want...)
	}
}

func TestNewNode_DeletedEntryDoesNotMakeNodeNew(t *testing.T) {
	b, unclean := restartedBed(t, nil)
	b.do(b.c.View(b.now, view(1, node(1), node(2), lost(3))))
	b.change(cib.Op{Kind: cib.Delete, Path: "//node[@id='3']"})
	b.waitOutDeadtime()
	wantUnclean(t, "after the deletion", unclean, "n3")
}

// named returns an online node.
func named(id uint32, name string) Node {
	n := node(id)
	n.Name = name
	return n
}

func TestRenumber_EntriesFollowNames(t *testing.T) {
	for _, tc := range []struct {
		name    string
		entries string // ID:NAME; each entry gets an attribute set whose ID is "from-ID"
		nodes   []Node
		want    string // ID:NAME:SET
	}{
		{"first node removed", "1:a 2:b 3:c", []Node{named(1, "b"), named(2, "c")}, "1:b:from-2 2:c:from-3"},
		{"swapped", "1:a 2:b", []Node{named(1, "b"), named(2, "a")}, "2:a:from-1 1:b:from-2"},
		{"node inserted", "1:a 2:b", []Node{named(1, "new"), named(2, "a"), named(3, "b")}, "2:a:from-1 3:b:from-2 1:new:"},
		{"renamed", "1:a 2:b", []Node{named(1, "a"), named(2, "c")}, "1:a:from-1 2:c:from-2"},
		{"duplicate", "3:b 1:a 2:b", []Node{named(1, "a"), named(2, "b")}, "1:a:from-1 2:b:from-2"},
		{"other spelling", "1:a 7:B", []Node{named(1, "a"), named(2, "b")}, "1:a:from-1 2:b:from-7"},
		{"former remote node", "1:a b:b", []Node{named(1, "a"), named(2, "b")}, "1:a:from-1 2:b:"},
	} {
		b, unclean := restartedBed(t, nil)
		for _, entry := range strings.Fields(tc.entries) {
			id, name, _ := strings.Cut(entry, ":")
			kind := map[bool]string{true: "remote", false: "member"}[id == name]
			b.change(cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<nodes><node id="%s" uname="%s" type="%s"><instance_attributes id="from-%[1]s">`+
				`<nvpair id="rack-%[1]s" name="rack" value="1"/></instance_attributes></node></nodes>`, id, name, kind)})
		}
		b.do(b.c.View(b.now, view(1, tc.nodes...)))
		b.waitOutDeadtime()
		var got []string
		for _, e := range cib.Nodes(b.doc) {
			set := ""
			for _, child := range e.ChildElements() {
				set += cib.ID(child)
			}
			got = append(got, cib.ID(e)+":"+cib.NodeName(e)+":"+set)
		}
		if strings.Join(got, " ") != tc.want || b.schedulerRuns == 0 {
			t.Errorf("%s: entries = %v after %d scheduler runs, want %s", tc.name, got, b.schedulerRuns, tc.want)
		}
		wantUnclean(t, tc.name, unclean)
	}
}

func TestRenumber_StateFollowsName(t *testing.T) {
	left, renumbered := lost(3), lost(7)
	left.Left, renumbered.Name = true, "n3"
	takesFormerID := left
	takesFormerID.Name = "n4"
	for _, tc := range []struct {
		name          string
		before, after []Node // in addition to the nodes 1 and 2
		waits         bool
		want          []string // the unclean nodes if the renumbered node does not return
	}{
		{"stopped node", []Node{left}, []Node{renumbered}, false, nil},
		{"running node", []Node{node(3)}, []Node{renumbered}, true, []string{"n3"}},
		{"running node takes the ID of a stopped one", []Node{left, node(4)}, []Node{takesFormerID}, true, []string{"n4"}},
	} {
		b, unclean := restartedBed(t, nil)
		staying := []Node{node(1), node(2)}
		b.do(b.c.View(b.now, view(1, node(1), node(2), node(3))))
		b.do(b.c.View(b.now, view(2, slices.Concat(staying, tc.before)...)))
		b.waitOutDeadtime()
		runs := b.schedulerRuns
		b.do(b.c.View(b.now, view(3, slices.Concat(staying, tc.after)...)))
		if waited := b.schedulerRuns == runs; waited != tc.waits || len(cib.NodeStates(b.doc)) != 3 {
			t.Errorf("%s: waited = %v with %d node states, want %v with 3", tc.name, waited, len(cib.NodeStates(b.doc)), tc.waits)
		}
		b.waitOutDeadtime()
		wantUnclean(t, tc.name, unclean, tc.want...)
	}
}

// If the disks are full, the DC cannot store the new IDs.
func TestRenumber_UnstoredChangeFencesNoMember(t *testing.T) {
	b, _ := restartedBed(t, nil)
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	b, unclean := restartedBed(t, b.doc)
	b.hold = true
	b.do(b.c.View(b.now, view(1, node(1), named(7, "n2"))))
	b.hold = false
	b.do(b.c.Submitted(b.now, b.held[0].Seq, cib.ErrInvalid))
	b.now = b.now.Add(retryDelay)
	b.do(b.c.Tick(b.now))
	if b.schedulerRuns == 0 || cib.ID(cib.Nodes(b.doc)[1]) != "2" {
		t.Fatalf("%d scheduler runs on the CIB\n%s\nwant a run while n2 has its former ID", b.schedulerRuns, b.doc.Bytes())
	}
	wantUnclean(t, "before the retry", unclean)
}

func TestUnnamedNode_HasNoEntryUntilItJoins(t *testing.T) {
	b, unclean := restartedBed(t, nil)
	b.do(b.c.View(b.now, view(1, node(1), node(2), Node{ID: 3, Name: "3", Unnamed: true})))
	if b.schedulerRuns == 0 {
		t.Error("the DC waits for a node that it cannot fence")
	}
	b.waitOutDeadtime()
	wantUnclean(t, "before the join", unclean)
	if got := cib.ClusterNodeNames(b.doc); len(got) != 2 {
		t.Errorf("nodes before the join = %v, want only the two members", got)
	}
}

// A member writes its own name with each result. If the DC took that for a new join, it would probe the member for ever.
func TestMember_WithAnotherNameDoesNotRejoin(t *testing.T) {
	for _, name := range []string{"elsewhere", node(1).Name} {
		b, _ := restartedBed(t, nil)
		b.do(b.c.View(b.now, view(1, node(1), node(2))))
		state := cib.NewElement("node_state", "id", "2", "uname", name)
		state.AddChild(cib.NewTransient("2", cib.NewTransientPair("2", "kept", "1")))
		b.change(cib.ModifyStatus(state))
		if !slices.ContainsFunc(cib.Transient(cib.NodeState(b.doc, "2")), func(e *cib.Element) bool { return cib.Name(e) == "kept" }) {
			t.Errorf("node 2 wrote the name %q, and the DC erased its state", name)
		}
	}
}
