package fence

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// failingJobs runs a plan in which every job fails, and returns the jobs as "DEVICE@MEMBER".
// It appends "?" if the member must first ask the device whether it fences the target.
func failingJobs(t *testing.T, config string, req Request) string {
	t.Helper()
	if req.TimeoutMS = 60000; req.Members == nil {
		req.Members = []Member{{1, "n1"}}
	}
	now := time.Unix(1000, 0)
	p := NewPlan(parseConfig(t, config), req)
	var jobs []string
	for effects := p.Begin(now); ; {
		run, ok := effects[0].(Run)
		if !ok {
			return strings.Join(jobs, " ")
		}
		job := run.Device.ID + "@" + run.Node.Name
		if run.NeedsHostCheck {
			job += "?" + run.Device.HostCheck()
		}
		if run.DelayMS > 0 {
			job += fmt.Sprint("+", run.DelayMS)
		}
		if disks := run.Device.Params[DisksParameter]; disks != "" {
			job += ":" + disks
		}
		jobs = append(jobs, job)
		effects = p.HandleReply(now, run.Seq, Reply{Reason: "failed"})
	}
}

func TestPlan_ChoosesDevicesForRequest(t *testing.T) {
	lost := Request{Target: "n2", Action: Off, WatchdogMS: 10000}
	unarmed := Request{Target: "n2", Action: Off}
	external := Request{Target: "old", Action: Off, External: true, WatchdogMS: 10000}
	members := []Member{{1, "n1"}, {2, "n2"}}
	const scsi = "device a provides=unfencing devices=/a pcmk_host_list=n2\ndevice b provides=unfencing devices=/b pcmk_host_list=n2"
	for _, c := range []struct {
		name, config string
		req          Request
		want         string
	}{
		{"watchdog without a device", "", lost, "watchdog@n1"},
		{"watchdog device without a list", "device fence_watchdog", lost, "watchdog@n1"},
		{"listed node", "device fence_watchdog pcmk_host_list=n2", lost, "watchdog@n1"},
		{"unlisted node", "device fence_watchdog pcmk_host_list=n3", lost, ""},
		{"host check does not widen the list", "device fence_watchdog pcmk_host_list=n3 pcmk_host_check=none", lost, ""},
		{"disabled watchdog device", "device fence_watchdog pcmk_host_list=n2 target-role=Stopped", lost, ""},
		{"listed node without a watchdog", "device fence_watchdog pcmk_host_list=n2", unarmed, ""},
		{"watchdog is last", "device fence_watchdog priority=9\ndevice d pcmk_host_list=n2", lost, "d@n1 watchdog@n1"},
		{"level with a listed node", "device fence_watchdog pcmk_host_list=n2\nlevel 1 target=n2 fence_watchdog", lost, "watchdog@n1"},
		{"level with an unlisted node", "device fence_watchdog pcmk_host_list=n3\nlevel 1 target=n2 watchdog", lost, ""},
		{"level without a watchdog", "device fence_watchdog\nlevel 1 target=n2 fence_watchdog", unarmed, ""},
		{"watchdog does not unfence", "device fence_watchdog", Request{Target: "n2", Action: On, WatchdogMS: 10000}, ""},

		{"external host in a list", "device d pcmk_host_list=old\ndevice e pcmk_host_list=n2", external, "d@n1"},
		{"external host and a device for any name", "device d pcmk_host_check=none", external, "d@n1?dynamic-list"},
		{"external host and a BMC", "device d", external, "d@n1?dynamic-list"},
		{"external host outside a list", "device d pcmk_host_check=status pcmk_host_list=n2", external, ""},

		{"delay", "device d pcmk_host_list=n2 pcmk_delay_base=5", unarmed, "d@n1+5000"},
		{"no delay", "device d pcmk_host_list=n2 pcmk_delay_base=5", Request{Target: "n2", Action: Off, NoDelay: true}, "d@n1"},
		{"a member unfences itself first", "device d pcmk_host_list=n2", Request{Target: "n2", Action: On, Members: members}, "d@n2 d@n1"},
		{"added disks", scsi, Request{Target: "n2", Action: On, Members: members, Device: "b", Disks: "/c"}, "b@n2:/c"},
		{"added disks of an unknown device", scsi, Request{Target: "n2", Action: On, Members: members, Device: "x", Disks: "/c"}, ""},
	} {
		if got := failingJobs(t, c.config, c.req); got != c.want {
			t.Errorf("%s: jobs = %q, want %q", c.name, got, c.want)
		}
	}
}
