package selffence

import (
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/fence/watchdog"
)

// The tolerance is 3 s, so the peers start the resources 375 ms after the end of the lease.
func TestFeeder_ResetsNodeThatHasNotReleased(t *testing.T) {
	const expiry, guard = time.Minute, 375 * time.Millisecond
	for _, c := range []struct {
		name        string
		mustRelease bool
		idleAt      time.Duration
		wantReset   bool
	}{
		{name: "unconfirmed", mustRelease: true, wantReset: true},
		{name: "nothing to release"},
		{name: "clean stop", mustRelease: true, idleAt: expiry - pollInterval},
		{name: "hang during a clean stop", mustRelease: true, idleAt: expiry - 3*time.Second, wantReset: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := newNode(t, "")
			s, err := createState(machine.Local, root, config{Device: watchdog.Default, Timeout: 15 * time.Second})
			must(t, err)
			s.lastFeed.store(expiry - time.Second)
			s.tolerance.store(8 * guard)
			s.idle.store(c.idleAt)
			(&Session{state: s}).SetMustRelease(c.mustRelease)
			f, m := newTestFeeder(t, root, s)
			f.lease.SetExpiry(expiry)
			for now := expiry - time.Second; now < expiry+guard; now += f.release.Sleep() {
				if f.step(now); m.ended && now < expiry+guard/2 {
					t.Fatalf("reset %v after the end of the lease, want a minimum of %v", now-expiry, guard/2)
				}
			}
			if m.ended != c.wantReset {
				t.Errorf("reset within the guard time = %t, want %t", m.ended, c.wantReset)
			}
		})
	}
}

func TestSession_ChecksReleaseOnlyWithCurrentProcess(t *testing.T) {
	s := start(t, newNode(t, "SBD_WATCHDOG_TIMEOUT=60\n"))
	if !s.ChecksRelease() {
		t.Error("ChecksRelease() = false after the start, want true")
	}
	earlier, err := createState(machine.Local, newNode(t, ""), config{})
	must(t, err)
	if (&Session{state: earlier}).ChecksRelease() {
		t.Error("ChecksRelease() = true for a state file that no current process has used, want false")
	}
}
