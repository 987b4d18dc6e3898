package device

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/fence"
)

func TestFence_SplitsRebootOnlyForMethodOnOff(t *testing.T) {
	const all, none = "on off reboot status", "(no method parameter)"
	split, native := fence.Reply{OK: true, Verified: true}, fence.Reply{OK: true, RanReboot: true}
	for _, c := range []struct {
		actions, method, param string
		want                   fence.Reply
		wantActions            string
	}{
		{all, "onoff", "", split, "off status"},
		{all, "", "", split, "off status"},
		{all, "cycle", "method=OnOff", split, "off status"},
		{all, "onoff", "pcmk_status_action=monitor", split, "off status"},
		{all, "cycle", "", native, "reboot"}, // fence_gce
		{all, none, "", native, "reboot"},    // fence_xvm, fence_azure_arm
		{all, none, "method=onoff", native, "reboot"},
		{all, "POST", "", native, "reboot"},
		{all, "onoff", "pcmk_off_action=poweroff", native, "reboot"},
		{all, "onoff", "pcmk_on_action=off", native, "reboot"},
		{"on off reboot", "onoff", "", native, "reboot"},
		{"off reboot status", "onoff", "", native, "reboot"},
		{"on off status", none, "", fence.Reply{OK: true, StaysOff: true}, "off"}, // fence_scsi
	} {
		r, dir := newFakeRunner(t)
		var m metadata.Agent
		for name := range strings.FieldsSeq(c.actions) {
			m.Actions = append(m.Actions, metadata.Action{Name: name})
		}
		if c.method != none {
			m.Parameters = []metadata.Parameter{{Name: "method", Default: c.method}}
		}
		r.meta["fence_fake"] = m
		o := job(map[string]string{})
		if name, value, given := strings.Cut(c.param, "="); given {
			o.Device.Params[name] = value
		}
		o.Reboot, o.MayReboot = true, true
		if got := r.Fence(t.Context(), o); got != c.want || agentActions(t, dir) != c.wantActions {
			t.Errorf("actions %q, method %q, %s: Fence() = %+v after %q, want %+v after %q",
				c.actions, c.method, c.param, got, agentActions(t, dir), c.want, c.wantActions)
		}
	}
}

// Pacemaker never reads the status after off or on, so an agent whose status is always "on" works with it.
func TestFence_TrustsAgentWithUnknownStatus(t *testing.T) {
	r, dir := newFakeRunner(t)
	touch(t, dir, "deaf")
	r.meta["fence_fake"] = metadata.Agent{Actions: []metadata.Action{{Name: "on"}, {Name: "off"}, {Name: "reboot"}, {Name: "status"}}}
	o := job(nil)
	o.Reboot = true
	for _, o.Action = range []string{fence.Off, fence.On} {
		if got := r.Fence(t.Context(), o); got != (fence.Reply{OK: true}) {
			t.Errorf("Fence(%s) = %+v, want an unverified success", o.Action, got)
		}
	}
	if got := agentActions(t, dir); got != "off on" {
		t.Errorf("agent actions = %q, want \"off on\"", got)
	}
}

// The verification must not fail an off that is good enough for Pacemaker, for example by using up the timeout.
func TestFence_UnreadableStatusDoesNotOverruleAgent(t *testing.T) {
	r, dir := newFakeRunner(t)
	touch(t, dir, "flaky")
	if got := r.Fence(t.Context(), job(nil)); got != (fence.Reply{OK: true}) || agentActions(t, dir) != "off status" {
		t.Errorf("Fence() = %+v after %q, want an unverified success after \"off status\"", got, agentActions(t, dir))
	}
}

func TestPreActionDelay(t *testing.T) {
	for _, c := range []struct {
		agent, action string
		isReboot      bool
		want          time.Duration
	}{
		{"fence_ipmilan", fence.Off, false, 3 * time.Second},
		{"fence_ipmilan", fence.Reboot, true, 3 * time.Second},
		{"fence_ipmilan", fence.On, true, 2 * time.Second},
		{"fence_ipmilan", fence.On, false, 0},
		{"fence_fake", fence.Off, true, 0}, // an installed agent applies its delay itself
		{"fence_fake", fence.On, true, 7 * time.Second},
		{"fence_fake", fence.On, false, 0},
	} {
		r, j := newBareRunner(t), job(map[string]string{"ip": "127.0.0.1", "delay": "3"})
		r.meta["fence_fake"] = metadata.Agent{Parameters: []metadata.Parameter{{Name: "power_wait", Default: "7"}}}
		j.Device.Agent, j.Action, j.Reboot = c.agent, c.action, c.isReboot
		if got := r.newHandle(j.Device, j.Target, forFencing).preActionDelay(t.Context(), j); got != c.want {
			t.Errorf("%+v: delay = %v", c, got)
		}
	}
}

func TestFence_AgentWithoutOffRunsReboot(t *testing.T) {
	r, dir := newFakeRunner(t)
	r.meta["fence_fake"] = metadata.Agent{Actions: []metadata.Action{{Name: "reboot"}}}
	if got := r.Fence(t.Context(), job(nil)); got != (fence.Reply{OK: true}) || agentActions(t, dir) != "reboot" {
		t.Errorf("Fence(off) = %+v after %q, want a success after \"reboot\"", got, agentActions(t, dir))
	}
}
