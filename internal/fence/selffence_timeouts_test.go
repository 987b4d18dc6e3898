package fence

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/conf"
	"gpcs/internal/fence/sbd"
)

func TestTimeouts_Check(t *testing.T) {
	const s = time.Second
	device := func(options string) Timeouts {
		c, err := conf.ParseCorosync([]byte("quorum {\ndevice {\nmodel: net\n" + options + "\n}\n}\n"))
		if err != nil {
			t.Fatal(err)
		}
		return Timeouts{Watchdog: 5 * s}.WithCorosync(c)
	}
	for _, test := range []struct {
		timeouts Timeouts
		want     string // "" if the timeouts are safe
	}{
		{Timeouts{Tolerance: 30 * s, HeuristicsSync: 15 * s}, ""},
		{Timeouts{Watchdog: 5 * s, Tolerance: s, WatchdogWait: 10 * s}, ""},
		{Timeouts{Watchdog: 5 * s, WatchdogWait: 5 * s}, "no node can be fenced"},
		{Timeouts{Watchdog: 5 * s, WatchdogWait: 6 * s}, "waits 10s instead"},
		{Timeouts{Watchdog: 5 * s, Tolerance: 66 * s, WatchdogWait: 10 * s}, ""},
		{Timeouts{Disk: sbd.DefaultTimeouts, Tolerance: 8 * s}, ""},
		{Timeouts{Disk: sbd.DefaultTimeouts, Tolerance: 18 * s}, "set msgwait-timeout to at least 22s"},
		{Timeouts{Disk: sbd.Timeouts{Watchdog: 5 * s, Loop: s, MsgWait: 22 * s}, Tolerance: 18 * s}, ""},
		{Timeouts{Disk: sbd.DefaultTimeouts, Tolerance: 10 * s}, "resets a node after 9s"},
		{Timeouts{Disk: sbd.Timeouts{Watchdog: 8 * s, Loop: s, MsgWait: 10 * s}}, "3s sooner"},
		{Timeouts{Disk: sbd.DefaultTimeouts, DiskDevices: []DeviceTimeout{{"sbd", 11 * s}}}, "stonith-timeout=12s"},
		{device(""), ""},
		{device("sync_timeout: 5000"), "device's sync_timeout (5s)"},
		{device("heuristics {\nmode: on\nexec_ping: true\n}"), "heuristics (15s)"},
		{device("heuristics {\nmode: off\nexec_ping: true\n}"), ""},
		{device("sync_timeout: 4000\nheuristics {\nmode: sync\nexec_ping: true\n}"), ""},
	} {
		got := test.timeouts.Check()
		if len(got) != min(len(test.want), 1) || len(got) == 1 && !strings.Contains(got[0].Text, test.want) {
			t.Errorf("%+v.Check() = %v, want %q", test.timeouts, got, test.want)
		}
	}
}
