package cpg

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"gpcs/internal/cluster/membership"
)

// world simulates several nodes with their clients, a lossy network, and random view changes.
type world struct {
	random *rand.Rand
	nodes  []*node
	ballot uint64
	wires  map[[2]int][][]byte
	trace  *strings.Builder
}

type node struct {
	id      uint32
	core    *Core
	next    *membership.View // view that the node has yet to enter, or nil
	clients map[uint32]*client
	runs    []*nodeRun
}

// client is a simulated process. It counts the messages that it has sent, and how many of those it has received back.
type client struct {
	group          string
	in, leaving    bool
	sent, received int
}

// nodeRun records the notifications that a node has delivered since it booted.
type nodeRun struct {
	peer   membership.Peer
	views  []viewLog                   // one for each view that began
	groups map[string]map[Process]bool // members of each group, according to the notifications
	// entered lists the views that the node has entered. lost lists the nodes that were reported as lost since the last
	// view began.
	entered []membership.Ballot
	lost    []uint32
}

// viewLog records the group memberships at the beginning of a view, and the notifications during that view.
type viewLog struct {
	view      membership.Ballot
	delivered []string
	groups    string
	lost      []uint32 // nodes that were reported as lost when the view began
}

var names = []string{"alpha", "beta\x00"}

func newWorld(seed uint64) *world {
	w := &world{random: rand.New(rand.NewPCG(seed, 7)), wires: map[[2]int][][]byte{}, trace: &strings.Builder{}}
	for i := range 2 + w.random.IntN(3) {
		w.nodes = append(w.nodes, &node{id: uint32(i + 1)})
		w.boot(w.nodes[i])
	}
	return w
}

func (w *world) boot(n *node) {
	peer := membership.Peer{ID: n.id, Incarnation: uint64(len(n.runs) + 1)}
	n.core, n.next, n.clients = New(peer), nil, map[uint32]*client{}
	n.runs = append(n.runs, &nodeRun{peer: peer, groups: map[string]map[Process]bool{}})
}

// restartDaemon replaces a node's core through Save and Resume. The node keeps its clients.
func (w *world) restartDaemon(n *node) error {
	data, err := json.Marshal(n.core.Save())
	if err != nil {
		return err
	}
	var saved Saved
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}
	l := n.currentRun()
	l.peer.Incarnation += 1000
	n.core, n.next = Resume(l.peer, saved), nil
	return nil
}

func (n *node) currentRun() *nodeRun { return n.runs[len(n.runs)-1] }

// formViews creates one view of all nodes if whole is true, and random partitions otherwise. Each node enters its view
// in a later step.
func (w *world) formViews(whole bool) {
	sides := map[int][]membership.Peer{}
	for _, n := range w.nodes {
		side := 0
		if !whole {
			side = w.random.IntN(2)
		}
		sides[side] = append(sides[side], n.currentRun().peer)
	}
	for _, side := range slices.Sorted(maps.Keys(sides)) {
		members := sides[side]
		w.ballot++
		dc := members[w.random.IntN(len(members))].ID
		v := &membership.View{Ballot: membership.Ballot{Counter: w.ballot, Node: dc}, DC: dc, Members: members}
		for _, m := range members {
			w.nodes[m.ID-1].next = v
		}
	}
}

// step performs one random action. If calm is true, it injects no faults and no client requests.
func (w *world) step(calm bool) error {
	n := w.nodes[w.random.IntN(len(w.nodes))]
	switch dice := w.random.IntN(100); {
	case dice < 60:
		return w.deliver(calm)
	case dice < 70:
		return w.do(n, n.core.Tick())
	case dice < 80 && n.next != nil:
		v := n.next
		n.next = nil
		n.currentRun().entered = append(n.currentRun().entered, v.Ballot)
		return w.do(n, n.core.Enter(v))
	case calm:
	case dice < 96:
		return w.act(n)
	case dice < 99:
		w.formViews(w.random.IntN(2) == 0)
	default:
		var err error
		if w.random.IntN(2) == 0 {
			err = w.restartDaemon(n)
		} else {
			w.boot(n)
		}
		w.formViews(w.random.IntN(2) == 0)
		return err
	}
	return nil
}

// deliver delivers or drops one random message.
func (w *world) deliver(calm bool) error {
	var full [][2]int
	for wire, list := range w.wires {
		if len(list) > 0 {
			full = append(full, wire)
		}
	}
	if len(full) == 0 {
		return nil
	}
	slices.SortFunc(full, func(a, b [2]int) int { return a[0]*100 + a[1] - b[0]*100 - b[1] })
	wire := full[w.random.IntN(len(full))]
	data := w.wires[wire][0]
	w.wires[wire] = w.wires[wire][1:]
	if !calm && w.random.IntN(30) == 0 {
		return nil
	}
	var m Message
	if err := json.Unmarshal(data, &m); err != nil {
		return err
	}
	to := w.nodes[wire[1]]
	return w.do(to, to.core.Receive(uint32(wire[0]+1), m))
}

// act performs a random action of one of a node's clients.
func (w *world) act(n *node) error {
	pid := uint32(w.random.IntN(3) + 1)
	c := n.clients[pid]
	switch {
	case c == nil:
		c = &client{group: names[w.random.IntN(len(names))]}
		n.clients[pid] = c
		return w.do(n, n.core.Submit(Joined, pid, c.group, nil))
	case c.leaving:
		return nil
	case w.random.IntN(6) == 0:
		c.leaving = true
		why := Left
		if w.random.IntN(2) == 0 {
			why = Ended
		}
		return w.do(n, n.core.Submit(why, pid, c.group, nil))
	}
	c.sent++
	return w.do(n, n.core.Submit(0, pid, c.group, fmt.Appendf(nil, "%d", c.sent)))
}

// do executes a core's effects and records its notifications.
func (w *world) do(n *node, effects []Effect) error {
	l := n.currentRun()
	for _, e := range effects {
		switch e := e.(type) {
		case Send:
			data, err := json.Marshal(e.Message)
			if err != nil {
				return err
			}
			wire := [2]int{int(n.id) - 1, int(e.To) - 1}
			w.wires[wire] = append(w.wires[wire], data)
		case Began:
			l.views = append(l.views, viewLog{view: e.View.Ballot, groups: l.state(), lost: l.lost})
			l.lost = nil
		case Delivered:
			l.record(fmt.Sprintf("%s: %v says %s", e.Group, e.From, e.Data))
			if err := n.checkDelivery(e); err != nil {
				return err
			}
		case Changed:
			if err := n.change(e); err != nil {
				return fmt.Errorf("node %d: change of group %q that adds %v and removes %v (reason %d): %w", n.id, e.Group, e.Added, e.Removed, e.Reason, err)
			}
		}
	}
	return nil
}

func (l *nodeRun) record(text string) {
	if len(l.views) > 0 {
		l.views[len(l.views)-1].delivered = append(l.views[len(l.views)-1].delivered, text)
	}
}

// state formats the members of all groups.
func (l *nodeRun) state() string {
	text := ""
	for _, name := range slices.Sorted(maps.Keys(l.groups)) {
		if members := slices.SortedFunc(maps.Keys(l.groups[name]), compare); len(members) > 0 {
			text += fmt.Sprintf("%q%v ", name, members)
		}
	}
	return text
}

// checkDelivery checks that each client receives its own messages in order and only once.
func (n *node) checkDelivery(e Delivered) error {
	c := n.clients[e.From.PID]
	if e.From.Node != n.id || c == nil {
		return nil
	}
	if c.received++; fmt.Sprint(c.received) != string(e.Data) {
		return fmt.Errorf("node %d: process %d received its message %s, want %d", n.id, e.From.PID, e.Data, c.received)
	}
	return nil
}

// change checks that a membership change is consistent with the earlier notifications, and records it.
func (n *node) change(e Changed) error {
	l := n.currentRun()
	members := l.groups[e.Group]
	if members == nil {
		members = map[Process]bool{}
		l.groups[e.Group] = members
	}
	for _, p := range e.Removed {
		if !members[p] {
			return fmt.Errorf("%v was not a member", p)
		}
		delete(members, p)
		if e.Reason == NodeLost {
			l.lost = append(l.lost, p.Node)
		}
	}
	for _, p := range e.Added {
		if members[p] {
			return fmt.Errorf("%v was already a member", p)
		}
		members[p] = true
	}
	if reported := slices.SortedFunc(slices.Values(e.Members), compare); !slices.Equal(reported, slices.SortedFunc(maps.Keys(members), compare)) {
		return fmt.Errorf("reported members are %v, want %v", reported, members)
	}
	for _, p := range slices.Concat(e.Removed, e.Added) {
		if c := n.clients[p.PID]; p.Node == n.id && c != nil {
			if c.in = e.Added != nil; !c.in {
				if e.Reason != Left && e.Reason != Ended {
					return fmt.Errorf("local process %d was removed without leaving", p.PID)
				}
				delete(n.clients, p.PID)
			}
		}
	}
	if e.Reason == Joined || e.Reason == Left || e.Reason == Ended {
		l.record(fmt.Sprintf("%q: %v came, %v went, %d", e.Group, e.Added, e.Removed, e.Reason))
	}
	return nil
}

// run runs one simulation: the given number of steps with faults, and then fault-free steps until all nodes are idle. It
// then checks the result.
func (w *world) run(steps int) error {
	w.formViews(true)
	for range steps {
		if err := w.step(false); err != nil {
			return err
		}
	}
	w.formViews(true)
	for range 3000 * len(w.nodes) {
		if err := w.step(true); err != nil {
			return err
		}
		if !slices.ContainsFunc(w.nodes, func(n *node) bool { return n.next != nil || n.core.Busy() }) {
			break
		}
	}
	for _, n := range w.nodes {
		if !n.core.Open() || n.core.Busy() {
			return fmt.Errorf("node %d does not become idle: progress %d, reported %d, %d unordered entries", n.id,
				n.core.progress(), n.core.reportedProgress, len(n.core.unordered))
		}
		if is, first := n.currentRun().state(), w.nodes[0].currentRun().state(); is != first {
			return fmt.Errorf("at the end node %d has the members %s, and node 1 %s", n.id, is, first)
		}
		for pid, c := range n.clients {
			if c.received != c.sent || !c.in {
				return fmt.Errorf("process %d of node %d sent %d messages and received %d; is a member: %v", pid, n.id, c.sent, c.received, c.in)
			}
		}
	}
	return w.compare()
}

// since returns the views that a node entered between from and to, inclusive.
func (l *nodeRun) since(from, to membership.Ballot) (list []membership.Ballot) {
	for _, v := range l.entered {
		if v.Compare(from) >= 0 && v.Compare(to) <= 0 {
			list = append(list, v)
		}
	}
	return list
}

// checkNoFalseLoss returns an error if node a reported node b as lost, although both nodes went through the same views.
func checkNoFalseLoss(a, b *nodeRun) error {
	for i, p := range a.views {
		if i == 0 || !slices.Contains(p.lost, b.peer.ID) {
			continue
		}
		from := a.views[i-1].view
		if way := b.since(from, p.view); len(way) > 1 && way[0] == from && way[len(way)-1] == p.view && slices.Equal(way, a.since(from, p.view)) {
			return fmt.Errorf("%v was reported as lost on %v, though both went through the views %v", b.peer, a.peer, way)
		}
	}
	return nil
}

// compare checks the whole history. The members of a view must have delivered the same prefix of entries. Members that
// moved together to the next view must have delivered exactly the same entries.
func (w *world) compare() error {
	var runs []*nodeRun
	for _, n := range w.nodes {
		runs = append(runs, n.runs...)
	}
	for i, a := range runs {
		for _, b := range runs[i+1:] {
			if err := errors.Join(checkNoFalseLoss(a, b), checkNoFalseLoss(b, a)); err != nil {
				return err
			}
			for x, p := range a.views {
				y := slices.IndexFunc(b.views, func(q viewLog) bool { return q.view == p.view })
				if y < 0 {
					continue
				}
				q := b.views[y]
				if p.groups != q.groups {
					return fmt.Errorf("view %v begins with %s at %v and with %s at %v", p.view, p.groups, a.peer, q.groups, b.peer)
				}
				both := min(len(p.delivered), len(q.delivered))
				if !slices.Equal(p.delivered[:both], q.delivered[:both]) {
					return fmt.Errorf("in view %v, %v delivered %q but %v delivered %q", p.view, a.peer, p.delivered, b.peer, q.delivered)
				}
				if x+1 < len(a.views) && y+1 < len(b.views) && a.views[x+1].view == b.views[y+1].view && len(p.delivered) != len(q.delivered) {
					return fmt.Errorf("%v and %v moved on together from view %v but delivered %d and %d entries in it",
						a.peer, b.peer, p.view, len(p.delivered), len(q.delivered))
				}
			}
		}
	}
	return nil
}
