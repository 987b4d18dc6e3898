package node

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
)

// fuzzCore returns node 1 of three. It reaches both peers and is in a view whose DC is node 2.
func fuzzCore() (core *Core, from membership.Peer) {
	votes := quorum.Config{Votes: map[uint32]int{1: 1, 2: 1, 3: 1}}
	core = New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1, 2, 3}, Quorum: votes, Heartbeats: &fakeHeartbeats{},
		Name: func(id uint32) string { return fmt.Sprint(id) }}, cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})
	from = membership.Peer{ID: 2, Incarnation: 1}
	all := []membership.Peer{{ID: 1, Incarnation: 1}, from, {ID: 3, Incarnation: 1}}
	for _, p := range all[1:] {
		core.StepView(membership.Reach{Peer: p, Up: true}, time.Time{})
		core.Receive(p, Message{View: &membership.Message{Kind: membership.Hello, Reach: all, DC: 2, WasInView: true, Size: 2,
			Ballot: membership.Ballot{Counter: 1, Node: 2}}}, time.Time{})
	}
	b := membership.Ballot{Counter: 5, Node: 2}
	core.Receive(from, Message{View: &membership.Message{Kind: membership.Prepare, Ballot: b}}, time.Time{})
	v := &membership.View{Ballot: b, DC: 2, Members: all, Quorum: votes.Evaluate([]uint32{1, 2, 3}, quorum.Memory{}, false, quorum.Override{})}
	core.Receive(from, Message{View: &membership.Message{Kind: membership.Install, Ballot: b, View: v}}, time.Time{})
	return core, from
}

// A corrupted message, or one from another release, must not cause a panic, either at once or in later steps.
func FuzzReceive(f *testing.F) {
	b := membership.Ballot{Counter: 5, Node: 2}
	for _, m := range []Message{
		{View: &membership.Message{Kind: membership.Hello}},
		{View: &membership.Message{Kind: membership.Prepare, Ballot: membership.Ballot{Counter: 6, Node: 2}}},
		{View: &membership.Message{Kind: membership.Install, Ballot: b, View: &membership.View{Ballot: b, DC: 2}}},
		{View: &membership.Message{Kind: membership.Bye}},
		{View: &membership.Message{Kind: membership.RequestOverride, Override: quorum.Override{Expected: 1}}},
		{Replica: &replica.Message{Kind: replica.Patch, Ballot: b, Seq: 1, Diff: `<diff format="2"/>`}},
		{Replica: &replica.Message{Kind: replica.Snapshot, Ballot: b, Seq: 1, Document: []byte(`{"text":"<cib/>"}`)}},
		{Replica: &replica.Message{Kind: replica.Forward, ID: "x", Request: &txn.Request{Ops: []cib.Op{{Kind: cib.Delete, Path: "//*"}}}}},
		{Replica: &replica.Message{Kind: replica.Settled, Ballot: b, Seq: -1}},
	} {
		data, err := json.Marshal(m)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var m Message
		if json.Unmarshal(data, &m) != nil {
			return
		}
		core, from := fuzzCore()
		if core.View() == nil || core.View().DC != 2 {
			t.Fatal("test setup failed: the core is not in a view of node 2")
		}
		core.Receive(from, m, time.Time{})
		for range 60 {
			core.Tick(0, time.Time{})
		}
		core.StepView(membership.Reach{Peer: from}, time.Time{}) // node 2 is lost, so this node forms the next view
		core.Receive(from, m, time.Time{})
		for range 60 {
			core.Tick(0, time.Time{})
		}
	})
}

// Arbitrary metadata stored with the CIB must not cause a panic.
func FuzzStored(f *testing.F) {
	f.Add([]byte(`[{"diff":"<diff","ids":["a"]}]`), []byte(`{"ballot":{"counter":18446744073709551615,"node":9},"agreed":{}}`))
	f.Fuzz(func(_ *testing.T, unshared, lineage []byte) {
		var u replica.Unshared
		var l membership.Lineage
		if json.Unmarshal(unshared, &u) != nil || json.Unmarshal(lineage, &l) != nil {
			return
		}
		core := New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1}, Heartbeats: &fakeHeartbeats{}, Unshared: u,
			Quorum: quorum.Config{Votes: map[uint32]int{1: 1}}, Name: func(id uint32) string { return fmt.Sprint(id) }},
			cib.New("pacemaker-3.9", "3.16.2"), l)
		for range 30 {
			core.Tick(0, time.Time{})
		}
	})
}
