package model

import "gpcs/internal/cib"

// unfencingWithheld is the transient attribute of a node that the scheduler must not unfence.
const unfencingWithheld = "#unfencing-withheld"

// WithholdUnfencing returns a copy of a CIB in which UnfencingWithheld is true for the nodes whose ID satisfies match.
func WithholdUnfencing(doc *cib.Document, match func(id string) bool) *cib.Document {
	doc = doc.Copy()
	for _, state := range cib.NodeStates(doc) {
		id := cib.ID(state)
		if !match(id) {
			continue
		}
		pair := cib.NewTransientPair(id, unfencingWithheld, "true")
		if set := state.FindElement("transient_attributes/instance_attributes"); set != nil {
			set.AddChild(pair)
		} else {
			state.AddChild(cib.NewTransient(id, pair))
		}
	}
	return doc
}

// UnfencingWithheld reports whether n must keep the access to its storage that it has, or lacks.
func (n *Node) UnfencingWithheld() bool { return n.Attributes.Get(unfencingWithheld) != "" }
