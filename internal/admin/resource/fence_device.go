package resource

import (
	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// CreateStonith creates a fence device. If the agent requires unfencing, the device gets the meta attribute
// provides=unfencing.
func CreateStonith(doc *cib.Document, device New) report.List {
	device.Meta = withUnfencing(device.Meta, device.Agent)
	ids := edit.NewIDs(doc)
	e, out := MakePrimitive(ids, doc, device, device.Disabled)
	if !out.Failed() {
		doc.Section("resources").AddChild(e)
	}
	return out
}

func withUnfencing(meta edit.Pairs, agent metadata.Agent) edit.Pairs {
	if agent.Name.IsStonith() && agent.Unfences() {
		return meta.With("provides", "unfencing")
	}
	return meta
}

// DisableStonith disables fence devices. Disabling the last enabled device requires force.
func DisableStonith(doc *cib.Document, ids []string, force bool) report.List {
	if _, missing := SelectResources(doc, ids); missing.Failed() {
		return missing
	}
	out := checkFencingRemains(doc, ids, force)
	if out.Failed() {
		return out
	}
	return append(out, Disable(doc, ids)...)
}

// FencingEnabled reports whether the fencing-enabled cluster property is true. Property sets with a date rule are ignored.
func FencingEnabled(doc *cib.Document) bool { return option.Read(doc, 0).Flag("fencing-enabled") }
