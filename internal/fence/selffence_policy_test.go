package fence

import (
	"testing"
	"time"

	"gpcs/internal/fence/sbd"
)

func TestSelfFence_LastFeed(t *testing.T) {
	const (
		s     = time.Second
		start = 100 * s // time of the last update of the Evidence
		never = start + 60*s
	)
	alone := SelfFenceConfig{Timeouts: sbd.Timeouts{Watchdog: 5 * s}}
	short := SelfFenceConfig{Timeouts: sbd.Timeouts{Watchdog: 2 * s}}
	disks := func(n int, only bool) SelfFenceConfig {
		return SelfFenceConfig{Timeouts: sbd.DefaultTimeouts, Disks: n, DisksOnly: only}
	}
	lease := Evidence{LeaseExpiry: start + s, Tolerance: s}
	for _, test := range []struct {
		name     string
		config   SelfFenceConfig
		mayRun   bool
		evidence Evidence
		want     time.Duration // when the node stops feeding the watchdog
	}{
		{"no lease yet", alone, false, Evidence{}, never},
		{"lease of an earlier run", alone, false, Evidence{LeaseExpiry: s, PriorExpiry: s}, never},
		{"lease expires", alone, false, lease, start + s},
		{"short watchdog is fed for a long lease", short, false, Evidence{LeaseExpiry: start + 30*s, Tolerance: 30 * s}, start + 30*s},
		{"idle statement expires", alone, true, Evidence{Idle: start}, start + s},
		{"order overrides everything", disks(1, false), false, Evidence{Ordered: true, LeaseExpiry: never, DiskRead: [3]time.Duration{never}}, start},
		{"one disk", disks(1, false), true, Evidence{DiskRead: [3]time.Duration{start}}, start + 4*s},
		{"one of two disks", disks(2, false), true, Evidence{DiskRead: [3]time.Duration{0, start}}, start + 4*s},
		{"two of three disks", disks(3, false), true, Evidence{DiskRead: [3]time.Duration{never, 0, start}}, start + 4*s},
		{"one of three disks", disks(3, false), true, Evidence{DiskRead: [3]time.Duration{never}}, start},
		{"lease replaces disks", disks(1, false), true, lease, start + s},
		{"lease does not replace disks", disks(1, true), true, lease, start},
		{"long tolerance does not outlast msgwait", disks(1, false), true, Evidence{LeaseExpiry: start + 30*s, Tolerance: 30 * s}, start + 4*s},
		{"two_node lease needs the peer", disks(1, false), true, Evidence{LeaseExpiry: never, Tolerance: s, TwoNode: true, PeerSeen: start}, start + 4*s},
	} {
		core := SelfFence{MayRun: test.mayRun, LastFeed: start}
		var reset time.Duration
		for now := start; now <= never && reset == 0; now += SelfFenceTick {
			if core.Step(now, &test.config, &test.evidence) == ResetNow {
				reset = now
			}
		}
		if core.LastFeed > test.want || core.LastFeed < test.want-SelfFenceTick {
			t.Errorf("%s: last feed at %v, want %v", test.name, core.LastFeed, test.want)
		}
		if want := core.LastFeed + test.config.Watchdog*21/20; test.want != never && reset != want {
			t.Errorf("%s: reset at %v, want %v", test.name, reset, want)
		}
	}
}

func TestSelfFence_ResetsAfterPauseDespiteFreshLease(t *testing.T) {
	config := SelfFenceConfig{Timeouts: sbd.Timeouts{Watchdog: 5 * time.Second}}
	core := SelfFence{MayRun: true, LastFeed: time.Minute}
	if got := core.Step(2*time.Minute, &config, &Evidence{LeaseExpiry: time.Hour}); got != ResetNow {
		t.Errorf("Step() = %v, want ResetNow", got)
	}
}

func TestSelfFence_PreemptsWatchdog(t *testing.T) {
	config := SelfFenceConfig{Timeouts: sbd.Timeouts{Watchdog: 10 * time.Second}, Preempt: true}
	for unfed, want := range map[time.Duration]SelfFenceAction{7 * time.Second: Starve, 8 * time.Second: Flush, 9 * time.Second: ResetNow} {
		core := SelfFence{MayRun: true, LastFeed: time.Minute}
		if got := core.Step(time.Minute+unfed, &config, &Evidence{}); got != want {
			t.Errorf("Step() after %v = %v, want %v", unfed, got, want)
		}
	}
}
