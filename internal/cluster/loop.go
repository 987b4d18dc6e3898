package cluster

import (
	"context"
	"slices"
	"time"

	"gpcs/internal/cluster/link"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/replica"
)

// loop feeds events to the core state machine until ctx is cancelled. No other goroutine may use the core.
func (c *Cluster) loop(ctx context.Context) error {
	clock := newTickClock(c.mesh.UntilBeat)
	defer clock.timer.Stop()
	defer c.openDevice(ctx)()
	c.noteLoopRan(0) // the node can join and hang before its first tick
	c.inheritFreeze()
	for {
		select {
		case <-ctx.Done():
			c.publish() // the daemon saves the departures that no view shows yet
			return nil
		case <-clock.timer.C:
			if clock.resting() {
				c.noteLoopRan(0) // the rest is over, so it must not lengthen the timeout for a hang
			}
			c.runTicks(clock.ticks)
			c.tickDevice()
			c.followTolerance()
			c.updateSuspects()
			c.sender.flush()
			clock.arm(c.ticksPerWake(true))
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
			c.followTolerance()
			c.sender.flush()
			if resting {
				clock.arm(c.ticksPerWake(false))
			}
		}
	}
}

// runTicks advances the core by the n ticks that end now.
func (c *Cluster) runTicks(n int) {
	runWhileIdle(n, func(left int) bool {
		c.applyEffects(c.core.Tick(c.mesh.Beats(membership.TickLength)-left, time.Now()))
		return c.core.Idle()
	})
}

// ticksPerWake returns how many ticks the loop may combine. It may rest only if it has just run a tick.
func (c *Cluster) ticksPerWake(mayRest bool) int {
	switch {
	case !c.core.Idle():
		return 1
	case mayRest && c.device.core == nil:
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
		c.publish() // the remaining members may now need each other's votes
	case link.Resumed:
		c.onResumed(e)
	case link.Stalled:
		c.applyEffects(c.core.StepView(membership.Stalled{}, time.Now()))
	case link.Lease:
		c.leased = e.Held
		c.applyEffects(c.core.StepView(membership.Lease{Held: e.Held}, time.Now()))
		c.publish()
	case link.Corosync:
		c.applyEffects(c.core.HearCorosync(e.ID, time.Now()))
	case link.OtherNodeIDs:
		c.onOtherNodeIDs()
	case link.Frame:
		c.receive(e)
	}
}

// onOtherNodeIDs reports a different configuration if a member has fallen silent. That member may have restarted with
// changed node IDs. It then has no stream on which its hellos could show the difference, and each node would lose the
// other. While all members are heard, the sender is an outsider, such as a removed node.
func (c *Cluster) onOtherNodeIDs() {
	isSilent := func(id uint32) bool {
		silence, wasHeard := c.mesh.Silence(id)
		return id != c.self.ID && wasHeard && silence > silentIntervals*c.mesh.Interval()
	}
	if v := c.core.View(); v != nil && c.opt.OnConfigMismatch != nil && slices.ContainsFunc(v.IDs(), isSilent) {
		c.opt.OnConfigMismatch()
	}
}

// silentIntervals is the number of heartbeat intervals after which onOtherNodeIDs regards a member as silent.
const silentIntervals = 2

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
	c.reportEdits(effects)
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
		case membership.Closed, membership.Isolated, membership.IncompatibleChanged, node.DefaultsChanged:
			c.publish()
		case node.FreezeChanged:
			c.onFreezeChanged(e)
		case membership.ConfigMismatch:
			if len(c.configMismatches()) > 0 {
				c.opt.OnConfigMismatch()
			}
			c.publish()
		case replica.Changed:
			if c.config.hasUnnamed() && c.updateNames(e.Doc) {
				c.publish()
			}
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
	if ids := c.core.WithoutDeviceVote(); ids != nil {
		c.withoutDeviceVote.Store(new(ids))
	} else {
		c.withoutDeviceVote.Store(nil)
	}
}

// editState holds the version of a configuration and its confirmation state.
type editState struct {
	adminEpoch, epoch int64
	isConfirmed       bool
}

// reportEdits calls Options.OnEdit if the configuration or its confirmation has changed, or if the CIB is being replaced.
func (c *Cluster) reportEdits(effects []node.Effect) {
	v, isConfirmed := c.core.Document().Version(), c.core.BeforeUnconfirmed() == nil
	now := editState{v.AdminEpoch, v.Epoch, isConfirmed}
	isReplaced := slices.ContainsFunc(effects, func(e node.Effect) bool { // another partition's CIB may have the same epoch
		changed, ok := e.(replica.Changed)
		return ok && changed.Diff == nil
	})
	if c.opt.OnEdit != nil && (now != c.edits || isReplaced) {
		c.edits = now
		c.opt.OnEdit(c.core.Document(), isConfirmed)
	}
}

func (c *Cluster) onEntered(v *membership.View) {
	c.opt.Log.Info("view installed", "view", v.String())
	installed := Installed{At: time.Now(), Before: c.previous, View: v}
	installed.recordDepartures(c.core.Status().Absent, c.mesh.Interval())
	for _, n := range c.config.Nodes {
		if v.Has(n.ID) {
			c.stated[n.key()] = v.Names[n.ID]
		}
		// A view that awaits the quorum device does not report lost nodes to the engine. A node that rejoins during the
		// wait must still receive the requests that were sent to it.
		if !v.Has(n.ID) && !v.AwaitsDevice {
			c.mesh.Forget(n.ID)
		}
	}
	c.previous = v
	c.updateNames(c.core.Document())
	c.roster.Wake()
	c.reportReach()
	c.publish()
	c.notify(installed) // after publish, so that the receiver finds the names of the members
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
