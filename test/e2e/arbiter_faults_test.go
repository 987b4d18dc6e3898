package e2e

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/test/failover"
)

var (
	arbiterFaults    = flag.Int("arbiter-faults", 8, "faults of two nodes and their arbiter, for each pair of programs")
	arbiterAlgorithm = flag.String("arbiter-algorithm", "ffsplit", "by which nodes of gpcs use the arbiter")
	arbiterSeed      = flag.Uint64("arbiter-seed", 0, "seed for the choice of faults; by default, each run (see -count) has a random seed")
)

// trio is node1 and node2, which are a cluster, and node3, their arbiter, with what is wrong.
type trio struct {
	*failover.Cluster
	t   *testing.T
	log []string
	stack

	off     [3]bool // node1 and node2: without power; node3: the arbiter does not run
	unplug  [3]bool // without network
	apart   [3]bool // 0: the nodes do not see each other; 1, 2: this node and the arbiter do not
	hangs   bool    // the arbiter
	forgets bool    // the arbiter, over its restart, who had the vote
	faulty  bool    // both may go on for a moment: corosync-qnetd gives the vote away too early
	// alone is the node that went on alone, 0 = both did, together, unknown = who knows.
	alone int
}

const unknown = -1

// stack is what runs on a trio, theirs or ours.
type stack interface {
	look(node string) moment
	power(node string, on bool)
	arbiter(on bool)
}

// moment is what a node says of its quorum.
type moment struct {
	from, to time.Time
	nodes    int
	votes    int
	quorate  bool
	view     uint64 // counter of the view; 0 on nodes that run Corosync
}

func (m moment) String() string {
	return fmt.Sprintf("%d nodes, %d votes, quorum %v at %s", m.nodes, m.votes, m.quorate, m.from.Format("05.000"))
}

func name(i int) string { return fmt.Sprintf("node%d", i+1) }

func address(i int) string { return fmt.Sprintf("192.168.1.%d", 10+i) }

// part has two hosts not reach each other, or reach each other again.
func (s *trio) part(a, b int, apart bool) {
	do := "del"
	if apart {
		do = "add"
	}
	for _, way := range [][2]int{{a, b}, {b, a}} {
		if way[0] == 2 || !s.off[way[0]] {
			sh(s.t, s.Cluster, name(way[0]), "ip route "+do+" blackhole "+address(way[1]))
		}
	}
}

// cut parts the nodes (0), or one of them and the arbiter.
func (s *trio) cut(i int, apart bool) {
	if s.apart[i] == apart {
		return
	}
	s.apart[i] = apart
	if i == 0 {
		s.part(0, 1, apart)
	} else {
		s.part(i-1, 2, apart)
	}
}

func (s *trio) plug(i int, out bool) {
	if s.unplug[i] == out {
		return
	}
	s.unplug[i] = out
	var err error
	if out {
		_, err = s.Cut(name(i))
	} else {
		err = s.Heal(name(i))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// hang has the arbiter stand still, or go on.
func (s *trio) hang(hangs bool) {
	if s.hangs == hangs {
		return
	}
	s.hangs = hangs
	signal := "CONT"
	if hangs {
		signal = "STOP"
	}
	sh(s.t, s.Cluster, "node3", "kill -"+signal+" $(cat /run/arbiter.pid)")
}

func (s *trio) turn(i int, off bool) {
	if s.off[i] == off {
		return
	}
	if !off && i < 2 { // it comes back with all of its network
		s.cut(0, false)
		s.cut(i+1, false)
		s.unplug[i] = false
	}
	s.off[i] = off
	if i == 2 {
		s.hang(false)
		if s.forgets {
			s.alone = unknown
		}
		s.arbiter(!off)
	} else {
		s.power(name(i), !off)
	}
}

func (s *trio) mend() {
	s.hang(false)
	for i := range 3 {
		s.turn(i, false)
	}
	for i := range 3 {
		s.cut(i, false)
		s.plug(i, false)
	}
}

// well tells whether nothing is wrong.
func (s *trio) well() bool {
	return s.off == [3]bool{} && s.unplug == [3]bool{} && s.apart == [3]bool{}
}

// fault does something to the three, or ends what was done, and says what.
func (s *trio) fault(r *rand.Rand) string {
	i := r.IntN(3)
	switch r.IntN(12) {
	case 0, 1:
		i = 0
		fallthrough
	case 2:
		s.cut(i, !s.apart[i])
		return fmt.Sprintf("%s apart: %v", [...]string{"the nodes", "node1 and the arbiter", "node2 and the arbiter"}[i], s.apart[i])
	case 3, 4:
		if i < 2 && s.off[i] {
			i = 2
		}
		s.plug(i, !s.unplug[i])
		return fmt.Sprintf("%s without network: %v", name(i), s.unplug[i])
	case 5, 6:
		if i < 2 && s.off[1-i] {
			i = 1 - i
		}
		s.turn(i, !s.off[i])
		return fmt.Sprintf("%s off: %v", [...]string{"node1", "node2", "the arbiter"}[i], s.off[i])
	case 7, 8:
		if !s.off[2] && i > 0 {
			s.hang(!s.hangs)
			return fmt.Sprintf("the arbiter hangs: %v", s.hangs)
		}
		s.turn(2, true)
		s.turn(2, false)
		return "the arbiter started again"
	}
	if s.well() {
		return s.fault(r)
	}
	s.mend()
	return "all is well"
}

// reaches tells whether a node and the arbiter hear each other.
func (s *trio) reaches(i int) bool {
	return !s.off[i] && !s.off[2] && !s.hangs && !s.unplug[i] && !s.unplug[2] && !s.apart[i+1]
}

func (s *trio) together() bool {
	return !s.off[0] && !s.off[1] && !s.unplug[0] && !s.unplug[1] && !s.apart[0]
}

// rule tells which of the nodes are to have quorum; where both are possible, but only one
// of them, the other one is named, too.
func (s *trio) rule() (quorate, or [2]bool) {
	one, two := [2]bool{true, false}, [2]bool{false, true}
	switch asks := [2]bool{s.reaches(0), s.reaches(1)}; {
	case s.together():
		return [2]bool{true, true}, [2]bool{true, true}
	case asks != [2]bool{true, true}:
		return asks, asks
	case s.alone == unknown:
		return one, two
	case s.alone == 2:
		return two, two
	}
	return one, one
}

// await waits until the rule holds, and learns who goes on.
func (s *trio) await(what string) {
	s.t.Helper()
	want, or := s.rule()
	var got [2]bool
	eventually(s.t, func() error {
		one, other := s.look("node1"), s.look("node2")
		got = [2]bool{one.quorate, other.quorate}
		lacksVote := s.together() && s.reaches(0) && s.reaches(1) && (one.votes != 3 || other.votes != 3)
		// A node that has not noticed the partition yet is still quorate, but has not won the vote.
		outdated := !s.together() && (one.quorate && one.nodes != 1 || other.quorate && other.nodes != 1)
		if lacksVote || outdated || got != want && got != or {
			return fmt.Errorf("%s: %v; %v; want %v or %v\n%s\n%s", what, one, other, want, or, strings.Join(s.log, "\n"),
				sh(s.t, s.Cluster, "node3", "tail -n 30 /var/log/qnetd.log"))
		}
		return nil
	})
	switch {
	case got == [2]bool{true, true}:
		s.alone = 0
	case got[0]:
		s.alone = 1
	case got[1]:
		s.alone = 2
	default:
		s.alone = unknown // an arbiter that no node reaches forgets the cluster
	}
}

// watch looks at a node all the time until the test is over.
func (s *trio) watch(node string) (stop func() []moment) {
	var all []moment
	var work sync.WaitGroup
	done := make(chan struct{})
	work.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(50 * time.Millisecond):
				all = append(all, s.look(node))
			}
		}
	})
	return func() []moment {
		close(done)
		work.Wait()
		return all
	}
}

// both finds when a node had gone on alone and the other one had not yet lost the
// quorum that it had with it.
func both(alone, other []moment) (found []string) {
	var together time.Time // when the node was last not going on alone
	for i, m := range alone[:len(alone)-1] {
		if m.nodes != 1 || !m.quorate {
			together = m.from
			continue
		}
		for _, o := range other {
			if o.from.Before(together) {
				continue
			}
			if !o.quorate || o.nodes == 1 {
				break // it has lost it; what comes later is after the cut
			}
			if o.view > m.view {
				break // the nodes have met again, and a slow look has missed the time in between
			}
			if !o.from.Before(alone[i+1].from) { // this look began when that one had ended
				found = append(found, fmt.Sprintf("%v, alone since %s, and %v", m, together.Format("05.000"), o))
				break
			}
		}
	}
	return found
}

// run does random harm to the three: the rule holds each time, never do both nodes have
// quorum apart, and none loses it as long as they see each other.
func (s *trio) run() {
	seed := cmp.Or(*arbiterSeed, 1+rand.Uint64N(1e6))
	r := rand.New(rand.NewPCG(seed, 0))
	s.t.Logf("-arbiter-seed %d", seed)
	s.await("at first")
	looks := [2]func() []moment{s.watch("node1"), s.watch("node2")}
	var calm [][2]time.Time // while they saw each other
	since := time.Now()
	for i := range *arbiterFaults {
		time.Sleep(time.Duration(r.Int64N(int64(3 * time.Second)))) // a fault may come at any moment
		before := time.Now()
		what := s.fault(r)
		broke := !s.together()
		for r.IntN(3) == 0 { // and something else at once
			what += ", " + s.fault(r)
			broke, s.alone = broke || !s.together(), unknown
		}
		if broke && !since.IsZero() {
			calm, since = append(calm, [2]time.Time{since, before}), time.Time{}
		}
		s.await(what)
		if s.together() && since.IsZero() {
			since = time.Now()
		}
		s.log = append(s.log, fmt.Sprintf("%d: %s: goes on: %s", i+1, what, [...]string{"nobody", "both", "node1", "node2"}[s.alone+1]))
		s.t.Log(s.log[len(s.log)-1])
	}
	s.mend()
	s.await("at the end")
	one, other := looks[0](), looks[1]()
	for _, found := range append(both(one, other), both(other, one)...) {
		s.t.Logf("both had quorum, apart: %s", found)
		if !s.faulty {
			s.t.Fail()
		}
	}
	for _, m := range append(slices.Clone(one), other...) {
		if !m.quorate && slices.ContainsFunc(calm, func(span [2]time.Time) bool { return m.from.After(span[0]) && m.to.Before(span[1]) }) {
			s.t.Errorf("they saw each other, and one had no quorum: %v", m)
		}
	}
	s.t.Logf("%d looks at node1, %d at node2", len(one), len(other))
}

// ourNodes are nodes of gpcs.
type ourNodes struct {
	*arbitrated
	owners *failover.Owners // of the address, since a node was started last
}

// judge tells of two nodes that had the cluster's address at one time.
func (n *ourNodes) judge() {
	events, err := n.owners.Stop()
	if at, twice := failover.HeldTwice(events); err != nil || twice {
		n.t.Errorf("two nodes had the address at %v: %+v, %v", at, events, err)
	}
}

func (n *ourNodes) look(node string) moment {
	m := moment{from: time.Now()}
	if state, err := n.State(node); err == nil {
		m.quorate, m.votes, m.view = state.View.Quorate, state.Quorum.Total, state.View.Counter
		for _, member := range state.View.Members {
			if member.Online {
				m.nodes++
			}
		}
	}
	m.to = time.Now()
	return m
}

func (n *ourNodes) power(node string, on bool) {
	var err error
	if on {
		err = n.Boot(node)
		n.judge()
		n.owners = watchOwners(n.t, n.Cluster)
	} else {
		_, err = n.Kill(node)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *ourNodes) arbiter(on bool) {
	if on {
		n.serve()
	} else {
		n.end()
	}
}

// theirNodes are nodes of corosync.
type theirNodes struct{ *corosyncs }

func (n theirNodes) look(node string) moment {
	m := moment{from: time.Now()}
	var quorate string
	if r, err := n.Do(node, "chroot", n.root, "/usr/sbin/corosync-quorumtool", "-s"); err == nil {
		for _, line := range strings.Split(r.Stdout, "\n") {
			_, _ = fmt.Sscanf(line, "Nodes: %d", &m.nodes)
			_, _ = fmt.Sscanf(line, "Total votes: %d", &m.votes)
			_, _ = fmt.Sscanf(line, "Quorate: %s", &quorate)
		}
	}
	m.quorate, m.to = quorate == "Yes", time.Now()
	return m
}

// power ends corosync, behind a cable that is pulled first: nobody hears of its end.
func (n theirNodes) power(node string, on bool) {
	var err error
	if on {
		sh(n.t, n.Cluster, node, "ip route flush type blackhole; setsid chroot "+n.root+" /usr/sbin/corosync -f >/dev/null 2>&1 </dev/null &")
		err = n.Heal(node)
	} else {
		_, err = n.Cut(node)
		sh(n.t, n.Cluster, node, "kill -9 $(cat "+n.root+"/run/corosync.pid)")
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n theirNodes) arbiter(on bool) {
	if on {
		n.serve()
	} else {
		n.killArbiter()
	}
}

// Whatever happens to two nodes and their arbiter, be they ours or corosync's, the half that
// is to go on does, and never both.
func TestArbiterThroughFaults(t *testing.T) {
	for name, program := range arbiters(t) {
		t.Run("gpcs with "+name, func(t *testing.T) {
			c := withArbiter(t, program, *arbiterAlgorithm)
			ours := &ourNodes{c, watchOwners(t, c.Cluster)}
			(&trio{Cluster: c.Cluster, t: t, stack: ours, forgets: name == "corosync-qnetd"}).run()
			ours.judge()
		})
	}
	for name, theirs := range map[string]bool{"gpcsd qnetd": false, "corosync-qnetd": true} {
		t.Run("corosync with "+name, func(t *testing.T) {
			c := corosyncsWithArbiter(t)
			c.theirs = theirs
			c.serve()
			c.together("at first")
			(&trio{Cluster: c.Cluster, t: t, stack: theirNodes{c}, forgets: theirs, faulty: theirs}).run()
		})
	}
}
