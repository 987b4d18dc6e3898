package resource

import (
	"slices"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// valueIndex finds the primitives that have certain parameter values. It reads the CIB once for each agent and list of
// parameters, so that checking all resources takes linear time.
type valueIndex struct {
	doc *cib.Document
	ids map[parameterList]map[string][]string // the inner key is the joined values
}

type parameterList struct {
	agent metadata.Name
	names string // joined
}

func newValueIndex(doc *cib.Document) *valueIndex {
	return &valueIndex{doc, map[parameterList]map[string][]string{}}
}

// find returns the IDs of the agent's primitives whose named parameters have the given values. An empty value matches a
// parameter that is not set.
func (x *valueIndex) find(agent metadata.Name, names, values []string) []string {
	const separator = "\x00" // cannot occur in XML
	list := parameterList{agent, strings.Join(names, separator)}
	if x.ids[list] == nil {
		x.ids[list] = map[string][]string{}
		for _, r := range cib.Resources(x.doc) {
			if AgentName(r) != agent {
				continue
			}
			own := make([]string, len(names))
			for i, name := range names {
				own[i], _ = edit.NvsetValue(r, "instance_attributes", name)
			}
			key := strings.Join(own, separator)
			x.ids[list][key] = append(x.ids[list][key], cib.ID(r))
		}
	}
	return slices.Clone(x.ids[list][strings.Join(values, separator)])
}
