package membership

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cib"
	"gpcs/internal/cluster/quorum"
)

// testCluster connects several cores through a simulated network. Messages are delivered immediately and in order,
// unless the connection between the two nodes is cut.
type testCluster struct {
	t           *testing.T
	cfg         quorum.Config
	ids         []uint32
	cores       map[uint32]*Core
	self        map[uint32]Peer
	large       int // Config.LargeCluster
	muted       uint32
	silent      uint32 // the node whose heartbeats arrive nowhere
	quiet       bool   // log only the views that are opened, and the results of queries
	stamp       map[uint32]Stamp
	features    map[uint32]Features
	cut         map[[2]uint32]bool
	savedMemory map[uint32]quorum.Memory // quorum memory that survives a restart of the daemon
	dropKind    map[uint32]Kind          // kind of message that is dropped, by sender
	disk        map[uint32]quorum.Memory // quorum memory that survives a boot
	isDiskFull  map[uint32]bool
	queue       []envelope
	log         strings.Builder
}

type envelope struct {
	from Peer
	send Send
}

func newTestCluster(t *testing.T, d *datadriven.TestData) *testCluster {
	s := &testCluster{t: t, cores: map[uint32]*Core{}, self: map[uint32]Peer{}, stamp: map[uint32]Stamp{},
		features: map[uint32]Features{}, cut: map[[2]uint32]bool{},
		savedMemory: map[uint32]quorum.Memory{}, dropKind: map[uint32]Kind{},
		disk: map[uint32]quorum.Memory{}, isDiskFull: map[uint32]bool{}}
	n := 3
	d.MaybeScanArgs(t, "nodes", &n)
	s.large = 16
	d.MaybeScanArgs(t, "large", &s.large)
	s.cfg = quorum.Config{Votes: map[uint32]int{}, TwoNode: d.HasArg("two_node"), LastManStanding: d.HasArg("last_man_standing")}
	if d.HasArg("auto_tie_breaker") {
		s.cfg.TieBreaker = &quorum.TieBreaker{}
	}
	if on := d.HasArg("wait_for_all"); on {
		s.cfg.WaitForAll = &on
	}
	s.quiet = d.HasArg("quiet")
	s.cfg.Downscale = d.HasArg("allow_downscale")
	d.MaybeScanArgs(t, "device_votes", &s.cfg.DeviceVotes)
	for id := uint32(1); id <= uint32(n); id++ {
		s.ids = append(s.ids, id)
		s.cfg.Votes[id] = 1
		s.self[id] = Peer{ID: id}
	}
	return s
}

func (s *testCluster) node(arg string) uint32 {
	var id uint32
	if _, err := fmt.Sscan(arg, &id); err != nil || s.self[id].ID == 0 {
		s.t.Fatalf("unknown node %q", arg)
	}
	return id
}

func (s *testCluster) start(id uint32) {
	s.self[id] = Peer{ID: id, Incarnation: s.self[id].Incarnation + 1}
	s.cores[id] = New(Config{
		Self: s.self[id], Nodes: s.ids, Quorum: s.cfg, Floor: s.stamp[id].Lineage.Ballot.Counter,
		Features: s.features[id], Memory: s.savedMemory[id], FileID: 1,
		Tolerance: func() time.Duration { return time.Second }, LargeCluster: s.large, Window: 20,
		Stamp: func() Stamp { return s.stamp[id] },
		Hears: func(peer uint32) bool { return peer != s.silent && s.cores[peer] != nil && !s.isCut(id, peer) },
	})
	for _, other := range s.ids {
		if s.cores[other] != nil && other != id && !s.isCut(id, other) {
			s.step(id, Reach{s.self[other], true})
			s.step(other, Reach{s.self[id], true})
		}
	}
}

func (s *testCluster) isCut(a, b uint32) bool { return s.cut[[2]uint32{min(a, b), max(a, b)}] }

func (s *testCluster) link(a, b uint32, up bool) {
	s.cut[[2]uint32{min(a, b), max(a, b)}] = !up
	if s.cores[a] != nil && s.cores[b] != nil {
		s.step(a, Reach{s.self[b], up})
		s.step(b, Reach{s.self[a], up})
	}
}

// device sends a Device event to a node. The state is one of:
//   - on: the node has the vote for its installed view.
//   - held: the node has the vote for an earlier view.
//   - off: the node has no vote, and a decision is pending.
//   - refused: the qnetd server has denied the vote.
//   - away: the qnetd server is unreachable.
func (s *testCluster) device(id uint32, how string) {
	d := Device{Votes: how == "on" || how == "held", Decides: how != "refused" && how != "away", Refused: how == "refused", For: 5 * time.Second}
	if how == "on" {
		d.Ring = s.cores[id].View().Ring
	}
	s.step(id, d)
}

func (s *testCluster) kill(id uint32) {
	s.cores[id] = nil
	for _, other := range s.ids {
		if s.cores[other] != nil {
			s.step(other, Reach{s.self[id], false})
		}
	}
}

func (s *testCluster) step(id uint32, ev Event) {
	effects := s.cores[id].Step(ev)
	defer func() {
		if NeedsEffectsDone(effects) {
			s.step(id, EffectsDone{})
		}
		for _, e := range effects {
			if e, ok := e.(Entered); ok && !s.isDiskFull[id] {
				s.step(id, MemoryStored{View: e.View.Ballot})
			}
		}
		if !s.isDiskFull[id] {
			s.disk[id] = s.cores[id].Memory()
		}
	}()
	for _, e := range effects {
		switch e := e.(type) {
		case Send:
			if e.Attach {
				with := *e.Message
				with.Document = fmt.Appendf(nil, "%d", id)
				e.Message = &with
			}
			s.queue = append(s.queue, envelope{s.self[id], e})
		case Closed:
			fmt.Fprintf(&s.log, "%d closed\n", id)
		case Entered:
			s.adoptStamp(id, e.Document)
			fmt.Fprintf(&s.log, "%d entered %s\n", id, e.View)
		case Adopt:
			fmt.Fprintf(&s.log, "%d adopts the document of %s\n", id, e.Document)
			s.adoptStamp(id, e.Document)
		case Opened:
			fmt.Fprintf(&s.log, "%d opened %s\n", id, e.View)
		case IncompatibleChanged:
			for _, r := range s.cores[id].IncompatiblePeers() {
				fmt.Fprintf(&s.log, "%d refuses %d of level %d\n", id, r.Peer, r.Features.Level)
			}
		case ConfigMismatch:
			word := "the same configuration as"
			if slices.Contains(s.cores[id].ConfigMismatches(), e.Peer) {
				word = "another configuration than"
			}
			fmt.Fprintf(&s.log, "%d uses %s %d\n", id, word, e.Peer)
		case Isolated:
			fmt.Fprintf(&s.log, "%d isolated: %v\n", id, e.Now)
		}
	}
}

func (s *testCluster) adoptStamp(id uint32, document []byte) {
	if document != nil {
		s.stamp[id] = s.stamp[s.node(string(document))]
	}
}

func (s *testCluster) deliver() {
	for n := 0; len(s.queue) > 0; n++ {
		if n > 10000 {
			s.t.Fatal("the nodes are still exchanging messages after 10000 deliveries")
		}
		e := s.queue[0]
		s.queue = s.queue[1:]
		to := e.send.To
		if s.cores[to.ID] == nil || s.self[to.ID] != to || to.ID == s.muted || s.isCut(e.from.ID, to.ID) || s.dropKind[e.from.ID] == e.send.Message.Kind {
			continue
		}
		if e.send.Message.Kind != Hello {
			fmt.Fprintf(&s.log, "%d -> %d %s\n", e.from.ID, to.ID, e.send.Message)
		}
		s.step(to.ID, Receive{e.from, e.send.Message})
	}
}

func (s *testCluster) run(d *datadriven.TestData) {
	for _, arg := range d.CmdArgs {
		switch d.Cmd {
		case "start":
			s.start(s.node(arg.Key))
		case "restart": // restarts only the daemon, so the quorum memory is kept
			s.savedMemory[s.node(arg.Key)] = s.cores[s.node(arg.Key)].Memory()
			s.start(s.node(arg.Key))
		case "boot": // keeps only the quorum memory on disk
			s.savedMemory[s.node(arg.Key)] = s.disk[s.node(arg.Key)].AfterBoot()
			s.start(s.node(arg.Key))
		case "disk": // node=full or node=free
			s.isDiskFull[s.node(arg.Key)] = arg.Vals[0] == "full"
		case "leaving": // node, or node=no
			s.step(s.node(arg.Key), Leaving{Now: len(arg.Vals) == 0})
		case "ceding":
			fmt.Fprintf(&s.log, "%s is ceding: %v\n", arg.Key, s.cores[s.node(arg.Key)].IsCeding())
		case "alone": // shows whether the node would keep its lease without its peers
			terms, self := s.cores[s.node(arg.Key)].LeaseTerms(), []uint32{s.node(arg.Key)}
			fmt.Fprintf(&s.log, "%s has a lease alone: %v; with the device: %v\n", arg.Key, terms.IsQuorum(self, false), terms.IsQuorum(self, true))
		case "lose": // node=kind
			s.dropKind[s.node(arg.Key)] = Kind(arg.Vals[0])
		case "promised": // node-proposer=ballot
			from, to, _ := strings.Cut(arg.Key, "-")
			m := Message{Kind: Reject, Ballot: s.cores[s.node(to)].View().Ballot}
			if _, err := fmt.Sscanf(arg.Vals[0], "%d.%d", &m.Promised.Counter, &m.Promised.Node); err != nil {
				s.t.Fatal(err)
			}
			s.queue = append(s.queue, envelope{s.self[s.node(from)], Send{To: s.self[s.node(to)], Message: &m}})
		case "configure": // node=configuration id
			ev := Configure{Nodes: s.ids, Quorum: s.cfg, Window: 20}
			fmt.Sscan(arg.Vals[0], &ev.FileID)
			s.step(s.node(arg.Key), ev)
		case "votes": // node=votes; takes effect on each node at its next "configure"
			n := 0
			fmt.Sscan(arg.Vals[0], &n)
			s.cfg.Votes = maps.Clone(s.cfg.Votes)
			s.cfg.Votes[s.node(arg.Key)] = n
		case "grants": // node=(grantors)
			var grantors []uint32
			for _, id := range arg.Vals {
				grantors = append(grantors, s.node(id))
			}
			terms := s.cores[s.node(arg.Key)].LeaseTerms()
			fmt.Fprintf(&s.log, "%s has a lease from %v: %v\n", arg.Key, grantors, terms.IsQuorum(grantors, false))
		case "mute": // drops all messages to the node, although it still reaches its peers
			s.muted = s.node(arg.Key)
		case "silence": // ends the node's daemon, which its peers still count as reachable
			s.silent = s.node(arg.Key)
			delete(s.cores, s.silent)
		case "unreachable": // node=peer
			s.step(s.node(arg.Key), Reach{s.self[s.node(arg.Vals[0])], false})
		case "since":
			fmt.Fprintf(&s.log, "%v\n", s.cores[s.node(arg.Key)].View().Since)
		case "unrecorded":
			fmt.Fprintf(&s.log, "%s lists as unrecorded: %v\n", arg.Key, s.cores[s.node(arg.Key)].View().Unrecorded)
		case "kill":
			s.kill(s.node(arg.Key))
		case "stall":
			s.step(s.node(arg.Key), Stalled{})
		case "lease": // node=lost or node=held
			s.step(s.node(arg.Key), Lease{Held: arg.Vals[0] == "held"})
		case "impair":
			s.step(s.node(arg.Key), Impair{Now: true})
		case "leave":
			s.step(s.node(arg.Key), Leave{})
		case "cut", "heal":
			a, b, _ := strings.Cut(arg.Key, "-")
			s.link(s.node(a), s.node(b), d.Cmd == "heal")
		case "expect":
			n := 0
			fmt.Sscan(arg.Vals[0], &n)
			s.step(s.node(arg.Key), Adjust{quorum.Override{Expected: n}})
		case "unblock":
			s.step(s.node(arg.Key), Adjust{quorum.Override{Unblock: true}})
		case "features": // node=level-oldest
			f := Features{}
			if _, err := fmt.Sscanf(arg.Vals[0], "%d-%d", &f.Level, &f.Oldest); err != nil {
				s.t.Fatal(err)
			}
			s.features[s.node(arg.Key)] = f
		case "device":
			s.device(s.node(arg.Key), arg.Vals[0])
		case "document":
			id, st := s.node(arg.Key), Stamp{}
			if _, err := fmt.Sscanf(arg.Vals[0], "%d.%d", &st.Lineage.Ballot.Counter, &st.Version.Epoch); err != nil {
				s.t.Fatal(err)
			}
			st.Version = cib.Version{Epoch: st.Version.Epoch}
			s.stamp[id] = st
		case "tick":
			n := 0
			fmt.Sscan(arg.Key, &n)
			for range n {
				for _, id := range s.ids {
					if s.cores[id] != nil {
						s.step(id, Tick{})
					}
				}
				s.deliver()
			}
		}
	}
	s.deliver()
}

var quietLines = regexp.MustCompile(`(?m)^\d+ (opened|has a lease|lists|is ceding:) .*\n`)

func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		var s *testCluster
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "cluster" {
				s = newTestCluster(t, d)
				return ""
			}
			s.t = t
			s.log.Reset()
			s.run(d)
			if s.quiet {
				return strings.Join(quietLines.FindAllString(s.log.String(), -1), "")
			}
			return s.log.String()
		})
	})
}
