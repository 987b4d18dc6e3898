package actions

import (
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

func runWithPassword(t *testing.T, password string, script func(w *world, a, b *node)) {
	t.Helper()
	run(t, t.TempDir(), setup{seed: *firstSeed, size: 2, mode: postgresql.IfPossible, password: password}, func(w *world) {
		script(w, w.named("a"), w.named("b"))
	})
}

func (w *world) requireRolePassword(n *node, want string) {
	if got := n.data.last().password; got != want {
		w.failf("the role on %s has the password %q, want %q", n.name, got, want)
	}
}

func TestPassword_ChangesWithoutInterruption(t *testing.T) {
	runWithPassword(t, exposedPassword, func(w *world, a, b *node) {
		if w.await(20*time.Second, func() bool { return !b.streamsFrom(a) }) {
			w.failf("the standby has lost its connection")
		}
		w.requireNewPassword()
		w.requireNoFailure()
	})
}

func TestPassword_WaitsForAbsentServer(t *testing.T) {
	runWithPassword(t, exposedPassword, func(w *world, a, b *node) {
		w.powerOff(b, forever)
		w.wait(time.Minute)
		w.requireRolePassword(a, exposedPassword)
	})
}

func TestPassword_OldCIBDoesNotReinstateIt(t *testing.T) {
	runWithPassword(t, exposedPassword, func(w *world, a, b *node) {
		w.require("the removal", time.Minute, func() bool { return w.password == "" })
		w.requireCommit()
		w.restoreExposedPassword()
		w.powerOff(a, forever)
		w.require("the promotion", time.Minute, func() bool { return b.role == promoted })
		w.requireRolePassword(b, w.passwords().Wanted)
	})
}

func TestPassword_KeepsChosenOne(t *testing.T) {
	runWithPassword(t, "chosen", func(w *world, _, b *node) {
		w.preferred = b
		w.wait(time.Minute)
		if w.requireRolePassword(b, "chosen"); w.password != "chosen" {
			w.failf("the CIB has lost the password")
		}
	})
}

func TestPassword_FollowsNewClusterKeyWhileStandbyIsDown(t *testing.T) {
	runWithPassword(t, "", func(w *world, _, b *node) {
		w.powerOff(b, 30*time.Second)
		w.key = []byte("another key")
		w.requireNewPassword()
	})
}

func TestPassword_MissingFilesPreventNoStart(t *testing.T) {
	runWithPassword(t, "", func(w *world, a, b *node) {
		w.stopInstances(a, b)
		a.password, b.password = "", ""
		w.restartInstances()
		w.requireNewPassword()
		w.key = nil
		w.restartInstances()
	})
}
