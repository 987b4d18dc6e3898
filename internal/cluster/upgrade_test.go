package cluster

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
)

// During a rolling upgrade, the cluster works at the highest level that all members support. A node that is too old is
// refused, and both sides report the reason.
func TestRollingUpgrade(t *testing.T) {
	l := newLab(t, 3, 1)
	older := membership.Features{Level: 1, Oldest: 1, Set: "3.16.1"}
	newer := membership.Features{Level: 2, Oldest: 1, Set: "3.17.0"}
	l.features = map[uint32]membership.Features{1: older, 2: older, 3: older}
	l.form(1, 2, 3)
	at := func(level int) func(State) bool {
		return func(s State) bool { return members(1, 2, 3)(s) && s.View.Level == level }
	}
	l.await(1, "level 1", at(1))
	for _, id := range []uint32{3, 2, 1} {
		l.submit(id, "before")
		must(t, l.nodes[id].Leave(t.Context()))
		l.nodes[id].stop()
		l.features[id] = newer
		l.start(id)
		level := 1
		if id == 1 {
			level = 2 // the last node has been upgraded
		}
		other := id%3 + 1
		s := l.await(other, "the upgraded node", func(s State) bool { return at(level)(s) && s.Members[id-1].FeatureSet == newer.Set })
		l.await(id, "the same", at(level))
		if i := slices.IndexFunc(s.Members, func(m Member) bool { return m.FeatureSet == older.Set }); (i >= 0) != (level == 1) {
			t.Errorf("feature sets at level %d: %+v", level, s.Members)
		}
		l.submit(other, "after")
	}

	t.Log("one node is downgraded after the others were upgraded again")
	must(t, l.nodes[3].Leave(t.Context()))
	l.nodes[3].stop()
	for _, id := range []uint32{1, 2} {
		must(t, l.nodes[id].Leave(t.Context()))
		l.nodes[id].stop()
		l.features[id] = membership.Features{Level: 3, Oldest: 2, Set: newer.Set}
		l.start(id)
		l.await(id, "a view", func(s State) bool { return s.Open })
	}
	l.features[3] = older
	l.start(3)
	hasWarning := func(text string) func(State) bool {
		return func(s State) bool {
			return slices.ContainsFunc(s.Warnings, func(s string) bool { return strings.Contains(s, text) })
		}
	}
	l.await(1, "that node 3 is too old", hasWarning("Node node3 cannot join the cluster: its gpcs is too old (feature level 1, this node needs at least 2)"))
	l.await(3, "that it is too old", hasWarning("gpcs here is too old (feature level 1, node1 needs at least 2)"))
	s := l.await(1, "both newer ones", members(1, 2))
	if s.View.Level != 3 || !s.Quorate() {
		t.Errorf("view of the newer nodes = %s, want quorum at level 3", s.View)
	}
	must(t, l.nodes[3].Leave(t.Context()))
	l.await(1, "no warnings", func(s State) bool { return len(s.Warnings) == 0 })
}

// A node of an older level would promote a database without a swap at the witness.
func TestRollingUpgrade_RefusesOlderNodeWhileRecordHasNonce(t *testing.T) {
	l := newLab(t, 3, 1)
	current := membership.Features{Level: dbrecord.NonceLevel, Oldest: dbrecord.NonceLevel - 1}
	l.features = map[uint32]membership.Features{1: current, 2: current, 3: current}
	l.form(1, 2, 3)
	writeRecord := func(text string) {
		xml := fmt.Sprintf(`<crm_config><cluster_property_set id=%q><nvpair id=%q name=%[2]q value=%q/>`+
			`</cluster_property_set></crm_config>`, dbrecord.SetID, dbrecord.Name("db"), text)
		_, err := l.nodes[1].Submit(t.Context(), txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: xml}}})
		must(t, err)
	}
	writeRecord("generation=1 nonce=1-a")
	must(t, l.nodes[3].Leave(t.Context()))
	l.nodes[3].stop()
	l.features[3] = membership.Features{Level: current.Oldest, Oldest: current.Oldest}
	l.start(3)
	l.await(1, "that node 3 is too old", func(s State) bool {
		return members(1, 2)(s) && strings.Contains(strings.Join(s.Warnings, " "), "node3 cannot join the cluster")
	})
	writeRecord("generation=2")
	l.await(1, "the older node", members(1, 2, 3))
}

// Every field of cib.lineage in format 1 (see docs/operate/upgrade.md) survives decoding and encoding.
func TestReleasedLineage(t *testing.T) {
	const text = `{"ballot":{"counter":303,"node":1},"agreed":{"AdminEpoch":0,"Epoch":38,"NumUpdates":22},` +
		`"recent":[{"id":"459c","version":{"AdminEpoch":0,"Epoch":1,"NumUpdates":0}}],"unshared":[{"diff":"a diff","ids":["459c"]}]}`
	kept, err := decodeCIBMetadata([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	if again, err := json.Marshal(kept); err != nil || string(again) != text {
		t.Errorf("decoding and encoding %s yields\n%s, %v, want the same text", text, again, err)
	}
}
