package selffence

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"gpcs/internal/fence/watchdog"
)

func TestStart_ArmsOnlyIfSBDIsUsable(t *testing.T) {
	for _, c := range []struct {
		name, settings               string
		isDisabled, isRemote, isLive bool
		wantArmed, wantMayRun        bool
		wantWarning, wantErr         string
	}{
		{name: "enabled", wantArmed: true},
		{name: "disabled", isDisabled: true},
		{name: "disabled with invalid settings", settings: "SBD_WATCHDOG_TIMEOUT=soon", isDisabled: true},
		{name: "live node", isDisabled: true, isLive: true, wantArmed: true, wantMayRun: true},
		{name: "disks", settings: "SBD_DEVICE=/dev/a", wantArmed: true, wantMayRun: true},
		{name: "invalid settings", settings: "SBD_WATCHDOG_TIMEOUT=soon", wantErr: "invalid SBD_WATCHDOG_TIMEOUT"},
		{name: "missing device", settings: "SBD_WATCHDOG_DEV=/dev/watchdog7", wantErr: "open watchdog /dev/watchdog7"},
		{name: "nothing to fence with", settings: "SBD_WATCHDOG_DEV=/dev/null", wantWarning: "neither a watchdog nor disks"},
		{name: "disabled remote node with disks", settings: "SBD_DEVICE=/dev/a", isDisabled: true, isRemote: true,
			wantWarning: "systemctl enable sbd_remote"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := newNode(t, c.settings+"\n")
			newDisk(t, root, "/dev/a", testTimeouts)
			must(t, watchdog.Enable(root, !c.isDisabled))
			o, warnings := options(root), ""
			o.Remote, o.IsLive = c.isRemote, c.isLive
			o.Warn = func(text string) { warnings += text }
			s, err := Start(t.Context(), o)
			if (s != nil) != c.wantArmed || (err != nil) != (c.wantErr != "") || !strings.Contains(fmt.Sprint(err), c.wantErr) {
				t.Errorf("Start() = %v, %v, want armed = %t and the error %q", s, err, c.wantArmed, c.wantErr)
			}
			if (warnings == "") != (c.wantWarning == "") || !strings.Contains(warnings, c.wantWarning) {
				t.Errorf("warnings = %q, want %q", warnings, c.wantWarning)
			}
			if s != nil {
				if got := s.state.mayRun.Load(); got != c.wantMayRun {
					t.Errorf("mayRun = %t, want %t", got, c.wantMayRun)
				}
				must(t, s.Close(true))
			}
			if _, err := os.Stat(statePath(root)); err == nil {
				t.Error("the state file remains although no watchdog is armed")
			}
		})
	}
}

func TestStart_AttachesOnlyIfResourcesMayRun(t *testing.T) {
	for _, c := range []struct {
		name, settings          string
		mayRun, isDisabled      bool
		wantSession, wantChange bool
	}{
		{name: "same settings", mayRun: true, wantSession: true},
		{name: "other device", settings: "SBD_WATCHDOG_DEV=/dev/watchdog1", mayRun: true, wantSession: true, wantChange: true},
		{name: "other disks", settings: "SBD_DEVICE=/dev/a", mayRun: true, wantSession: true, wantChange: true},
		{name: "invalid settings", settings: "SBD_OPTS=-X", mayRun: true, wantSession: true, wantChange: true},
		{name: "disabled", mayRun: true, isDisabled: true, wantSession: true, wantChange: true},
		{name: "nothing ran", wantSession: true},
		{name: "nothing ran, and disabled", isDisabled: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := newNode(t, "SBD_WATCHDOG_TIMEOUT=60\n")
			first := start(t, root)
			if c.mayRun {
				first.RequireLease()
			}
			write(t, watchdog.File(root), c.settings+"\n")
			must(t, watchdog.Enable(root, !c.isDisabled))
			o, hasChanged := options(root), false
			o.Warn = func(text string) { hasChanged = hasChanged || strings.Contains(text, "has changed") }
			second, err := Start(t.Context(), o)
			must(t, err)
			if isEnded := first.state.ended.Load(); isEnded == c.mayRun || (second != nil) != c.wantSession || hasChanged != c.wantChange {
				t.Errorf("Start() = %v with the first session ended = %t and a warning = %t, want %+v", second, isEnded, hasChanged, c)
			}
			if second != nil {
				if second.Inherited() != c.mayRun {
					t.Errorf("Inherited() = %t, want %t", second.Inherited(), c.mayRun)
				}
				must(t, second.Close(true))
			}
		})
	}
}

// The delays exceed the uptime of any host. The test cancels Start as soon as it waits.
func TestStart_DelaysJoinAfterBoot(t *testing.T) {
	const year = 365 * 24 * time.Hour
	for _, c := range []struct {
		name, settings  string
		braked          time.Duration
		isLive          bool
		wantCause       string
		wantFencingTime time.Duration
	}{
		{name: "no delay", wantFencingTime: 10 * time.Second},
		{name: "disks", settings: "SBD_DEVICE=/dev/a", wantFencingTime: testTimeouts.MsgWait},
		{name: "automatic", settings: "SBD_DELAY_START=yes\nSBD_WATCHDOG_TIMEOUT=8760h", braked: year,
			wantCause: "SBD_DELAY_START", wantFencingTime: 2 * year},
		{name: "braked", braked: 100 * year, wantCause: "fencing-standby-threshold", wantFencingTime: 10 * time.Second},
		{name: "live node", braked: 100 * year, isLive: true, wantFencingTime: 10 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			root := newNode(t, c.settings+"\n")
			newDisk(t, root, "/dev/a", testTimeouts)
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			o, waiting, fencingTime := options(root), "", time.Duration(0)
			o.IsLive = c.isLive
			o.BrakedDelay = func(d time.Duration) time.Duration { fencingTime = d; return c.braked }
			o.Waiting = func(text string) {
				if strings.Contains(text, "has just booted") {
					waiting = text
					cancel()
				}
			}
			s, err := Start(ctx, o)
			if s != nil {
				must(t, s.Close(true))
			}
			if errors.Is(err, context.Canceled) != (c.wantCause != "") || !strings.Contains(waiting, c.wantCause) {
				t.Errorf("Start() = %v after waiting %q, want the cause %q", err, waiting, c.wantCause)
			}
			if fencingTime != c.wantFencingTime {
				t.Errorf("fencing time = %v, want %v", fencingTime, c.wantFencingTime)
			}
		})
	}
}

// Some devices have a fixed timeout. A peer would count the node as reset before such a device has fired.
func TestFencingTime_RejectsDeviceThatIsTooSlowForDisks(t *testing.T) {
	s, _ := newSessionWithoutProcesses(t, "/dev/a")
	s.state.publishTimeouts(testTimeouts)
	for timeout, wantErr := range map[time.Duration]bool{30 * time.Second: false, 31 * time.Second: true} {
		if _, err := s.state.fencingTime(timeout); (err != nil) != wantErr {
			t.Errorf("fencingTime(%v) with a msgwait of %v = %v, want an error: %t", timeout, testTimeouts.MsgWait, err, wantErr)
		}
	}
}
