package booth

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/resource"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
)

// Resources returns the IDs of the booth-site resources that use the configuration file config.
func Resources(doc *cib.Document, config string) []string {
	var ids []string
	for _, e := range boothElements(doc, config) {
		ids = append(ids, cib.ID(e))
	}
	return ids
}

func boothElements(doc *cib.Document, config string) []*cib.Element {
	var found []*cib.Element
	for _, e := range cib.Resources(doc) {
		if cib.IsTag(e, "primitive") && cib.AgentType(e) == trait.BoothSite.Type {
			if v, _ := edit.NvsetValue(e, "instance_attributes", "config"); v == config {
				found = append(found, e)
			}
		}
	}
	return found
}

// boothSiblings returns the IP address resources in the same group as the booth resource e.
func boothSiblings(e *cib.Element) []*cib.Element {
	group := e.Parent()
	if !cib.IsTag(group, "group") {
		return nil
	}
	var found []*cib.Element
	for _, m := range group.SelectElements("primitive") {
		if cib.AgentType(m) == trait.IPaddr2.Type {
			found = append(found, m)
		}
	}
	return found
}

// Addresses returns the virtual IPs of the groups that run booth with the given configuration file. Such an IP is
// this site's booth address.
func Addresses(doc *cib.Document, config string) []string {
	var found []string
	for _, e := range boothElements(doc, config) {
		for _, m := range boothSiblings(e) {
			if ip, given := edit.NvsetValue(m, "instance_attributes", "ip"); given {
				found = append(found, ip)
			}
		}
	}
	return found
}

// WithAddresses returns the IDs of the given booth resources together with the IDs of their IP address resources.
// If a group has any further members, it was customized by the user, and its IP address resource is left out.
func WithAddresses(doc *cib.Document, ids []string) []string {
	var all []string
	for _, id := range ids {
		e := cib.FindResource(doc, id)
		if e == nil {
			continue
		}
		if siblings := boothSiblings(e); len(siblings) == 1 && len(e.Parent().SelectElements("primitive")) == 2 {
			all = append(all, cib.ID(siblings[0]))
		}
		all = append(all, id)
	}
	return all
}

// NewSite describes a booth instance that is to run as a cluster resource.
type NewSite struct {
	Instance, Config, IP    string
	AddressAgent, SiteAgent metadata.Agent
}

// Create creates a group that contains an IP address resource and a booth-site resource.
func Create(doc *cib.Document, b NewSite) report.List {
	ids := edit.NewIDs(doc)
	name := func(suffix string) string { return ids.Unique("booth-" + b.Instance + "-" + suffix) }
	group, address, service := name("group"), name("ip"), name("service")
	in := &resource.GroupPosition{Group: group}
	out := resource.Create(doc, resource.New{ID: address, Agent: b.AddressAgent, Group: in,
		Attributes: edit.Pairs{{Name: "ip", Value: b.IP}}})
	if out.Failed() {
		return out
	}
	return append(out, resource.Create(doc, resource.New{ID: service, Agent: b.SiteAgent, Group: in,
		Attributes: edit.Pairs{{Name: "config", Value: b.Config}}})...)
}

// ticketStates returns the ticket_state elements of the status section.
func ticketStates(doc *cib.Document) []*cib.Element {
	tickets := doc.Section("status").SelectElement("tickets")
	if tickets == nil {
		return nil
	}
	return tickets.SelectElements("ticket_state")
}

// TicketsExcept returns the tickets in the CIB that belong to a booth instance but are not in known, the tickets of its
// current configuration. The booth daemon records the instance name in the booth-cfg-name attribute.
func TicketsExcept(doc *cib.Document, instance string, known []string) []string {
	var names []string
	for _, t := range ticketStates(doc) {
		if t.SelectAttrValue("booth-cfg-name", "") == instance && !slices.Contains(known, cib.ID(t)) {
			names = append(names, cib.ID(t))
		}
	}
	return names
}

// findTicketState returns the ticket_state element of a ticket, or an error if there is none.
func findTicketState(doc *cib.Document, name string) (*cib.Element, report.List) {
	for _, t := range ticketStates(doc) {
		if cib.ID(t) == name {
			return t, nil
		}
	}
	return nil, report.List{report.NewError("BOOTH_TICKET_NOT_IN_CIB", fmt.Sprintf("unable to find ticket '%s' in cib", name))}
}

// CleanupTickets removes the state of the named tickets from the CIB.
func CleanupTickets(doc *cib.Document, names []string) report.List {
	var out report.List
	for _, name := range names {
		t, missing := findTicketState(doc, name)
		if out = append(out, missing...); t != nil {
			t.Parent().RemoveChild(t)
			out = append(out, report.NewInfo("BOOTH_TICKET_CLEANUP", fmt.Sprintf("Cleaning up ticket '%s' from CIB", name)))
		}
	}
	return out
}

// ReleaseTickets puts those of the named tickets that are granted to this site in standby, so that dependent resources
// stop cleanly before the tickets are cleaned up. used reports whether any ticket was granted.
func ReleaseTickets(doc *cib.Document, names []string) (used bool, out report.List) {
	for _, name := range names {
		t, missing := findTicketState(doc, name)
		if out = append(out, missing...); t != nil && value.True(t.SelectAttrValue("granted", "")) {
			t.CreateAttr("standby", "true")
			used = true
		}
	}
	return used, out
}

// StandbyTicket puts a ticket in standby or takes it out. Resources that depend on a ticket in standby cannot run, even
// if the ticket is granted.
func StandbyTicket(doc *cib.Document, name string, standby bool) report.List {
	t, missing := findTicketState(doc, name)
	if t != nil {
		t.CreateAttr("standby", fmt.Sprint(standby))
	}
	return missing
}
