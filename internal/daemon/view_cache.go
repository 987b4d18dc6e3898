package daemon

import (
	"sync"

	"gpcs/internal/cluster"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/coordinator"
)

// viewCache converts a cluster.State to a controller.View. It caches the last result, because several components need
// the view for every CIB update.
type viewCache struct {
	mu sync.Mutex
	// source identifies the state from which view was computed. Each state has its own list of members.
	source *cluster.Member
	view   controller.View
}

// of returns the view of a state. The caller must not modify its nodes.
func (c *viewCache) of(s cluster.State) controller.View {
	c.mu.Lock()
	defer c.mu.Unlock()
	if source := &s.Members[0]; source != c.source { // the members always include this node
		c.source, c.view = source, coordinator.View(s.Status, configuredNodes(s))
	}
	return c.view
}
