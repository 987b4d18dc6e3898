package fencer

import (
	"strings"
	"testing"

	"gpcs/internal/fence"
)

// Members may run different releases, so the message format must not change.
func TestCore_MessageFormatOfEarlierReleases(t *testing.T) {
	c := &testCluster{}
	c.run(t, "cluster nodes=2\ndevice board")
	n := c.node("n2")
	c.perform(n, n.core.Receive(c.now, 1, "fence", []byte(`{"id":"x-1",
		"order":{"device":{"id":"board","agent":"fence_x","params":{"ip":"192.0.2.1"}},
			"action":"off","target":"n1","ask":false,"delay_ms":0,"timeout_ms":60000,"retries":2},
		"goal":"reboot",
		"claim":{"Proof":"off verified by status","Devices":["board"],"Delegate":"n2","SwitchOn":["board"],
			"Back":false,"Struck":0},
		"quorate":true}`)))
	if want := "n2: run off n1 with board, timeout 1m0s\n"; c.output.text != want {
		t.Fatalf("effects = %q, want %q", c.output.text, want)
	}
	if run := c.oldestAgent(n); run.Job.Device.Params["ip"] != "192.0.2.1" || run.Job.Retries != 2 || !run.Reboot {
		t.Errorf("decoded job = %+v, want the parameters, retries and goal of the message", run)
	}
	n.core.BeginAttempt("x-1")
	for _, e := range n.core.DeviceFinished(c.now, "x-1", fence.Reply{OK: true, Verified: true}) {
		if s, ok := e.(Send); ok && s.Kind != kindAgents {
			want := `"reply":{"ok":true,"verified":true,"unfit":false,"reason":"","struck":1}}`
			if s.To != 1 || s.Kind != "fenced" || !strings.HasSuffix(string(s.Payload), want) {
				t.Errorf("reply = %s %s, want fenced to node 1, ending in %s", s.Kind, s.Payload, want)
			}
			return
		}
	}
	t.Error("no reply was sent")
}
