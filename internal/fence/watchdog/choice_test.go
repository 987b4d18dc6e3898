package watchdog

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// boot gives a machine watchdogs with these identities, in this order.
func boot(t *testing.T, root paths.Root, identities ...string) {
	t.Helper()
	filetest.Write(t, root.Join(Default), "", 0o600)
	for n, identity := range identities {
		filetest.Write(t, root.Join(fmt.Sprint(Default, n)), "", 0o600)
		filetest.Write(t, root.Join(fmt.Sprintf("/sys/class/watchdog/watchdog%d/identity", n)), identity+"\n", 0o644)
	}
}

func TestLocate_FollowsTheChosenWatchdog(t *testing.T) {
	for module, identity := range map[string]string{i6300esb: moduleIdentities[i6300esb], "": "HPE iLO2+ HW Watchdog Timer"} {
		root := machineWith(t, "", nil)
		boot(t, root, identity, "wdat_wdt")
		if _, err := Provide(t.Context(), root, Default, module); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			order            []string
			configured, want string
			isMissing        bool
		}{
			{[]string{identity, "wdat_wdt"}, Default, Default, false},
			{[]string{"wdat_wdt", identity}, Default, Default + "1", false},
			{[]string{"wdat_wdt", identity}, Default + "0", Default + "0", false}, // the administrator has set another path
			{[]string{"wdat_wdt", "other"}, Default, Default, true},
		} {
			boot(t, root, c.order...)
			if got, err := Locate(root, c.configured); got != c.want || (err != nil) != c.isMissing {
				t.Errorf("Locate(%s) with %q = %s, %v, want %s and an error: %t", c.configured, c.order, got, err, c.want, c.isMissing)
			}
		}
	}
}

func TestLocate_FileOfRelease05(t *testing.T) {
	root := machineWith(t, softdog, map[string]string{choiceFile: "# The cluster's watchdog, from 'pcs cluster protect'.\nsoftdog\n"})
	if err := LoadModule(t.Context(), root); err != nil {
		t.Fatal(err)
	}
	if got, err := Locate(root, Default); got != Default || err != nil || identityOf(root, got) != moduleIdentities[softdog] {
		t.Errorf("Locate = %s, %v with the identity %q, want softdog at %s", got, err, identityOf(root, got), Default)
	}
}

func TestLocate_FollowsTheModuleOfRelease05(t *testing.T) {
	for _, c := range []struct{ module, configured, stateOfOther, want string }{
		{i6300esb, Default, "inactive", Default + "1"},
		{i6300esb, "/dev/null", "inactive", "/dev/null"},
		{softdog, Default, "active", Default + "1"},
		{softdog, Default + "0", "inactive", Default + "0"},
	} {
		root := machineWith(t, "", map[string]string{choiceFile: c.module + "\n", "/sys/class/watchdog/watchdog0/state": c.stateOfOther})
		boot(t, root, "wdat_wdt", moduleIdentities[c.module])
		if got, err := Locate(root, c.configured); got != c.want || err != nil {
			t.Errorf("%+v: Locate = %s, %v", c, got, err)
		}
	}
}

func TestCandidates_SkipsChipsetOfOldQEMU(t *testing.T) {
	const version, vendor = "/sys/class/dmi/id/product_version", "/sys/class/dmi/id/sys_vendor"
	qemu := map[string]string{"/sys/bus/pci/devices/0000:00:1f.0/modalias": "pci:v00008086d00002918sv00001AF4sd00001100bc06sc01i00\n"}
	for _, c := range []struct {
		isQEMU          bool
		vendor, version string
		isUsable        bool
	}{
		{false, "Dell Inc.", "", true},
		{false, "QEMU", "pc-q35-7.2", false},
		{true, "QEMU", "pc-q35-2.12", false},
		{true, "QEMU", "pc-q35-8.0", true},
		{true, "QEMU", "pc-q35-10.1", true},
		{true, "Red Hat", "RHEL-8.6.0 PC (Q35 + ICH9, 2009)", false},
		{true, "OpenStack Foundation", "29.2.0", false},
	} {
		files := map[string]string{version: c.version + "\n", vendor: c.vendor + "\n"}
		if c.isQEMU {
			maps.Copy(files, qemu)
		}
		root := machineWith(t, "", files)
		boot(t, root, chipsetIdentity)
		_, err := Provide(t.Context(), root, Default, "")
		if problem := Candidates(t.Context(), root)[0].Problem; (problem == "") != c.isUsable || (err == nil) != c.isUsable {
			t.Errorf("%+v: the problem is %q, and Provide = %v", c, problem, err)
		}
	}
}

func TestReplace_NeedsAnotherUsableWatchdog(t *testing.T) {
	root := machineWith(t, "", map[string]string{"/sys/class/dmi/id/product_version": "pc-q35-7.2\n"})
	boot(t, root, chipsetIdentity)
	if got, err := Replace(t.Context(), root, Default); err == nil || !strings.Contains(err.Error(), "no other usable watchdog") {
		t.Errorf("Replace = %q, %v, want an error", got, err)
	}
}
