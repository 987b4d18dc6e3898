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
	// leftAt and joinedAt are when cluster services were last stopped and started. daemonUpAt is when gpcsd last resumed.
	leftAt, joinedAt, daemonUpAt time.Duration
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
		s.node(e.Node).isOff = true
		s.active = slices.DeleteFunc(s.active, func(i instance) bool { return i.node == e.Node })
	case PowerOn, Join:
		n := s.node(e.Node)
		if n.isOff || n.hasLeft {
			n.joinedAt = e.At
		}
		n.isOff, n.hasLeft = n.isOff && e.Kind == Join, false
	case Leave:
		n := s.node(e.Node)
		n.hasLeft, n.leftAt = true, e.At
	case StorageOff, StorageOn:
		s.node(e.Node).isCutOff = e.Kind == StorageOff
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

// mayBeUnclean reports whether the cluster may fence a node that has left. It may if the node still runs a resource, or if no
// member has kept its cluster services running since then, which is startup fencing.
func (s *state) mayBeUnclean(name string) bool {
	n := s.node(name)
	sawDeparture := func(member string) bool {
		m := s.node(member)
		return !m.isOff && !m.hasLeft && m.joinedAt < n.leftAt
	}
	runsResource := slices.ContainsFunc(s.active, func(i instance) bool { return i.node == name })
	return n.hasLeft && (runsResource || !slices.ContainsFunc(s.cluster.Members, sawDeparture))
}
