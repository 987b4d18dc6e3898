package replica

import (
	"cmp"
	"maps"
	"math"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cluster/membership"
)

// This file decides when a CIB's lineage is raised, and therefore which CIB wins when nodes with different CIBs form a
// view. The order of stamps is the same in all releases. See "Which CIB takes precedence" in ../DESIGN.md, and
// test/safety/models/precedence.pml.

// controllerClient is the client name under which the DC's controller writes to the CIB.
const controllerClient = "crmd"

// isEdit reports whether a change is a configuration change that a client asked for. The cluster's own changes
// are not edits, because a node would make them in a stale CIB too.
func isEdit(old, next *cib.Document, by By) bool { return configChanged(old, next) && !by.Automatic }

// ticketsChanged reports whether a ticket was granted, revoked, put in standby or activated. Tickets are in
// the status section, but no node can rediscover them, so such a change must take precedence like an edit.
func ticketsChanged(old, next *cib.Document) bool {
	return !maps.Equal(ticketStates(old), ticketStates(next))
}

type ticketState struct{ granted, standby bool }

func ticketStates(doc *cib.Document) map[string]ticketState {
	if cib.Tickets(doc) == nil {
		return nil
	}
	states := map[string]ticketState{}
	for _, t := range cib.TicketStates(doc) {
		if s := (ticketState{cib.TicketGranted(t), cib.TicketStandby(t)}); s != (ticketState{}) {
			states[cib.ID(t)] = s
		}
	}
	return states
}

// isBlank reports whether this CIB has never been configured. A blank CIB keeps the zero lineage, so any other CIB
// takes precedence over it. A CIB that an administrator has emptied is not blank.
func (c *Core) isBlank() bool { return c.lineage == membership.Lineage{} }

// restoreLineage corrects the stored lineage if the CIB was not stored together with it: the CIB file was deleted,
// or was written by Pacemaker or restored from a backup.
func (c *Core) restoreLineage() {
	if v := c.doc.Version(); v.AdminEpoch == 0 && v.Epoch == 0 && c.lineage.Agreed.Epoch > 0 {
		c.lineage, c.fallback, c.recent, c.unshared = membership.Lineage{}, membership.Lineage{}, nil, nil
	}
	if c.isBlank() && isConfigured(c.doc) {
		c.lineage.Agreed = c.doc.Version()
		c.lineage.Agreed.NumUpdates = 1 // keep the lineage nonzero even at epoch 0, because zero means a blank CIB
	}
}

// raiseOnEntry sets the ballot in the CIB's lineage to that of the new view, if the view has a majority of all votes or
// contains all nodes. It reports whether the lineage has changed.
func (c *Core) raiseOnEntry() bool {
	if !c.view.Quorum.Quorate || !c.isSharedView() || c.isBlank() || c.lineage.Ballot == c.view.Ballot {
		return false
	}
	c.takeBallot()
	return true
}

// confirmBallot makes the lineage's ballot permanent if it is the view's ballot. It is called when enough members
// have stored the view's CIB.
//
// It stores the same lineage as before, without the status updates since. Both nodes thus keep equal lineages on disk,
// and an edit that either makes alone after a cluster restart wins against the other's unchanged CIB.
func (c *Core) confirmBallot() {
	if c.fallback == (membership.Lineage{}) || c.lineage.Ballot != c.view.Ballot {
		return
	}
	c.fallback = membership.Lineage{}
	c.storeWith(c.storedLineage)
}

// revertUnconfirmedBallot gives up, after a reboot, a ballot that the peer in a two-node cluster may never have taken.
// The DC installs a view first, and the connection can fail before the peer does. The ballot would then be above the one
// that raiseAsSurvivor gives the peer's CIB.
//
// No acknowledged change depends on that ballot; see needsBothNodes.
func (c *Core) revertUnconfirmedBallot() {
	if c.fallback != (membership.Lineage{}) {
		c.lineage, c.fallback, c.staleMetadata = c.fallback, membership.Lineage{}, true
	}
}

// raiseOnChange updates the lineage after a change in the current view. It reports whether the lineage's ballot has
// changed, in which case the caller must store the CIB.
func (c *Core) raiseOnChange(edit bool) bool {
	switch {
	case c.isBlank() && (!edit || !isConfigured(c.doc)):
	case !c.view.Quorum.Quorate:
		if edit && c.lineage.Ballot.IsZero() {
			c.lineage.Agreed = c.doc.Version()
		}
	case c.lineage.Ballot == c.view.Ballot, c.awaitsReservation && edit:
		c.lineage.Agreed = c.doc.Version()
	case c.awaitsReservation:
	case (edit || c.ballotDeferred) && !c.awaitsFencing():
		c.takeBallot()
		return true
	case edit:
		c.lineage.Agreed, c.ballotDeferred = c.doc.Version(), true
		return c.raiseAsSurvivor()
	default:
		// If two CIBs have the same configuration, prefer the one whose status section was updated in a quorate view.
		c.lineage.Agreed.NumUpdates++
	}
	return false
}

// lowestBallot replaces the zero ballot in a fallback. It is below the ballots of all views and survivors. It still beats
// the CIB of a peer that has lost its disk and was then edited without quorum.
var lowestBallot = membership.Ballot{Node: 1}

// takeBallot raises the lineage to the view's ballot.
func (c *Core) takeBallot() {
	var fallback membership.Lineage
	if c.needsBothNodes() {
		fallback = cmp.Or(c.fallback, c.lineage, membership.Lineage{Agreed: c.doc.Version()})
		fallback.Ballot = cmp.Or(fallback.Ballot, lowestBallot)
	}
	c.lineage = membership.Lineage{Ballot: c.view.Ballot, Agreed: c.doc.Version()}
	c.fallback, c.ballotDeferred = fallback, false
}

// needsBothNodes reports whether the view contains both nodes of a two-node cluster, and acknowledges a change only when
// both have stored it.
func (c *Core) needsBothNodes() bool {
	ids := c.view.IDs()
	return c.cfg.Quorum.TwoNode && len(ids) == 2 && !c.isAckQuorum(ids[:1]) && !c.isAckQuorum(ids[1:])
}

// survivorNode is a pseudo node id. raiseAsSurvivor puts it into the lineage's ballot if the peer in a two-node cluster
// has rebooted. The resulting ballot is above the one that both nodes had, and below that of any later view.
const survivorNode = math.MaxUint32

// raiseAsSurvivor raises the lineage if the peer has rebooted and returned before its fencing was confirmed. The edits
// that this node made meanwhile (see ballotDeferred) then win against the peer's. This case arises because SBD confirms
// a fencing only after msgwait, and a reboot can be faster. raiseAsSurvivor reports whether the lineage has changed.
//
// It does not use the view's ballot, which would be too high. With fabric fencing, this node may have been fenced
// itself and still be running.
func (c *Core) raiseAsSurvivor() bool {
	if !c.ballotDeferred || !c.peerRebooted || c.lineage.Ballot.Node == survivorNode {
		return false
	}
	c.lineage.Ballot.Node, c.fallback = survivorNode, membership.Lineage{}
	return true
}

// awaitsFencing reports whether this node is alone in a two-node cluster and may still lose the fencing race. That is
// the case if fencing is enabled, and the peer has neither been fenced nor shut down cleanly.
func (c *Core) awaitsFencing() bool {
	if !c.cfg.Quorum.TwoNode || c.isSharedView() || !option.Read(c.doc, 0).Flag("fencing-enabled") {
		return false
	}
	for id := range c.cfg.Quorum.Votes {
		if c.view.Has(id) {
			continue
		}
		state := cib.NodeState(c.doc, strconv.FormatUint(uint64(id), 10))
		if state == nil || !cib.ExpectedDown(state) {
			return true
		}
	}
	return false
}
