package resource

import (
	"fmt"
	"slices"

	"gpcs/internal/admin/nvset"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// PrimitiveCheck validates the primitives that were written directly into a CIB, with the same checks as "resource create"
// and "resource update". Other tools store settings that those commands refuse. The cluster loads a primitive with any
// setting that the schema allows, so force overrides every error, and the export of a cluster can always be applied.
type PrimitiveCheck struct {
	values *valueIndex
	load   func(metadata.Name) (metadata.Agent, report.List)
	force  bool
}

// NewPrimitiveCheck returns a check for doc, which must not change afterwards. load is called only if a check needs an
// agent's metadata.
func NewPrimitiveCheck(doc *cib.Document, load func(metadata.Name) (metadata.Agent, report.List), force bool) PrimitiveCheck {
	return PrimitiveCheck{newValueIndex(doc), load, force}
}

// Check validates the primitive e. old is its previous definition, or nil.
func (c PrimitiveCheck) Check(old, e *cib.Element) report.List {
	if e.SelectAttr("template") != nil || old != nil && haveSameSettings(old, e) {
		return nil
	}
	agent, out := c.load(AgentName(e))
	check := attrCheck{values: c.values, agent: agent, force: c.force, id: cib.ID(e)}
	isNew := old == nil || AgentName(old) != AgentName(e)
	params := nvset.AllPairs(e, "instance_attributes")
	if isNew {
		out = append(out, check.created(params)...)
	} else if before := nvset.AllPairs(old, "instance_attributes"); !slices.Equal(before, params) {
		out = append(out, check.updated(before, nvset.Changes(before, params))...)
	}
	meta := nvset.Changes(nvset.AllPairs(old, "meta_attributes"), nvset.AllPairs(e, "meta_attributes"))
	out = append(out, checkMeta(meta, agent.Name.IsStonith(), cib.IsTag(e.Parent(), "bundle"))...)

	var actions []string
	if !agent.Void {
		actions = agent.ActionNames()
	}
	oldOps, ops := operationPairs(old), operationPairs(e)
	for _, op := range ops {
		if !slices.ContainsFunc(oldOps, func(o edit.Pairs) bool { return slices.Equal(o, op) }) {
			out = append(out, checkOperation(op, actions, c.force)...)
		}
	}
	out = append(out, checkIntervals(ops)...)
	if isNew && !slices.ContainsFunc(ops, func(op edit.Pairs) bool { return slices.Contains(op, edit.Pair{Name: "name", Value: "monitor"}) }) {
		out = append(out, report.NewWarning("RESOURCE_NOT_MONITORED",
			fmt.Sprintf("Resource '%s' has no monitor operation, so the cluster will not notice if it fails", cib.ID(e))))
	}
	return report.AllowForce(out, c.force)
}

// haveSameSettings reports whether two primitives are equal in everything that Check validates.
func haveSameSettings(a, b *cib.Element) bool {
	samePairs := func(tag string) bool { return slices.Equal(nvset.AllPairs(a, tag), nvset.AllPairs(b, tag)) }
	return AgentName(a) == AgentName(b) && samePairs("instance_attributes") && samePairs("meta_attributes") &&
		slices.EqualFunc(operationPairs(a), operationPairs(b), slices.Equal)
}

// operationPairs returns the attributes of each operation of a primitive, which may be nil.
func operationPairs(primitive *cib.Element) (ops []edit.Pairs) {
	if primitive == nil {
		return nil
	}
	for _, op := range primitive.FindElements("operations/op") {
		var pairs edit.Pairs
		for _, a := range op.Attr {
			if a.Key == "role" { // the commands write Master and Slave to a CIB with an older schema
				a.Value = cib.CurrentRoleName(a.Value)
			}
			pairs = append(pairs, edit.Pair{Name: a.Key, Value: a.Value})
		}
		ops = append(ops, pairs)
	}
	return ops
}
