package machine

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// fakeWatchdog is a device whose driver may lack pretimeouts.
type fakeWatchdog struct {
	timeout, pretimeout int
	hasPretimeout       bool
}

func (w *fakeWatchdog) get(request uint) (uint32, error) {
	if request == unix.WDIOC_GETTIMEOUT {
		return uint32(w.timeout), nil
	} else if !w.hasPretimeout {
		return 0, unix.ENOTTY
	}
	return uint32(w.pretimeout), nil
}

func (w *fakeWatchdog) set(request uint, seconds int) error {
	switch {
	case request == unix.WDIOC_SETTIMEOUT:
		w.timeout = seconds
	case request == unix.WDIOC_SETPRETIMEOUT && w.hasPretimeout:
		w.pretimeout = seconds
	default:
		return unix.EOPNOTSUPP
	}
	return nil
}

func TestSetDeviceTimeout_ClearsPretimeout(t *testing.T) {
	for _, w := range []fakeWatchdog{{timeout: 30, pretimeout: 9, hasPretimeout: true}, {timeout: 30}} {
		if got, err := setDeviceTimeout(&w, 15*time.Second); got != 15*time.Second || err != nil || w.pretimeout != 0 {
			t.Errorf("setDeviceTimeout(15s) = %v, %v and left %+v, want 15s and no pretimeout", got, err, w)
		}
	}
}
