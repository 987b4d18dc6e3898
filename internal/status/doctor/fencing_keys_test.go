package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

func TestCheckReservationKeys(t *testing.T) {
	scsi := func(agent string, params ...string) string {
		return strings.Replace(fenceAgent("scsi", agent, params...), "</primitive>",
			pairs("meta_attributes", "scsi", "provides=unfencing")+"</primitive>", 1)
	}
	const all = "pcmk_host_list=a b c"
	byPosition := setup{devices: scsi("fence_scsi", all)}
	for _, test := range []struct {
		name string
		setup
		// unfencings has the node and the position of each record, oldest first. The node list is a, b, c.
		unfencings, stateOfC, want string
	}{
		{"unchanged", byPosition, "a1 b2 c3", "online", ""},
		{"no position recorded", byPosition, "a0 b0 c0", "online", ""},
		{"shifted", byPosition, "a1 b3 c4", "online", "error b, error c"},
		{"unfenced since", byPosition, "a1 b3 c4 b2", "online", "error c, warning b"},
		{"stopped", byPosition, "a1 b2 c4", "stopped", "warning c"},
		{"lost", byPosition, "a1 b2 c4", "lost", "error c"},
		{"not covered", setup{devices: scsi("fence_scsi", "pcmk_host_list=a b")}, "a1 b3 c4", "online", "error b"},
		{"hash", setup{devices: scsi("fence_scsi", all, "key_value=hash")}, "a1 b3 c4", "online", ""},
		{"other agent", setup{devices: scsi("fence_mpath", all)}, "a1 b3 c4", "online", ""},
		{"fencing is disabled", setup{devices: byPosition.devices, property: "stonith-enabled=false"}, "a1 b3 c4", "online", ""},
	} {
		in := test.cluster(t)
		in.State = &api.State{}
		status := in.CIB.Find("status")
		for i, name := range []string{"a", "b", "c"} {
			state := []string{"in_ccm", "true", "crmd", "online", "join", "member", "expected", "member"}
			if name == "c" && test.stateOfC != "online" {
				expected := map[string]string{"stopped": "down", "lost": "member"}[test.stateOfC]
				state = []string{"in_ccm", "false", "crmd", "offline", "join", "down", "expected", expected}
			}
			status.AddChild(cib.NewElement("node_state", append(state, "id", fmt.Sprint(i+1), "uname", name)...))
		}
		history := status.CreateElement(fence.HistoryTag)
		for i, u := range strings.Fields(test.unfencings) {
			history.AddChild(cib.NewElement("fence_event", "target", u[:1], "position", u[1:], "action", fence.On,
				"state", fence.Success, "device", "scsi", "completed", fmt.Sprint(testNow.UnixMilli()+int64(i))))
		}
		var got []string
		for _, f := range CheckConfiguration(in) {
			if f.Code != finding.FenceKeyOutdated {
				continue
			}
			got = append(got, fmt.Sprintf("%s %s", f.Severity, joinNames(f.Nodes)))
			if want := "pcs stonith update scsi key_value=hash"; !strings.Contains(f.Fix, want) {
				t.Errorf("%s: fix = %q, want it to contain %q", test.name, f.Fix, want)
			}
		}
		if slices.Sort(got); joinNames(got) != test.want {
			t.Errorf("%s: findings = %q, want %q", test.name, got, test.want)
		}
	}
}

func TestCheckReservationKeys_ChangedHostMap(t *testing.T) {
	for hostMap, want := range map[string]string{"a:1;b:2;c:3": "", "a:2;b:1": "error a"} {
		in := setup{devices: strings.Replace(fenceAgent("mpath", "fence_mpath", "pcmk_host_map="+hostMap), "</primitive>",
			pairs("meta_attributes", "mpath", "provides=unfencing")+"</primitive>", 1)}.cluster(t)
		in.State = &api.State{}
		status := in.CIB.Find("status")
		status.AddChild(cib.NewElement("node_state", "id", "1", "uname", "a", "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member"))
		status.CreateElement(fence.HistoryTag).AddChild(cib.NewElement("fence_event", "target", "a", "position", "1", "keys", "key=1",
			"action", fence.On, "state", fence.Success, "device", "mpath", "completed", fmt.Sprint(testNow.UnixMilli())))
		var got []string
		for _, f := range CheckConfiguration(in) {
			if f.Code == finding.FenceKeyOutdated {
				got = append(got, fmt.Sprintf("%s %s", f.Severity, joinNames(f.Nodes)))
			}
		}
		if joinNames(got) != want {
			t.Errorf("%s: findings = %q, want %q", hostMap, got, want)
		}
	}
}
