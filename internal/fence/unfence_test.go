package fence

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestPlan_UnfencesWithAllAutomaticDevices(t *testing.T) {
	const devices = "device bmc pcmk_host_list=n2\ndevice fence_a pcmk_host_list=n2\ndevice fence_b pcmk_host_list=n2\n" +
		"device fence_c pcmk_host_list=n3\n"
	ok, failed := Reply{OK: true}, Reply{Reason: "failed"}
	for _, c := range []struct {
		name, config string
		replies      map[string]Reply // by device; the default is ok
		want         string
	}{
		{"no topology", devices, nil, "bmc fence_a fence_b true"},
		{"separate levels", devices + "level 1 target=n2 fence_b\nlevel 2 target=n2 fence_a", nil, "fence_b fence_a true"},
		{"outside the topology", devices + "level 1 target=n2 bmc", nil, "bmc fence_a fence_b true"},
		{"another device has provides", devices + "device disk provides=unfencing pcmk_host_list=n2", nil, "disk fence_a fence_b true"},
		{"an optional device fails", devices, map[string]Reply{"bmc": failed}, "bmc fence_a fence_b true"},
		{"a required device fails", devices + "level 1 target=n2 bmc", map[string]Reply{"fence_b": failed}, "bmc fence_a fence_b false"},
		{"the agent does not list the target", devices, map[string]Reply{"fence_a": {Unfit: true}}, "bmc fence_a fence_b true"},
		{"no member can run the device", "device bmc pcmk_host_list=n2", map[string]Reply{"bmc": {Unavailable: true}}, "bmc false no-device"},
	} {
		now := time.Unix(1000, 0)
		p := NewPlan(parseConfig(t, c.config), Request{Target: "n2", Action: On, TimeoutMS: 60000, Members: []Member{{1, "n1"}, {2, "n2"}}})
		agents := p.AwaitMetadata(now)
		effects := p.Begin(now)
		if agents != nil {
			effects = append(effects, p.HandleMetadata(now, map[string]bool{"fence_x": false, "fence_a": true, "fence_b": true, "fence_c": true})...)
		}
		var got []string
		for ; len(effects) > 0; effects = effects[1:] {
			switch e := effects[0].(type) {
			case Run:
				reply, isSet := c.replies[e.Device.ID]
				if !isSet {
					reply = ok
				}
				got, effects = append(got, e.Device.ID), append(effects, p.HandleReply(now, e.Seq, reply)...)
			case Ended:
				got = append(got, strings.TrimSpace(fmt.Sprintf("%t %s", e.OK, e.Cause)))
			}
		}
		if text := strings.Join(slices.Compact(got), " "); text != c.want {
			t.Errorf("%s: devices and result = %q, want %q", c.name, text, c.want)
		}
	}
}

func TestPlan_MembersDecideIfDCLacksMetadata(t *testing.T) {
	const config = "device disk provides=unfencing pcmk_host_list=n2\ndevice fence_a pcmk_host_list=n2"
	ok, noMetadata := Reply{OK: true}, Reply{Unavailable: true, NoMetadata: true}
	for _, c := range []struct {
		name    string
		replies []Reply // to the jobs for fence_a
		wantOK  bool
	}{
		{"the second member unfences", []Reply{noMetadata, ok}, true},
		{"the agent is not automatic", []Reply{{Unfit: true}}, true},
		{"the agent is automatic and fails", []Reply{{Reason: "failed"}, noMetadata}, false},
		{"no member has the metadata", []Reply{noMetadata, noMetadata}, true},
	} {
		for _, overdue := range []bool{false, true} {
			now := time.Unix(1000, 0)
			p := NewPlan(parseConfig(t, config), Request{Target: "n2", Action: On, TimeoutMS: 60000, Members: []Member{{1, "n1"}, {2, "n2"}}})
			p.AwaitMetadata(now)
			effects := p.Begin(now)
			if overdue {
				now = p.Deadline()
				effects = append(effects, p.Tick(now)...)
			}
			replies, gotOK := c.replies, !c.wantOK
			for effects = append(effects, p.HandleMetadata(now, nil)...); len(effects) > 0; effects = effects[1:] {
				switch e := effects[0].(type) {
				case Run:
					reply := ok
					if e.OnlyIfAutomatic {
						reply, replies = replies[0], replies[1:]
					}
					effects = append(effects, p.HandleReply(now, e.Seq, reply)...)
				case Ended:
					gotOK = e.OK
				}
			}
			if gotOK != c.wantOK || len(replies) > 0 {
				t.Errorf("%s, overdue=%t: success = %t with %d orders missing, want %t", c.name, overdue, gotOK, len(replies), c.wantOK)
			}
		}
	}
}

func TestPlan_OnlyUnfencingWaitsForMetadata(t *testing.T) {
	doc, now := parseConfig(t, "device fence_a pcmk_host_list=n2\ndevice fence_b pcmk_host_list=n2"), time.Unix(1000, 0)
	for action, wantWait := range map[string]bool{On: true, Off: false, Reboot: false} {
		p := NewPlan(doc, Request{Target: "n2", Action: action, TimeoutMS: 60000, Members: []Member{{1, "n1"}}})
		p.AwaitMetadata(now)
		if waits := len(p.Begin(now)) == 0; waits != wantWait {
			t.Errorf("%s: plan waits = %t, want %t", action, waits, wantWait)
		}
		if wantWait && len(p.Tick(p.Deadline())) != 1 {
			t.Errorf("%s: no job was sent although the metadata is overdue", action)
		}
	}
}
