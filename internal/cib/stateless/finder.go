package stateless

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// Finder finds a resource with data in successive versions of a shared CIB. It reads only the sections that have
// changed. The zero value is ready for use.
type Finder struct {
	resources  *cib.Element // the section in which configured was found
	configured string
	// checked holds, by node ID, the last node_state that had no history of a resource with data.
	checked map[string]checkedState
}

type checkedState struct {
	state     *cib.Element
	histories []*cib.Element
}

// WithData returns the ID of a resource that may have data, or "" if there is none.
//
// A disabled resource counts, because it can be started at any time. So does a bundle, whose containers are unknown. A
// deleted resource counts until its history is removed from the nodes that are up, which happens after it has stopped.
func (f *Finder) WithData(doc *cib.Document) string {
	if resources := doc.Find("resources"); resources != f.resources {
		f.resources, f.configured = resources, firstWithData(option.NewReader(doc), cib.TopResources(doc))
	}
	if f.configured != "" {
		return f.configured
	}
	return f.inHistory(doc)
}

func firstWithData(read *option.Reader, resources []*cib.Element) (id string) {
	for _, r := range resources {
		switch {
		case cib.IsTag(r, "bundle"):
			id = cib.ID(r)
		case cib.IsTag(r, "primitive"):
			if merged, _ := read.Primitive(r); hasData(merged) {
				id = cib.ID(r)
			}
		default:
			id = firstWithData(read, cib.Members(r))
		}
		if id != "" {
			break
		}
	}
	return id
}

func (f *Finder) inHistory(doc *cib.Document) string {
	if f.checked == nil {
		f.checked = map[string]checkedState{}
	}
	for _, state := range cib.NodeStates(doc) {
		before := f.checked[cib.ID(state)]
		if state == before.state || cib.RecordedDown(state) {
			continue
		}
		histories, _, _ := cib.UpdateHistories(before.histories, state)
		for i, h := range histories {
			if (i >= len(before.histories) || h != before.histories[i]) && hasData(h) {
				return cib.ID(h)
			}
		}
		f.checked[cib.ID(state)] = checkedState{state, histories}
	}
	return ""
}

func hasData(e *cib.Element) bool {
	return !IsAgent(cib.AgentClass(e), cib.AgentProvider(e), cib.AgentType(e))
}
