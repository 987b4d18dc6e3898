package history

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/base/printable"
	"gpcs/internal/cib"
)

// Differences describes a change as a list of lines. Old values start with "-" and new values start with "+".
func (r *Record) Differences() []string { return r.differences("-", "+") }

// ReversedDifferences is like Differences, but describes the effect of undoing the change.
func (r *Record) ReversedDifferences() []string {
	list := r.differences("+", "-")
	for i := 1; i < len(list); i++ { // put each "-" line before its "+" line
		if list[i-1][0] == '+' && list[i][0] == '-' && r.paired(list[i-1], list[i]) {
			list[i-1], list[i] = list[i], list[i-1]
		}
	}
	return list
}

func (r *Record) paired(a, b string) bool {
	before := func(line string) string { return line[1:strings.IndexAny(line+"=", "=")] }
	return before(a) == before(b)
}

func (r *Record) differences(oldMark, newMark string) (list []string) {
	if r.Edit == nil {
		return nil
	}
	for _, p := range r.Parts {
		at := locationOf(p.Path)
		for _, side := range [][2]string{{oldMark, p.Old}, {newMark, p.New}} {
			switch {
			case side[1] == "":
			case p.Name != "":
				list = append(list, side[0]+"   "+at.attribute(p.Name, side[1]))
			default:
				for _, line := range at.element(side[1]) {
					list = append(list, side[0]+"   "+line)
				}
			}
		}
		if p.Moved {
			list = append(list, "~   "+at.describe()+" was reordered")
		}
	}
	if r.More > 0 {
		list = append(list, fmt.Sprintf("... and %d more differences", r.More))
	}
	return printable.Lines(list)
}

// displayNames maps XML tags to the names that users know from pcs.
var displayNames = map[string]string{"primitive": "resource", "rsc_location": "location", "rsc_colocation": "colocation",
	"rsc_order": "order", "rsc_ticket": "ticket",
	"fencing-level": "fencing level", "acl_role": "role", "acl_target": "user", "acl_group": "group", "acl_permission": "permission"}

// optionPrefixes maps the tags of option sets to the prefix that is printed before each of their options.
var optionPrefixes = map[string]string{cib.MetaAttributes: "meta ", cib.Utilization: "utilization ", cib.PropertySet: "property ",
	"rsc_defaults": "resource default ", "op_defaults": "operation default "}

// hiddenTags lists the container elements that are not mentioned in the output.
var hiddenTags = []string{"cib", "configuration", "crm_config", "nodes", "resources", "constraints", "operations", "alerts", "acls", "tags", "fencing-topology",
	cib.InstanceAttributes}

func displayName(tag string) string {
	if word, ok := displayNames[tag]; ok {
		return word
	}
	return tag
}

// location describes where an element is in the configuration. scope names its ancestors, such as "resource db, op
// db-monitor-10s". label is the option prefix, such as "meta ". tag and id identify the element, and parent is the ID
// of its parent.
type location struct{ scope, label, tag, id, parent string }

var pathSegment = lazyregexp.Of(`/([^/\[]+)(?:\[@id='([^']*)'\])?`)

func locationOf(path string) location {
	var p location
	for _, m := range pathSegment().FindAllStringSubmatch(path, -1) {
		p.enter(p.tag, p.id)
		p.parent, p.tag, p.id = p.id, m[1], m[2]
	}
	return p
}

// enter adds an ancestor to the location. A resource replaces the scope, because its ID alone identifies it.
func (p *location) enter(tag, id string) {
	switch name := displayName(tag) + " " + id; {
	case tag == "" || slices.Contains(hiddenTags, tag):
	case optionPrefixes[tag] != "":
		if p.label == "" { // a set inside a defaults section keeps the section's prefix
			p.label = optionPrefixes[tag]
		}
	case p.scope == "" || slices.Contains(cib.ResourceTags, tag):
		p.scope = strings.TrimSpace(name)
	default:
		p.scope += ", " + strings.TrimSpace(name)
	}
}

// withScope returns text prefixed with the scope, if there is one.
func (p location) withScope(text string) string {
	if p.scope == "" {
		return text
	}
	return p.scope + ": " + text
}

// describe returns the scope and the name of the element.
func (p location) describe() string {
	return p.withScope(p.label + strings.TrimSpace(displayName(p.tag)+" "+p.id))
}

func (p location) attribute(name, value string) string {
	if p.tag == "nvpair" && name == "value" {
		return p.withScope(p.label + strings.TrimPrefix(p.id, p.parent+"-") + "=" + quoteIfNeeded(value))
	}
	p.enter(p.tag, p.id)
	return p.withScope(p.label + name + "=" + quoteIfNeeded(value))
}

// element describes an XML element as a list of lines. Its descendants are indented.
func (p location) element(xml string) []string {
	e, err := cib.ParseElement([]byte(xml))
	if err != nil { // possible only in a manually edited record
		return strings.Split(strings.TrimSpace(xml), "\n")
	}
	lines := elementLines(e, p.label)
	for i, line := range lines {
		if !strings.HasPrefix(line, " ") {
			lines[i] = p.withScope(line)
		}
	}
	return lines
}

func elementLines(e *cib.Element, label string) (lines []string) {
	in := ""
	switch {
	case e.Tag == "nvpair" && e.SelectAttr("name") != nil:
		return []string{label + cib.Name(e) + "=" + quoteIfNeeded(cib.PairValue(e))}
	case slices.Contains(hiddenTags, e.Tag):
	case optionPrefixes[e.Tag] != "":
		if label == "" {
			label = optionPrefixes[e.Tag]
		}
	default:
		lines, label, in = []string{label + elementHeader(e)}, "", "  "
	}
	for _, c := range e.ChildElements() {
		for _, line := range elementLines(c, label) {
			lines = append(lines, in+line)
		}
	}
	return lines
}

// elementHeader returns one line with the name and attributes of an element, without its children.
func elementHeader(e *cib.Element) string {
	fields := []string{displayName(e.Tag), cib.ID(e)}
	skipped := []string{"id"}
	switch e.Tag {
	case "primitive":
		fields, skipped = append(fields, "("+cib.AgentName(e)+")"), append(skipped, "class", "provider", "type")
	case "op":
		fields, skipped = []string{"op", cib.Name(e)}, append(skipped, "name")
	}
	for _, a := range e.Attr {
		if !slices.Contains(skipped, a.FullKey()) {
			fields = append(fields, a.FullKey()+"="+quoteIfNeeded(a.Value))
		}
	}
	return strings.Join(slices.DeleteFunc(fields, func(w string) bool { return w == "" }), " ")
}

// quoteIfNeeded quotes a value that contains control characters, so that it fits on one line.
func quoteIfNeeded(value string) string {
	if strings.ContainsFunc(value, unicode.IsControl) {
		return strconv.Quote(value)
	}
	return value
}
