package device

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/fence"
)

func TestRunner_OnlyPowerDevicesReportPoweredOff(t *testing.T) {
	for _, tc := range []struct {
		actions    string
		on         bool
		want       bool
		wantCalled string
	}{
		{"on off reboot status", false, true, "status"},
		{"on off reboot status", true, false, "status"},
		{"on off status", false, false, ""},
		{"on off reboot", false, false, ""},
	} {
		r, dir := newFakeRunner(t)
		var m metadata.Agent
		for name := range strings.FieldsSeq(tc.actions) {
			m.Actions = append(m.Actions, metadata.Action{Name: name})
		}
		r.meta["fence_fake"] = m
		if !tc.on {
			if err := os.Remove(filepath.Join(dir, "on")); err != nil {
				t.Fatal(err)
			}
		}
		o := job(nil)
		o.Action, o.Reboot = fence.Status, true
		reply := r.Fence(t.Context(), o)
		if called := agentActions(t, dir); reply.PoweredOff != tc.want || called != tc.wantCalled {
			t.Errorf("actions %q, on=%t: PoweredOff = %t after %q, want %t after %q", tc.actions, tc.on, reply.PoweredOff, called, tc.want, tc.wantCalled)
		}
	}
}
