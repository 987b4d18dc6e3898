package decisions

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
)

// WithoutHiddenResources returns a copy of a CIB that ACLs have filtered, without the history of the resources that it lacks. The
// scheduler would regard those as deleted, and stop them.
func WithoutHiddenResources(doc *cib.Document) *cib.Document {
	doc = doc.Copy()
	for _, state := range cib.NodeStates(doc) {
		for _, history := range cib.Histories(state) {
			if cib.FindResource(doc, model.BaseName(cib.ID(history))) == nil {
				history.Parent().RemoveChild(history)
			}
		}
	}
	return doc
}
