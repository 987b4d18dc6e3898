package oracle

import (
	"slices"
	"time"
)

// instance is a resource on a node.
type instance struct{ resource, node string }

// state is what the events so far say about the cluster.
type state struct {
	cluster Cluster
	// resources holds the last description of each resource, also after its deletion.
	resources map[string]Resource
	active    []instance // in the order of activation
	nodes     map[string]*nodeState
}

type nodeState struct {
	isOff, isCutOff, isDaemonDown, hasLeft bool
	// awaitsFencing is true from the loss of a member's power until its fencing or its boot.
	awaitsFencing bool
	wasFenced     bool // since its boot
	// leftAt and joinedAt are when cluster services were last stopped and started. daemonUpAt is when gpcsd last resumed.
	leftAt, joinedAt, daemonUpAt time.Duration
	pauses                       pauses
}

func (s *state) node(name string) *nodeState {
	if s.nodes[name] == nil {
		s.nodes[name] = &nodeState{}
	}
	return s.nodes[name]
}

func (s *state) add(e Event) {
	switch e.Kind {
	case Setup:
		if s.cluster = *e.Cluster; s.nodes == nil {
			s.nodes, s.resources = map[string]*nodeState{}, map[string]Resource{}
		}
	case Config:
		for _, r := range e.Resources {
			s.resources[r.Name] = r
		}
	case Active:
		if i := (instance{e.Resource, e.Node}); !s.isActive(i) {
			s.active = append(s.active, i)
		}
	case Inactive:
		s.active = slices.DeleteFunc(s.active, func(i instance) bool { return i == instance{e.Resource, e.Node} })
	case PowerOff:
		n := s.node(e.Node)
		if !n.hasLeft {
			n.leftAt = e.At
		}
		n.pauses = pauses{}
		n.isOff, n.awaitsFencing = true, !n.wasFenced && (!n.hasLeft || s.runsResource(e.Node))
		s.active = slices.DeleteFunc(s.active, func(i instance) bool { return i.node == e.Node })
	case Fence:
		n := s.node(e.Node)
		n.wasFenced, n.awaitsFencing = e.Name != Reset, false
	case PowerOn, Join:
		n := s.node(e.Node)
		if e.Kind == PowerOn {
			n.wasFenced, n.awaitsFencing = false, false
		}
		if n.isOff || n.hasLeft {
			n.joinedAt = e.At
		}
		n.isOff, n.hasLeft = n.isOff && e.Kind == Join, false
	case Leave:
		n := s.node(e.Node)
		n.hasLeft, n.leftAt = true, e.At
	case StorageOff, StorageOn:
		s.node(e.Node).isCutOff = e.Kind == StorageOff
	case Pause, Resume, Exchange:
		s.node(e.Node).pauses.add(e, s.cluster)
	case DaemonDown:
		s.node(e.Node).isDaemonDown = true
	case DaemonUp:
		n := s.node(e.Node)
		n.isDaemonDown, n.daemonUpAt = false, e.At
	}
}

func (s *state) isActive(i instance) bool { return slices.Contains(s.active, i) }

// lacksMember reports whether a member is off, has left or has been fenced by storage.
func (s *state) lacksMember() bool {
	return slices.ContainsFunc(s.cluster.Members, func(name string) bool {
		n := s.node(name)
		return n.isOff || n.hasLeft || n.isCutOff
	})
}

// mayBeUnclean reports whether the cluster may fence a node that has left or is off. It may if the node still runs a resource, or if no
// member has kept its cluster services running since then, which is startup fencing.
func (s *state) mayBeUnclean(name string) bool {
	n := s.node(name)
	sawDeparture := func(member string) bool {
		m := s.node(member)
		return !m.isOff && !m.hasLeft && m.joinedAt <= n.leftAt
	}
	return (n.hasLeft || n.isOff) && (s.runsResource(name) || !slices.ContainsFunc(s.cluster.Members, sawDeparture))
}

func (s *state) runsResource(node string) bool {
	return slices.ContainsFunc(s.active, func(i instance) bool { return i.node == node })
}
