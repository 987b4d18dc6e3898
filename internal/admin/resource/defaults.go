package resource

import (
	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// PrimitiveDefaults returns a function that looks up the agent of a primitive, and returns the element that
// Create or CreateStonith would write to doc for that agent without options. The function returns nil for an
// unknown agent. It loads each agent only once, and the caller must not modify its results.
func PrimitiveDefaults(doc *cib.Document, agents Agents) func(primitive *cib.Element) *cib.Element {
	built := map[metadata.Name]*cib.Element{}
	return func(primitive *cib.Element) *cib.Element {
		name := AgentName(primitive)
		e, known := built[name]
		if known {
			return e
		}
		if agent := agents(name); !agent.Void {
			ops, _ := NewOperations(nil, agent, false, false) // only requested operations can be invalid
			r := New{ID: "default", Agent: agent, Meta: withUnfencing(nil, agent)}
			e, _ = BuildPrimitive(edit.NewIDs(cib.New("", "")), doc, r, ops, false)
		}
		built[name] = e
		return e
	}
}
