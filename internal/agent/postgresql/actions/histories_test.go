package actions

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/agent/postgresql"
)

var (
	seeds      = flag.Uint64("seeds", 20, "number of seeds of TestHistories")
	firstSeed  = flag.Uint64("from", 1, "first seed of TestHistories, and the seed of the other tests")
	exhaustive = flag.Bool("exhaustive", false, "try each crash in each setup after each step")
)

var modes = []postgresql.Mode{postgresql.Always, postgresql.IfPossible, postgresql.Never}

// setupFor returns each combination of a size and a mode for six consecutive seeds.
func setupFor(seed uint64) setup {
	return setup{seed: seed, size: 3 - int(seed%2), mode: modes[seed%3]}
}

type fault struct {
	name   string
	inject func(*world, *node)
}

var faults = []fault{
	{"power loss", func(w *world, n *node) { w.powerOff(n, w.upTo(30*time.Second)) }},
	{"partition", (*world).partition},
	{"server crash", func(_ *world, n *node) { n.server = nil }},
	{"switchover", func(w *world, _ *node) { w.preferred = pick(w, w.nodes) }},
	{"clean stop", func(w *world, n *node) { n.bannedUntil = time.Now().Add(w.upTo(20 * time.Second)) }},
	{"slow replication", func(w *world, _ *node) { pick(w, w.nodes).isSlow = true }},
	{"cut replication", func(_ *world, n *node) { n.isCut = true }},
	{"invalid configuration", func(_ *world, n *node) { n.cannotStart = true }},
	{"restart", func(w *world, n *node) { w.request(n, postgresql.Restart) }},
	{"rebuild", func(w *world, n *node) { w.request(n, postgresql.Rebuild) }},
	{"old CIB", func(w *world, _ *node) { w.restoreExposedPassword() }},
	{"another mode", func(w *world, _ *node) { w.setMode(pick(w, modes)) }},
	{"held replay", func(w *world, _ *node) {
		if n := pick(w, w.nodes); n.server != nil {
			n.server.hold = pick(w, holds)
			w.logf("%s waits for %s", n.name, n.server.hold)
		}
	}},
	{"work on a server in maintenance mode", func(w *world, n *node) {
		w.isInMaintenance = true
		w.wait(w.upTo(5 * time.Second))
		if n.isCut = w.oneIn(2); !n.isCut {
			n.server = nil
		}
		w.wait(w.upTo(25 * time.Second))
		w.isInMaintenance = false
	}},
	{"taking turns", func(w *world, n *node) {
		for _, other := range w.nodes {
			other.bootAt = time.Now()
		}
		w.powerOff(n, 20*time.Second)
	}},
}

// destructiveFaults remove WAL that a node has flushed.
var destructiveFaults = []fault{
	{"early fork", func(w *world, _ *node) { pick(w, w.nodes).forksEarly = true }},
	{"restore", func(w *world, n *node) { w.restore(n, w.upTo(5*time.Second)) }},
	{"restore in an outage", func(w *world, n *node) {
		if w.oneIn(2) {
			w.stopInstances(w.nodes...)
		}
		w.restore(n, 0)
		for _, other := range w.nodesThat(func(other *node) bool { return other != n }) {
			if w.oneIn(3) {
				w.restore(other, 0)
			}
			w.powerOff(other, w.upTo(30*time.Second))
		}
		w.wait(5 * time.Second)
	}},
}

// witnessFaults concern a pair whose witness stores nonces.
var witnessFaults = []fault{
	{"pause", func(w *world, n *node) { w.pause(n, w.upTo(20*time.Second)) }},
	{"pause until the peer fails", func(w *world, n *node) {
		w.pause(n, forever)
		w.wait(w.upTo(15 * time.Second))
		w.powerOff(w.peerOf(n), w.upTo(30*time.Second))
		w.resume(n, 0)
	}},
	{"return without a reset", (*world).partitionBriefly},
	{"failed system disk", (*world).failSystemDisk},
	{"full witness", func(w *world, _ *node) { w.witness.isFull = true }},
	{"unreachable witness", func(w *world, _ *node) { w.witness.isDown = true }},
	{"erased witness", func(w *world, _ *node) { w.witness.erase() }},
	{"reverted witness", func(w *world, _ *node) { w.revertWitnessHarmlessly() }},
}

// injectFaults is the script of a random history.
func injectFaults(w *world) {
	w.isLossy, w.isReckless = w.oneIn(3), w.oneIn(2)
	choices := faults
	if w.oneIn(2) && !w.isNew {
		choices = slices.Concat(faults, destructiveFaults, destructiveFaults[1:])
	} else {
		w.keepsRunningCIB = w.size == 2 && w.maxLoss == "" && w.oneIn(2)
	}
	if w.storesNonces {
		choices = slices.Concat(choices, witnessFaults, witnessFaults[:2])
	}
	for range 8 {
		if w.storesNonces && w.oneIn(2) {
			w.witness.isFull, w.witness.isDown = false, false
		}
		for _, n := range w.nodes {
			if n.snapshot == nil || w.oneIn(3) {
				n.snapshot = n.volume.clone()
			}
			if w.oneIn(3) {
				n.isCut, n.cannotStart = false, false
			}
		}
		if w.oneIn(3) {
			w.crashAt, w.crash = w.steps+1+w.random.IntN(60), pick(w, crashes)
		}
		w.wait(w.upTo(pick(w, []time.Duration{time.Second, 10 * time.Second, 25 * time.Second})))
		f, n := pick(w, choices), w.named(w.recorded.Primary)
		if n == nil || w.oneIn(2) {
			n = pick(w, w.nodes)
		}
		w.logf("FAULT on %s: %s", n.name, f.name)
		f.inject(w, n)
	}
	w.wait(w.upTo(10 * time.Second))
}

func runHistory(t *testing.T, dir string, seed uint64) *world {
	s := setupFor(seed)
	if s.isNew = seed%7 == 0; seed%5 < 2 {
		s.maxLoss = "1MB"
	}
	s.hasUnloggedTable, s.password = seed%5 >= 3, []string{"", exposedPassword, "chosen", exposedPassword}[seed/2%4]
	s.storesNonces, s.releases = s.size == 2 && seed/6%4 != 3, seed/6%3 != 2
	return run(t, dir, s, injectFaults)
}

func TestHistories(t *testing.T) {
	dir := t.TempDir()
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runHistory(t, dir, seed) })
	}
}

func TestHistories_ReplayExactly(t *testing.T) {
	dir := t.TempDir()
	for seed := *firstSeed; seed <= *firstSeed+*seeds/20; seed++ {
		if !slices.Equal(runHistory(t, dir, seed).trace, runHistory(t, dir, seed).trace) {
			t.Errorf("two runs of seed %d differ", seed)
		}
	}
}

// procedures start the sequences of steps that TestCrashAfterEachStep interrupts.
var procedures = map[string]func(*world){
	"first start":                        func(*world) {},
	"first start with an unlogged table": func(*world) {},
	"switchover":                         func(w *world) { w.preferred = w.named("b") },
	"failover": func(w *world) { // b has to fetch WAL, a is rewound, and the synchronous set changes
		w.named("b").isCut = true
		w.wait(300 * time.Millisecond)
		w.named("a").isCut = true
		w.wait(300 * time.Millisecond)
		w.powerOff(w.named("a"), 6*time.Second)
		w.named("a").isCut, w.named("b").isCut, w.preferred = false, false, w.named("b")
	},
	"switchover past archived timelines": func(w *world) {
		w.archive, w.preferred = modelArchive{isOn: true, highest: 4}, w.named("b")
	},
	"rebuild from a backup": func(w *world) {
		w.takeBackup()
		w.wait(time.Second)
		w.request(w.named("b"), postgresql.Rebuild)
		w.require("the restore", recoveryTime, func() bool { return w.archive.restores > 0 || w.steps >= w.crashAt })
	},
	"restart with an unlogged table": func(w *world) {
		w.hasUnloggedTable = true
		w.requireCommit()
		w.restartInstances()
	},
	"first nonce": (*world).requireNonce,
	"failover with a nonce": func(w *world) {
		w.requireNonce()
		w.powerOff(w.named("a"), 6*time.Second)
	},
	"stop of the standby with a nonce": func(w *world) {
		w.requireNonce()
		w.named("b").bannedUntil = time.Now().Add(3 * time.Second)
		w.wait(3 * time.Second)
	},
	"new password": (*world).requireNewPassword,
	"lost standby": func(w *world) { w.powerOff(w.named("b"), 6*time.Second) },
}

func TestCrashAfterEachStep(t *testing.T) {
	for name, begin := range procedures {
		t.Run(name, func(t *testing.T) {
			dir, setups := t.TempDir(), []setup{{seed: *firstSeed, size: 3, mode: postgresql.Always}}
			if strings.HasPrefix(name, "first start") || name == "lost standby" || name == "restart with an unlogged table" {
				setups[0].size, setups[0].mode = 2, postgresql.IfPossible
			}
			if strings.HasSuffix(name, "nonce") {
				setups[0] = setup{seed: *firstSeed, size: 2, mode: postgresql.IfPossible}
			}
			for i := uint64(0); *exhaustive && i < 6; i++ {
				setups = append(setups, setupFor(*firstSeed+i))
			}
			for _, s := range setups {
				s.storesNonces = s.size == 2 && strings.HasSuffix(name, "nonce")
				s.releases = s.storesNonces
				s.hasUnloggedTable = name == "first start with an unlogged table"
				if s.isNew = strings.HasPrefix(name, "first start"); name == "new password" {
					s.password = exposedPassword
				}
				crashAfterEachStep(t, dir, s, begin)
			}
		})
	}
}

// crashAfterEachStep repeats a run, which is the same up to its crash, until it ends before the crash.
func crashAfterEachStep(t *testing.T, dir string, s setup, begin func(*world)) {
	for step, hasCrashed := 1, true; hasCrashed; step++ {
		for kind, crash := range crashes {
			if !*exhaustive && kind != (step+int(s.seed))%len(crashes) {
				continue
			}
			run(t, dir, s, func(w *world) {
				w.crashAt, w.crash = step, crash
				begin(w)
				w.require("a healthy cluster", recoveryTime, w.isHealthy)
				if hasCrashed = w.steps >= step; !hasCrashed && w.failures > 0 {
					w.failf("an action has failed without a crash")
				}
			})
		}
		if !hasCrashed {
			t.Logf("%v: %d steps", s, step-1)
		}
	}
}
