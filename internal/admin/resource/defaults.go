package resource

import (
	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// PrimitiveDefaults returns a function that looks up the agent of a primitive, and returns the element that
// Create or CreateStonith would write to doc for that agent without options. The primitive's parameters only select the
// monitors. The function returns nil for an unknown agent, and loads each agent only once.
func PrimitiveDefaults(doc *cib.Document, agents Agents) func(primitive *cib.Element) *cib.Element {
	loaded := map[metadata.Name]metadata.Agent{}
	return func(primitive *cib.Element) *cib.Element {
		name := AgentName(primitive)
		agent, known := loaded[name]
		if !known {
			agent = agents(name)
			loaded[name] = agent
		}
		if agent.Void {
			return nil
		}
		var parameters edit.Pairs
		for _, set := range primitive.SelectElements(cib.InstanceAttributes) {
			parameters = append(parameters, edit.NvsetPairs(set)...)
		}
		agent = withUsableMonitors(agent, parameters)
		ops, _ := NewOperations(nil, agent, false, false) // only requested operations can be invalid
		r := New{ID: "default", Agent: agent, Meta: withUnfencing(nil, agent)}
		e, _ := BuildPrimitive(edit.NewIDs(cib.New("", "")), doc, r, ops, false)
		return e
	}
}
