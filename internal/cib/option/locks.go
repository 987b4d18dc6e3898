package option

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/trait"
)

// LockManagers returns the resources that run the distributed lock manager (DLM), each merged with its template. These
// resources require fencing, because DLM releases the locks of a lost node only after it has been fenced.
func LockManagers(doc *cib.Document) []*cib.Element {
	var list []*cib.Element
	reader := NewReader(doc)
	for _, r := range cib.Resources(doc) {
		if r.Tag != "primitive" {
			continue
		}
		if merged, _ := reader.Primitive(r); cib.AgentOf(merged).Has(trait.RunsDLM) {
			list = append(list, merged)
		}
	}
	return list
}
