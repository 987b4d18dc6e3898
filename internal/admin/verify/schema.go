package verify

import (
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
)

// CheckSchema returns an error report that starts with heading if doc violates its schema. It returns nil if before,
// the previous CIB, was already invalid. before may be nil.
func CheckSchema(before []byte, doc *cib.Document, heading string) report.List {
	violations := doc.Violations()
	if violations == nil || before != nil && cib.Validate(before) != nil {
		return nil
	}
	return report.List{report.Stop("CIB_PUSH_ERROR", heading+"\n"+strings.Join(FormatViolations(violations), "\n")+
		"\nCall failed: Update does not conform to the configured schema\n")}
}

// FormatViolations returns one error line for each schema violation.
func FormatViolations(violations []cib.Violation) []string {
	var out []string
	for _, f := range violations {
		out = append(out, "error: "+f.String())
	}
	return out
}
