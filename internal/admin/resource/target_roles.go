package resource

import (
	"maps"
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
)

// TargetRoles maps resource IDs to their own target-role. An empty value means that the attribute is not set.
type TargetRoles map[string]string

// SaveTargetRoles returns the current target-role settings that stopping the resources would overwrite. It includes the
// resources themselves, and each member that has its own target-role.
func SaveTargetRoles(doc *cib.Document, ids []string) TargetRoles {
	roles := TargetRoles{}
	for _, id := range WithMembers(doc, ids) {
		if role, set := edit.NvsetValue(cib.FindResource(doc, id), "meta_attributes", "target-role"); set || slices.Contains(ids, id) {
			roles[id] = role
		}
	}
	return roles
}

// IDs returns the sorted resource IDs.
func (t TargetRoles) IDs() []string { return slices.Sorted(maps.Keys(t)) }

// Stop sets the target-role of the resources to Stopped.
func (t TargetRoles) Stop(doc *cib.Document) report.List { return Disable(doc, t.IDs()) }

// Restore sets the saved target-roles again. It skips resources that have been deleted.
func (t TargetRoles) Restore(doc *cib.Document) report.List {
	ids := edit.NewIDs(doc)
	for _, id := range t.IDs() {
		if e := cib.FindResource(doc, id); e != nil {
			ids.MarkNvset(e, "meta_attributes", edit.Pairs{{Name: "target-role", Value: t[id]}})
		}
	}
	return nil
}
