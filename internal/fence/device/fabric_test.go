package device

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/fence"
)

// An agent without a reboot action only disconnects the target, even during a reboot. It reconnects the target only for
// an explicit on request.
func TestFence_AgentWithoutRebootLeavesTargetOff(t *testing.T) {
	for _, c := range []struct {
		name, actions, params, action string
		reboot                        bool // the job is part of a reboot
		stays                         bool
		want                          string // the actions that the agent ran
	}{
		{"off", "on off status", "", fence.Off, true, true, "off status"},
		{"off with a reboot", "on off reboot status", "", fence.Off, true, false, "off status"},
		{"reboot", "on off status", "pcmk_reboot_action=reboot", fence.Reboot, true, true, "off status"},
		{"a reboot that is an off", "on off reboot status", "pcmk_reboot_action=off", fence.Reboot, true, false, "off status"},
		{"on after off", "on off status", "", fence.On, true, true, ""},
		{"on after off with a reboot", "on off reboot status", "", fence.On, true, false, "on status"},
		{"off without an on", "off reboot status", "", fence.Off, true, true, "off status"},
		{"on after off without an on", "off reboot status", "", fence.On, true, true, ""},
		{"off with a renamed on", "off reboot status", "pcmk_on_action=up", fence.Off, true, false, "off status"},
		{"on", "on off status", "", fence.On, false, false, "on"},
	} {
		r, dir := newFakeRunner(t)
		m := metadata.Agent{Parameters: []metadata.Parameter{{Name: "method"}}}
		for _, name := range strings.Fields(c.actions) {
			m.Actions = append(m.Actions, metadata.Action{Name: name})
		}
		r.meta["fence_fake"] = m
		o := job(map[string]string{"pcmk_host_check": "none"})
		if name, value, given := strings.Cut(c.params, "="); given {
			o.Device.Params[name] = value
		}
		o.Action, o.Reboot = c.action, c.reboot
		if got := r.Fence(context.Background(), o); !got.OK || got.StaysOff != c.stays {
			t.Errorf("%s: Fence() = %+v, want success with stays off = %t", c.name, got, c.stays)
		}
		if got := agentActions(t, dir); got != c.want {
			t.Errorf("%s: agent actions = %q, want %q", c.name, got, c.want)
		}
	}
}

// agentActions returns the actions that the fake agent has run.
func agentActions(t *testing.T, dir string) string {
	t.Helper()
	input, err := os.ReadFile(filepath.Join(dir, "input"))
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	var actions []string
	for line := range strings.Lines(string(input)) {
		if name, is := strings.CutPrefix(strings.TrimSpace(line), "action="); is {
			actions = append(actions, name)
		}
	}
	return strings.Join(actions, " ")
}
