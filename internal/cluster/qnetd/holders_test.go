package qnetd

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"

	"gpcs/internal/cib/nonce"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/test/testutil/wait"
)

// votingPair connects both nodes of a cluster, and waits until they have the vote and that is saved.
func (a *testServer) votingPair(cluster string) (nodes [2]node) {
	a.t.Helper()
	for i := range nodes {
		n, err := a.connect(cluster, uint32(i+1), a.certificate(cluster))
		a.must(err)
		a.t.Cleanup(func() { _ = n.Close() })
		a.must(n.report(1, 2))
		nodes[i] = n
	}
	if got := nodes[0].vote(1) + nodes[1].vote(1); got != "ACKACK" {
		a.t.Fatalf("votes of the full cluster = %s, want ACKACK", got)
	}
	a.awaitSaved(cluster, "[1 2]")
	return nodes
}

func (a *testServer) awaitSaved(cluster, want string) {
	a.t.Helper()
	wait.NoError(a.t, func() error {
		if saved, err := loadHolders(a.holders); err != nil || fmt.Sprint(saved[cluster]) != want {
			return fmt.Errorf("the saved holders are %v, %v, want %s", saved, err, want)
		}
		return nil
	})
}

// hangDisk makes the next write of the vote holders hang, until the returned function is called.
func (a *testServer) hangDisk() (resume func()) {
	a.disk.Lock()
	resume = sync.OnceFunc(a.disk.Unlock)
	a.t.Cleanup(resume)
	return resume
}

func (n node) echo() error {
	if err := n.send(wire.New(wire.EchoRequest, 9)); err != nil {
		return err
	}
	_, err := n.readUntil(wire.EchoReply)
	return err
}

func TestHolders_HungDiskDoesNotDelayTheSurvivor(t *testing.T) {
	a := newTestServer(t)
	nodes := a.votingPair("hacl")
	resume := a.hangDisk()
	a.must(errors.Join(nodes[0].Close(), nodes[1].report(2)))
	if got := nodes[1].vote(2); got != "ACK" {
		t.Errorf("vote of the survivor = %s, want ACK", got)
	}
	a.must(nodes[1].echo())
	a.newAgent("hacl").expect(swapNonce("", "a"), nonce.Done, "a")
	resume()
	a.awaitSaved("hacl", "[2]")
}

// A server that restarts with a file that lists only node 2 would give that node the vote at once.
func TestHolders_UnlistedNodeWaitsForTheDisk(t *testing.T) {
	a := newTestServer(t)
	nodes, other := a.votingPair("hacl"), a.votingPair("other")
	a.must(errors.Join(nodes[0].Close(), nodes[1].report(2)))
	a.awaitSaved("hacl", "[2]")

	resume := a.hangDisk()
	returned, err := a.connect("hacl", 1, a.certificate("hacl"))
	a.must(err)
	defer returned.Close()
	a.must(errors.Join(returned.report(1, 2), nodes[1].report(1, 2)))
	var withheld []*wire.Message
	wait.NoError(t, func() error {
		a.server.mu.Lock()
		defer a.server.mu.Unlock()
		if current := a.server.holders.current["hacl"]; len(current) != 2 {
			return fmt.Errorf("the holders are %v, want both nodes", current)
		}
		for _, c := range a.server.conns {
			if cluster, id := a.server.core.Identify(c.number); cluster == "hacl" && id == 1 {
				withheld = slices.Clone(c.withheld)
			}
		}
		return nil
	})
	if !slices.ContainsFunc(withheld, func(m *wire.Message) bool { return m.Type == wire.VoteInfo }) {
		t.Fatal("the vote for node 1 was sent before it was saved")
	}
	a.must(other[0].echo())
	resume()
	if got := returned.vote(1); got != "ACK" {
		t.Errorf("vote after the disk has resumed = %s, want ACK", got)
	}
	if saved, err := loadHolders(a.holders); saved.omits("hacl", []uint32{1}) || err != nil {
		t.Errorf("node 1 has the vote, but the saved holders are %v, %v", saved, err)
	}
}

func TestLoadHolders_RejectsPartOfAFile(t *testing.T) {
	name := t.TempDir() + "/holders.json"
	if err := os.WriteFile(name, []byte(`{"hacl":[1,"2"]}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if saved, err := loadHolders(name); saved != nil || err == nil {
		t.Errorf("loadHolders = %v, %v, want an error and no holders", saved, err)
	}
}
