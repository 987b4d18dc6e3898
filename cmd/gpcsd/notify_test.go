package main

import (
	"testing"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/leasefile"
)

func TestLoopRanWithin(t *testing.T) {
	root := paths.Root(t.TempDir())
	lease, err := leasefile.Open(machine.Local, root)
	if err != nil {
		t.Fatal(err)
	}
	defer lease.Close()
	lease.SetLoopTime(machine.Local.SinceBoot() - time.Minute)
	for period, want := range map[time.Duration]bool{10 * time.Second: false, time.Hour: true} {
		if got := loopRanWithin(root, period); got != want {
			t.Errorf("loopRanWithin(%v) a minute after the last run = %t, want %t", period, got, want)
		}
	}
}
