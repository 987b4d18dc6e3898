package device

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/fence"
	"gpcs/test/testutil/wait"
)

func TestFence_RebootDoesNotUnfence(t *testing.T) {
	for _, on := range []metadata.Action{{Name: "on", Automatic: true}, {Name: "on", OnTarget: true}} {
		r, dir := newFakeRunner(t)
		r.meta["fence_fake"] = metadata.Agent{Parameters: []metadata.Parameter{{Name: "method"}},
			Actions: []metadata.Action{on, {Name: "off"}, {Name: "reboot"}, {Name: "status"}}}
		o := job(nil)
		o.Reboot = true
		for _, o.Action = range []string{fence.Off, fence.On} { // one of several devices in a level
			if got := r.Fence(t.Context(), o); !got.OK || !got.StaysOff {
				t.Errorf("%+v: Fence(%s) = %+v, want that the node stays off", on, o.Action, got)
			}
		}
		o.Action, o.MayReboot = fence.Off, true // the only device
		r.Fence(t.Context(), o)
		if got, want := agentActions(t, dir), "off status reboot"; got != want {
			t.Errorf("%+v: agent actions = %q, want %q", on, got, want)
		}
		if got := r.AutomaticAgents(t.Context(), []string{"fence_absent", "fence_fake"}); len(got) != 1 || got["fence_fake"] != on.Automatic {
			t.Errorf("%+v: AutomaticAgents() = %v, want an entry only for fence_fake", on, got)
		}
	}
}

func TestFence_OnlyIfAutomatic(t *testing.T) {
	for _, c := range []struct {
		agent     string
		automatic bool
		want      fence.Reply
	}{
		{"fence_fake", true, fence.Reply{OK: true}},
		{"fence_fake", false, fence.Reply{Unfit: true}},
		{"fence_absent", false, fence.Reply{Unavailable: true, NoMetadata: true}},
	} {
		r, _ := newFakeRunner(t)
		r.meta["fence_fake"] = metadata.Agent{Actions: []metadata.Action{{Name: "on", Automatic: c.automatic}}}
		o := job(nil)
		o.Action, o.Device.Agent, o.OnlyIfAutomatic = fence.On, c.agent, true
		got := r.Fence(t.Context(), o)
		if got.Reason = ""; got != c.want {
			t.Errorf("%s with automatic=%t: Fence() = %+v, want %+v", c.agent, c.automatic, got, c.want)
		}
	}
}

func TestFence_ReportsUnavailableDevice(t *testing.T) {
	r, _ := newFakeRunner(t)
	r.Node = "another node"
	r.meta["fence_fake"] = metadata.Agent{Actions: []metadata.Action{{Name: "on", OnTarget: true}}}
	unfence, missing := job(nil), job(nil)
	unfence.Action, missing.Device.Agent = fence.On, "fence_absent"
	for _, o := range []Job{unfence, missing} {
		if got := r.Fence(t.Context(), o); got.OK || !got.Unavailable {
			t.Errorf("Fence(%s with %s) = %+v, want that the device is unavailable", o.Action, o.Device.Agent, got)
		}
	}
}

func TestFence_PassesNodeID(t *testing.T) {
	for _, c := range []struct {
		parameter, configured string
		targetID              uint32
		want                  string
	}{{"nodeid", "", 7, "7"}, {"nodeid", "3", 7, "3"}, {"nodeid", "", 0, ""}, {"port", "", 7, ""}} {
		r, dir := newFakeRunner(t)
		r.meta["fence_fake"] = metadata.Agent{Parameters: []metadata.Parameter{{Name: c.parameter}}, Actions: []metadata.Action{{Name: "off"}}}
		o := job(map[string]string{})
		if o.TargetID = c.targetID; c.configured != "" {
			o.Device.Params["nodeid"] = c.configured
		}
		r.Fence(t.Context(), o)
		input, err := os.ReadFile(filepath.Join(dir, "input"))
		if err != nil {
			t.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(input), "nodeid=")
		if got, _, _ := strings.Cut(rest, "\n"); got != c.want {
			t.Errorf("%+v: the agent got nodeid=%q, want %q", c, got, c.want)
		}
	}
}

func TestFence_RepeatedUnfencingKeepsNodeCutOff(t *testing.T) {
	for _, c := range []struct {
		name        string
		prepare     func(dir string)
		wantActions string
		wantCutOff  bool
	}{
		{"access", func(string) {}, "status on", false},
		{"cut off", func(dir string) { remove(t, dir, "on") }, "status", true},
		{"cut off, and one failed query", func(dir string) { remove(t, dir, "on"); touch(t, dir, "flaky") }, "status status", true},
		{"no status", func(dir string) { touch(t, dir, "renamed") }, "status status on", false},
	} {
		r, dir := newFakeRunner(t)
		c.prepare(dir)
		j := job(nil)
		j.Action, j.OnlyIfOn = fence.On, true
		reply := r.Fence(context.Background(), j)
		if got := agentActions(t, dir); got != c.wantActions || reply.CutOff != c.wantCutOff || reply.OK == c.wantCutOff {
			t.Errorf("%s: Fence() = %+v after %q, want CutOff = %t after %q", c.name, reply, got, c.wantCutOff, c.wantActions)
		}
	}
}

func TestFence_CheckOnlyNeverUnfences(t *testing.T) {
	for _, c := range []struct {
		name, wantActions string
		prepare           func(dir string)
		wantUnchanged     bool
	}{
		{"access", "status", func(string) {}, true},
		{"cut off", "status", func(dir string) { remove(t, dir, "on") }, false},
		{"no status", "status status", func(dir string) { touch(t, dir, "renamed") }, true},
	} {
		r, dir := newFakeRunner(t)
		c.prepare(dir)
		j := job(nil)
		j.Action, j.OnlyIfOn, j.CheckOnly = fence.On, true, true
		reply := r.Fence(context.Background(), j)
		if got := agentActions(t, dir); got != c.wantActions || reply.Unchanged != c.wantUnchanged {
			t.Errorf("%s: Fence() = %+v after %q, want Unchanged = %t after %q", c.name, reply, got, c.wantUnchanged, c.wantActions)
		}
	}
}

func TestFence_InterruptedCheckIsNoUnfencing(t *testing.T) {
	r, dir := newFakeRunner(t)
	touch(t, dir, "hang")
	j := job(nil)
	j.Action, j.OnlyIfOn, j.CheckOnly = fence.On, true, true
	ctx, cancel := context.WithCancel(t.Context())
	replies := make(chan fence.Reply)
	go func() { replies <- r.Fence(ctx, j) }()
	wait.Until(t, "the status action", func() bool { return agentActions(t, dir) == "status" })
	cancel()
	if reply := <-replies; reply.OK {
		t.Errorf("Fence() = %+v, want a failure", reply)
	}
}

func TestFence_CheckOnlyWithSCSIAgent(t *testing.T) {
	// As the real agent does, it reports "on" if any disk is registered, and fails its monitor without its key file.
	const agent = `#!/bin/sh
cd DIR
[ "$1" = -o ] && { echo '<resource-agent name="fence_scsi"><actions><action name="on"/><action name="status"/></actions></resource-agent>'; exit; }
eval "$(grep -E '^(action|devices)=')"
case $action in
status) for disk in $(echo "$devices" | tr , ' '); do [ -e "$disk" ] && exit 0; done; exit 2;;
monitor) test -e key;;
on) touch unfenced;;
esac
`
	for _, c := range []struct {
		name, files                string
		wantCutOff, wantUnprepared bool
	}{
		{"all disks", "a b key", false, false},
		{"an interrupted fencing", "b key", true, false},
		{"no unfencing since the boot", "a b", false, true},
	} {
		r, dir := newFakeRunner(t)
		if err := os.WriteFile(filepath.Join(dir, "../usr/sbin/fence_scsi"), []byte(strings.ReplaceAll(agent, "DIR", dir)), 0o755); err != nil {
			t.Fatal(err)
		}
		for _, name := range strings.Fields(c.files) {
			touch(t, dir, name)
		}
		j := job(map[string]string{"devices": "a,b"})
		j.Device.Agent, j.Action, j.OnlyIfOn, j.CheckOnly = "fence_scsi", fence.On, true, true
		reply := r.Fence(t.Context(), j)
		_, err := os.Stat(filepath.Join(dir, "unfenced"))
		if reply.CutOff != c.wantCutOff || reply.OK == c.wantCutOff || reply.IsUnprepared != c.wantUnprepared || err == nil {
			t.Errorf("%s: Fence() = %+v and unfenced = %t, want CutOff = %t, IsUnprepared = %t and no unfencing", c.name, reply, err == nil,
				c.wantCutOff, c.wantUnprepared)
		}
	}
}
