package failureoutput

import (
	"testing"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/value"
)

func TestMayStoreOutput(t *testing.T) {
	stashed := []value.Attr{{Name: "phrase", Value: redact.StashedValue}}
	for name, test := range map[string]struct {
		op   ophistory.Op
		want bool
	}{
		"member with a stashed secret": {ophistory.Op{Attrs: stashed}, true},
		"remote node without one":      {ophistory.Op{Node: "far"}, true},
		"remote node with one":         {ophistory.Op{Node: "far", Attrs: stashed}, false},
	} {
		if got := mayStoreOutput(test.op); got != test.want {
			t.Errorf("%s: mayStoreOutput() = %t, want %t", name, got, test.want)
		}
	}
}
