package device

import (
	"path/filepath"
	"testing"
	"time"

	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
	"gpcs/test/testutil/filetest"
)

func TestParseIPMI_Parameters(t *testing.T) {
	for _, c := range []struct {
		agent, name, value string
		ok                 func(bmcSettings) bool
	}{
		{"fence_ipmilan", "quiet", "1", func(b bmcSettings) bool { // the defaults in the metadata
			return b.Timeout == 2*time.Second && b.CommandTimeout == 3*time.Second && b.LoginTimeout == 5*time.Second &&
				b.powerWait == 2*time.Second && b.Address == "h:623" && b.Version == ipmi.V15
		}},
		{"fence_ilo3", "quiet", "1", func(b bmcSettings) bool { return b.powerWait == 4*time.Second }},
		{"fence_idrac", "quiet", "1", func(b bmcSettings) bool { return b.Version == ipmi.V20OrV15 }},
		{"fence_idrac", "lanplus", "1", func(b bmcSettings) bool { return b.Version == ipmi.V20 }},
		{"fence_ipmilan", "ipmitool_timeout", "10", func(b bmcSettings) bool { return b.Timeout == 10*time.Second }},
		{"fence_ipmilan", "shell_timeout", "7", func(b bmcSettings) bool { return b.CommandTimeout == 7*time.Second }},
		{"fence_ipmilan", "login_timeout", "9s", func(b bmcSettings) bool { return b.LoginTimeout == 9*time.Second }},
		{"fence_ipmilan", "delay", "15", func(b bmcSettings) bool { return b.delay == 15*time.Second }},
		{"fence_ipmilan", "delay", "0.5", func(b bmcSettings) bool { return b.delay == 500*time.Millisecond }},
		{"fence_ipmilan", "inet6_only", "1", func(b bmcSettings) bool { return b.Network == "udp6" }},
		{"fence_ipmilan", "inet4_only", "1", func(b bmcSettings) bool { return b.Network == "udp4" }},
		{"fence_ipmilan", "method", "Cycle", func(b bmcSettings) bool { return b.cycle }},
		{"fence_ipmilan", "port_as_ip", "1", func(b bmcSettings) bool { return b.host == "n1" }},
	} {
		b, ok := parseIPMI(fence.Device{Agent: c.agent, Params: map[string]string{"ip": "h", c.name: c.value}}, "n1")
		if !ok || !c.ok(b) {
			t.Errorf("%s %s=%s was not applied: %+v", c.agent, c.name, c.value, b)
		}
	}
}

// A device that the built-in agent cannot handle is left to the installed agent.
func TestParseIPMI_SupportedDevices(t *testing.T) {
	for _, c := range []struct {
		agent  string
		params map[string]string
		want   bool
	}{
		{"fence_ipmilan", map[string]string{"ip": "h", "lanplus": "1"}, true},
		{"fence_ipmilan", map[string]string{"ip": "h"}, true},
		{"fence_idrac", map[string]string{"ip": "h", "pcmk_host_list": "a", "power_wait": "3"}, true},
		{"fence_idrac", map[string]string{"ip": "h", "method": "cycle"}, true},
		{"fence_idrac", map[string]string{"ip": "h", "hexadecimal_kg": "00"}, false},
		{"fence_idrac", map[string]string{"ip": "h", "lanplus": "0"}, true},
		{"fence_apc", map[string]string{"ip": "h", "lanplus": "1"}, false},
	} {
		if _, got := parseIPMI(fence.Device{Agent: c.agent, Params: c.params}, ""); got != c.want {
			t.Errorf("%+v: built in = %v", c, got)
		}
	}
}

func TestRunPasswordScript_NormalizesEncodings(t *testing.T) {
	forms := filetest.EditorVariants("se cret\n")
	delete(forms, "with tabs before the lines") // leading tabs are part of the password
	for how, text := range forms {
		file := filepath.Join(t.TempDir(), "password")
		filetest.Write(t, file, text, 0o600)
		if got, err := runPasswordScript(t.Context(), "cat "+file); got != "se cret" || err != nil {
			t.Errorf("%s: password = %q, %v, want \"se cret\"", how, got, err)
		}
	}
	if _, err := runPasswordScript(t.Context(), "exit 3"); err == nil {
		t.Error("a failing password script returned no error")
	}
	if got, err := runPasswordScript(t.Context(), "echo x; exit 3"); got != "x" || err != nil {
		t.Errorf("password of a script that fails after its output = %q, %v, want \"x\" as with the installed agent", got, err)
	}
}

func TestBuiltInIPMI_YieldsToInstalledAgentOnlyIfNeeded(t *testing.T) {
	for _, c := range []struct {
		name, value       string
		isInstalled, want bool
	}{
		{"lanplus", "1", true, true},
		{"lanplus", "0", true, false},
		{"lanplus", "0", false, true},
		{"pcmk_reboot_action", "diag", true, false},
		{"pcmk_reboot_action", "diag", false, true},
		{"pcmk_reboot_action", "cycle", true, true},
	} {
		r := newBareRunner(t)
		if c.isInstalled {
			filetest.Write(t, r.root.Join("/usr/sbin/fence_ipmilan"), "#!/bin/sh\n", 0o755)
		}
		d := fence.Device{Agent: "fence_ipmilan", Params: map[string]string{"ip": "h", "lanplus": "1"}}
		d.Params[c.name] = c.value
		if _, got := r.builtInIPMI(d, ""); got != c.want {
			t.Errorf("%+v: built in = %t", c, got)
		}
	}
}
