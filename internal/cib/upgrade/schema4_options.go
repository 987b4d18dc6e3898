package upgrade

import (
	"slices"
	"strconv"

	"gpcs/internal/cib"
)

// optionSets are the elements that hold pairs of names and values.
var optionSets = []string{cib.PropertySet, cib.InstanceAttributes, cib.MetaAttributes, cib.Utilization}

// What schema 4.0 calls cluster properties, and values that they may no longer
// have.
var (
	Properties4 = map[string]string{
		"crmd-finalization-timeout": "join-finalization-timeout",
		"crmd-integration-timeout":  "join-integration-timeout",
		"crmd-transition-delay":     "transition-delay",
	}
	Gone4   = []string{"remove-after-stop"}
	Values4 = map[[2]string]string{{"stonith-action", "poweroff"}: "off"}
)

func nvsets(doc *cib.Document) []*cib.Element { return within(doc.Root(), optionSets...) }

// upgradePairs drops from a set what has no value, and brings cluster
// properties to their names of today.
func upgradePairs(set *cib.Element) {
	for _, pair := range set.SelectElements("nvpair") {
		name, given := pair.SelectAttr("name"), pair.SelectAttr("value")
		switch {
		case given == nil && pair.SelectAttr("id-ref") == nil:
			drop(pair)
		case set.Tag != cib.PropertySet || name == nil || given == nil:
		case slices.Contains(Gone4, name.Value):
			drop(pair)
		default:
			if now := Properties4[name.Value]; now != "" {
				name.Value = now
			}
			if now := Values4[[2]string{name.Value, given.Value}]; now != "" {
				given.Value = now
			}
		}
	}
}

// sortSets puts the sets of each element after its other parts, the highest
// score first: from schema 4.0 on the first one that gives a value counts.
func sortSets(e *cib.Element) {
	var sets []*cib.Element
	for _, c := range e.ChildElements() {
		if cib.IsTag(c, optionSets...) {
			sets = append(sets, c)
		} else {
			sortSets(c)
		}
	}
	slices.SortStableFunc(sets, func(a, b *cib.Element) int { return cib.SetRank(b) - cib.SetRank(a) })
	for _, set := range sets {
		e.RemoveChild(set)
		e.AddChild(set)
	}
}

// dropDoubles leaves one pair of each name in a set: the first one after the
// last "#default", which took back all before it, or that if it comes last.
func dropDoubles(set *cib.Element) {
	kept := map[string]*cib.Element{}
	for _, pair := range set.SelectElements("nvpair") {
		name := pair.SelectAttr("name")
		if name == nil {
			continue
		}
		before := kept[name.Value]
		switch {
		case before == nil:
			kept[name.Value] = pair
		case isDefault(pair) || isDefault(before):
			drop(before)
			kept[name.Value] = pair
		default:
			drop(pair)
		}
	}
}

func isDefault(pair *cib.Element) bool { return pair.SelectAttrValue("value", "") == "#default" }

// upgradeDates drops the phase of the moon from dates, and corrects an old spelling of in_range.
func upgradeDates(doc *cib.Document) {
	for _, spec := range within(doc.Root(), "date_spec") {
		spec.RemoveAttr("moon")
	}
	for _, e := range within(doc.Root(), "date_expression") {
		if cib.Value(e, "operation") == "in-range" {
			e.CreateAttr("operation", "in_range")
		}
	}
}

// lastLevel is the highest fencing level that there may be.
const lastLevel = 9

func upgradeLevels(doc *cib.Document) {
	for _, level := range within(doc.Configuration(), "fencing-level") {
		if n, err := strconv.Atoi(level.SelectAttrValue("index", "")); err != nil || n < 1 || n > lastLevel {
			drop(level)
		}
	}
}

// dropMeta drops the meta attributes that schema 4.0 does not have.
func dropMeta(doc *cib.Document) {
	for _, set := range within(doc.Configuration(), "meta_attributes") {
		for _, pair := range set.SelectElements("nvpair") {
			if cib.RemovedInSchema4(pair) {
				set.RemoveChild(pair)
			}
		}
	}
}
