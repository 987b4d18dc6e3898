package console

import (
	"context"
	"errors"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
)

func TestEditHistory_Summary(t *testing.T) {
	const unchanged, check, partly = "Nothing was changed", "Check with", "The earlier steps"
	conflict := &client.Failure{Status: 409, Code: api.CodeConflict, Err: cib.ErrConflict}
	afterLostDC := &client.Failure{Status: 409, Code: api.CodeConflict, Err: errors.Join(cib.ErrConflict, txn.ErrMayBeApplied)}
	for name, c := range map[string]struct {
		results []error
		want    string
	}{
		"conflict":                  {[]error{conflict}, unchanged},
		"not connected":             {[]error{&client.Failure{}}, unchanged},
		"services stopped":          {[]error{&client.Failure{Status: 503, Code: api.CodeNotRunning}}, unchanged},
		"timeout":                   {[]error{&client.Failure{Status: 504, Code: api.CodeTimeout}}, check},
		"not stored":                {[]error{&client.Failure{Status: 500, Code: api.CodeInternal}}, check},
		"interrupted":               {[]error{context.Canceled}, check},
		"conflict after a lost DC":  {[]error{afterLostDC, conflict}, check},
		"conflict in a second step": {[]error{nil, conflict}, partly},
	} {
		var h editHistory
		for _, err := range c.results {
			h.record(err)
		}
		if got := h.summary(); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: summary() = %q, want %q...", name, got, c.want)
		}
	}
}
