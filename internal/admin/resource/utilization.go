package resource

import (
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/rule/syntax"
)

// SetUtilization sets the utilization attributes of a primitive. An empty value removes the attribute.
func SetUtilization(doc *cib.Document, id string, values edit.Pairs) report.List {
	e := cib.FindResource(doc, id, "primitive")
	if e == nil {
		return report.Fatalf("Unable to find a resource: %s", id)
	}
	for _, p := range values {
		if p.Value != "" && !syntax.IntegerForm().MatchString(p.Value) {
			return report.Fatalf("Value of utilization attribute must be integer: '%s=%s'", p.Name, p.Value)
		}
	}
	edit.NewIDs(doc).UpdateNvset(e, "utilization", values)
	return nil
}
