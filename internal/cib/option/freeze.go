package option

import "gpcs/internal/cib"

// Frozen returns a copy of a CIB from which the scheduler fences no absent node, and starts or promotes nothing that the
// partition does not run already. Resources that the partition has to stop for lack of quorum still stop. now is the Unix
// time.
func Frozen(doc *cib.Document, now int64) *cib.Document {
	const name = "no-quorum-policy"
	policy := Read(doc, now).Choice(name)
	switch {
	case policy == "ignore" || cib.HasQuorum(doc):
		policy = "freeze"
	case policy == "fence" || policy == "suicide":
		policy = "stop"
	}
	doc = doc.Copy()
	doc.Root().CreateAttr("have-quorum", "0")
	for _, pair := range doc.Configuration().FindElements(".//nvpair") {
		switch {
		case cib.Name(pair) == name:
			pair.CreateAttr("value", policy)
		case cib.Name(pair) == "requires" && cib.Value(pair, "value") == "nothing":
			pair.CreateAttr("value", "quorum")
		}
	}
	set := cib.NewElement("cluster_property_set", "id", "gpcs-frozen")
	set.AddChild(cib.NewElement("nvpair", "id", "gpcs-frozen-policy", "name", name, "value", policy))
	doc.Section("crm_config").AddChild(set)
	return doc
}
