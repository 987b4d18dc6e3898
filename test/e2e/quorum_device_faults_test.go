package e2e

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/test/internal/failover"
)

var (
	qdeviceFaults    = flag.Int("qdevice-faults", 8, "number of faults for each combination of cluster stack and qnetd server")
	qdeviceAlgorithm = flag.String("qdevice-algorithm", "ffsplit", "quorum device algorithm of the gpcs nodes")
)

// trio is a cluster of node1 and node2 with a qnetd server on node3. It tracks the faults that are in effect.
type trio struct {
	*failover.Cluster
	t   *testing.T
	log []string
	stack

	off            [3]bool // indexes 0 and 1: the node is powered off; index 2: qnetd is not running
	unplugged      [3]bool // the host has no network
	partitioned    [3]bool // index 0: the nodes cannot reach each other; 1 and 2: that node cannot reach qnetd
	hangs          bool    // qnetd is suspended
	forgets        bool    // qnetd forgets the vote holder when it restarts
	overlapAllowed bool    // both nodes may briefly be quorate, because corosync-qnetd reassigns the vote too early
	// noticeTime is how long a node may go on reporting quorum after a partition, even if its peer has the vote. A gpcs
	// node can be excluded before its token timeout has passed; see docs/concepts/guarantees.md.
	noticeTime time.Duration
	// alone is the number of the node that was last quorate on its own. It is 0 if both nodes were quorate together, or
	// the constant unknown if the test cannot tell.
	alone int
}

const unknown = -1

// stack controls the cluster software of a trio, which is gpcs or Corosync.
type stack interface {
	sample(node string) quorumSample
	power(node string, on bool)
	setQnetd(on bool)
}

// quorumSample is a node's quorum state, read between the times from and to.
type quorumSample struct {
	from, to time.Time
	nodes    int
	votes    int
	quorate  bool
	view     uint64 // counter of the view; 0 on nodes that run Corosync
}

func (m quorumSample) String() string {
	return fmt.Sprintf("%d nodes, %d votes, quorum %v at %s", m.nodes, m.votes, m.quorate, m.from.Format("05.000"))
}

func nodeName(i int) string { return fmt.Sprintf("node%d", i+1) }

func nodeAddress(i int) string { return fmt.Sprintf("192.168.1.%d", 10+i) }

// blockRoute blocks or unblocks the traffic between two hosts.
func (s *trio) blockRoute(a, b int, apart bool) {
	verb := "del"
	if apart {
		verb = "add"
	}
	for _, way := range [][2]int{{a, b}, {b, a}} {
		if way[0] == 2 || !s.off[way[0]] {
			sh(s.t, s.Cluster, nodeName(way[0]), "ip route "+verb+" blackhole "+nodeAddress(way[1]))
		}
	}
}

// cut blocks or restores a network path: between the two nodes if i is 0, and otherwise between node i and qnetd.
func (s *trio) cut(i int, apart bool) {
	if s.partitioned[i] == apart {
		return
	}
	s.partitioned[i] = apart
	if i == 0 {
		s.blockRoute(0, 1, apart)
	} else {
		s.blockRoute(i-1, 2, apart)
	}
}

func (s *trio) setUnplugged(i int, out bool) {
	if s.unplugged[i] == out {
		return
	}
	s.unplugged[i] = out
	var err error
	if out {
		_, err = s.Cut(nodeName(i))
	} else {
		err = s.Heal(nodeName(i))
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// hang suspends or resumes the qnetd server.
func (s *trio) hang(hangs bool) {
	if s.hangs == hangs {
		return
	}
	s.hangs = hangs
	signal := "CONT"
	if hangs {
		signal = "STOP"
	}
	qnetdOn("node3").signal(s.t, s.Cluster, signal)
}

func (s *trio) setOff(i int, off bool) {
	if s.off[i] == off {
		return
	}
	if !off && i < 2 { // a node boots with all of its network working
		s.cut(0, false)
		s.cut(i+1, false)
		s.unplugged[i] = false
	}
	s.off[i] = off
	if i == 2 {
		s.hang(false)
		if s.forgets {
			s.alone = unknown
		}
		s.setQnetd(!off)
	} else {
		s.power(nodeName(i), !off)
	}
}

func (s *trio) clearFaults() {
	s.hang(false)
	for i := range 3 {
		s.setOff(i, false)
	}
	for i := range 3 {
		s.cut(i, false)
		s.setUnplugged(i, false)
	}
}

// isHealthy reports whether all hosts are running and connected.
func (s *trio) isHealthy() bool {
	return s.off == [3]bool{} && s.unplugged == [3]bool{} && s.partitioned == [3]bool{}
}

// fault injects or clears a random fault and returns a description of it.
func (s *trio) fault(r *rand.Rand) string {
	i := r.IntN(3)
	switch r.IntN(12) {
	case 0, 1:
		i = 0
		fallthrough
	case 2:
		s.cut(i, !s.partitioned[i])
		return fmt.Sprintf("%s partitioned: %v", [...]string{"the nodes", "node1 and qnetd", "node2 and qnetd"}[i], s.partitioned[i])
	case 3, 4:
		if i < 2 && s.off[i] {
			i = 2
		}
		s.setUnplugged(i, !s.unplugged[i])
		return fmt.Sprintf("%s without network: %v", nodeName(i), s.unplugged[i])
	case 5, 6:
		if i < 2 && s.off[1-i] {
			i = 1 - i
		}
		s.setOff(i, !s.off[i])
		return fmt.Sprintf("%s off: %v", [...]string{"node1", "node2", "qnetd"}[i], s.off[i])
	case 7, 8:
		if !s.off[2] && i > 0 {
			s.hang(!s.hangs)
			return fmt.Sprintf("qnetd hangs: %v", s.hangs)
		}
		s.setOff(2, true)
		s.setOff(2, false)
		return "qnetd restarted"
	}
	if s.isHealthy() {
		return s.fault(r)
	}
	s.clearFaults()
	return "all faults cleared"
}

// reaches reports whether a node and the qnetd server can communicate.
func (s *trio) reaches(i int) bool {
	return !s.off[i] && !s.off[2] && !s.hangs && !s.unplugged[i] && !s.unplugged[2] && !s.partitioned[i+1]
}

func (s *trio) nodesConnected() bool {
	return !s.off[0] && !s.off[1] && !s.unplugged[0] && !s.unplugged[1] && !s.partitioned[0]
}

// expectedQuorum returns which nodes must be quorate. If either node may win the vote, the second result is the other
// allowed outcome. Otherwise the two results are equal.
func (s *trio) expectedQuorum() (quorate, or [2]bool) {
	one, two := [2]bool{true, false}, [2]bool{false, true}
	switch reaches := [2]bool{s.reaches(0), s.reaches(1)}; {
	case s.nodesConnected():
		return [2]bool{true, true}, [2]bool{true, true}
	case reaches != [2]bool{true, true}:
		return reaches, reaches
	case s.alone == unknown:
		return one, two
	case s.alone == 2:
		return two, two
	}
	return one, one
}

// await waits until the expected nodes are quorate, and records which ones they are.
func (s *trio) await(what string) {
	s.t.Helper()
	want, or := s.expectedQuorum()
	var got [2]bool
	eventually(s.t, func() error {
		one, other := s.sample("node1"), s.sample("node2")
		got = [2]bool{one.quorate, other.quorate}
		lacksVote := s.nodesConnected() && s.reaches(0) && s.reaches(1) && (one.votes != 3 || other.votes != 3)
		// A node that has not noticed the partition yet is still quorate, but has not won the vote.
		outdated := !s.nodesConnected() && (one.quorate && one.nodes != 1 || other.quorate && other.nodes != 1)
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
		s.alone = unknown // qnetd forgets a cluster when no node reaches it
	}
}

// watch samples a node's quorum state until stop is called.
func (s *trio) watch(node string) (stop func() []quorumSample) {
	var all []quorumSample
	var work sync.WaitGroup
	done := make(chan struct{})
	work.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(50 * time.Millisecond):
				all = append(all, s.sample(node))
			}
		}
	})
	return func() []quorumSample {
		close(done)
		work.Wait()
		return all
	}
}

// findSplitBrain returns the times at which one node was quorate on its own while the other node was still quorate in
// the old two-node view. It ignores the samples of the first node that begin in one of the exempt periods.
func findSplitBrain(alone, other []quorumSample, exempt [][2]time.Time) (found []string) {
	var together time.Time // the last time at which the node was not quorate on its own
	for i, m := range alone[:len(alone)-1] {
		if m.nodes != 1 || !m.quorate {
			together = m.from
			continue
		}
		if slices.ContainsFunc(exempt, func(span [2]time.Time) bool { return m.from.After(span[0]) && m.from.Before(span[1]) }) {
			continue
		}
		for _, o := range other {
			if o.from.Before(together) {
				continue
			}
			if !o.quorate || o.nodes == 1 {
				break // the other node lost quorum, so later samples follow the partition
			}
			if o.view > m.view {
				break // the nodes have rejoined, and slow sampling missed the time in between
			}
			if !o.from.Before(alone[i+1].from) { // this sample began after the sample m had ended
				found = append(found, fmt.Sprintf("%v, alone since %s, and %v", m, together.Format("05.000"), o))
				break
			}
		}
	}
	return found
}

// run injects random faults. After each fault the expected nodes must be quorate. The nodes must not both be quorate
// once a partition has lasted for noticeTime, and neither may lose quorum while they can reach each other.
func (s *trio) run() {
	r := newRandom(s.t)
	s.await("at first")
	watchers := [2]func() []quorumSample{s.watch("node1"), s.watch("node2")}
	var connected [][2]time.Time // periods in which the nodes could reach each other
	var unnoticed [][2]time.Time // periods in which a node may not have noticed a partition
	since := time.Now()
	for i := range *qdeviceFaults {
		time.Sleep(time.Duration(r.Int64N(int64(3 * time.Second)))) // a fault may come at any moment
		before, wereConnected := time.Now(), s.nodesConnected()
		what := s.fault(r)
		broke := !s.nodesConnected()
		for r.IntN(3) == 0 { // sometimes add another fault at the same time
			wereConnected = wereConnected || s.nodesConnected()
			what += ", " + s.fault(r)
			broke, s.alone = broke || !s.nodesConnected(), unknown
		}
		if broke && !since.IsZero() {
			connected, since = append(connected, [2]time.Time{since, before}), time.Time{}
		}
		if broke && wereConnected && s.noticeTime > 0 {
			unnoticed = append(unnoticed, [2]time.Time{before, time.Now().Add(s.noticeTime)})
		}
		s.await(what)
		if s.nodesConnected() && since.IsZero() {
			since = time.Now()
		}
		s.log = append(s.log, fmt.Sprintf("%d: %s: quorate: %s", i+1, what, [...]string{"nobody", "both", "node1", "node2"}[s.alone+1]))
		s.t.Log(s.log[len(s.log)-1])
	}
	s.clearFaults()
	s.await("at the end")
	one, other := watchers[0](), watchers[1]()
	for _, found := range append(findSplitBrain(one, other, unnoticed), findSplitBrain(other, one, unnoticed)...) {
		s.t.Logf("both nodes were quorate while partitioned: %s", found)
		if !s.overlapAllowed {
			s.t.Fail()
		}
	}
	for _, m := range append(slices.Clone(one), other...) {
		if !m.quorate && slices.ContainsFunc(connected, func(span [2]time.Time) bool { return m.from.After(span[0]) && m.to.Before(span[1]) }) {
			s.t.Errorf("a node lost quorum although the nodes were connected: %v", m)
		}
	}
	s.t.Logf("%d samples of node1, %d of node2", len(one), len(other))
}

// gpcsNodes is the stack of nodes that run gpcs.
type gpcsNodes struct {
	*qdeviceCluster
	owners *failover.Owners // owners of the virtual IP since the last boot of a node
}

// checkSingleOwner fails the test if two nodes had the virtual IP at the same time.
func (n *gpcsNodes) checkSingleOwner() {
	events, err := n.owners.Stop()
	if at, twice := failover.HeldTwice(events); err != nil || twice {
		n.t.Errorf("two nodes had the virtual IP at %v: %+v, %v", at, events, err)
	}
}

func (n *gpcsNodes) sample(node string) quorumSample {
	m := quorumSample{from: time.Now()}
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

func (n *gpcsNodes) power(node string, on bool) {
	var err error
	if on {
		err = n.Boot(node)
		n.checkSingleOwner()
		n.owners = watchOwners(n.t, n.Cluster)
	} else {
		_, err = n.Kill(node)
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *gpcsNodes) setQnetd(on bool) {
	if on {
		n.startQnetd()
	} else {
		n.killQnetd()
	}
}

// corosyncNodes is the stack of nodes that run Corosync.
type corosyncNodes struct{ *corosyncCluster }

func (n corosyncNodes) sample(node string) quorumSample {
	m := quorumSample{from: time.Now()}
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

// power starts or kills Corosync. The node is disconnected before the kill, so that no peer is notified.
func (n corosyncNodes) power(node string, on bool) {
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

func (n corosyncNodes) setQnetd(on bool) {
	if on {
		n.startQnetd()
	} else {
		n.killQnetd()
	}
}

// Under random faults of two nodes and their qnetd server, the expected partition stays quorate, and the virtual
// IP never has two owners. The test covers each combination of gpcs and Corosync programs.
func TestQuorumDevice_SurvivesRandomFaults(t *testing.T) {
	fullTier(t)
	for name, program := range qnetdCommands(t) {
		t.Run("gpcs with "+name, func(t *testing.T) {
			t.Parallel()
			c := newQdeviceCluster(t, program, *qdeviceAlgorithm)
			ours := &gpcsNodes{c, watchOwners(t, c.Cluster)}
			(&trio{Cluster: c.Cluster, t: t, stack: ours, forgets: name == "corosync-qnetd", noticeTime: time.Second}).run()
			ours.checkSingleOwner()
		})
	}
	for name, theirs := range map[string]bool{"gpcsd qnetd": false, "corosync-qnetd": true} {
		t.Run("corosync with "+name, func(t *testing.T) {
			t.Parallel()
			c := newCorosyncCluster(t)
			c.realQnetd = theirs
			c.startQnetd()
			c.awaitJoined("at first")
			(&trio{Cluster: c.Cluster, t: t, stack: corosyncNodes{c}, forgets: theirs, overlapAllowed: theirs}).run()
		})
	}
}
