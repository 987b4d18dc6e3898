package replica

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

// testCluster connects several replicas through a simulated network. Messages are queued until the script's "deliver"
// command, and writes until its "stored" command.
type testCluster struct {
	t      *testing.T
	cores  map[uint32]*Core
	cfg    quorum.Config
	view   *membership.View
	queue  []envelope
	stores map[uint32]Store // each node's last write
	log    strings.Builder

	unreserved []uint32 // nodes that fail to reserve ballots on disk
}

type envelope struct {
	from uint32
	Send
}

func newTestCluster(t *testing.T, d *datadriven.TestData) *testCluster {
	n := 3
	d.MaybeScanArgs(t, "nodes", &n)
	s := &testCluster{t: t, cores: map[uint32]*Core{}, stores: map[uint32]Store{}, cfg: quorum.Config{Votes: map[uint32]int{}, TwoNode: d.HasArg("two_node")}}
	for id := uint32(1); id <= uint32(n); id++ {
		s.cfg.Votes[id] = 1
	}
	d.MaybeScanArgs(t, "device_votes", &s.cfg.DeviceVotes)
	for id := range s.cfg.Votes {
		doc := cib.New("pacemaker-3.9", "3.16.2")
		if d.HasArg("blank") {
			doc = cib.NewCluster("pacemaker-3.9", "3.16.2")
		} else {
			doc.Section("resources").AddChild(cib.NewElement("template", "id", "configured", "class", "ocf", "type", "Dummy"))
		}
		s.cores[id] = New(Config{Self: id, Quorum: s.cfg, Retry: 10,
			IsReserved: func(membership.Ballot) bool { return !slices.Contains(s.unreserved, id) },
			Name:       func(id uint32) string { return fmt.Sprintf("node%d", id) }}, doc, membership.Lineage{})
	}
	return s
}

func (s *testCluster) step(id uint32, ev Event) {
	for _, e := range s.cores[id].Step(ev, time.Time{}) {
		switch e := e.(type) {
		case Send:
			s.queue = append(s.queue, envelope{id, e})
		case Store:
			fmt.Fprintf(&s.log, "%d stores %s\n", id, e.Doc.Version())
			s.stores[id] = e
		case Changed:
			by := ""
			if e.By.User != "" {
				by = fmt.Sprintf(" by %s, change %d", e.By.User, e.Seq)
			}
			fmt.Fprintf(&s.log, "%d holds %s%s\n", id, e.Doc.Version(), by)
		case Lost:
			fmt.Fprintf(&s.log, "%d gives %s up for %s:\n", id, e.Version, e.Winner)
			for _, p := range e.Changes {
				fmt.Fprintf(&s.log, "%v %s", p.IDs, p.Diff)
			}
		case Reply:
			switch {
			case e.Err != nil:
				fmt.Fprintf(&s.log, "%d answers %s: error: %v\n", id, e.ID, e.Err)
			case e.Doc != nil:
				fmt.Fprintf(&s.log, "%d answers %s: document %s\n", id, e.ID, e.Doc.Version())
			default:
				fmt.Fprintf(&s.log, "%d answers %s: %s\n", id, e.ID, e.Version)
			}
		}
	}
}

// install enters a new view on the nodes in the arguments. The first node is the DC. A member with the value "misses"
// does not install the view, which is then not opened.
func (s *testCluster) install(d *datadriven.TestData) {
	v := &membership.View{Ballot: membership.Ballot{Counter: 1}}
	if s.view != nil {
		v.Ballot.Counter = s.view.Ballot.Counter + 1
	}
	for i, arg := range d.CmdArgs {
		id := s.node(arg.Key)
		if i == 0 {
			v.DC, v.Ballot.Node = id, id
		}
		v.Members = append(v.Members, membership.Peer{ID: id})
	}
	v.Quorum = s.cfg.Evaluate(v.IDs(), quorum.Memory{SeenAll: true}, s.cfg.DeviceVotes > 0, quorum.Override{})
	s.view, v.Unreserved = v, s.unreserved
	fmt.Fprintf(&s.log, "%s\n", v)
	for _, m := range v.Members {
		s.step(m.ID, Close{})
	}
	best := s.cores[v.DC].Stamp()
	for i, m := range v.Members {
		if slices.Contains(d.CmdArgs[i].Vals, "misses") {
			return
		}
		var doc []byte
		if m.ID != v.DC && s.cores[m.ID].Stamp() != best {
			doc = s.cores[v.DC].Snapshot()
		}
		s.step(m.ID, Enter{v, doc})
	}
	s.step(v.DC, Open{})
}

func (s *testCluster) node(arg string) uint32 {
	var id uint32
	if _, err := fmt.Sscan(arg, &id); err != nil || s.cores[id] == nil {
		s.t.Fatalf("unknown node %q", arg)
	}
	return id
}

// deliver delivers the queued messages and all messages that they cause. It drops messages to the nodes in lost.
func (s *testCluster) deliver(lost map[uint32]bool) {
	for len(s.queue) > 0 {
		e := s.queue[0]
		s.queue = s.queue[1:]
		mark := ""
		if lost[e.To] {
			mark = " (lost)"
		}
		fmt.Fprintf(&s.log, "%d -> %d %s%s\n", e.from, e.To, e.Message, mark)
		if !lost[e.To] {
			s.step(e.To, Receive{e.from, e.Message})
		}
	}
}

func (s *testCluster) run(d *datadriven.TestData) {
	switch d.Cmd {
	case "view":
		s.install(d)
	case "submit":
		r := txn.Request{ID: d.CmdArgs[1].Key, Automatic: d.HasArg("automatic")}
		d.MaybeScanArgs(s.t, "of", &r.View)
		d.MaybeScanArgs(s.t, "by", &r.User)
		d.MaybeScanArgs(s.t, "client", &r.Client)
		r.Automatic = r.Automatic || r.Client == controllerClient
		switch xml := strings.TrimSpace(d.Input); {
		case strings.HasPrefix(xml, "<status"), strings.HasPrefix(xml, "<crm_config"), strings.HasPrefix(xml, "<nodes"):
			r.Ops = []cib.Op{{Kind: cib.Modify, XML: xml}}
		default:
			r.Ops = []cib.Op{{Kind: cib.Create, Path: "/cib/configuration/resources", XML: xml}}
		}
		s.step(s.node(d.CmdArgs[0].Key), Submit{r})
	case "lineages":
		for id := range uint32(len(s.cores)) {
			fmt.Fprintf(&s.log, "%d: %s\n", id+1, s.cores[id+1].Stamp().Lineage)
		}
	case "unreserved":
		s.unreserved = nil
		for _, arg := range d.CmdArgs {
			s.unreserved = append(s.unreserved, s.node(arg.Key))
		}
	case "reboot", "restart":
		id := s.node(d.CmdArgs[0].Key)
		cfg, disk := s.cores[id].cfg, s.stores[id]
		cfg.Restarted, cfg.BallotDeferred, cfg.Fallback = d.Cmd == "restart", disk.BallotDeferred, disk.Fallback
		s.cores[id] = New(cfg, disk.Doc, disk.Lineage)
	case "peer-rebooted":
		s.step(s.node(d.CmdArgs[0].Key), PeerRebooted{})
	case "read":
		s.step(s.node(d.CmdArgs[0].Key), Read{d.CmdArgs[1].Key})
	case "deliver":
		lost := map[uint32]bool{}
		for _, arg := range d.CmdArgs {
			for _, id := range arg.Vals {
				lost[s.node(id)] = true
			}
		}
		s.deliver(lost)
	case "stored":
		for _, arg := range d.CmdArgs {
			ev := Stored{N: s.stores[s.node(arg.Key)].N}
			if len(arg.Vals) > 0 {
				ev.Err = strings.ReplaceAll(arg.Vals[0], "_", " ")
			}
			s.step(s.node(arg.Key), ev)
		}
	case "tick":
		var n int
		_, _ = fmt.Sscan(d.CmdArgs[0].Key, &n)
		for range n {
			for id := range uint32(len(s.cores)) {
				s.step(id+1, Tick{})
			}
		}
	default:
		s.t.Fatalf("unknown command %q", d.Cmd)
	}
}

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
			return s.log.String()
		})
	})
}

// A large change is not resent while a member may still be processing it. After a longer timeout, the member gets a
// snapshot.
func TestCore_LargeChangeIsSentOnce(t *testing.T) {
	s := &testCluster{t: t, cores: map[uint32]*Core{}, stores: map[uint32]Store{}, cfg: quorum.Config{Votes: map[uint32]int{1: 1, 2: 1, 3: 1}}}
	for id := range s.cfg.Votes {
		s.cores[id] = New(Config{Self: id, Quorum: s.cfg, Retry: 10, Name: func(uint32) string { return "" }},
			cib.New("pacemaker-3.9", "3.16.2"), membership.Lineage{})
	}
	s.install(&datadriven.TestData{CmdArgs: []datadriven.CmdArg{{Key: "1"}, {Key: "2"}, {Key: "3"}}})
	s.deliver(nil)
	text := strings.Repeat("x", 100000)
	var xml strings.Builder
	for i := range 50 {
		fmt.Fprintf(&xml, `<tag id="t%d" text="%s"/>`, i, text)
	}
	s.step(2, Submit{txn.Request{ID: "a", Ops: []cib.Op{{Kind: cib.Modify, XML: `<tags>` + xml.String() + `</tags>`}}}})
	sent := func(ticks int, kinds ...Kind) (n int) {
		for range ticks {
			for id := range s.cores {
				s.step(id, Tick{})
			}
		}
		for _, e := range s.queue {
			if slices.Contains(kinds, e.Message.Kind) {
				n++
			}
		}
		return n
	}
	if n := sent(15, Forward); n != 1 {
		t.Errorf("the request was forwarded %d times, want once", n)
	}
	asked := s.queue[0]
	s.queue = nil
	s.step(asked.To, Receive{asked.from, asked.Message})
	if n := sent(15, Patch, Snapshot); n != 2 {
		t.Errorf("before the timeout: sent %d messages to two members, want 2 patches", n)
	}
	if n := sent(10, Patch, Snapshot); n != 4 {
		t.Errorf("after the timeout: sent %d messages to two members, want 2 patches and 2 snapshots", n)
	}
}
