package daemon

import (
	"testing"
	"time"
)

func TestPacer_LimitsSustainedWork(t *testing.T) {
	now := time.Unix(0, 0)
	p := pacer{budget: paceBurst, updated: now}
	work := func(took time.Duration) time.Duration {
		now = now.Add(took)
		wait := p.spend(now, took)
		now = now.Add(wait)
		return wait
	}
	for n := range 10 {
		if wait := work(10 * time.Millisecond); wait != 0 {
			t.Fatalf("pause after update %d of a short burst = %v, want 0", n+1, wait)
		}
	}
	begin, worked := now, time.Duration(0)
	for range 1000 {
		work(10 * time.Millisecond)
		worked += 10 * time.Millisecond
	}
	if share := worked.Seconds() / now.Sub(begin).Seconds(); share > paceShare*1.1 || share < paceShare*0.9 {
		t.Errorf("work takes %.2f of the time, want %.2f", share, paceShare)
	}
	now = now.Add(time.Minute)
	if wait := work(paceBurst); wait != 0 {
		t.Errorf("pause after an idle period = %v, want 0", wait)
	}
}

func TestPacer_StallCausesOneShortPause(t *testing.T) {
	const stall = 15 * time.Second
	now := time.Unix(0, 0)
	p := pacer{budget: paceBurst, updated: now}
	now = now.Add(stall)
	if wait := p.spend(now, stall); wait != maxPacePause {
		t.Errorf("pause after a stall of %v = %v, want %v", stall, wait, maxPacePause)
	}
	if wait := p.spend(now.Add(maxPacePause), 0); wait != 0 {
		t.Errorf("next pause = %v, want 0", wait)
	}
}
