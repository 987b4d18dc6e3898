package selffence

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/watchdog"
)

// The watchdog has a timeout of 10 s. The node may run resources.
func TestFeeder_Step(t *testing.T) {
	const lastFeed = time.Minute
	withLease := func(f *feeder) { f.lease.SetExpiry(2 * lastFeed) }
	flush := watchdog.ResetAction{Flush: true}
	for _, c := range []struct {
		name          string
		timeoutAction watchdog.ResetAction
		unfed         time.Duration
		prepare       []func(*feeder)

		wantWritten             string
		wantStarving, wantEnded bool
		wantMachine             fakeMachine
	}{
		{name: "lease", unfed: 2 * time.Second, prepare: []func(*feeder){withLease}, wantWritten: "\n"},
		{name: "fed recently", prepare: []func(*feeder){withLease}},
		{name: "no lease", unfed: 2 * time.Second, wantStarving: true},
		{name: "order", unfed: 2 * time.Second, wantStarving: true,
			prepare: []func(*feeder){withLease, func(f *feeder) { f.ordered.Store(true) }}},
		{name: "new timeout", unfed: 2 * time.Second, wantWritten: "timeout=7\n\n",
			prepare: []func(*feeder){withLease, func(f *feeder) { f.newTimeout.store(7 * time.Second) }}},
		{name: "flush once", timeoutAction: flush, unfed: 9 * time.Second, wantStarving: true, wantMachine: fakeMachine{flushes: 1}},
		{name: "noflush", unfed: 9 * time.Second, wantStarving: true},
		{name: "device has not fired", timeoutAction: flush, unfed: 11 * time.Second, wantStarving: true,
			prepare: []func(*feeder){withLease}, wantMachine: fakeMachine{ended: true}},
		{name: "power off before the device fires", timeoutAction: watchdog.ResetAction{Flush: true, Off: true}, unfed: 9 * time.Second,
			wantStarving: true, wantMachine: fakeMachine{ended: true, how: watchdog.ResetAction{Off: true}}},
		{name: "disarm", prepare: []func(*feeder){func(f *feeder) { f.disarmRequested.Store(true) }}, wantWritten: "V", wantEnded: true},
		{name: "order overrides disarm", wantStarving: true,
			prepare: []func(*feeder){func(f *feeder) { f.disarmRequested.Store(true); f.ordered.Store(true) }}},
		{name: "fence message overrides disarm",
			prepare:     []func(*feeder){withLease, func(f *feeder) { f.disarmRequested.Store(true); f.disks[0].message.Store(uint32(sbd.Crashdump)) }},
			wantMachine: fakeMachine{ended: true, how: watchdog.ResetAction{Flush: true, Crashdump: true}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := newNode(t, "")
			s, err := createState(machine.Local, root, config{Device: watchdog.Default, Disks: []string{"a"}, TimeoutAction: c.timeoutAction})
			must(t, err)
			s.publishTimeouts(sbd.Timeouts{Watchdog: 10 * time.Second, Loop: time.Second, MsgWait: time.Minute})
			s.mayRun.Store(true)
			s.lastFeed.store(lastFeed)
			f, m := newTestFeeder(t, root, s)
			for _, prepare := range c.prepare {
				prepare(f)
			}
			f.step(lastFeed + c.unfed)
			if !s.ended.Load() {
				f.step(lastFeed + c.unfed)
			}
			written := strings.TrimPrefix(deviceContent(t, root), "timeout=10\n")
			if written != c.wantWritten || s.starving.Load() != c.wantStarving || s.ended.Load() != c.wantEnded || *m != c.wantMachine {
				t.Errorf("wrote %q with starving = %t, ended = %t and the machine %+v, want %q, %t, %t and %+v",
					written, s.starving.Load(), s.ended.Load(), *m, c.wantWritten, c.wantStarving, c.wantEnded, c.wantMachine)
			}
		})
	}
}

// A healthy node survives a pause that is 1 s shorter than the watchdog timeout, so no feed may be older than that.
func TestFeeder_FeedsEverySecond(t *testing.T) {
	root := newNode(t, "")
	s, err := createState(machine.Local, root, config{Device: watchdog.Default, Timeout: time.Minute})
	must(t, err)
	s.lastFeed.store(time.Minute)
	f, _ := newTestFeeder(t, root, s)
	f.lease.SetExpiry(time.Hour)
	for now := time.Minute; now <= time.Minute+10*time.Second; now += fence.SelfFenceTick {
		f.step(now)
	}
	if got := strings.TrimPrefix(deviceContent(t, root), "timeout=60\n"); got != strings.Repeat("\n", 10) {
		t.Errorf("the watchdog received %q in 10 s, want 10 feeds", got)
	}
}
