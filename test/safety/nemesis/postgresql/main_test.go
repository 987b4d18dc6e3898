package main

import (
	"os"
	"os/exec"
	"testing"

	"gpcs/internal/sandbox"
	"gpcs/test/testutil/testbin"
	"gpcs/test/testutil/tier"
)

// prepare skips the test if a prerequisite is missing, and otherwise completes the options.
func prepare(t *testing.T, o options) options {
	if _, err := exec.LookPath("nft"); err != nil || os.Getuid() != 0 || len(installedVersions()) == 0 {
		t.Skip("NOT RUN: needs root, nft and PostgreSQL; 'scripts/setup pg_ctlcluster' installs the latter")
	}
	if o.dropsWrites {
		if err := sandbox.CheckStateImages(); err != nil {
			t.Skip("NOT RUN: needs loop devices and mkfs.ext4: ", err)
		}
	}
	o.binDir, o.seed = t.TempDir(), 1
	if err := testbin.Install(o.binDir); err != nil {
		t.Fatal(err)
	}
	return o
}

func play(t *testing.T, o options, scenarios []scenario) {
	if err := start(t.Context(), prepare(t, o), scenarios); err != nil {
		t.Fatal(err)
	}
}

// This includes the first copy, a failover, a rewind, and a node that must not be promoted.
func TestNemesis_StaggeredPowerLosses(t *testing.T) {
	tier.Slow(t)
	play(t, options{only: "staggered"}, scenarios)
}

func TestNemesis_LaggingStandby(t *testing.T) {
	tier.Full(t)
	play(t, options{only: "lagging-standby", steps: 6}, scenarios)
}

func TestNemesis_Witness(t *testing.T) {
	tier.Full(t)
	play(t, options{only: "outdated-returns,staggered", hasWitness: true}, scenarios)
}

func TestNemesis_BlackoutDropsUnflushedWrites(t *testing.T) {
	tier.Full(t)
	play(t, options{only: "blackout", dropsWrites: true}, scenarios)
}

func TestNemesis_Administrator(t *testing.T) {
	tier.Full(t)
	for layout, only := range map[string]string{
		debianLayout: "replace-files,archive-outage",
		rhelLayout:   "recovery-setting,snapshot-after-crash",
	} {
		t.Run(layout, func(t *testing.T) {
			o := options{hasAdmin: true, dropsWrites: true, layoutName: layout, only: only, onlyFailures: "diverged"}
			play(t, o, adminScenarios(false))
		})
	}
}
