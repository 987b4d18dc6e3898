package checkup

import (
	"gpcs/internal/admin/property"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/status/doctor"
)

// AcceptFindings records that findings of "pcs doctor" are accepted. reason must not be empty.
func AcceptFindings(doc *cib.Document, findings []doctor.Acceptance, reason string) report.List {
	ids := edit.NewIDs(doc)
	if first := property.FirstSet(doc); first == nil || first == doctor.AcceptedSet(doc) {
		// Properties are written to the first set.
		doc.Section("crm_config").InsertChildAt(0, cib.NewElement(cib.PropertySet, "id", ids.Unique(cib.PropertySetID)))
	}
	set := doctor.AcceptedSet(doc)
	if set == nil {
		set = cib.NewElement(cib.PropertySet, "id", doctor.AcceptedSetID)
		doc.Section("crm_config").AddChild(set)
	}
	for _, a := range findings {
		ids.SetNvpair(set, edit.Pair{Name: a.Key(), Value: reason})
	}
	return nil
}

// UnacceptFindings removes the records of AcceptFindings.
func UnacceptFindings(doc *cib.Document, findings []doctor.Acceptance) report.List {
	set := doctor.AcceptedSet(doc)
	for _, a := range findings {
		if set == nil || edit.FindNvpair(set, a.Key()) == nil {
			return report.Fatalf("The finding '%s' is not accepted. 'pcs doctor' lists the accepted findings", a)
		}
		set.RemoveChild(edit.FindNvpair(set, a.Key()))
	}
	if set != nil && len(set.ChildElements()) == 0 {
		set.Parent().RemoveChild(set)
	}
	return nil
}
