package controller_test

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/engine/controller"
)

// n3 is absent, and n1 hears Corosync from its address or is still listening for it.
func TestController_FreezeStartsAndFencesNothing(t *testing.T) {
	for name, adjust := range map[string]func(*controller.View, time.Time){
		"frozen":    func(v *controller.View, _ time.Time) { v.Frozen = "n3 runs Corosync" },
		"listening": func(v *controller.View, now time.Time) { v.NotBefore = now.Add(time.Hour) },
	} {
		for _, fencing := range []string{noFencing, "stonith-enabled=true"} {
			s := newSimCluster(t, 3, fenceDevice+primitive("db", "Dummy"), prefers("db", "n3", 100), fencing)
			s.online[3], s.adjustView = false, func(v *controller.View) { adjust(v, s.now) }
			s.view()
			s.pass(time.Minute)
			if actions := s.drainLog(); strings.Contains(actions, "fence n3") || s.where("db") != "" {
				t.Errorf("%s, %s: actions = %q, want no fencing and no start of db", name, fencing, actions)
			}
			s.adjustView = nil
			s.view()
			s.pass(time.Minute)
			if s.where("db") == "" {
				t.Errorf("%s, %s: db does not start after the freeze; actions: %s", name, fencing, s.drainLog())
			}
		}
	}
}
