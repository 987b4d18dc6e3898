package watchdog

import (
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

// fakeKernel records the operations instead of executing them.
type fakeKernel struct {
	hasSysrq bool
	calls    []string
}

func (k *fakeKernel) sysrq(command byte) bool {
	if k.hasSysrq {
		k.calls = append(k.calls, string(command))
	}
	return k.hasSysrq
}

func (k *fakeKernel) stopProcesses()      { k.calls = append(k.calls, "stop") }
func (k *fakeKernel) sleep(time.Duration) { k.calls = append(k.calls, "sleep") }

func (k *fakeKernel) reboot(command int) error {
	names := map[int]string{unix.LINUX_REBOOT_CMD_RESTART: "restart", unix.LINUX_REBOOT_CMD_POWER_OFF: "poweroff"}
	k.calls = append(k.calls, names[command])
	return nil
}

func TestResetAction_UsesSysrqBeforeReboot(t *testing.T) {
	for _, test := range []struct {
		ending   ResetAction
		hasSysrq bool
		want     string
	}{
		{ResetAction{}, true, "b restart"},
		{ResetAction{Off: true}, true, "stop o sleep b poweroff"},
		{ResetAction{Crashdump: true}, true, "c b restart"},
		{ResetAction{}, false, "restart"},
		{ResetAction{Off: true}, false, "stop poweroff"},
		{ResetAction{Crashdump: true}, false, "restart"},
	} {
		k := &fakeKernel{hasSysrq: test.hasSysrq}
		if err := test.ending.run(k); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(k.calls, " "); got != test.want {
			t.Errorf("%+v with SysRq %t: calls = %q, want %q", test.ending, test.hasSysrq, got, test.want)
		}
	}
}

func TestPanicAction(t *testing.T) {
	for action, want := range map[string]ResetAction{
		"reboot": {}, "nonsense": {}, "off": {Off: true}, "crash": {Crashdump: true},
		"sync-reboot": {Flush: true}, "sync-off": {Flush: true, Off: true}, "sync-crash": {Flush: true, Crashdump: true},
	} {
		if got := PanicAction(action); got != want {
			t.Errorf("PanicAction(%q) = %+v, want %+v", action, got, want)
		}
	}
}

func TestResetAction_LateFollowsTimeoutActionWithoutFlush(t *testing.T) {
	for text, want := range map[string]ResetAction{
		"flush,reboot": {}, "off": {Off: true}, "flush,crashdump": {Crashdump: true},
	} {
		if got := parseTimeoutAction(text).Late(); got != want {
			t.Errorf("Late() with SBD_TIMEOUT_ACTION=%s = %+v, want %+v", text, got, want)
		}
	}
}

func TestMachine_ResetDoesNotWaitForHungDisks(t *testing.T) {
	k := &fakeKernel{}
	if err := (&Machine{kernel: k}).Reset(ResetAction{Flush: true}, nil); err != nil {
		t.Fatal(err)
	}
	if got, want := strings.Join(k.calls, " "), strings.Repeat("sleep ", 100)+"restart"; got != want {
		t.Errorf("calls = %q, want %q", got, want)
	}
}

// Only kdump may take longer than the watchdog's timeout.
func TestMachine_ResetDisarmsOnlyForCrashdump(t *testing.T) {
	for _, c := range []struct {
		action              ResetAction
		canDump, wantDisarm bool
	}{{ResetAction{Crashdump: true}, true, true}, {ResetAction{Crashdump: true}, false, false}, {ResetAction{Off: true}, true, false}} {
		root := paths.Root(t.TempDir())
		write(t, root.Join(Default), "")
		timer, err := Open(machine.Local, root, Settings{Device: Default, Timeout: DefaultTimeout})
		if err != nil {
			t.Fatal(err)
		}
		err = (&Machine{kernel: &fakeKernel{}, canDump: c.canDump}).Reset(c.action, timer)
		if text, _ := os.ReadFile(root.Join(Default)); err != nil || strings.HasSuffix(string(text), "V") != c.wantDisarm {
			t.Errorf("%+v: Reset() = %v, and the watchdog received %q", c, err, text)
		}
		_ = timer.Abandon()
	}
}
