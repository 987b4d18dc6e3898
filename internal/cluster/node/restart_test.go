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

// loneNode is node 1 of a two-node cluster, together with its disk.
type loneNode struct {
	*Core
	disk        replica.Store
	incarnation uint64
}

// apply completes the disk writes among the effects.
func (n *loneNode) apply(effects []Effect) {
	for ; len(effects) > 0; effects = effects[1:] {
		switch e := effects[0].(type) {
		case Remember:
			effects = append(effects, n.Remembered(e, true, time.Time{})...)
		case replica.Store:
			n.disk = e
			effects = append(effects, n.StepReplica(replica.Stored{N: e.N}, time.Time{})...)
		}
	}
}

// start starts the daemon from the disk and runs it for some ticks.
func (n *loneNode) start(memory quorum.Memory, ticks int) {
	n.incarnation++
	n.Core = New(Config{
		Self: membership.Peer{ID: 1, Incarnation: n.incarnation}, Nodes: []uint32{1, 2}, Heartbeats: &fakeHeartbeats{},
		Quorum: quorum.Config{Votes: map[uint32]int{1: 1, 2: 1}, TwoNode: true},
		Memory: memory, BallotDeferred: n.disk.BallotDeferred, Fallback: n.disk.Fallback,
		Name: func(id uint32) string { return fmt.Sprint(id) },
	}, n.disk.Doc, n.disk.Lineage)
	for range ticks {
		n.apply(n.Tick(0, time.Time{}))
	}
}

func TestNew_SurvivorKeepsPrecedenceUntilReboot(t *testing.T) {
	running := quorum.Memory{SeenAll: true, Last: []uint32{1, 2}, Round: 1}
	shared := membership.Lineage{Ballot: membership.Ballot{Counter: 1, Node: 1}}
	for name, tc := range map[string]struct {
		starts []quorum.Memory
		ticks  int
		want   bool
	}{
		"daemon restart":                  {[]quorum.Memory{running}, 100, true},
		"peer returns during the restart": {[]quorum.Memory{running}, 0, true},
		"reboot":                          {[]quorum.Memory{running.AfterBoot()}, 100, false},
		"reboot, unblock, daemon restart": {[]quorum.Memory{running.AfterBoot(), running}, 100, false},
	} {
		n := &loneNode{disk: replica.Store{Doc: cib.New("pacemaker-3.9", "3.16.2"), Lineage: shared}}
		n.start(running, 100)
		edit := txn.Request{ID: "edit", Ops: []cib.Op{{Kind: cib.Create, Path: "/cib/configuration/resources",
			XML: `<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>`}}}
		n.apply(n.StepReplica(replica.Submit{Request: edit}, time.Time{}))
		for _, memory := range tc.starts {
			n.start(memory, tc.ticks)
		}
		n.apply(n.Receive(membership.Peer{ID: 2, Incarnation: 2}, Message{View: &membership.Message{Kind: membership.Hello}}, time.Time{}))
		if got := n.disk.Lineage.Ballot.Compare(shared.Ballot) > 0; got != tc.want {
			t.Errorf("%s: ballot raised = %v, want %v", name, got, tc.want)
		}
	}
}
