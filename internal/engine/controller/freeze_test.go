package controller

import (
	"testing"
	"time"

	"gpcs/internal/fence"
)

// n3 is absent, and n1 hears Corosync from its address or is still listening for it.
func TestController_FreezeStartsAndFencesNothing(t *testing.T) {
	for name, freeze := range map[string]func(*View, time.Time){
		"frozen":    func(v *View, _ time.Time) { v.Frozen = "n3 runs Corosync" },
		"listening": func(v *View, now time.Time) { v.NotBefore = now.Add(time.Hour) },
	} {
		for _, fencing := range []string{"false", "true"} {
			t.Run(name+"/stonith-enabled="+fencing, func(t *testing.T) {
				b := newScheduledBed(t, "stonith-enabled", fencing,
					`<primitive id="db" class="ocf" provider="p" type="t"/>`)
				frozen := view(1, node(1), node(2), lost(3))
				freeze(&frozen, b.now)
				b.do(b.c.View(b.now, frozen))
				b.advance(time.Minute)
				if len(b.fenced) > 0 || b.hasSent("db_start_0") {
					t.Fatalf("fenced %v, db started = %t; want neither", b.fencedNodes(), b.hasSent("db_start_0"))
				}
				b.do(b.c.View(b.now, view(2, node(1), node(2), lost(3))))
				b.advance(time.Minute)
				for _, f := range b.fenced {
					b.do(b.c.Proven(b.now, f.Seq, fence.Proven{Proof: "off", Devices: []string{"f"}, Delegate: "n1"}))
				}
				if !b.hasSent("db_start_0") {
					t.Error("db does not start after the freeze")
				}
			})
		}
	}
}
