package controller

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

const (
	// tieDelay is the fencing delay after an even split. It applies to the partition that does not have the lowest node
	// ID. All releases use this value.
	tieDelay = 2 * time.Second
	// yieldDelay is how long the node with the lowest ID waits if it lets its peer fence first; see the yields method.
	yieldDelay = 3 * tieDelay
)

// tieDelayMS returns the delay that keeps two quorate halves of a cluster from fencing each other simultaneously. The
// half with the lowest node ID fences first, unless yields returns true. The result is 0 if a fence device has its own
// delay. The delay is added to priority-fencing-delay, because no resource with a priority may be active yet, or the
// halves may disagree on where it runs.
//
// The other half always waits for tieDelay, regardless of the state of its links and of its gpcs release. The two
// delays therefore differ by a minimum of tieDelay, although neither half knows the state of the other's links.
func (c *fenceCoordinator) tieDelayMS(now time.Time) int64 {
	lowest := slices.MinFunc(c.view.Nodes, func(a, b Node) int { return cmp.Compare(a.ID, b.ID) })
	switch {
	case c.view.hasMajority(): // no other partition can have quorum
		return 0
	case lowest.Online && c.yields(now):
		return yieldDelay.Milliseconds()
	case lowest.Online:
		return 0
	case c.hasDeviceDelay(now, c.selfName()): // the administrator has chosen the order
		return 0
	}
	return tieDelay.Milliseconds()
}

// yields reports whether this node lets its peer fence first. The node yields if its links are down, because the peer
// is then more likely to reach the clients. It never yields if a delay is configured for any node, because that delay
// could be equal to yieldDelay.
func (c *fenceCoordinator) yields(now time.Time) bool {
	if !c.view.LinksDown {
		return false
	}
	hasPriorityDelay := c.options(now).Milliseconds("priority-fencing-delay") != 0
	hasDeviceDelay := func(n Node) bool { return c.hasDeviceDelay(now, n.Name) }
	return !hasPriorityDelay && !slices.ContainsFunc(c.view.Nodes, hasDeviceDelay)
}

// ownFabrics returns fence.Request.OwnFabrics. A device also reports a node as off that it has not unfenced since the
// node joined. Such a node must still be able to fence its peer.
func (c *fenceCoordinator) ownFabrics() []string {
	self := c.selfName()
	isAloneInPair := len(c.view.Nodes) == 2 && !c.view.hasMajority()
	if !isAloneInPair || unfencedAt(cib.NodeStateByName(c.doc, self)) == "" {
		return nil
	}
	return fence.UnfencingDevices(c.doc, self)
}

// hasDeviceDelay reports whether a fence device has a delay among the parameters that apply on a node.
func (c *fenceCoordinator) hasDeviceDelay(now time.Time, node string) bool {
	return slices.ContainsFunc(fence.DevicesOf(c.doc, now.Unix()).On(node), func(d fence.Device) bool {
		return d.Params["pcmk_delay_base"] != "" || d.Params["pcmk_delay_max"] != "" || d.Params["delay"] != ""
	})
}
