package cib

import "gpcs/internal/cib/value"

// Tickets returns the <tickets> element of the status section, or nil. doc may be nil.
func Tickets(doc *Document) *Element {
	if doc == nil {
		return nil
	}
	if status := doc.Find("status"); status != nil {
		return status.SelectElement("tickets")
	}
	return nil
}

// LeaseEnd returns the Unix time at which this site's lease on a ticket expires, given its ticket_state element. It
// returns 0 if the ticket is not granted, or is granted until revoked.
//
// The booth daemon extends the expiry time while it holds the ticket. An expiry time that is not a lease at the time of
// the grant is ignored. It belongs to a manually managed ticket or to an earlier lease.
func LeaseEnd(ticket *Element) int64 {
	if !TicketGranted(ticket) {
		return 0
	}
	end, _ := value.Int(ticket.SelectAttrValue("expires", "0"))
	granted, _ := value.Int(ticket.SelectAttrValue("last-granted", "0"))
	if !IsLease(end, granted) {
		return 0
	}
	return end
}

// maxManualExpiryLead is the maximum number of seconds by which the expiry time of a manually managed ticket can be in
// the future. For such a ticket, booth writes a time that has just passed. It converts that time between two clocks and
// rounds it to the nearest second, whereas the time of the grant is rounded down.
const maxManualExpiryLead = 2

// IsLease reports whether an expiry time that was written at the given time grants a lease. Both are Unix times.
func IsLease(expires, writtenAt int64) bool { return expires > writtenAt+maxManualExpiryLead }

// ExpireTickets returns a copy of tickets in which each ticket whose lease has ended by the Unix time now is no longer
// granted. Another site may hold such a ticket.
func ExpireTickets(tickets *Element, now int64) *Element {
	left := tickets.Copy()
	for _, t := range left.SelectElements("ticket_state") {
		if end := LeaseEnd(t); end != 0 && end <= now {
			t.CreateAttr("granted", "false")
		}
	}
	return left
}

// TicketStates returns the ticket_state elements of the status section. doc may be nil.
func TicketStates(doc *Document) []*Element {
	if tickets := Tickets(doc); tickets != nil {
		return tickets.SelectElements("ticket_state")
	}
	return nil
}

// TicketGranted reports whether a ticket_state is marked as granted. It does not check the lease.
func TicketGranted(ticket *Element) bool { return value.True(Value(ticket, "granted")) }

// TicketStandby reports whether a ticket_state is in standby.
func TicketStandby(ticket *Element) bool { return value.True(Value(ticket, "standby")) }
