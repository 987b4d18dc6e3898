// Package dbrecord stores and protects the records in which the agent ocf:gpcs:postgresql notes where the acknowledged
// commits of each database are. A record is a cluster property whose value is a list of NAME=VALUE words. This package
// interprets only the words that the DC needs. It does no I/O.
package dbrecord

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
)

// SetID is the ID of the cluster_property_set that holds the records.
const SetID = "gpcs-postgresql"

// Name returns the name of the cluster property that holds the record of a primitive. It is also the nvpair's ID.
func Name(primitive string) string { return SetID + "-" + primitive }

// IsName reports whether the named cluster property holds a record.
func IsName(property string) bool { return strings.HasPrefix(property, SetID+"-") }

// Text returns the named record with its latest confirmed position, or "" if there is no such record.
func Text(doc *cib.Document, name string) string {
	text := configured(doc)[name]
	if later := positions(doc)[name]; isAhead(later, text) {
		return later
	}
	return text
}

// RemoveSet removes the set that holds the records.
func RemoveSet(doc *cib.Document) {
	if set := findSet(doc); set != nil {
		set.Parent().RemoveChild(set)
	}
}

func isRecord(e *cib.Element) bool {
	return e.Tag == "nvpair" && IsName(cib.ID(e)) && IsName(cib.Name(e))
}

func isSet(e *cib.Element) bool { return e.Tag == cib.PropertySet && cib.ID(e) == SetID }

func newPair(name, text string) *cib.Element {
	return cib.NewElement("nvpair", "id", name, "name", name, "value", text)
}

func findSet(doc *cib.Document) *cib.Element {
	sets := cib.PropertySets(doc)
	if i := slices.IndexFunc(sets, isSet); i >= 0 {
		return sets[i]
	}
	return nil
}

// pairs returns the nvpairs of all records, in whichever property set they are.
func pairs(doc *cib.Document) (found []*cib.Element) {
	for _, set := range cib.PropertySets(doc) {
		for _, pair := range cib.Pairs(set) {
			if isRecord(pair) {
				found = append(found, pair)
			}
		}
	}
	return found
}

// configured returns the records in the configuration section by name. If a record occurs twice, the first one applies.
func configured(doc *cib.Document) map[string]string {
	records := map[string]string{}
	for _, pair := range slices.Backward(pairs(doc)) {
		records[cib.ID(pair)] = cib.PairValue(pair)
	}
	return records
}

// databases returns the record names of the Primitives.
func databases(doc *cib.Document) (names []string) {
	for _, id := range Primitives(doc) {
		names = append(names, Name(id))
	}
	return names
}

// Primitives returns the IDs of the primitives that use the agent, directly or through a template.
func Primitives(doc *cib.Document) (ids []string) {
	var templates []string
	for _, t := range cib.SectionEntries(doc, "resources", "template") {
		if usesAgent(t) {
			templates = append(templates, cib.ID(t))
		}
	}
	for _, e := range cib.AllPrimitives(doc) {
		if usesAgent(e) || slices.Contains(templates, cib.TemplateID(e)) {
			ids = append(ids, cib.ID(e))
		}
	}
	return ids
}

func usesAgent(e *cib.Element) bool { return cib.AgentOf(e).Has(trait.OwnsProperties) }
