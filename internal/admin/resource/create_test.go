package resource

import (
	"testing"

	"gpcs/internal/cib/edit"
)

// With --wait, a new resource is expected to start unless its options keep it stopped.
func TestNewResource_Starts(t *testing.T) {
	one := func(name, value string) edit.Pairs { return edit.Pairs{{Name: name, Value: value}} }
	for _, c := range []struct {
		r    New
		want bool
	}{
		{New{}, true},
		{New{Disabled: true}, false},
		{New{Meta: one("target-role", "stopped")}, false},
		{New{Meta: one("target-role", "Started")}, true},
		{New{Clone: &Clone{}}, true},
		{New{Clone: &Clone{Meta: one("clone-max", "2")}}, true},
		{New{Clone: &Clone{Meta: one("clone-max", "0")}}, false},
		{New{Clone: &Clone{Meta: one("clone-node-max", "0")}}, false},
		{New{Clone: &Clone{Meta: one("target-role", "Stopped")}}, false},
	} {
		if got := c.r.Starts(); got != c.want {
			t.Errorf("%+v.Starts() = %v, want %v", c.r, got, c.want)
		}
	}
}
