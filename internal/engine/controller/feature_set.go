package controller

import (
	"cmp"
	"fmt"
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/rule"
)

// Unlike Pacemaker's DC, the gpcs DC leaves the CIB's crm_feature_set unchanged. A lower value would misstate what the
// configuration may contain. A higher value would make the Pacemaker release that wrote the CIB refuse it after a
// migration back. The DC of an older gpcs release writes its own value, which the next DC reverts.

// trackFeatureSet compares the next CIB with the current one, and remembers the feature set if a DC has lowered it.
func (c *Controller) trackFeatureSet(next *cib.Document) {
	if c.doc == nil {
		return
	}
	before, after := cib.FeatureSet(c.doc), cib.FeatureSet(next)
	switch {
	case before == after:
	case rule.CompareVersions(after, before) < 0 && after != c.cfg.FeatureSet && isFeatureSetOfDC(next, after):
		c.originalFeatureSet = cmp.Or(c.originalFeatureSet, before)
		c.log(0, fmt.Sprintf("the DC runs an older gpcs release and has lowered the feature set of the CIB from %s to %s; "+
			"this node restores it if it becomes the DC", before, after))
	default:
		c.originalFeatureSet = ""
	}
}

func isFeatureSetOfDC(doc *cib.Document, featureSet string) bool {
	dc := cib.NodeState(doc, cib.DCNodeID(doc))
	return slices.ContainsFunc(cib.Transient(dc), func(pair *cib.Element) bool {
		return cib.Name(pair) == "#feature-set" && cib.PairValue(pair) == featureSet
	})
}

// featureSetChanges returns the operation that sets a missing feature set or restores a lowered one, or nil.
func (c *Controller) featureSetChanges() []cib.Op {
	current := cib.FeatureSet(c.doc)
	want := cmp.Or(c.originalFeatureSet, current, c.cfg.FeatureSet)
	if want == current {
		return nil
	}
	return []cib.Op{modify(cib.NewElement("cib", "crm_feature_set", want))}
}
