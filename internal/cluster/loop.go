package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
	"gpcs/internal/cluster/replica"
)

// loop feeds events to the core state machine until ctx is cancelled. No other goroutine may use the core.
func (c *Cluster) loop(ctx context.Context) error {
	clock := newTickClock(c.mesh.UntilBeat, c.config.tick())
	defer clock.timer.Stop()
	defer c.openDevice(ctx)()
	c.noteLoopRan(0) // the node can join and hang before its first tick
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-clock.timer.C:
			if clock.resting() {
				c.noteLoopRan(0) // the rest is over, so it must not lengthen the timeout for a hang
			}
			c.runTicks(clock.ticks)
			c.tickDevice()
			c.sender.flush()
			clock.arm(c.config.tick(), c.ticksPerWake(true))
			c.noteLoopRan(clock.extraSleep())
		case <-c.inbox.Ready():
			resting := clock.resting()
			if resting {
				c.noteLoopRan(0)
				c.runTicks(clock.elapsed()) // the core must not timestamp the events with an old tick
			}
			for _, item := range c.inbox.Take() {
				c.handle(item)
			}
			c.sender.flush()
			if resting {
				clock.arm(c.config.tick(), c.ticksPerWake(false))
			}
		}
	}
}

// runTicks advances the core by the n ticks that end now.
func (c *Cluster) runTicks(n int) {
	runWhileIdle(n, func(left int) bool {
		c.applyEffects(c.core.Tick(c.mesh.Beats(c.config.tick())-left, time.Now()))
		return c.core.Idle()
	})
}

// ticksPerWake returns how many ticks the loop may combine. It may rest only if it has just run a tick.
func (c *Cluster) ticksPerWake(mayRest bool) int {
	switch {
	case !c.core.Idle():
		return 1
	case mayRest && c.device.core == nil && restingTicks*c.config.tick() <= maxRest:
		return restingTicks
	}
	return idleTicks
}

func (c *Cluster) handle(item any) {
	switch e := item.(type) {
	case func():
		e()
	case link.Up:
		c.up[e.Peer.ID] = e.Peer
		c.roster.Wake()
		c.reportReach()
		c.applyEffects(c.core.StepView(membership.Reach{Peer: e.Peer, Up: true}, time.Now()))
	case link.Connected:
		if c.up[e.Peer.ID] == e.Peer {
			c.applyEffects(c.core.StepView(membership.Reach{Peer: e.Peer, Up: true}, time.Now()))
		}
	case link.Down:
		delete(c.up, e.Peer.ID)
		c.reportReach()
		if !c.core.HasLeft(e.Peer.ID) {
			c.opt.Log.Warn("node is unreachable", "node", c.name(e.Peer.ID))
		}
		c.applyEffects(c.core.StepView(membership.Reach{Peer: e.Peer}, time.Now()))
	case link.Stalled:
		c.applyEffects(c.core.StepView(membership.Stalled{}, time.Now()))
	case link.Lease:
		c.leased = e.Held
		c.applyEffects(c.core.StepView(membership.Lease{Held: e.Held}, time.Now()))
		c.publish()
	case link.Frame:
		c.receive(e)
	}
}

func (c *Cluster) receive(f link.Frame) {
	m, err := c.decoder.decode(f)
	if err != nil {
		c.opt.Log.Warn("cannot decode message from node", "node", c.name(f.From.ID), "err", err)
		return
	}
	if m.View != nil && m.View.Kind == membership.Bye {
		c.mesh.MarkLeft(f.From)
	}
	c.applyEffects(c.core.Receive(f.From, m, time.Now()))
}

// applyEffects executes the core's effects in order.
func (c *Cluster) applyEffects(effects []node.Effect) {
	var entered *membership.View
	for _, e := range effects {
		switch e := e.(type) {
		case node.Send:
			c.sender.send(e)
		case node.Remember:
			c.memory.request(e)
		case membership.Entered:
			c.onEntered(e.View)
			entered = e.View
		case membership.Opened:
			c.opt.Log.Info("this node is the DC", "view", e.View.String())
			c.publish()
		case membership.Closed:
			c.publish()
		case membership.Isolated:
			c.publish()
		case membership.IncompatibleChanged:
			c.publish()
		case membership.ConfigMismatch:
			if len(c.configMismatches()) > 0 {
				c.opt.OnConfigMismatch()
			}
			c.publish()
		case replica.Changed:
			c.doc.set(e.Doc)
			c.notify(e)
		case replica.Store, replica.Lost:
			c.saves.Put(e)
		case replica.Reply:
			c.reply(e)
		}
	}
	if entered != nil {
		c.notifyDevice(entered)
	}
}

func (c *Cluster) onEntered(v *membership.View) {
	c.opt.Log.Info("view installed", "view", v.String())
	c.mesh.MarkMember()
	installed := Installed{At: time.Now(), Before: c.previous, View: v}
	installed.recordDepartures(c.self.ID, c.core.Status().Absent, c.config.Token/10)
	c.notify(installed)
	for _, n := range c.config.Nodes {
		// A view that awaits the quorum device does not report lost nodes to the engine. A node that rejoins during the
		// wait must still receive the requests that were sent to it.
		if !v.Has(n.ID) && !v.AwaitsDevice {
			c.mesh.Forget(n.ID)
		}
	}
	c.previous = v
	c.reportReach()
	c.publish()
}

// publish makes the current state visible to State and Watch. Only the loop may call it.
func (c *Cluster) publish() { c.state.set(c.snapshot()) }

func (c *Cluster) snapshot() State {
	s := State{Status: c.core.Status(), leased: c.leased,
		Addresses: c.mesh.Addresses(), Links: c.mesh.Status(), ActiveLinks: c.config.ActiveLinks}
	if s.View != nil && c.config.TieBreaker != nil {
		s.TieWinner = c.config.quorum().TieWinner(s.View.IDs())
	}
	if s.View == nil {
		s.Quorum = c.config.quorum().Evaluate([]uint32{c.self.ID}, c.core.Memory(), false, quorum.Override{})
		s.Quorum.Quorate = false
	} else {
		s.Quorum = s.View.Quorum
	}
	if s.Open {
		s.DC = s.View.DC
	}
	seen := c.roster.Seen()
	for _, n := range c.config.Nodes {
		m := Member{ID: n.ID, Name: n.Name, Votes: n.Votes, Online: s.View.Has(n.ID), Seen: seen[n.ID]}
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
	s.Warnings = slices.Clone(s.LocalWarnings)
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

// deliverAppMessages passes incoming messages to Options.Receive until ctx is cancelled.
func (c *Cluster) deliverAppMessages(ctx context.Context) error {
	for {
		list := c.apps.Wait(ctx)
		if list == nil {
			return nil
		}
		for _, app := range list {
			if c.opt.Receive != nil {
				c.opt.Receive(app.From.ID, app.Kind, app.Payload)
			}
		}
	}
}
