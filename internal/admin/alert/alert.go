package alert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// Alert is a program that the cluster runs when an event occurs.
type Alert struct {
	ID          string      `json:"id"`
	Path        string      `json:"path"`
	Description *string     `json:"description"`
	Recipients  []Recipient `json:"recipients"`
	Select      *Select     `json:"select"`
	nvset.Attributes
}

// Select lists the event types that an alert receives. A nil *Select means all events.
type Select struct {
	Nodes      bool              `json:"nodes"`
	Fencing    bool              `json:"fencing"`
	Resources  bool              `json:"resources"`
	Attributes bool              `json:"attributes"`
	Names      []SelectAttribute `json:"attributes_select"`
}

// SelectAttribute names a node attribute whose changes trigger an alert.
type SelectAttribute struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// Recipient is a destination for an alert's notifications.
type Recipient struct {
	ID          string  `json:"id"`
	Value       string  `json:"value"`
	Description *string `json:"description"`
	nvset.Attributes
}

// Alerts holds all alerts of a CIB.
type Alerts struct {
	List []Alert `json:"alerts"`
}

// Read returns the alerts that are configured in the CIB.
func Read(doc *cib.Document, now time.Time) Alerts {
	alerts := Alerts{List: []Alert{}}
	section := doc.Find("alerts")
	if section == nil {
		return alerts
	}
	for _, e := range section.SelectElements("alert") {
		a := Alert{
			ID: cib.ID(e), Path: e.SelectAttrValue("path", ""), Description: edit.Optional(e, "description"), Recipients: []Recipient{},
			Select:     readAlertSelect(e.SelectElement("select")),
			Attributes: nvset.ReadAttributes(e, now),
		}
		for _, r := range e.SelectElements("recipient") {
			a.Recipients = append(a.Recipients, Recipient{
				cib.ID(r), r.SelectAttrValue("value", ""), edit.Optional(r, "description"),
				nvset.ReadAttributes(r, now),
			})
		}
		alerts.List = append(alerts.List, a)
	}
	return alerts
}

func readAlertSelect(e *cib.Element) *Select {
	if e == nil {
		return nil
	}
	has := func(tag string) bool { return e.SelectElement(tag) != nil }
	s := &Select{has("select_nodes"), has("select_fencing"), has("select_resources"), has("select_attributes"), []SelectAttribute{}}
	for _, list := range e.SelectElements("select_attributes") {
		for _, a := range list.SelectElements("attribute") {
			s.Names = append(s.Names, SelectAttribute{cib.ID(a), a.SelectAttrValue("name", "")})
		}
	}
	return s
}

// Lines formats the alerts as text.
func (a Alerts) Lines() []string {
	return edit.TextOf(a.List, func(alert Alert) []string {
		var body []string
		if alert.Description != nil {
			body = append(body, "Description: "+*alert.Description)
		}
		body = append(body, "Path: "+alert.Path)
		if len(alert.Recipients) > 0 {
			body = append(body, "Recipients:")
			body = append(body, edit.Indent(edit.TextOf(alert.Recipients, Recipient.lines))...)
		}
		body = append(body, attributeLines(alert.Attributes)...)
		return append([]string{"Alert: " + alert.ID}, edit.Indent(body)...)
	})
}

func (r Recipient) lines() []string {
	var body []string
	if r.Description != nil {
		body = append(body, "Description: "+*r.Description)
	}
	body = append(body, "Value: "+r.Value)
	body = append(body, attributeLines(r.Attributes)...)
	return append([]string{"Recipient: " + r.ID}, edit.Indent(body)...)
}

// Commands returns the pcs commands that recreate the alerts.
func (a Alerts) Commands() []string {
	var commands []string
	for _, alert := range a.List {
		commands = append(commands, "pcs -- alert create"+
			alertArgs(edit.Pairs{{Name: "path", Value: alert.Path}, {Name: "id", Value: alert.ID}}, alert.Description, alert.Attributes))
		for _, r := range alert.Recipients {
			commands = append(commands, "pcs -- alert recipient add "+edit.ShellQuote(alert.ID)+
				alertArgs(edit.Pairs{{Name: "value", Value: r.Value}, {Name: "id", Value: r.ID}}, r.Description, r.Attributes))
		}
	}
	return commands
}

func alertArgs(first edit.Pairs, description *string, sets nvset.Attributes) string {
	args := shellNames(append(first, edit.OptionalPair("description", description)...))
	if pairs := nvset.FirstPairs(sets.Instance); len(pairs) > 0 {
		args = append(append(args, "options"), shellNames(pairs)...)
	}
	if pairs := nvset.FirstPairs(sets.Meta); len(pairs) > 0 {
		args = append(append(args, "meta"), shellNames(pairs)...)
	}
	return " " + strings.Join(args, " ")
}

// shellNames formats pairs as NAME=VALUE shell arguments. The name and the value are quoted separately.
func shellNames(pairs edit.Pairs) []string {
	args := make([]string, len(pairs))
	for i, p := range pairs {
		args[i] = edit.ShellQuote(p.Name) + "=" + edit.ShellQuote(p.Value)
	}
	return args
}

// Args holds the arguments for creating or updating an alert or recipient. Plain contains the XML attributes: id,
// description, and either path or value.
type Args struct {
	Plain, Options, Meta edit.Pairs
}

// Create creates an alert.
func Create(doc *cib.Document, a Args) report.List {
	b := edit.NewIDs(doc)
	var out report.List
	if v, _ := a.Plain.Get("path"); v == "" {
		out = append(out, edit.MissingOptions("", []string{"path"}, report.Never, false))
	}
	id, own := a.Plain.Get("id")
	if own && id != "" {
		out = append(out, b.CheckNewID(id, "alert-id")...)
	}
	if out.Failed() {
		return out
	}
	if id == "" {
		id = b.Unique("alert")
	}
	e := cib.NewElement("alert", "id", id)
	fillAlert(b, e, "path", a)
	doc.Section("alerts").AddChild(e)
	return nil
}

// fillAlert applies the arguments to an alert or recipient element. main is "path" or "value". An empty value removes
// the attribute.
func fillAlert(b *edit.IDs, e *cib.Element, main string, a Args) {
	for _, name := range []string{main, "description"} {
		switch v, given := a.Plain.Get(name); {
		case given && v == "":
			e.RemoveAttr(name)
		case given:
			e.CreateAttr(name, v)
		}
	}
	b.UpdateNvset(e, "meta_attributes", a.Meta)
	b.UpdateNvset(e, "instance_attributes", a.Options)
}

// Update changes an alert.
func Update(doc *cib.Document, id string, a Args) report.List {
	e, bad := edit.LookUp(doc, id, "alert")
	if e == nil {
		return bad.MarkFatal()
	}
	if v, given := a.Plain.Get("path"); given && v == "" {
		a.Plain = a.Plain.Without("path")
	}
	fillAlert(edit.NewIDs(doc), e, "path", a)
	return nil
}

// Delete removes alerts.
func Delete(doc *cib.Document, ids []string) report.List { return deleteAll(doc, ids, "alert") }

// DeleteRecipients removes recipients of alerts.
func DeleteRecipients(doc *cib.Document, ids []string) report.List {
	return deleteAll(doc, ids, "recipient")
}

// deleteAll removes the elements with the given IDs. If any ID is unknown, it removes nothing.
func deleteAll(doc *cib.Document, ids []string, tag string) report.List {
	var found []*cib.Element
	var out report.List
	for _, id := range ids {
		e, bad := edit.LookUp(doc, id, tag)
		switch {
		case e == nil:
			out = append(out, bad...)
		case slices.Contains(found, e):
			out = append(out, edit.NotFound(id, tag)) // a duplicate ID is reported as not found
		default:
			found = append(found, e)
		}
	}
	if out.Failed() {
		return out
	}
	for _, e := range found {
		if e.Parent() != nil {
			e.Parent().RemoveChild(e)
		}
	}
	return nil
}

// AddRecipient adds a recipient to an alert. If force is true, the value may duplicate another recipient's.
func AddRecipient(doc *cib.Document, alertID string, a Args, force bool) report.List {
	value, _ := a.Plain.Get("value")
	if value == "" {
		return report.List{edit.MissingOptions("", []string{"value"}, report.Never, false)}
	}
	alert, out := edit.LookUp(doc, alertID, "alert")
	if alert == nil {
		return out.MarkFatal()
	}
	b := edit.NewIDs(doc)
	id, own := a.Plain.Get("id")
	if own && id != "" {
		out = append(out, b.CheckNewID(id, "recipient-id")...)
	}
	out = append(out, checkRecipient(alert, nil, value, force)...)
	if out.Failed() {
		return out
	}
	if id == "" {
		id = b.Unique(edit.SanitizeID(alertID + "-recipient"))
	}
	e := cib.NewElement("recipient", "id", id)
	fillAlert(b, e, "value", a)
	alert.AddChild(e)
	return out
}

// checkRecipient returns a forceable error if a recipient of the alert other than self has the same value.
func checkRecipient(alert, self *cib.Element, value string, force bool) report.List {
	for _, r := range alert.SelectElements("recipient") {
		if r != self && r.SelectAttrValue("value", "") == value {
			return report.List{report.NewOverridable("CIB_ALERT_RECIPIENT_ALREADY_EXISTS",
				fmt.Sprintf("Recipient '%s' in alert '%s' already exists", value, cib.ID(alert)), report.Force, force)}
		}
	}
	return nil
}

// UpdateRecipient changes a recipient.
func UpdateRecipient(doc *cib.Document, id string, a Args, force bool) report.List {
	value, given := a.Plain.Get("value")
	if given && value == "" {
		return report.List{report.NewError("CIB_ALERT_RECIPIENT_VALUE_INVALID", "Recipient value '' is not valid.")}
	}
	e, bad := edit.LookUp(doc, id, "recipient")
	if e == nil {
		return bad.MarkFatal()
	}
	var out report.List
	if given {
		out = checkRecipient(e.Parent(), e, value, force)
	}
	if out.Failed() {
		return out
	}
	fillAlert(edit.NewIDs(doc), e, "value", a)
	return out
}

// attributeLines formats the attribute sets of an alert or recipient.
func attributeLines(s nvset.Attributes) []string {
	var lines []string
	add := func(title string, sets []nvset.Set) {
		for _, s := range sets {
			lines = append(lines, title+": "+s.ID)
			for _, p := range s.Pairs {
				lines = append(lines, "  "+edit.NameValues(edit.Pairs{{Name: p.Name, Value: p.Value}}))
			}
		}
	}
	add("Attributes", s.Instance)
	add("Meta Attributes", s.Meta)
	return lines
}
