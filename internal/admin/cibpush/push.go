package cibpush

import (
	"fmt"
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

// Scopes lists the CIB sections that can be read and pushed separately.
var Scopes = []string{
	"acls", "alerts", "configuration", "constraints", "crm_config", "fencing-topology", "nodes",
	"op_defaults", "resources", "rsc_defaults", "tags",
}

// CheckScope returns an error if scope is not one of Scopes.
func CheckScope(scope string) report.List {
	if slices.Contains(Scopes, scope) {
		return nil
	}
	return report.List{report.Stop("CIB_SCOPE_INVALID", fmt.Sprintf("invalid CIB scope '%s'", scope))}
}

// CIBSection returns the section of the CIB that scope names, or nil if the section is missing. An empty scope selects
// the whole CIB.
func SectionOf(doc *cib.Document, scope string) *cib.Element {
	switch scope {
	case "":
		return doc.Root()
	case "configuration":
		return doc.Root().SelectElement("configuration")
	}
	return doc.Find(scope)
}

// Whole replaces the contents of doc with pushed, whose configuration version must not be older. If the cluster is
// running, doc keeps its own status section and version.
func Whole(doc, pushed *cib.Document, running bool) report.List {
	has, had := pushed.Version(), doc.Version()
	has.NumUpdates, had.NumUpdates = 0, 0 // num_updates only counts status changes
	if has.Compare(had) < 0 {
		return report.List{report.Stop("CIB_PUSH_ERROR", "Unable to push to the CIB because pushed configuration is older than existing one. "+
			"If you are sure you want to push this configuration, try to use --config to replace only configuration part instead of whole CIB. "+
			"Otherwise get current configuration by running command 'pcs cluster cib' and update that.")}
	}
	if !running {
		replaceContents(doc.Root(), pushed.Root())
		return nil
	}
	if schema := pushed.Root().SelectAttr("validate-with"); schema != nil {
		doc.Root().CreateAttr("validate-with", schema.Value)
	}
	replaceContents(doc.Configuration(), pushed.Configuration())
	return nil
}

// sectionIn returns the section that scope names, or nil if it is missing. root may be a <cib> element, a
// <configuration> element or the section itself.
func sectionIn(root *cib.Element, scope string) *cib.Element {
	if root.Tag == "cib" && scope != "configuration" {
		if root = root.SelectElement("configuration"); root == nil {
			return nil
		}
	}
	if root.Tag == scope {
		return root
	}
	return root.SelectElement(scope)
}

// Section replaces the section of doc that scope names with the same section from pushed. pushed may be a whole CIB
// or a part of one.
func Section(doc *cib.Document, pushed *cib.Element, scope string) report.List {
	from := sectionIn(pushed, scope)
	if from == nil {
		return report.List{report.Stop("CIB_PUSH_ERROR", fmt.Sprintf("unable to push cib, scope '%s' not present in new cib", scope))}
	}
	to := doc.Configuration()
	if scope != "configuration" {
		to = doc.Section(scope)
	}
	replaceContents(to, from)
	return nil
}

// Diff applies the differences between original and pushed to doc, and reports whether there were any.
func Diff(doc, original, pushed *cib.Document) (changed bool, out report.List) {
	diff := cib.Diff(original, pushed)
	if cib.DiffEmpty(diff) {
		return false, nil
	}
	next, err := txn.Apply(doc, txn.Request{Ops: []cib.Op{{Kind: cib.Patch, XML: string(cib.Print(diff))}}}, "")
	if err != nil {
		return true, report.List{report.Stop("CIB_PUSH_ERROR", "unable to push cib\n"+err.Error())}
	}
	replaceContents(doc.Root(), next.Root())
	return true, nil
}

// replaceContents replaces the attributes and children of e with copies from other.
func replaceContents(e, other *cib.Element) {
	from := other.Copy()
	e.Attr = from.Attr
	for _, c := range slices.Clone(e.Child) {
		e.RemoveChild(c)
	}
	for _, c := range slices.Clone(from.Child) {
		e.AddChild(c)
	}
}
