package cibacl

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
)

// denyFailureOutputs denies access to the failure output of each resource whose definition is not entirely readable.
// Agents may print their parameters, so permission to read the status section is not enough.
func denyFailureOutputs(doc *cib.Document, accesses map[*cib.Element]access) {
	for _, state := range cib.NodeStates(doc) {
		for _, history := range cib.Histories(state) {
			for _, entry := range cib.Operations(history) {
				for _, output := range entry.SelectElements(agentoutput.Tag) {
					if !definitionReadable(doc, cib.ID(history), accesses) {
						accesses[output] = denied
					}
				}
			}
		}
	}
}

// definitionReadable reports whether the whole definition of a resource is readable. historyID is the resource's ID in
// the operation history. It returns false for a resource that is no longer configured.
func definitionReadable(doc *cib.Document, historyID string, accesses map[*cib.Element]access) bool {
	id, _, _ := strings.Cut(historyID, ":")
	definition := cib.FindResource(doc, id, "primitive")
	// The implicit resources of a bundle are named BUNDLE-N, BUNDLE-ENGINE-N and BUNDLE-ip-ADDRESS.
	for definition == nil && strings.Contains(id, "-") {
		id = id[:strings.LastIndexByte(id, '-')]
		definition = cib.FindResource(doc, id, "bundle")
	}
	if definition == nil || !entirelyReadable(definition, accesses) {
		return false
	}
	template := cib.TemplateID(definition)
	return template == "" || entirelyReadable(cib.ByID(doc, template), accesses)
}

// entirelyReadable reports whether e and all of its descendants are readable. e may be nil.
func entirelyReadable(e *cib.Element, accesses map[*cib.Element]access) bool {
	level := accessUnset
	for up := e; up != nil && level == accessUnset; up = up.Parent() {
		level = accesses[up]
	}
	return (level == mayRead || level == mayWrite) &&
		!slices.ContainsFunc(e.ChildElements(), func(child *cib.Element) bool { return !entirelyReadable(child, accesses) })
}
