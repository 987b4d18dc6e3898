package selffence

import (
	"encoding/json"
	"testing"
	"unsafe"
)

// A watchdog process can outlive several upgrades, so it shares the state file with later releases.
func TestState_KeepsLayoutOfEarlierReleases(t *testing.T) {
	var r record
	var d diskRecord
	for _, c := range []struct {
		name      string
		got, want uintptr
	}{
		{"tolerance", unsafe.Offsetof(r.tolerance), 0},
		{"peerSeen", unsafe.Offsetof(r.peerSeen), 16},
		{"idle", unsafe.Offsetof(r.idle), 24},
		{"twoNode", unsafe.Offsetof(r.twoNode), 32},
		{"ordered", unsafe.Offsetof(r.ordered), 36},
		{"armed", unsafe.Offsetof(r.armed), 40},
		{"disarmRequested", unsafe.Offsetof(r.disarmRequested), 44},
		{"mayRun", unsafe.Offsetof(r.mayRun), 48},
		{"ended", unsafe.Offsetof(r.ended), 52},
		{"lastFeed", unsafe.Offsetof(r.lastFeed), 56},
		{"deviceTimeout", unsafe.Offsetof(r.deviceTimeout), 64},
		{"starving", unsafe.Offsetof(r.starving), 72},
		{"deviceError", unsafe.Offsetof(r.deviceError), 76},
		{"diskTimeoutsState", unsafe.Offsetof(r.diskTimeoutsState), 1100},
		{"diskTimeouts.Watchdog", unsafe.Offsetof(r.diskTimeouts) + unsafe.Offsetof(r.diskTimeouts.Watchdog), 1104},
		{"diskTimeouts.Allocate", unsafe.Offsetof(r.diskTimeouts) + unsafe.Offsetof(r.diskTimeouts.Allocate), 1112},
		{"diskTimeouts.Loop", unsafe.Offsetof(r.diskTimeouts) + unsafe.Offsetof(r.diskTimeouts.Loop), 1120},
		{"diskTimeouts.MsgWait", unsafe.Offsetof(r.diskTimeouts) + unsafe.Offsetof(r.diskTimeouts.MsgWait), 1128},
		{"disks", unsafe.Offsetof(r.disks), 1136},
		{"newTimeout", unsafe.Offsetof(r.newTimeout), 7376},
		{"appliedTimeout", unsafe.Offsetof(r.appliedTimeout), 7384},
		{"disk.lastRead", unsafe.Offsetof(d.lastRead), 0},
		{"disk.id", unsafe.Offsetof(d.id), 8},
		{"disk.started", unsafe.Offsetof(d.started), 16},
		{"disk.startRefused", unsafe.Offsetof(d.startRefused), 20},
		{"disk.message", unsafe.Offsetof(d.message), 24},
		{"disk.messageCount", unsafe.Offsetof(d.messageCount), 28},
		{"disk.sender", unsafe.Offsetof(d.sender), 32},
		{"disk.failure", unsafe.Offsetof(d.failure), 1056},
		{"config", configOffset, 16384},
	} {
		if c.got != c.want {
			t.Errorf("offset of %s = %d, want %d", c.name, c.got, c.want)
		}
	}
}

func TestConfig_KeepsNamesOfEarlierReleases(t *testing.T) {
	const stored = `{"Device":"/dev/watchdog1","Timeout":5,"Disks":["/dev/a"],"Node":"n1","Older":"host1","Clean":true,` +
		`"DisksOnly":true,"TimeoutEnd":{"Flush":true,"Off":true,"Crashdump":true},"PriorExpiry":7,"Configured":"/dev/watchdog"}`
	var c config
	must(t, json.Unmarshal([]byte(stored), &c))
	if got, err := json.Marshal(c); err != nil || string(got) != stored {
		t.Errorf("config is stored as %s, %v, want %s", got, err, stored)
	}
}
