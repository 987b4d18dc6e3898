package cluster

import (
	"errors"
	"fmt"
	"testing"
	"time"
)

// checkSameView fails the test if the view has changed since before.
func (l *lab) checkSameView(what string, before State) {
	l.t.Helper()
	if s := l.nodes[1].State(); !s.Open || s.View.Ballot != before.View.Ballot || len(s.Absent) > 0 {
		l.t.Errorf("%s: view %s became %s, lost %v", what, before.View, s.View, s.Absent)
	}
}

// A running cluster adds and removes nodes, and changes its token, key and links. This needs no daemon restart and
// loses no member.
func TestConfigure_ChangesRunningCluster(t *testing.T) {
	noLeaks(t)
	l := newLab(t, 3, 2)
	l.size, l.links = 2, 1
	l.form(1, 2)
	first := l.nodes[1].State()
	l.addThirdNode(first)
	before := l.nodes[1].State()
	l.changeToken(before)
	before = l.changeKey(before)
	l.addLink(before)
	l.removeLinks(before)
	l.removeThirdNode(first)
	l.checkRenameRefused()
}

// addThirdNode adds node 3 to nodes 1 and 2. first is the initial state of node 1.
func (l *lab) addThirdNode(first State) {
	l.t.Helper()
	l.size = 3
	l.configure(1, 2)
	for id := range uint32(2) {
		l.await(id+1, "three expected votes", func(s State) bool {
			return s.Open && s.Quorum.Expected == 3 && s.Quorum.Needed == 2 && len(s.Members) == 3
		})
	}
	l.start(3)
	l.await(3, "all in one view", members(1, 2, 3))
	s := l.await(1, "all in one view", members(1, 2, 3))
	if s.Self != first.Self || s.Members[1].Incarnation != first.Members[1].Incarnation || len(s.Absent) > 0 {
		l.t.Errorf("after adding node 3: state = %+v, want nodes 1 and 2 unchanged", s)
	}
	l.await(2, "all in one view", members(1, 2, 3))
	l.submit(3, "by3")
}

// changeToken raises the token timeout and then lowers it again.
func (l *lab) changeToken(before State) {
	l.t.Helper()
	for _, token := range []time.Duration{5 * time.Second, labToken} {
		l.token = token
		l.configure(2, 3, 1)
		l.submit(2, fmt.Sprint("token", token.Milliseconds()))
	}
	awaitLink(l.t, l.nodes[1].Cluster, 0, true)
	l.checkSameView("token", before)
}

// changeKey changes the key on all nodes, and restarts node 3 with the new key. It returns the state after node 3 has
// rejoined.
func (l *lab) changeKey(before State) State {
	l.t.Helper()
	l.key = "the other key of the lab"
	l.configure(3, 1, 2)
	l.submit(1, "key")
	l.checkSameView("key", before)
	l.nodes[3].stop()
	l.start(3)
	return l.await(1, "its return", func(s State) bool {
		return members(1, 2, 3)(s) && s.Members[2].Incarnation != before.Members[2].Incarnation
	})
}

// addLink adds a second link and checks that the cluster works while the first one is down.
func (l *lab) addLink(before State) {
	l.t.Helper()
	l.links = 2
	l.configure(1, 3, 2)
	for id := range uint32(3) {
		for peer := range 2 {
			awaitLink(l.t, l.nodes[id+1].Cluster, 2*peer+1, true)
		}
	}
	l.setDown(0, true)
	awaitLink(l.t, l.nodes[1].Cluster, 0, false)
	l.submit(2, "second")
	l.checkSameView("link", before)
	l.setDown(0, false)
	awaitLink(l.t, l.nodes[1].Cluster, 0, true)
}

// removeLinks removes and restores each link in turn, and checks that the remaining link keeps its number. At the end,
// only the first link is configured.
func (l *lab) removeLinks(before State) {
	l.t.Helper()
	for _, gone := range []int{0, 1} {
		l.without = map[int]bool{gone: true}
		l.configure(1, 2, 3)
		links := l.nodes[1].State().Links
		if len(links) != 2 || links[0].Link != 1-gone || links[1].Link != 1-gone {
			l.t.Errorf("without link %d: links = %+v, want only the other link", gone, links)
		}
		awaitLink(l.t, l.nodes[1].Cluster, 0, true)
		l.submit(3, fmt.Sprint("without", gone))
		l.checkSameView("link removed", before)
		l.without = map[int]bool{}
		l.configure(3, 1, 2)
		awaitLink(l.t, l.nodes[1].Cluster, gone, true)
		awaitLink(l.t, l.nodes[1].Cluster, 2+gone, true)
	}
	l.links = 1
	l.configure(1, 2, 3)
	l.checkSameView("links moved", before)
}

// removeThirdNode stops node 3 and removes it from the configuration.
func (l *lab) removeThirdNode(first State) {
	l.t.Helper()
	must(l.t, l.nodes[3].Leave(l.t.Context()))
	l.await(1, "the view without it", members(1, 2))
	l.size = 2
	l.configure(2, 1)
	s := l.await(1, "two expected votes", func(s State) bool { return s.Open && s.Quorum.Expected == 2 && s.Quorum.Needed == 1 })
	if len(s.Members) != 2 || len(s.Absent) > 0 || s.Self != first.Self {
		l.t.Errorf("after removing node 3: state = %+v, want two members and no absent node", s)
	}
	l.submit(2, "last")
	l.awaitDocument(1, "by3", "second", "last")
}

// checkRenameRefused checks that renaming a running node fails and leaves the cluster working.
func (l *lab) checkRenameRefused() {
	l.t.Helper()
	other := l.config(1)
	other.Nodes[0].Name = "another"
	if err := l.nodes[1].Configure(l.t.Context(), other, []byte(l.key)); !errors.Is(err, ErrRestart) {
		l.t.Errorf("Configure() with a new node name = %v, want ErrRestart", err)
	}
	l.submit(1, "still")
}

// A single node keeps quorum when a second node is added. two_node implies wait_for_all, but that applies only after a
// boot.
func TestConfigure_SecondNodeKeepsQuorum(t *testing.T) {
	l := newLab(t, 2, 1)
	l.size = 1
	l.form(1)
	l.size = 2
	l.configure(1)
	s := l.await(1, "two expected votes", func(s State) bool { return s.Open && s.Quorum.Expected == 2 })
	if !s.Quorate() || s.Isolated || s.Quorum.WaitsForAll {
		t.Errorf("after adding a stopped node: state = %+v, want quorum", s)
	}
	l.submit(1, "alone")
	l.start(2)
	l.await(2, "both", members(1, 2))
	l.awaitDocument(2, "alone")
}

// A running node that is removed from the other nodes' configuration is excluded and becomes isolated.
func TestConfigure_ExcludesRemovedNode(t *testing.T) {
	l := newLab(t, 3, 1)
	l.form(1, 2, 3)
	l.size = 2
	l.configure(1, 2)
	for id := range uint32(2) {
		l.await(id+1, "a view of two", func(s State) bool { return members(1, 2)(s) && s.Quorum.Expected == 2 && s.Quorate() })
	}
	l.await(3, "being alone", func(s State) bool { return s.Isolated })
}

// A node that removes the other members from its own file must not become quorate, because they keep their quorum.
func TestConfigure_NodeCannotRemoveTheMajority(t *testing.T) {
	l := newLab(t, 3, 1)
	l.form(1, 2, 3)
	l.size = 1
	l.configure(1)
	l.await(2, "the view without node 1", members(2, 3))
	if s := l.await(1, "being alone", members(1)); s.Quorate() {
		t.Errorf("state = %+v, want no quorum", s)
	}
}
