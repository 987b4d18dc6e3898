package cib

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"weak"

	"pgregory.net/rapid"
)

// anyStates generates random node_state elements, some with histories and transient attributes.
func anyStates(t *rapid.T) []*Element {
	pick := func(name string, from ...string) string { return rapid.SampledFrom(from).Draw(t, name) }
	var states []*Element
	for range rapid.IntRange(1, 2).Draw(t, "states") {
		state := NewElement("node_state", "id", pick("node", "1", "2", "3"))
		if rapid.Bool().Draw(t, "join") {
			state.CreateAttr("join", pick("joined", "member", "down"))
		}
		if rapid.Bool().Draw(t, "attributes") {
			value := pick("value", "1", "5", "value++", "value+=3")
			state.AddChild(NewTransient(ID(state), NewTransientPair(ID(state), pick("name", "a", "b"), value)))
		}
		if rapid.Bool().Draw(t, "history") {
			rsc := NewElement("lrm_resource", "id", pick("rsc", "db", "web", "ip"))
			for range rapid.IntRange(0, 2).Draw(t, "ops") {
				rsc.AddChild(NewElement("lrm_rsc_op", "id", pick("op", "start", "monitor"), "rc-code", pick("rc", "0", "7")))
			}
			state.AddChild(NewHistories(ID(state), rsc))
		}
		if rapid.IntRange(0, 9).Draw(t, "odd") == 0 {
			state.CreateElement(pick("tag", "lrm", "status", "cib", "other")).CreateAttr("id", pick("id", "1", "x"))
		}
		states = append(states, state)
	}
	return states
}

func anyStatusOp(t *rapid.T) Op {
	switch rapid.IntRange(0, 13).Draw(t, "kind") {
	case 4, 5:
		state := NodeStatePath(rapid.SampledFrom([]string{"1", "2"}).Draw(t, "node"))
		return Op{Kind: Delete, Path: state + rapid.SampledFrom([]string{"/" + PathsClearedOnJoin()[0], "/" + PathsClearedOnJoin()[1],
			"/transient_attributes", "//nvpair", "//*", "/@join", "//lrm_rsc_op[@rc-code='7']/..", "/..", "/../..", " | //crm_config", "["}).Draw(t, "part")}
	case 6:
		id := rapid.SampledFrom([]string{"r1", "r2"}).Draw(t, "remote")
		return Op{Kind: Modify, XML: fmt.Sprintf(`<nodes><node id="%s" type="remote" uname="%[1]s"/></nodes>`, id)}
	case 7:
		return Op{Kind: Modify, XML: rapid.SampledFrom([]string{`<cib have-quorum="1" dc-uuid="2"/>`, `<cib validate-with="none"/>`,
			`<cib have-quorum="0"><status/></cib>`, `<status><unconfirmed changes="c99"/></status>`}).Draw(t, "xml")}
	case 0:
		return Op{Kind: Delete, Path: HistoryPath("1", "db")}
	case 1:
		return Op{Kind: Delete, Path: "/cib/status/node_state[@id='2']"}
	case 2:
		return Op{Kind: Replace, XML: "<status>" + string(Print(anyStates(t)[0])) + "</status>"}
	case 3:
		return Op{Kind: Modify, XML: `<crm_config><cluster_property_set id="o"><nvpair id="o-x" name="x" value="value++"/></cluster_property_set></crm_config>`}
	}
	return ModifyStatus(anyStates(t)...)
}

// Shared Documents must be byte-for-byte equal to fully copied ones, both on the DC (Apply) and on the members
// (PatchDocument). Earlier versions must stay unchanged, and a Copy must be editable.
func TestShare_MatchesFullCopy(t *testing.T) {
	defer func(usual int) { minIndexedLen = usual }(minIndexedLen)
	minIndexedLen = 1
	rapid.Check(t, func(t *rapid.T) {
		whole := anyDocument(t, 1)
		shared, member := whole.Copy(), whole.Copy()
		shared.Share()
		member.Share()
		type snapshot struct {
			doc  *Document
			text string
		}
		var earlier []snapshot
		for range rapid.IntRange(1, 12).Draw(t, "requests") {
			r := Batch{}
			for range rapid.IntRange(1, 3).Draw(t, "operations") {
				r.Ops = append(r.Ops, anyStatusOp(t))
			}
			want, wantErr := ApplyBatch(whole, r, "")
			got, err := ApplyBatch(shared, r, "")
			if fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Fatalf("ApplyBatch(shared) = %v, want %v", err, wantErr)
			}
			if err != nil {
				continue
			}
			if string(got.Bytes()) != string(want.Bytes()) {
				t.Fatalf("%+v produced\n%s\nwant\n%s", r.Ops, got.Bytes(), want.Bytes())
			}
			text := Print(Diff(shared, got))
			if plain := Print(Diff(whole, want)); string(text) != string(plain) {
				t.Fatalf("Diff() =\n%s\nwant\n%s", text, plain)
			}
			diff, err := ParseElement(text)
			if err != nil {
				t.Fatal(err)
			}
			next, err := PatchDocument(member, diff)
			if err != nil || string(next.Bytes()) != string(want.Bytes()) {
				t.Fatalf("PatchDocument() = %v\n%s\nwant\n%s\nfor the diff\n%s", err, next.Bytes(), want.Bytes(), text)
			}
			for _, place := range [][2]string{{"1", "db"}, {"1", "web"}, {"2", "ip"}, {"3", "db"}} {
				gotHistory, wantHistory := History(got, place[0], place[1]), History(want, place[0], place[1])
				if (gotHistory == nil) != (wantHistory == nil) || gotHistory != nil && string(Print(gotHistory)) != string(Print(wantHistory)) {
					t.Fatalf("History(%s) differs from the unshared result in\n%s", place, got.Bytes())
				}
			}
			checkUpdateHistories(t, NodeState(shared, "1"), NodeState(got, "1"))
			got.Share()
			next.Share()
			whole, shared, member = want, got, next
			earlier = append(earlier, snapshot{got, string(got.Bytes())}, snapshot{next, string(next.Bytes())})
		}
		for _, p := range earlier {
			if string(p.doc.Bytes()) != p.text {
				t.Fatalf("an earlier document became\n%s\nfrom\n%s", p.doc.Bytes(), p.text)
			}
		}
		for _, path := range []string{"//lrm_resource/..", "//lrm_rsc_op/ancestor::node_state", "//node_state[2]/preceding-sibling::*", "//*[@id='db']/@id"} {
			a, errA := whole.XPath(path)
			b, errB := shared.XPath(path)
			same := slices.EqualFunc(a, b, func(x, y *Element) bool { return string(Print(x)) == string(Print(y)) })
			if !same || errA != nil || errB != nil {
				t.Fatalf("XPath(%s) found %d elements, want %d; errors: %v, %v", path, len(b), len(a), errA, errB)
			}
		}
		for _, path := range []string{"/cib/status", "//configuration"} { // paths for etree's FindElement
			if a, b := whole.Root().FindElement(path), shared.Root().FindElement(path); (a == nil) != (b == nil) {
				t.Fatalf("FindElement(%s) = %v, want %v", path, b, a)
			}
		}
		copied := shared.Copy()
		checkParents(t, copied.Root())
	})
}

func checkUpdateHistories(t *rapid.T, before, after *Element) {
	old := Histories(before)
	got, changed, ok := UpdateHistories(old, after)
	if !slices.Equal(got, Histories(after)) {
		t.Fatalf("UpdateHistories() differs from Histories() for\n%s", Print(after))
	}
	for at, h := range got {
		if ok && (at < len(old) && ID(old[at]) != ID(h) || slices.Contains(changed, at) == (at < len(old) && old[at] == h)) {
			t.Fatalf("UpdateHistories() reports the changes %v, which is wrong for position %d in\n%s", changed, at, Print(after))
		}
	}
}

// The changes that the cluster makes when a remote node connects or a member is lost must not copy other nodes' state.
func TestShare_MembershipChangesCopyOnlyTheirNode(t *testing.T) {
	doc, err := Parse([]byte(`<cib><configuration><nodes/></configuration><status><node_state id="1"/>` +
		`<node_state id="r1"><transient_attributes id="r1"/></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	doc.Share()
	next, err := ApplyBatch(doc, Batch{Ops: []Op{{Kind: Modify, XML: `<cib dc-uuid="1"/>`},
		{Kind: Delete, Path: NodeStatePath("r1") + "/transient_attributes"}, {Kind: Modify, XML: `<nodes><node id="r1"/></nodes>`}}}, "")
	if err != nil {
		t.Fatal(err)
	}
	patched, err := PatchDocument(doc, Diff(doc, next))
	if err != nil || NodeState(next, "1") != NodeState(doc, "1") || NodeState(patched, "1") != NodeState(doc, "1") {
		t.Errorf("ApplyBatch() or PatchDocument() copied an unchanged node_state; error: %v", err)
	}
}

// checkParents checks that every descendant of e has the correct parent and index.
func checkParents(t *rapid.T, e *Element) {
	for i, c := range e.Child {
		if c.Parent() != e || c.Index() != i {
			t.Fatalf("a child of <%s> has the wrong parent or index", e.Tag)
		}
		if c, ok := c.(*Element); ok {
			checkParents(t, c)
		}
	}
}

// A shared Document must not keep its predecessors from being garbage collected, even if it shares elements with them.
func TestShare_EarlierDocumentsAreReleased(t *testing.T) {
	doc := New("pacemaker-3.9", "3.16.1")
	var earlier []weak.Pointer[Element]
	for n := range 60 {
		doc.Share()
		earlier = append(earlier, weak.Make(doc.Root()))
		state := NewElement("node_state", "id", fmt.Sprint(n%3))
		state.AddChild(NewHistories(ID(state), NewElement("lrm_resource", "id", fmt.Sprint("r", n%7), "n", fmt.Sprint(n))))
		op := ModifyStatus(state)
		if n%20 == 10 {
			op = Op{Kind: Modify, XML: fmt.Sprintf(`<crm_config><cluster_property_set id="o%d"/></crm_config>`, n)}
		}
		next, err := ApplyBatch(doc, Batch{Ops: []Op{op}}, "")
		if err != nil {
			t.Fatal(err)
		}
		doc = next
	}
	checkCollected(t, earlier)
	runtime.KeepAlive(doc)
}

// The cost of changing thousands of attributes at once must be linear, both on the DC and on the members.
func TestApply_LargeStatusChangeIsLinear(t *testing.T) {
	const many = 2000
	all := func(value string) Op {
		var pairs []*Element
		for i := range many {
			pairs = append(pairs, NewTransientPair("1", fmt.Sprintf("a%d", i), value))
		}
		state := NewElement("node_state", "id", "1")
		state.AddChild(NewTransient("1", pairs...))
		return ModifyStatus(state)
	}
	doc := New("pacemaker-3.9", "3.16.1")
	doc.Share()
	doc, err := ApplyBatch(doc, Batch{Ops: []Op{all("1")}}, "")
	if err != nil {
		t.Fatal(err)
	}
	request := Batch{Ops: []Op{all("2")}}
	var next *Document
	allocs := testing.AllocsPerRun(1, func() {
		next, err = ApplyBatch(doc, request, "")
		if err == nil {
			_, err = PatchDocument(doc, Diff(doc, next))
		}
	})
	if err != nil || allocs > 100*many {
		t.Errorf("got error %v and %.0f allocations per attribute, want no error and at most 100", err, allocs/many)
	}
}

// BenchmarkApply_OneResultInLargeStatus measures recording one operation result in a cluster with many resources.
func BenchmarkApply_OneResultInLargeStatus(b *testing.B) {
	for _, count := range []int{200, 2000} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			var states strings.Builder
			for node := range 3 {
				fmt.Fprintf(&states, `<node_state id="%d"><lrm id="%[1]d"><lrm_resources>`, node)
				for r := range count {
					fmt.Fprintf(&states, `<lrm_resource id="r%d"><lrm_rsc_op id="r%[1]d_last_0" operation="start" rc-code="0"/></lrm_resource>`, r)
				}
				states.WriteString(`</lrm_resources></lrm></node_state>`)
			}
			doc, err := Parse([]byte(`<cib><configuration/><status>` + states.String() + `</status></cib>`))
			if err != nil {
				b.Fatal(err)
			}
			doc.Share()
			n := 0
			for b.Loop() {
				n++
				state := NewElement("node_state", "id", "1")
				state.AddChild(NewHistories("1", NewElement("lrm_resource", "id", "r7", "n", fmt.Sprint(n))))
				next, err := ApplyBatch(doc, Batch{Ops: []Op{ModifyStatus(state)}}, "")
				if err != nil {
					b.Fatal(err)
				}
				if DiffEmpty(Diff(doc, next)) {
					b.Fatal("nothing changed")
				}
				doc = next
			}
		})
	}
}
