package resource

import (
	"fmt"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// CheckHealthMeta returns an error for each invalid value of a meta attribute of the health endpoint.
func CheckHealthMeta(meta edit.Pairs) (out report.List) {
	for _, p := range meta {
		if expected := option.ExpectedHealthValue(p.Name, p.Value); expected != "" {
			out = append(out, report.NewError("INVALID_OPTION_VALUE",
				fmt.Sprintf("'%s' is not a valid %s value, use %s", p.Value, p.Name, expected)).
				With(report.Payload{"option_name": p.Name, "option_value": p.Value, "allowed_values": expected,
					"cannot_be_empty": false}))
		}
	}
	return out
}
