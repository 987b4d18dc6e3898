package daemons

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/test/internal/causes"
	"gpcs/test/testutil/tier"
)

var (
	firstSeed = flag.Uint64("from", 1, "first seed of TestHistories")
	seeds     = flag.Uint64("seeds", 8, "number of seeds of TestHistories")
	limit     = flag.Duration("for", 0, "start no history after this time")
	traceDir  = flag.String("traces", os.TempDir(), "directory for the traces of failed histories")
	keepAll   = flag.Bool("keep", false, "also keep the traces of histories that pass")
)

// The simulated hosts have names such as node1. Code that bypasses machine.Machine must not look them up on the real network.
func TestMain(m *testing.M) {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		panic("a simulated process has used the real resolver")
	}}
	os.Exit(m.Run())
}

func TestHistories(t *testing.T) {
	began := time.Now()
	var total causes.Tally
	defer func() {
		if total.HasTooManyUnknown() {
			t.Error("too many causes are unknown:", total)
		}
	}()
	for seed := *firstSeed; seed < *firstSeed+*seeds && (*limit == 0 || time.Since(began) < *limit); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { total.Add(runHistory(t, seed, false)) })
	}
}

// Each seed has found a fault that is hard to provoke with a script.
func TestHistories_Regressions(t *testing.T) {
	for name, seed := range map[string]uint64{
		"an interrupted storage fencing is checked":         8450036,
		"also if its node has been cut off too":             8500108,
		"a restart waits for the probes of its resource":    8550177,
		"a new DC keeps the cause of an unfinished restart": 8550042,
		"a probe does not blame another resource":           8700032,
	} {
		t.Run(name, func(t *testing.T) { runHistory(t, seed, true) })
	}
}

// runHistory runs the history of a seed. An odd seed selects one that is compared with and without its restarts, and an even one
// a history of faults.
func runHistory(t *testing.T, seed uint64, isSlow bool) (tally causes.Tally) {
	r := rand.New(rand.NewPCG(seed, 0))
	l := randomLayout(r)
	if l.isSlow = isSlow; seed%2 == 1 {
		checkRestarts(t, l, seed, randomSteps(r, l)...)
		return tally
	}
	l.stickySolo = true
	simulate(t, newTrace(t), l, seed, func(c *cluster) { tally = c.runFaults(r) })
	t.Log("causes of incidents:", tally)
	return tally
}

// checkRestarts reports the violation that compareRestarts finds.
func checkRestarts(t *testing.T, l layout, seed uint64, steps ...step) {
	if violation := compareRestarts(t, l, seed, steps...); violation != "" {
		t.Error(violation)
	}
}

// compareRestarts runs steps with and without their restarts, and compares the outcomes. It returns the first violation.
func compareRestarts(t *testing.T, l layout, seed uint64, steps ...step) string {
	tr := newTrace(t)
	var reference []outcome
	if violation := findViolation(t, tr, l, seed, func(c *cluster) { reference = c.runSteps(steps, nil) }); violation != "" {
		return violation
	}
	tr.add("\n==== The same steps with restarts\n")
	return findViolation(t, tr, l, seed, func(c *cluster) { c.runSteps(steps, reference) })
}

// newTrace returns a trace that is saved if the test fails.
func newTrace(t *testing.T) *trace {
	tr := &trace{}
	t.Cleanup(func() {
		if t.Failed() || *keepAll {
			name := filepath.Join(*traceDir, "gpcs-"+strings.ReplaceAll(t.Name(), "/", "-")+".trace")
			check(os.MkdirAll(*traceDir, 0o755))
			check(os.WriteFile(name, tr.text.Bytes(), 0o644))
			t.Log("the trace is in", name)
		}
	})
	return tr
}

// stallLimit is how long a history may take in real time. The virtual clock stops while a goroutine spins or waits for a mutex.
var stallLimit = flag.Duration("stall", 5*time.Minute, "real time after which a history counts as stalled")

// simulate reports the violation that findViolation finds.
func simulate(t *testing.T, tr *trace, l layout, seed uint64, script func(*cluster)) {
	if violation := findViolation(t, tr, l, seed, script); violation != "" {
		t.Error(violation)
	}
}

// findViolation boots a cluster and passes it to script. It returns the first violation, or "".
func findViolation(t *testing.T, tr *trace, l layout, seed uint64, script func(*cluster)) string {
	if l.isSlow {
		tier.Slow(t)
	} else {
		tier.Fast(t)
	}
	certificate()
	dir, err := os.MkdirTemp("/dev/shm", "gpcs") // the daemons sync many files
	if err != nil {
		dir = t.TempDir()
	}
	defer os.RemoveAll(dir)
	defer time.AfterFunc(*stallLimit, func() {
		debug.SetTraceback("all")
		panic(t.Name() + ": the virtual clock has stopped")
	}).Stop()
	var violations []string
	synctest.Test(t, func(*testing.T) {
		c := newCluster(dir, l, seed, tr)
		script(c)
		c.end()
		violations = c.violations
	})
	return cmp.Or(violations...)
}
