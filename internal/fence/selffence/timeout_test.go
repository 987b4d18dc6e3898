package selffence

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/cluster/leasefile"
)

func TestSetTimeout_KeepsWatchdogArmed(t *testing.T) {
	root := newNode(t, "SBD_WATCHDOG_TIMEOUT=60\n")
	s := start(t, root)
	must(t, s.SetTimeout(t.Context(), 40*time.Second))
	if got := deviceContent(t, root); s.Timeout() != 40*time.Second || !strings.Contains(got, "timeout=40") || strings.Contains(got, "V") {
		t.Errorf("Timeout() = %v, and the device got %q; want 40s without disarming", s.Timeout(), got)
	}
}

// A new timeout restarts the device's timer, which would postpone the reset.
func TestSetTimeout_NeedsLease(t *testing.T) {
	root := newNode(t, "")
	s, err := createState(machine.Local, root, config{Device: "/dev/watchdog", Timeout: 8 * time.Second})
	must(t, err)
	lease, err := leasefile.Open(machine.Local, root)
	must(t, err)
	defer lease.Close()
	f := newFeeder(s, lease, nil)
	f.openDevice(machine.Local, root)
	s.mayRun.Store(true)
	s.newTimeout.store(15 * time.Second)
	if f.step(2 * time.Second); deviceContent(t, root) != "timeout=8\n" {
		t.Errorf("the device got %q, want only its first timeout", deviceContent(t, root))
	}
}
