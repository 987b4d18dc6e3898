package qdevice

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qnetd/wire"
	"gpcs/internal/cluster/quorum"
)

const (
	s   = time.Second
	ms1 = time.Millisecond
)

// fixture connects one client to a scripted qnetd server.
type fixture struct {
	*testing.T
	cfg     Config
	core    *Core
	now     time.Duration
	conn    int
	effects []string // the client's effects since the last call of want
	last    map[wire.Type]uint32
	vote    membership.Device
	warning string
	// gpcsServer makes the server accept the wire.Silence option.
	gpcsServer bool
	// storedLeaseEnd is the content of the lease file.
	storedLeaseEnd time.Duration
}

func newFixture(t *testing.T, change func(*Config)) *fixture {
	st := &fixture{T: t, last: map[wire.Type]uint32{}, cfg: Config{Cluster: "hacl", Self: 1, Nodes: []uint32{1, 2}, Version: 3, Host: "arbiter:5403",
		Votes: 1, Algorithm: wire.FFSplit, TieBreaker: wire.TieBreaker{Mode: wire.Lowest}, TLS: wire.TLSAvailable,
		Timeout: 10 * s, Sync: 30 * s, Connect: 8 * s, Token: s, Tolerance: s, Tick: 50 * ms1}}
	if change != nil {
		change(&st.cfg)
	}
	st.core = New(0, st.cfg, func() time.Duration { return st.storedLeaseEnd })
	return st
}

func (st *fixture) do(effects []Effect) {
	for _, e := range effects {
		switch e := e.(type) {
		case Dial:
			st.conn = e.Conn
			st.record("dial %s", e.Host)
		case Secure:
			st.record("secure")
		case HangUp:
			st.record("hang up")
		case Check:
			st.record("check %d within %v", e.Number, e.Timeout)
		case Vote:
			st.vote = e.Device
		case Warning:
			st.warning = e.Text
		case Send:
			st.last[e.Message.Type] = uint32(e.Message.Number(wire.Seq))
			st.record("%s", describeMessage(e.Message))
		}
	}
}

func (st *fixture) record(format string, args ...any) {
	st.effects = append(st.effects, fmt.Sprintf(format, args...))
}

// describeMessage formats a message's type, its sequence number and the options that these tests check.
func describeMessage(m *wire.Message) string {
	text := fmt.Sprintf("%d:%d", m.Type, m.Number(wire.Seq))
	for _, o := range []struct {
		key  wire.Key
		name string
	}{{wire.ListTypeKey, "list"}, {wire.Heartbeat, "interval"}, {wire.Silence, "silence"}, {wire.KeepActivePartition,
		"keep"}, {wire.HeuristicsKey, "heuristics"}, {wire.Quorate, "quorate"}} {
		if _, ok := m.Get(o.key); ok {
			text += fmt.Sprintf(" %s=%d", o.name, m.Number(o.key))
		}
	}
	if m.Has(wire.LeasePromise) {
		text += " promise"
	}
	if nodes := m.GetNodes(); nodes != nil {
		text += fmt.Sprint(" ", nodes)
	}
	return text
}

// want checks the client's effects since the last call, and then clears them.
func (st *fixture) want(what string, want ...string) {
	st.Helper()
	if !slices.Equal(st.effects, want) {
		st.Errorf("%s: effects = %s\nwant %s", what, strings.Join(st.effects, ", "), strings.Join(want, ", "))
	}
	st.effects = nil
}

func (st *fixture) tick(d time.Duration) {
	for end := st.now + d; st.now < end; {
		st.now += st.cfg.Tick
		st.do(st.core.Tick(st.now))
	}
}

// enter installs a view with the given ring number and members.
func (st *fixture) enter(ring uint64, members ...uint32) {
	v := &membership.View{Ring: membership.Ballot{Counter: ring, Node: members[0]}}
	votes := map[uint32]int{}
	for _, id := range st.cfg.Nodes {
		votes[id] = 1
	}
	for _, id := range members {
		v.Members = append(v.Members, membership.Peer{ID: id})
	}
	v.Quorum = quorum.Config{Votes: votes, DeviceVotes: st.cfg.Votes}.Evaluate(members, quorum.Memory{}, false, quorum.Override{})
	st.do(st.core.Entered(st.now, v))
}

func (st *fixture) receive(m *wire.Message) { st.do(st.core.Received(st.now, st.conn, m)) }

// reply returns a message of type t that replies to the client's last message of type to.
func (st *fixture) reply(t, to wire.Type) *wire.Message { return wire.New(t, st.last[to]) }

// join completes a handshake without TLS.
func (st *fixture) join() {
	st.tick(st.cfg.Tick)
	st.do(st.core.Dialed(st.now, st.conn, nil))
	st.receive(st.reply(wire.PreinitReply, wire.Preinit).U8(wire.TLSSupported, 0))
	st.receive(st.initReply())
}

func (st *fixture) initReply() *wire.Message {
	_, options := wire.SupportedTypes()
	m := st.reply(wire.InitReply, wire.Init).U16(wire.ErrorCode, 0).U16(wire.Algorithms, 0, 1, 2, 3).U16(wire.Options, options...)
	if st.gpcsServer {
		m.U32(wire.Silence, uint32(st.core.desiredSilence(true).Milliseconds()))
	}
	return m
}

// replyToAll replies to all pending requests, with the vote v where a reply carries one.
func (st *fixture) replyToAll(v wire.Vote) {
	for _, q := range slices.Clone(st.core.unacked) {
		if q.echo {
			st.receive(wire.New(wire.EchoReply, q.seq))
			continue
		}
		st.receive(wire.New(wire.NodeListReply, q.seq).U8(wire.VoteKey, uint8(v)).Ring(st.core.ring))
	}
}

// grantVote grants the vote to a ring that contains only node 1, and waits until the client uses the vote.
func (st *fixture) grantVote(ring uint64) {
	st.sendVoteInfo(1, wire.ACK, ring, 1)
	for !st.vote.Votes && st.now < time.Minute {
		st.replyToAll(wire.NoChange)
		st.tick(st.cfg.Tick)
	}
	st.replyToAll(wire.NoChange)
	st.effects = nil
}

func (st *fixture) sendVoteInfo(seq uint32, v wire.Vote, ring uint64, node uint32) {
	st.receive(wire.New(wire.VoteInfo, seq).U8(wire.VoteKey, uint8(v)).Ring(wire.Ring{Node: node, Seq: ring}))
}

// corosync-qnetd requires this order of messages, and sequence numbers that keep increasing.
func TestCore_MessageOrder(t *testing.T) {
	st := newFixture(t, func(c *Config) {
		c.Heuristics = Heuristics{Mode: Always, Timeout: 5 * s, Sync: 15 * s, Interval: 30 * s}
	})
	st.tick(s)
	st.want("without a view")
	st.enter(5, 1, 2)
	st.tick(50 * ms1)
	st.want("with a view", "dial arbiter:5403")
	st.do(st.core.Dialed(st.now, st.conn, nil))
	st.want("connected", "0:1")
	st.receive(st.reply(wire.PreinitReply, wire.Preinit).U8(wire.TLSSupported, 1))
	st.want("after PreinitReply", "2:2", "secure")
	st.do(st.core.Secured(st.now, st.conn, nil))
	st.want("secured", "3:3 interval=1000 silence=1000")
	st.receive(st.initReply())
	st.want("after InitReply", "6:4 keep=0", "check 1 within 15s")
	st.do(st.core.Checked(st.now, 1, true))
	st.want("checked", "10:5 list=0 [1 2]", "10:6 list=2 heuristics=1 [1 2]", "10:7 list=3 quorate=1 [1 2]")
	for seq := uint32(4); seq < 8; seq++ {
		st.receive(wire.New(wire.NodeListReply, seq).U8(wire.VoteKey, uint8(wire.NoChange)).Ring(wire.Ring{Node: 1, Seq: 5}))
	}
	st.sendVoteInfo(1, wire.ACK, 5, 1)
	st.want("given the vote", "15:1")
	if want := (membership.Device{Votes: true, Ring: membership.Ballot{Counter: 5, Node: 1},
		Decides: true}); st.vote.For == 0 || (membership.Device{Votes: true, Ring: st.vote.Ring, Decides: true}) != want {
		t.Errorf("vote after ACK = %+v, want a valid vote for ring 5", st.vote)
	}
	st.tick(400 * ms1)
	st.want("a while later", "8:1")
	st.receive(st.reply(wire.EchoReply, wire.EchoRequest))
	st.enter(6, 1)
	st.want("alone", "check 2 within 15s")
	st.do(st.core.Checked(st.now, 2, false))
	st.want("the check failed", "10:8 list=2 heuristics=2 [1]", "10:9 list=3 quorate=0 [1 2]")
	st.do(st.core.Lost(st.now, st.conn, nil))
	st.want("the connection broke", "hang up")
	st.tick(s)
	st.do(st.core.Dialed(st.now, st.conn, nil))
	st.want("again", "dial arbiter:5403", "0:10")
}

// A change of corosync.conf is either sent to the server or causes a reconnect. The node releases the vote before it
// reconnects.
func TestCore_Configure(t *testing.T) {
	reconnect := []string{"hang up", "dial other:5403"}
	for name, c := range map[string]struct {
		change func(*Config)
		want   []string
	}{
		"nothing":        {func(c *Config) {}, nil},
		"host":           {func(c *Config) { c.Host = "other:5403" }, reconnect},
		"algorithm":      {func(c *Config) { c.Host, c.Algorithm = "other:5403", wire.LMS }, reconnect},
		"tie breaker":    {func(c *Config) { c.Host, c.TieBreaker.Mode = "other:5403", wire.Highest }, reconnect},
		"TLS":            {func(c *Config) { c.Host, c.TLS = "other:5403", wire.TLSRequired }, reconnect},
		"algorithm test": {func(c *Config) { c.Algorithm = wire.Test }, []string{"hang up"}},
		"nodes":          {func(c *Config) { c.Version, c.Nodes = 4, []uint32{1, 2, 3, 4} }, []string{"10:7 list=1 [1 2 3 4]"}},
		"keep active":    {func(c *Config) { c.KeepActive = true }, []string{"6:7 keep=1"}},
		"timeout":        {func(c *Config) { c.Timeout = 5 * s }, []string{"6:7 interval=4000"}},
		"heuristics":     {func(c *Config) { c.Heuristics = Heuristics{Mode: AtChanges, Sync: 3 * s} }, []string{"check 1 within 3s"}},
	} {
		t.Run(name, func(t *testing.T) {
			st := newFixture(t, nil)
			st.enter(5, 1)
			st.join()
			st.grantVote(5)
			c.change(&st.cfg)
			st.do(st.core.Configure(st.now, st.cfg))
			if reconnects := len(c.want) > 0 && c.want[0] == "hang up"; st.vote.Votes == reconnects {
				t.Errorf("vote = %+v, want it released only if the client reconnects", st.vote)
			} else if reconnects {
				st.tick(200 * ms1)
				st.want("while releasing the vote")
			}
			st.tick(150 * ms1)
			st.want("after the change", c.want...)
		})
	}
}

// The client releases the vote before the server can consider it lost, regardless of the messages in flight.
func TestCore_Lease(t *testing.T) {
	t.Run("silence", func(t *testing.T) {
		st := newFixture(t, nil)
		st.enter(5, 1)
		st.join()
		st.grantVote(5)
		joined := st.now
		for st.vote.Votes && st.now < time.Minute {
			st.tick(50 * ms1)
		}
		if got := st.now - joined; got < 11*s || got > 12*s-st.cfg.Token/4 {
			t.Errorf("released the vote after %v; corosync-qnetd waits for 12 s", got)
		}
		st.effects = nil
		st.tick(s)
		st.want("server is silent", "hang up", "dial arbiter:5403")
	})
	t.Run("refused for an earlier ring", func(t *testing.T) {
		st := newFixture(t, nil)
		st.enter(5, 1)
		st.join()
		st.grantVote(5)
		st.enter(6, 1)
		st.effects = nil
		st.sendVoteInfo(2, wire.NACK, 5, 1)
		if st.vote.Votes {
			t.Error("the client kept the vote after a NACK")
		}
		st.want("before the release time")
		st.tick(250 * ms1)
		st.want("after the release time", "15:2")
	})
	t.Run("longer interval applies only after confirmation", func(t *testing.T) {
		st := newFixture(t, nil)
		st.enter(5, 1, 2)
		st.join()
		st.sendVoteInfo(1, wire.ACK, 5, 1)
		st.enter(6, 1)
		st.tick(100 * ms1)
		asked := st.now
		for st.vote.Votes && st.now < time.Minute {
			st.tick(50 * ms1)
		}
		if got := st.now - asked; got > 1250*ms1 {
			t.Errorf("released the vote after %v; corosync-qnetd may wait for 1.5 s only", got)
		}
	})
	t.Run("lease is renewed in time while a longer silence is being confirmed", func(t *testing.T) {
		st := newFixture(t, nil)
		st.gpcsServer = true
		st.enter(5, 1, 2)
		st.join()
		st.sendVoteInfo(1, wire.ACK, 5, 1)
		st.replyToAll(wire.NoChange)
		st.enter(6, 1)
		st.tick(st.cfg.Tick)
		st.core.sendQuorumList(st.now)
		st.receive(st.reply(wire.SetOptionReply, wire.SetOption).U32(wire.Heartbeat, 8000).U32(wire.Silence, 12000))
		for range 100 {
			st.replyToAll(wire.NoChange)
			if st.tick(st.cfg.Tick); !st.vote.Votes {
				t.Fatalf("released the vote at %v although the server is responding", st.now)
			}
		}
	})
}

func TestCore_Warnings(t *testing.T) {
	for name, c := range map[string]struct {
		happens func(*fixture)
		want    string
	}{
		"refused": {func(st *fixture) { st.do(st.core.Dialed(st.now, st.conn, errors.New("connection refused"))) },
			"quorum device arbiter:5403: connection refused; the cluster has quorum without the quorum device. Check " +
				"that the qnetd server is running (pcs qdevice status net) and that this node can reach its port"},
		"no reply": {func(st *fixture) { st.tick(8 * s) }, "no response within 8s"},
		"server without TLS": {func(st *fixture) {
			st.core.cfg.TLS = wire.TLSRequired
			st.do(st.core.Dialed(st.now, st.conn, nil))
			st.receive(st.reply(wire.PreinitReply, wire.Preinit).U8(wire.TLSSupported, 0))
		}, "model tls=off"},
		"another certificate": {func(st *fixture) {
			st.do(st.core.Dialed(st.now, st.conn, nil))
			st.receive(st.reply(wire.PreinitReply, wire.Preinit).U8(wire.TLSSupported, 1))
			st.do(st.core.Secured(st.now, st.conn, nil))
			st.do(st.core.Lost(st.now, st.conn, nil))
		}, "setup_local_qnetd_certs arbiter hacl"},
		"another algorithm": {func(st *fixture) {
			st.do(st.core.Dialed(st.now, st.conn, nil))
			st.receive(st.reply(wire.PreinitReply, wire.Preinit).U8(wire.TLSSupported, 0))
			st.receive(st.reply(wire.InitReply, wire.Init).U16(wire.ErrorCode, uint16(wire.OtherAlgorithm)))
		}, "pcs cluster sync corosync"},
		"no decision": {func(st *fixture) {
			st.join()
			for range 400 {
				st.tick(100 * ms1)
				st.replyToAll(wire.WaitForReply)
			}
		}, "the server has not decided which partition gets the vote"},
	} {
		t.Run(name, func(t *testing.T) {
			st := newFixture(t, nil)
			st.enter(5, 1, 2)
			st.tick(st.cfg.Tick)
			c.happens(st)
			if !strings.Contains(st.warning, c.want) {
				t.Errorf("warning = %q\nwant it to contain %q", st.warning, c.want)
			}
		})
	}
}

// With lms, corosync-qnetd can grant the vote to a node without revoking it from another. The client therefore keeps
// asking, and uses the vote only after the other node must have released it.
func TestCore_ContestedVote(t *testing.T) {
	three := func(c *Config) { c.Algorithm, c.Nodes, c.Votes = wire.LMS, []uint32{1, 2, 3}, 2 }
	until := func(st *fixture, votes bool, answer wire.Vote) time.Duration {
		began := st.now
		for st.vote.Votes != votes && st.now < began+time.Minute {
			st.tick(50 * ms1)
			st.replyToAll(answer)
		}
		return st.now - began
	}
	for name, c := range map[string]struct {
		before []uint32 // the nodes that held the vote before
		answer wire.Vote
		votes  bool
		from   time.Duration
		to     time.Duration
	}{
		"granted to a new holder":             {nil, wire.ACK, true, 12250 * ms1, 12800 * ms1},
		"not confirmed":                       {[]uint32{1, 2}, wire.WaitForReply, false, s, 2 * s},
		"not confirmed after full membership": {[]uint32{1, 2, 3}, wire.WaitForReply, false, s, 2 * s},
		"not confirmed after reconnecting":    {[]uint32{1, 2, 3}, 0, false, s, 2 * s},
		"granted to other nodes":              {[]uint32{1, 2}, wire.NACK, false, 0, 100 * ms1},
	} {
		t.Run(name, func(t *testing.T) {
			st := newFixture(t, three)
			if c.before != nil {
				st.enter(5, c.before...)
				st.join()
				until(st, true, wire.ACK)
				if c.answer == 0 {
					st.do(st.core.Lost(st.now, st.conn, nil))
					st.tick(200 * ms1)
					st.join()
				} else {
					st.enter(6, 1)
				}
			} else {
				st.enter(6, 1)
				st.join()
			}
			if got := until(st, c.votes, c.answer); got < c.from || got > c.to {
				t.Errorf("vote %v after %v, want %v to %v", c.votes, got, c.from, c.to)
			}
		})
	}
}

// corosync-qnetd refuses the first report of a reunited ring. The holder must keep the vote until the other members have
// had the time to renew its membership lease, but must not wait for the server any longer than that.
func TestCore_PostponesReportOfHealedSplit(t *testing.T) {
	for name, test := range map[string]struct {
		algorithm  wire.Algorithm
		gpcsServer bool
		want       time.Duration
	}{
		"lms":                    {wire.LMS, false, 250 * ms1},
		"lms with a gpcs server": {wire.LMS, true, 0},
		"ffsplit":                {wire.FFSplit, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			st := newFixture(t, func(c *Config) { c.Algorithm = test.algorithm })
			st.gpcsServer = test.gpcsServer
			st.enter(6, 1)
			st.join()
			for !st.vote.Votes && st.now < time.Minute {
				st.tick(50 * ms1)
				st.replyToAll(wire.ACK)
			}
			healedAt, lastList := st.now, st.last[wire.NodeList]
			st.enter(7, 1, 2)
			for st.last[wire.NodeList] == lastList && st.now < healedAt+time.Minute {
				st.tick(50 * ms1)
			}
			if got := st.now - healedAt; got != test.want || !st.vote.Votes {
				t.Errorf("the ring was reported after %v, with vote %v; want %v, with the vote", got, st.vote.Votes, test.want)
			}
		})
	}
}

// A node that leaves tells the server by what time it will have released the vote, so that the server does not wait
// longer than necessary.
func TestCore_LeaveShortensSilence(t *testing.T) {
	st := newFixture(t, nil)
	st.gpcsServer = true
	st.enter(5, 1)
	st.join()
	st.sendVoteInfo(1, wire.ACK, 5, 1)
	st.effects = nil
	st.do(st.core.Leave(st.now))
	st.want("with the vote", "6:7 silence=250 promise", "hang up")
	st.tick(10 * s)
	st.want("after leaving")
	if st.vote != (membership.Device{}) {
		t.Errorf("vote after Leave = %+v, want none", st.vote)
	}
}

// corosync-qnetd grants the vote to other nodes as soon as it loses the holder's connection, possibly before the holder
// notices.
func TestCore_WaitsForDisconnectedHolder(t *testing.T) {
	st := newFixture(t, nil)
	st.enter(5, 1, 2)
	st.join()
	until := func(end time.Duration) {
		for st.now < end && !st.vote.Votes {
			st.replyToAll(wire.NoChange)
			st.tick(st.cfg.Tick)
		}
	}
	until(20 * s)
	st.enter(6, 1)
	st.sendVoteInfo(1, wire.NACK, 6, 1)
	until(25 * s)
	st.sendVoteInfo(2, wire.ACK, 6, 1)
	given := st.now
	until(time.Minute)
	if got := st.now - given; got < 3250*ms1 || got > 3500*ms1 {
		t.Errorf("vote used after %v, want 3.25 s to 3.5 s (the other node's 3 s heartbeat plus 250 ms to release)", got)
	}
}

// corosync-qnetd forgets the vote holders when it restarts. After a clean shutdown, the holder keeps the vote while it
// reconnects, and other nodes wait until that vote has expired.
func TestCore_CorosyncQnetdRestart(t *testing.T) {
	for why, keeps := range map[error]bool{io.EOF: true, io.ErrUnexpectedEOF: false} {
		t.Run(why.Error(), func(t *testing.T) {
			st := newFixture(t, nil)
			st.enter(5, 1)
			st.join()
			if st.grantVote(5); st.now < 12*s {
				t.Errorf("vote used after %v, when other nodes may still hold it", st.now)
			}
			st.do(st.core.Lost(st.now, st.conn, why))
			if st.vote.Votes != keeps {
				t.Fatalf("vote after the connection ended = %+v, want Votes %v", st.vote, keeps)
			}
			st.tick(s)
			st.join()
			st.replyToAll(wire.NoChange)
			st.sendVoteInfo(1, wire.ACK, 5, 1)
			if !st.vote.Votes {
				t.Errorf("vote after reconnecting = %+v, want it granted", st.vote)
			}
		})
	}
}

func TestCore_LongTokenLeavesTimeToUseTheVote(t *testing.T) {
	st := newFixture(t, func(c *Config) { c.Timeout, c.Token, c.Tolerance = 4*s, 20*s, 44*s })
	st.enter(5, 1)
	lease := st.core.desiredSilence(false)
	if usable := lease - st.core.releaseTime(); usable <= lease/4 {
		t.Errorf("the vote lasts %v, want longer than the %v until its renewal", usable, lease/4)
	}
}
