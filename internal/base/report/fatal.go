package report

import (
	"fmt"
)

// AllowForce lets --force override the errors in reports. It modifies reports and returns it.
func AllowForce(reports List, force bool) List {
	for i, r := range reports {
		if r.Severity == Error {
			reports[i] = NewOverridable(r.Code, r.Text, Force, force).With(r.Payload())
		}
	}
	return reports
}

// Fatalf returns a list with one fatal error, which is printed without the closing "Errors have occurred" line.
func Fatalf(format string, args ...any) List {
	return List{Stop("ERROR", fmt.Sprintf(format, args...))}
}
