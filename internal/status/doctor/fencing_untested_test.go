package doctor

import (
	"fmt"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status/finding"
)

func TestCheckUnusedDevices(t *testing.T) {
	for _, test := range []struct {
		name, property, action, state, devices string
		records                                int
		want                                   string
	}{
		{"no record", "", "", "", "", 0, "There is no record that a node was fenced with f1, f2"},
		{"one device", "", fence.Reboot, fence.Success, "f1", 1, "There is no record that a node was fenced with f2"},
		{"level with both", "", fence.Off, fence.Success, "f1,f2", 1, ""},
		{"failed attempt", "", fence.Off, fence.Failed, "f1,f2", 1, "There is no record that a node was fenced with f1, f2"},
		{"unfencing", "", fence.On, fence.Success, "f1,f2", 1, "There is no record that a node was fenced with f1, f2"},
		{"older records were dropped", "", fence.Off, fence.Success, "f1", 500,
			"No node was fenced with f2 since " + testNow.Format("2006-01-02 15:04:05")},
		{"fencing is disabled", "stonith-enabled=false", "", "", "", 0, ""},
	} {
		in := setup{property: test.property, devices: device("f1", "a b") + device("f2", "c")}.cluster(t)
		history := in.CIB.Find("status").CreateElement(fence.HistoryTag)
		for i := range test.records {
			history.AddChild(cib.NewElement("fence_event", "target", "a", "action", test.action, "state", test.state,
				"device", test.devices, "completed", fmt.Sprint(testNow.UnixMilli()+int64(i)*1000)))
		}
		c, err := model.Unpack(in.CIB, testNow.Unix())
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, f := range checkUnusedDevices(in, c) {
			if got += f.Summary; f.Severity != finding.Note {
				t.Errorf("%s: severity = %s, want a note, which does not change the exit status", test.name, f.Severity)
			}
		}
		if got != test.want {
			t.Errorf("%s: summary = %q, want %q", test.name, got, test.want)
		}
	}
}
