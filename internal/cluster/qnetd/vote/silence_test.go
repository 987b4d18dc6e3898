package vote

import (
	"testing"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// partitionedWithSilence returns a partitioned two-node cluster in which node 1 holds the vote. Both nodes have
// announced the given silence timeout.
func partitionedWithSilence(t *testing.T, silence time.Duration) *cluster {
	c := twoNodeCluster(t)
	for _, n := range []uint32{1, 2} {
		c.send(n, wire.New(wire.SetOption, 3).U32(wire.Silence, uint32(silence.Milliseconds())))
	}
	c.form(2, wire.Undefined, []uint32{1}, 1)
	c.form(2, wire.Undefined, []uint32{2}, 2)
	c.want("partitioned", 1)
	return c
}

// If a client has announced a silence timeout, closing its connection does not release the vote. Other nodes get the
// vote only when the timeout expires, and the client may reconnect before then.
func TestCore_HolderKeepsVoteUntilSilenceTimeout(t *testing.T) {
	c := partitionedWithSilence(t, 1250*time.Millisecond)
	if got := c.server.ReadTimeout(1); got != 1250*time.Millisecond {
		t.Errorf("read timeout = %v, want 1.25s", got)
	}
	c.now += 250 * time.Millisecond
	if got := c.server.Disconnected(c.now, 1, true); got != time.Second {
		t.Errorf("wait after disconnect = %v, want 1s", got)
	}
	c.form(3, wire.Undefined, []uint32{2}, 2)
	c.want("the connection has ended", 1)

	again := func(conn Conn) wire.Code {
		t.Helper()
		c.send(uint32(conn), wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl")))
		out, err := c.server.Receive(c.now, conn, Peer{}, wire.New(wire.Init, 2).U32(wire.NodeID, 1).U16(wire.AlgorithmUsed, uint16(wire.FFSplit)).
			U32(wire.Heartbeat, 8000).U32(wire.Silence, 1250).TieBreaker(c.tie).Ring(wire.Ring{Node: 1}))
		if err != nil || out[0].Message.Number(wire.Silence) != 1250 {
			t.Fatalf("InitReply = %v, %v, want a silence of 1250 ms", out, err)
		}
		c.votes = map[uint32]wire.Vote{}
		return wire.Code(out[0].Message.Number(wire.ErrorCode))
	}
	if code := again(11); code != wire.NoError {
		t.Errorf("reconnect: %v, want no error", code)
	}
	c.deliver(c.server.Remove(c.now, 1))
	c.form(4, wire.Undefined, []uint32{2}, 2)
	c.want("after reconnecting", 11)
	if code := again(12); code != wire.DuplicateNode {
		t.Errorf("second node with the same ID: %v, want DuplicateNode", code)
	}
	c.deliver(c.server.Remove(c.now, 12))
	c.now += 700 * time.Millisecond
	if code := again(13); code != wire.NoError {
		t.Errorf("reconnect while the dead connection is still open: %v, want no error", code)
	}
	c.deliver(c.server.Remove(c.now, 11))
	c.form(5, wire.Undefined, []uint32{2}, 2)
	c.want("after reconnecting again", 13)
	if got := c.server.Disconnected(c.now+2*time.Second, 13, false); got != 0 {
		t.Errorf("wait after the silence timeout has expired = %v, want 0", got)
	}
	delete(c.votes, 13)
	c.deliver(c.server.Remove(c.now, 13))
	c.want("gone", 2)
}

// corosync-qdevice releases the vote when it closes its connection. If the server closes the connection, the client may
// not notice, so the server must wait.
func TestCore_WaitAfterCorosyncQdeviceDisconnects(t *testing.T) {
	for byClient, want := range map[bool]time.Duration{true: 0, false: 16 * time.Second} {
		c := twoNodeCluster(t)
		if got := c.server.Disconnected(c.now+time.Second, 1, byClient); got != want {
			t.Errorf("ended by the client %v: wait %v, want %v", byClient, got, want)
		}
	}
}

func TestCore_ValidatesSilence(t *testing.T) {
	for ms, want := range map[uint32]wire.Type{0: wire.ServerError, 99: wire.ServerError, 100: wire.SetOptionReply,
		240_000: wire.SetOptionReply, 240_001: wire.ServerError} {
		c := twoNodeCluster(t)
		out, err := c.server.Receive(c.now, 1, Peer{}, wire.New(wire.SetOption, 3).U32(wire.Silence, ms))
		if err != nil || out[0].Message.Type != want {
			t.Errorf("silence of %d ms: reply = %v, %v, want type %v", ms, out[0].Message, err, want)
		}
		if reply := out[0].Message; want == wire.SetOptionReply && reply.Number(wire.Silence) != uint64(ms) {
			t.Errorf("%d ms: the reply has %d", ms, reply.Number(wire.Silence))
		}
	}
}

// A restarted server does not know the silence timeout of the previous holder. It must wait for the cluster's maximum
// timeout, not for that of the requesting node.
func TestCore_WaitsForMaxSilenceAfterRestart(t *testing.T) {
	c := newCluster(t, wire.FFSplit)
	c.server.PreviousHolders, c.now = map[string][]uint32{"hacl": {2}}, 4*time.Second
	c.send(1, wire.New(wire.Preinit, 1).Add(wire.ClusterName, []byte("hacl")))
	c.send(1, wire.New(wire.Init, 2).U32(wire.NodeID, 1).U16(wire.AlgorithmUsed, uint16(wire.FFSplit)).U32(wire.Heartbeat, 1000).
		U32(wire.Silence, 1250).U32(wire.ClusterMaxSilence, 12_000).TieBreaker(c.tie).Ring(wire.Ring{Node: 1}))
	c.send(1, list(wire.InitialConfig, 0, []uint32{1, 2}))
	c.form(2, wire.Undefined, []uint32{1}, 1)
	c.deliver(c.server.Tick(11 * time.Second))
	c.want("while node 2 may still hold the vote")
	c.deliver(c.server.Tick(12 * time.Second))
	c.want("after the maximum silence timeout", 1)
}

// Without keep_active_partition_tie_breaker, the tie-breaker node wins only if the partition outlasts its silence
// timeout.
func TestFFSplit_ReturningNodeGetsTimeToMerge(t *testing.T) {
	const silence = 1250 * time.Millisecond
	c := twoNodeCluster(t)
	c.remove(1)
	c.form(2, wire.Undefined, []uint32{2}, 2)
	c.connect(1)
	c.send(1, wire.New(wire.SetOption, 3).U32(wire.Silence, uint32(silence.Milliseconds())))
	c.send(1, list(wire.InitialConfig, 0, []uint32{1, 2}))
	c.form(3, wire.Undefined, []uint32{1}, 1)
	c.want("node 1 has reached only the server", 2)

	c.now += silence - time.Millisecond
	c.deliver(c.server.Tick(c.now))
	c.want("just before the timeout", 2)
	c.now += time.Millisecond
	c.deliver(c.server.Tick(c.now))
	c.want("the partition has lasted", 1)
}
