package main

import (
	"errors"
	"testing"

	"gpcs/internal/agent/postgresql"
	"gpcs/test/testutil/tier"
)

// setMode changes synchronous, and checks that the record follows without a restart of the primary.
func (r *run) setMode(primary string, mode postgresql.Mode, standbys int) {
	r.sh(primary, "head -1 postmaster.pid >/run/primary.pid && pcs resource update "+resource+" synchronous="+string(mode))
	r.expect("the record of "+string(mode), primary, func(v postgresql.Cluster) bool {
		return v.Record.Asynchronous == (mode == postgresql.Never) && len(v.Record.Standbys) == standbys
	})
	r.sh(primary, "pcs status wait 60 && kill -0 $(cat /run/primary.pid)")
}

// The survivor of a pair with a quorum device is promoted again after a restart, and continues alone on request.
func TestAgent_LoneSurvivor(t *testing.T) {
	tier.Full(t)
	play(t, options{hasWitness: true}, []scenario{{"lone survivor", func(r *run) {
		survivor := r.standby()
		isPrimary := func(v postgresql.Cluster) bool { return v.HasRunningPrimary() && v.Record.Primary == survivor }
		r.setMode(r.primary, postgresql.Never, 0)
		r.setMode(r.primary, postgresql.Always, 1)
		r.powerOff("power loss", r.primary)
		r.expect("a failover", survivor, isPrimary)
		r.sh(survivor, "pcs resource disable "+resource+"-clone --wait=60 && pcs resource enable "+resource+"-clone")
		r.expect("a promotion after the restart", survivor, isPrimary)
		r.setMode(survivor, postgresql.IfPossible, 0)
		if r.awaitWriter(takeoverTime) != survivor {
			r.check(errors.New("the survivor accepts no commit with synchronous=if-possible"))
		}
	}}})
}
