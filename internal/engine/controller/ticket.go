package controller

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
)

// ticketLease is the period for which the booth daemon holds a ticket for this site. If the daemon dies and cannot be
// restarted, the lease is not renewed, and another site takes the ticket when it expires.
type ticketLease struct {
	until  int64           // expiry in Unix seconds, by the clock of the booth daemon's node
	seenAt time.Time       // when this node first saw this expiry time
	gaps   []time.Duration // times between the latest renewals, oldest first
}

// maxGaps is the number of gaps that a lease keeps. The shortest of them is the usual interval, so that a late renewal
// does not postpone the revocation beyond the time at which another site acquires the ticket.
const maxGaps = 4

// expired reports whether the lease has ended. The lease stays valid as long as renewals arrive at the usual interval,
// regardless of the clock skew between the booth daemon's node and this one.
func (l ticketLease) expired(now time.Time) bool { return !now.Before(l.end()) }

// end returns the time at which the lease expires unless it is renewed.
func (l ticketLease) end() time.Time {
	end := time.Unix(l.until, 0)
	if len(l.gaps) < 2 { // a single gap may be a late renewal
		return end
	}
	if overdue := l.seenAt.Add(slices.Min(l.gaps) * 3 / 2); overdue.After(end) {
		return overdue
	}
	return end
}

// renewed returns the lease after a renewal with a new expiry time.
func (l ticketLease) renewed(now time.Time, until int64) ticketLease {
	keptGaps := l.gaps[max(0, len(l.gaps)-maxGaps+1):]
	return ticketLease{until: until, seenAt: now, gaps: slices.Concat(keptGaps, []time.Duration{now.Sub(l.seenAt)})}
}

// trackTicketLeases records ticket renewals. It runs on every node, because any node may become the DC.
func (c *Controller) trackTicketLeases(now time.Time, doc *cib.Document) {
	if cib.Tickets(doc) == nil {
		c.ticketLeases = nil
		return
	}
	current := map[string]ticketLease{}
	for _, t := range cib.TicketStates(doc) {
		id, until := cib.ID(t), cib.LeaseEnd(t)
		switch l, isKnown := c.ticketLeases[id]; {
		case until == 0: // not granted, or without a lease
		case !isKnown:
			current[id] = ticketLease{until: until, seenAt: now}
		case l.until != until:
			current[id] = l.renewed(now, until)
		default:
			current[id] = l
		}
	}
	c.ticketLeases = current
}

// revokeExpiredTickets revokes the tickets that were not renewed in time, so that their resources cannot run at two
// sites.
func (c *Controller) revokeExpiredTickets(now time.Time) {
	if len(c.pendingSubmits) > 0 || now.Before(c.notBefore) { // a revocation may be in flight, or has just failed
		return
	}
	for _, t := range cib.TicketStates(c.doc) {
		id := cib.ID(t)
		l, leased := c.ticketLeases[id]
		if !leased || !l.expired(now) {
			continue
		}
		end := time.Unix(l.until, 0).UTC().Format(time.DateTime)
		c.log(noTransition, fmt.Sprintf("ticket %s revoked: the booth daemon did not renew its lease, "+
			"which expired at %s UTC, so another site may hold it. Check 'pcs booth status'", id, end))
		revoked := t.Copy()
		revoked.CreateAttr("granted", "false")
		// The path matches nothing if the ticket has just been renewed.
		c.submitInView(cib.Op{Kind: cib.Replace, XML: string(cib.Print(revoked)),
			Path: fmt.Sprintf("/cib/status/tickets/ticket_state[@id='%s'][@expires='%d']", id, l.until)})
	}
}
