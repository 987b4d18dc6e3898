package runner

import (
	"slices"
	"strings"
	"sync"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/value"
)

// holding is a resource instance that may be active on this node. The mutex of its holdings guards its fields, except for
// rsc and attrs, which never change.
type holding struct {
	rsc   graph.Resource
	attrs []value.Attr // of the action that has started or found the resource
	service
	// isStandby is true if the latest action has shown a PostgreSQL instance to be unpromoted. It cannot acknowledge a
	// commit, so a release spares it. The beginning of a start or a promotion clears it.
	isStandby bool
	// isChanging is true during an action that may end the service's processes or create them.
	isChanging bool
	// isReleased is set by a release. No action but a stop runs from then on. The end of that stop removes or replaces
	// the holding.
	isReleased bool
	// obstacles counts the reasons why a released resource may still be active: a kill that has not finished or has
	// failed, and an agent that is being launched.
	obstacles int
}

// isHarmless reports whether another node may activate the resource.
func (h *holding) isHarmless() bool { return h.isStandby || (h.isReleased && h.obstacles == 0) }

// holdings tracks what may be active on this node, and which of that the node has promised to release. The heartbeat
// thread takes mu, so no code may block or make a system call while it holds mu.
type holdings struct {
	// opts is set once, before the first action. Nothing is tracked if it is nil.
	opts *ReleaseOptions
	// changed receives a value when the result of Runner.Unkillable may have changed.
	changed chan struct{}

	mu       sync.Mutex
	byRsc    map[string]*holding
	promised map[string]bool // by the ID of the primitive
}

// primitiveOf strips the clone instance number from a resource ID.
func primitiveOf(rsc string) string {
	id, _, _ := strings.Cut(rsc, ":")
	return id
}

// update calls change under the lock, and then publishes the new state.
func (s *holdings) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	s.opts.SetMustRelease(s.mustReleaseLocked())
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

func (s *holdings) mustReleaseLocked() bool {
	if len(s.promised) == 0 {
		return false
	}
	for _, h := range s.byRsc {
		if s.isPromisedLocked(h.rsc.ID) && !h.isHarmless() {
			return true
		}
	}
	return false
}

func (s *holdings) isPromisedLocked(rsc string) bool { return s.promised[primitiveOf(rsc)] }

func (s *holdings) setPromisedLocked(primitives []string) {
	s.promised = map[string]bool{}
	for _, id := range primitives {
		s.promised[id] = true
	}
}

// get returns a copy of the holding of a resource.
func (s *holdings) get(rsc string) (h holding, exists bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if found := s.byRsc[rsc]; found != nil {
		return *found, true
	}
	return holding{}, false
}

// claim marks the promised resources as released, and returns those that were not yet. Each gets one obstacle, which the
// caller clears when it has killed the resource.
func (s *holdings) claim() (claimed []*holding) {
	s.update(func() {
		for _, h := range s.byRsc {
			if s.isPromisedLocked(h.rsc.ID) && !h.isStandby && !h.isReleased {
				h.isReleased = true
				h.obstacles++
				claimed = append(claimed, h)
			}
		}
	})
	slices.SortFunc(claimed, func(a, b *holding) int { return strings.Compare(a.rsc.ID, b.rsc.ID) })
	return claimed
}

func (s *holdings) clearObstacle(h *holding) { s.update(func() { h.obstacles-- }) }

// copyOf returns the current fields of h.
func (s *holdings) copyOf(h *holding) holding {
	s.mu.Lock()
	defer s.mu.Unlock()
	return *h
}
