package node

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
)

// settle completes the disk writes among the effects, and returns the lineage that was stored last.
func settle(c *Core, effects []Effect) (stored membership.Lineage) {
	for ; len(effects) > 0; effects = effects[1:] {
		switch e := effects[0].(type) {
		case Remember:
			effects = append(effects, c.Remembered(e, true, time.Time{})...)
		case replica.Store:
			stored = e.Lineage
			effects = append(effects, c.StepReplica(replica.Stored{N: e.N}, time.Time{})...)
		}
	}
	return stored
}

func TestReceive_SurvivorOutranksRebootedPeer(t *testing.T) {
	for name, tc := range map[string]struct {
		hello membership.Message
		want  bool
	}{
		"booted":                   {membership.Message{}, true},
		"waiting for all":          {membership.Message{WasInView: true, DC: 2}, true},
		"quorate":                  {membership.Message{WasInView: true, DC: 2, Quorate: true}, false},
		"between views":            {membership.Message{WasInView: true}, false},
		"only its daemon restarts": {membership.Message{Restarting: true}, false},
	} {
		shared := membership.Lineage{Ballot: membership.Ballot{Counter: 1, Node: 1}}
		c := New(Config{Self: membership.Peer{ID: 1, Incarnation: 1}, Nodes: []uint32{1, 2}, Heartbeats: &fakeHeartbeats{},
			Memory: quorum.Memory{SeenAll: true, Last: []uint32{1, 2}, Round: 1},
			Quorum: quorum.Config{Votes: map[uint32]int{1: 1, 2: 1}, TwoNode: true}, Name: func(id uint32) string { return fmt.Sprint(id) }},
			cib.New("pacemaker-3.9", "3.16.2"), shared)
		for range 100 {
			settle(c, c.Tick(0, time.Time{}))
		}
		edit := txn.Request{ID: "edit", Ops: []cib.Op{{Kind: cib.Create, Path: "/cib/configuration/resources",
			XML: `<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>`}}}
		if edited := settle(c, c.StepReplica(replica.Submit{Request: edit}, time.Time{})); edited.Agreed.Epoch == 0 || edited.Ballot != shared.Ballot {
			t.Fatalf("lineage after an edit = %v, want ballot %v with a higher version", edited, shared.Ballot)
		}
		tc.hello.Kind = membership.Hello
		stored := settle(c, c.Receive(membership.Peer{ID: 2, Incarnation: 2}, Message{View: &tc.hello}, time.Time{}))
		if got := stored.Ballot.Compare(shared.Ballot) > 0; got != tc.want {
			t.Errorf("peer %s: ballot raised = %v, want %v", name, got, tc.want)
		}
	}
}
