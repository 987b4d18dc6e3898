package cluster

import (
	"fmt"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
	"slices"
)

// publish makes the current state visible to State and Watch. Only the loop may call it.
func (c *Cluster) publish() { c.state.set(c.snapshot()) }

func (c *Cluster) snapshot() State {
	s := State{Status: c.core.Status(), leased: c.leased, Suspects: c.suspicion.suspects,
		Addresses: c.mesh.Addresses(), Links: c.mesh.Status(), ActiveLinks: c.config.ActiveLinks, TokenSet: c.config.TokenSet}
	if s.Timing = c.config.Unfenced; s.Defaults.OfCorosync() {
		s.Timing = c.config.Fenced
	}
	if s.View != nil && c.config.TieBreaker != nil {
		s.TieWinner = c.config.quorum().TieWinner(s.View.IDs())
	}
	if s.View == nil {
		s.Quorum = c.config.quorum().Evaluate([]uint32{c.self.ID}, c.core.Memory(), false, quorum.Override{})
		s.Quorum.Quorate = false
	} else {
		s.Quorum = s.View.Quorum
	}
	s.CanCede = c.core.CanCede()
	if s.Open {
		s.DC = s.View.DC
	}
	for _, n := range c.config.Nodes {
		m := Member{ID: n.ID, Name: c.name(n.ID), Votes: n.Votes, Online: s.View.Has(n.ID), Seen: c.suspicion.seen[n.ID]}
		m.Unnamed = n.Name == "" && m.Name == fmt.Sprint(n.ID)
		if i := slices.IndexFunc(n.Addresses, func(a string) bool { return a != "" }); i >= 0 {
			m.Address = n.Addresses[i]
		}
		if m.Online {
			i := slices.IndexFunc(s.View.Members, func(p membership.Peer) bool { return p.ID == n.ID })
			m.Incarnation = s.View.Members[i].Incarnation
			m.Since, m.FeatureSet = s.View.Since[n.ID], s.View.Sets[n.ID]
		}
		s.Members = append(s.Members, m)
	}
	for _, text := range c.warnings {
		s.LocalWarnings = append(s.LocalWarnings, text)
	}
	slices.Sort(s.LocalWarnings)
	s.Warnings = slices.Concat(s.LocalWarnings, s.freezeWarnings())
	for _, r := range c.core.IncompatiblePeers() {
		s.Warnings = append(s.Warnings, incompatibilityWarning(c.core.Features(), r, c.name(r.Peer)))
	}
	for _, id := range c.configMismatches() {
		s.Warnings = append(s.Warnings, fmt.Sprintf("Node %s uses another corosync.conf than this node. Resources keep running, but a node cannot join "+
			"unless it is listed in corosync.conf on every node. Run 'pcs cluster sync' on a node that has the correct file", c.name(id)))
	}
	if s.Quorum.Withheld {
		s.Warnings = append(s.Warnings, s.voteChangeWarning())
	}
	if s.View != nil && s.Quorum.AwaitsPeer { // before its first view, the node may still find its peer
		s.Warnings = append(s.Warnings, s.awaitsPeerWarning())
	}
	slices.Sort(s.Warnings)
	return s
}

// configMismatches returns the nodes whose configuration differs from this node's. It returns nil if
// Options.OnConfigMismatch is nil.
func (c *Cluster) configMismatches() []uint32 {
	if c.opt.OnConfigMismatch == nil {
		return nil
	}
	return c.core.ConfigMismatches()
}

// incompatibilityWarning explains why a node with incompatible feature levels cannot join, and how to fix that.
func incompatibilityWarning(own membership.Features, r membership.IncompatiblePeer, name string) string {
	if r.Features.Level < own.Oldest {
		return fmt.Sprintf("Node %s cannot join the cluster: its gpcs is too old (feature level %d, this node needs at least %d). "+
			"The other nodes are not affected. Upgrade gpcs on %s and restart cluster services there", name, r.Features.Level, own.Oldest, name)
	}
	return fmt.Sprintf("Node %s refused this node's request to join the cluster: gpcs here is too old (feature level %d, %s needs at least %d). "+
		"Upgrade gpcs on this node and restart cluster services", name, own.Level, name, r.Features.Oldest)
}

// setWarning sets the text of the administrator warning that key identifies. An empty text clears it. The caller must
// call publish to make the change visible.
func (c *Cluster) setWarning(key, text string) {
	if text == "" {
		delete(c.warnings, key)
	} else {
		c.warnings[key] = text
	}
}
