package controller

import "testing"

func TestController_BacksOffAfterRepeatedRefusals(t *testing.T) {
	b := newBench(t, starts("2"), starts("2"), starts("2"))
	b.do(b.c.View(b.now, view(1, node(1), node(2))))
	for i := range 2 {
		b.do(b.c.Refused(b.now, b.sent[i].Key))
	}
	if len(b.sent) != 2 {
		t.Fatalf("sent %d commands without delay, want 2", len(b.sent))
	}
	b.do(b.c.Tick(b.wake))
	if len(b.sent) != 3 {
		t.Errorf("sent %d commands after the delay, want 3", len(b.sent))
	}
}
