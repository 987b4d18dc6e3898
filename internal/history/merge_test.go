package history

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func ids(list []Record) string {
	var all []string
	for _, r := range list {
		all = append(all, r.ID)
	}
	return strings.Join(all, " ")
}

// Merge gives the same result regardless of how the records are split up and in which order the parts are merged.
func TestMerge_IsIndependentOfOrder(t *testing.T) {
	p := newFakeCluster(t, twoResources)
	p.members(0, 1, 2, 3)
	for i := range 40 {
		p.now += int64(i%7) * 100
		p.decide("", []string{p.list[len(p.list)-1].ID}, "Restart web node1")
		p.result(1, "web", "start", 0, 10, i%2)
	}
	p.members(1000, 2, 3)
	p.now -= 5000 // the next DC's clock is behind
	p.decide("", []string{"v214"}, "Move web node1 node2")
	p.result(2, "web", "start", 0, 10, 0)
	begun := p.list[len(p.list)-2]
	ended := begun
	d := *begun.Decision
	ended.Decision, d.Ended = &d, p.now+10
	all := append(slices.Clone(p.list), ended)
	want := lines(Merge(all))
	if !strings.Contains(want, `"ended":`) {
		t.Error("the merged history lacks the end of the transition")
	}
	for seed := range uint64(50) {
		r := rand.New(rand.NewPCG(seed, 0))
		parts := make([][]Record, 4)
		for _, rec := range all {
			for range 1 + r.IntN(2) {
				at := r.IntN(len(parts))
				parts[at] = slices.Insert(slices.Clone(parts[at]), r.IntN(len(parts[at])+1), rec)
			}
		}
		if got := lines(Merge(Merge(parts[0], parts[1]), Merge(parts[2], parts[3]))); got != want {
			t.Fatalf("seed %d: got\n%s\nwant\n%s", seed, got, want)
		}
	}
	list := Merge(all)
	if got := ids(list[len(list)-3:]); got != "v214.2 t5b1e.41 "+p.list[len(p.list)-1].ID {
		t.Errorf("last records = %s, want the view before its consequences despite the slow clock", got)
	}
}

func TestFind(t *testing.T) {
	h := History{Records: []Record{{ID: "c41.9f3a", Kind: Change}, {ID: "c41.0b12", Kind: Change}, {ID: "c42.1111", Kind: Change},
		{ID: "v214.2", Kind: View}, {ID: "t5b1e.17", Kind: Transition}, {ID: "t5b1e.17.9", Kind: Action}, {ID: "9e29aabb-1", Kind: Fencing}}}
	for typed, want := range map[string]string{"c42": "c42.1111", "42": "c42.1111", "c41.0b12": "c41.0b12", "v214": "v214.2", "t5b1e.17": "t5b1e.17",
		"t5b1e.17.9": "t5b1e.17.9", "9e29": "9e29aabb-1",
		"c41": "'c41' is ambiguous because the cluster was partitioned: specify one of c41.0b12, c41.9f3a",
		"43":  "there is no event 'c43' in the history, which begins with c41.9f3a", "": "there is no event '' in the history, which begins with c41.9f3a"} {
		got := ""
		if r, err := h.Find(typed); err != nil {
			got = err.Error()
		} else {
			got = r.ID
		}
		if got != want {
			t.Errorf("Find(%q) = %s, want %s", typed, got, want)
		}
	}
	if indexed := h.Indexed(); indexed.Name("c42.1111") != "c42" || indexed.Name("c41.9f3a") != "c41.9f3a" {
		t.Errorf("the indexed names are %s and %s, want c42 and c41.9f3a", indexed.Name("c42.1111"), indexed.Name("c41.9f3a"))
	}
	if h.Name("c42.1111") != "c42" || h.Name("c41.9f3a") != "c41.9f3a" {
		t.Error("Name must return the short ID only if it is unique")
	}
}

// node3 has forwarded a request to the DC, has lost the response, and has then applied the request itself.
func TestMerge_ChangeOfBothPartitionsSurvives(t *testing.T) {
	change := func(epoch, at int64, view, before, after, lost string) Record {
		return Record{ID: changeID(epoch, after), Kind: Change, At: at, View: view, Version: fmt.Sprintf("0.%d.0", epoch),
			Edit: &Edit{Before: before, After: after, Lost: lost}}
	}
	majority := []Record{change(1, 100, "v1.1", "0000", "aaaa", ""), change(2, 200, "v1.1", "aaaa", "bbbb", ""), change(3, 300, "v1.1", "bbbb", "cccc", "")}
	node3 := []Record{change(2, 400, "v2.3", "aaaa", "bbbb", "entry"), change(3, 500, "v2.3", "bbbb", "dddd", "entry")}
	h := History{Records: Merge(majority, node3)}

	var got []string
	for _, r := range h.Records {
		got = append(got, strings.TrimSpace(r.ID+" "+r.Lost))
	}
	if want := []string{"c1.aaaa", "c2.bbbb", "c3.cccc", "c3.dddd entry"}; !slices.Equal(got, want) {
		t.Errorf("Merge() = %q, want %q", got, want)
	}
	if problems := h.ChainErrors(); len(problems) > 0 {
		t.Errorf("ChainErrors() = %q, want none", problems)
	}
	if node3[0].Lost == "" {
		t.Error("Merge has modified its input")
	}
}
