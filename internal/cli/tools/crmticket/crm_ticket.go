package crmticket

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cli/tools/tool"
)

const crmTicketOptions = `
info|l              Show the state of tickets.
details|L           Show the state of tickets with all their attributes.
raw|w               List the names of tickets.
query-xml|q         Print the state of tickets as XML.
constraints|c       Print the constraints that refer to the ticket.
grant|g             Grant the ticket to this site. Requires --force.
revoke|r            Revoke the ticket from this site. Requires --force.
standby|s           Put the ticket into standby.
activate|a          Take the ticket out of standby.
get-attr|G=NAME     Print an attribute of the ticket.
set-attr|S=NAME     Set an attribute of the ticket to the value of --attr-value.
delete-attr|D=NAME  Delete an attribute of the ticket.
cleanup|C           Delete the state of the ticket from the CIB.
attr-value|v=VALUE  The value for --set-attr.
default|d=VALUE     With --get-attr, print this value if the attribute is not set.
force|f             Confirm granting or revoking the ticket.
ticket|t=TICKET     The ticket to which the command applies.
xml-file|x=FILE     Use the CIB in this file.
set-name|n=ID       Ignored, as in Pacemaker.
nvpair|i=ID         Ignored, as in Pacemaker.
`

// ticketTimeout limits how long crm_ticket waits for the cluster. It is long enough for a DC election. It must be less
// than 5 s, because the booth daemon blocks during the call and its peers expect a response within that time.
const ticketTimeout = 4 * time.Second

// ticketTool is one invocation of crm_ticket.
type ticketTool struct {
	*tool.Buffered
	doc   *cib.Document
	id    string
	state *cib.Element // nil if the CIB has no state for the ticket
}

// crmTicket implements crm_ticket(8), which reads and changes the state of tickets.
func crmTicket(ctx context.Context, a *tool.Buffered) int {
	ctx, cancel := context.WithTimeout(ctx, ticketTimeout)
	defer cancel()
	a.XMLFile = a.LastValue("xml-file")
	k := &ticketTool{Buffered: a}
	var named bool
	k.id, named = a.Option("ticket")
	query := a.LastOf("info", "details", "raw", "query-xml", "constraints", "get-attr", "cleanup")
	switch query {
	case "info", "details", "raw", "query-xml", "constraints":
	case "get-attr":
		if !named {
			return a.End(tool.ExitNoSuch, "Must supply ticket ID with -t")
		}
	default:
		if k.id == "" && a.LastOf("cleanup", "grant", "revoke", "standby", "activate", "set-attr", "delete-attr") != "" {
			return a.End(tool.ExitUsage, "Must supply ticket ID with -t")
		}
	}
	if query == "" {
		return k.edit(ctx)
	}
	if err := k.read(ctx); err != nil {
		return k.CIBError(err)
	}
	switch query {
	case "info", "details", "raw":
		return k.list(query, named)
	case "query-xml":
		return k.queryXML(named)
	case "constraints":
		return k.constraints(named)
	case "get-attr":
		return k.attribute()
	}
	return k.cleanup(ctx)
}

// read loads the CIB and looks up the state of the selected ticket.
func (k *ticketTool) read(ctx context.Context) (err error) {
	if k.doc, err = k.LoadCIB(ctx); err != nil {
		return err
	}
	for _, s := range k.states() {
		if k.HasOption("ticket") && cib.ID(s) == k.id {
			k.state = s
		}
	}
	return nil
}

func (k *ticketTool) states() []*cib.Element {
	tickets, err := k.doc.XPath("/cib/status/tickets/ticket_state")
	if err != nil {
		return nil
	}
	return tickets
}

// allTickets returns the states of all tickets. A ticket that appears only in constraints gets an empty state, which
// means that it is not granted.
func (k *ticketTool) allTickets() []*cib.Element {
	all := k.states()
	constraints, err := k.doc.XPath("/cib/configuration/constraints/rsc_ticket")
	if err != nil {
		return all
	}
	for _, c := range constraints {
		id := cib.ReadConstraint(c).Ticket
		if id != "" && !slices.ContainsFunc(all, func(s *cib.Element) bool { return cib.ID(s) == id }) {
			all = append(all, cib.NewElement("ticket_state", "id", id))
		}
	}
	return all
}

// list prints one line for each ticket, or only for the selected ticket if named is true.
func (k *ticketTool) list(form string, named bool) int {
	list := cib.NewElement("tickets")
	text, found := "", !named
	for _, s := range crmtools.InTicketOrder(k.allTickets()) {
		if named && cib.ID(s) != k.id {
			continue
		}
		found = true
		e, line := k.formatTicket(s, form)
		list.AddChild(e)
		text += line + "\n"
	}
	if !found {
		return k.End(tool.ExitNoSuch, "No such ticket '%s'", k.id)
	}
	return k.Succeed(list, "%s", text)
}

// formatTicket returns the state of one ticket as an XML element and as a line of text.
func (k *ticketTool) formatTicket(s *cib.Element, form string) (e *cib.Element, line string) {
	id, state := cib.ID(s), "revoked"
	standby := cib.TicketStandby(s)
	if cib.TicketGranted(s) {
		state = "granted"
	}
	e = cib.NewElement("ticket", "id", id, "status", state, "standby", fmt.Sprint(standby))
	if last := s.SelectAttr("last-granted"); last != nil {
		e.CreateAttr(last.Key, strings.Trim(k.valueText(*last), "'"))
	}
	var details []string
	for _, at := range s.Attr {
		if at.Key == "id" {
			continue
		}
		details = append(details, at.Key+"="+k.valueText(at))
		if e.SelectAttr(at.Key) == nil {
			e.CreateAttr(at.Key, at.Value)
		}
	}
	if form == "raw" {
		return e, id
	}
	line = id + "\t" + state
	if standby {
		line += " [standby]"
	}
	if form == "details" && details != nil {
		line += "\t(" + strings.Join(details, ", ") + ")"
	} else if last := s.SelectAttr("last-granted"); last != nil {
		line += " last-granted=" + strings.ReplaceAll(k.valueText(*last), "'", `"`)
	}
	return e, line
}

// valueText returns the value of a ticket attribute for display. It formats last-granted and expires as dates.
func (k *ticketTool) valueText(a cib.Attr) string {
	seconds, err := strconv.ParseInt(a.Value, 10, 64)
	if err != nil || a.Key != "last-granted" && a.Key != "expires" {
		return a.Value
	}
	return "'" + time.Unix(seconds, 0).In(k.Clock().Location()).Format(time.ANSIC) + "'"
}

func (k *ticketTool) queryXML(named bool) int {
	found := k.states()
	if named {
		if k.state == nil {
			return k.End(tool.ExitNoSuch, "Could not query ticket XML: No such device or address")
		}
		found = []*cib.Element{k.state}
	}
	all := cib.NewElement("tickets")
	for _, s := range found {
		e := s.Copy()
		all.AddChild(e)
	}
	text := string(cib.Print(all))
	if named {
		text = string(cib.Print(k.state))
	}
	for _, e := range all.ChildElements() {
		e.Tag = "ticket"
	}
	return k.Succeed(all, "State XML:\n\n%s", text)
}

// constraints prints the constraints that refer to the selected ticket, or all ticket constraints.
func (k *ticketTool) constraints(named bool) int {
	path := "/cib/configuration/constraints/rsc_ticket"
	if named {
		path += "[@ticket=" + quoteXPath(k.id) + "]"
	}
	found, err := k.doc.XPath(path)
	if err != nil || len(found) == 0 && named {
		return k.End(tool.ExitNoSuch, "Could not show ticket constraints: No such device or address")
	}
	list, resources, text := cib.NewElement("constraints"), cib.NewElement("resources"), ""
	for _, c := range found {
		list.AddChild(c.Copy())
		if rsc := cib.ReadConstraint(c).Resource; rsc != "" {
			resources.AddChild(cib.NewElement("resource", "id", rsc))
		}
		text += string(cib.Print(c))
	}
	ticket := cib.NewElement("ticket")
	if named {
		ticket.CreateAttr("id", k.id)
	}
	k.Put(tool.WithChildren(cib.NewElement("tickets"), tool.WithChildren(ticket, list)), "Constraints XML:\n\n%s", text)
	return k.Succeed(resources, "")
}

// quoteXPath returns text as an XPath string literal. XPath has no escapes, so double quotes are dropped from a text
// that contains both kinds of quotes. Such a text is not a valid ID anyway.
func quoteXPath(text string) string {
	if strings.Contains(text, "'") {
		return `"` + strings.ReplaceAll(text, `"`, "") + `"`
	}
	return "'" + text + "'"
}

// attribute prints the value of a ticket attribute. A missing attribute is reported only through the exit status,
// because booth handlers routinely query attributes that are not set.
func (k *ticketTool) attribute() int {
	name, _ := k.Option("get-attr")
	value, ok := k.Option("default")
	if k.state != nil && name != "id" && k.state.SelectAttr(name) != nil {
		value, ok = k.state.SelectAttrValue(name, ""), true
	}
	if !ok {
		return k.End(tool.ExitNoSuch, "")
	}
	ticket := tool.WithChildren(cib.NewElement("ticket", "id", k.id), cib.NewElement("attribute", "name", name, "value", value))
	return k.Succeed(tool.WithChildren(cib.NewElement("tickets"), ticket), "%s\n", value)
}
