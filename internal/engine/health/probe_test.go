package health

import (
	"testing"

	"gpcs/internal/cib/model"
)

func TestParseProbe(t *testing.T) {
	for path, want := range map[string]Probe{
		"/db":            {"db", model.RoleStarted, false},
		"/db/unpromoted": {"db", model.RoleUnpromoted, false},
		"/db/replica":    {"db", model.RoleUnpromoted, true},
		"/db/readable":   {"db", model.RoleStarted, true},
	} {
		if got, ok := ParseProbe(path); !ok || got != want {
			t.Errorf("ParseProbe(%q) = %+v, %v, want %+v", path, got, ok, want)
		}
	}
	if got, ok := ParseProbe("/db/replicas"); ok {
		t.Errorf("ParseProbe of an unknown path = %+v, want no probe", got)
	}
}
