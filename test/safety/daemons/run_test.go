package daemons

import (
	"context"
	"flag"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/base/invariant"
	"gpcs/test/internal/causes"
	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
	"gpcs/test/testutil/tier"
)

var (
	traceDir = flag.String("traces", os.TempDir(), "directory for the traces of failed histories")
	keepAll  = flag.Bool("keep", false, "also keep the traces of histories that pass")
	// The virtual clock stops while a goroutine spins or waits for a mutex.
	stallLimit = flag.Duration("stall", 5*time.Minute, "real time after which a history counts as stalled")
)

// The simulated hosts have names such as node1. Code that bypasses machine.Machine must not look them up on the real network.
func TestMain(m *testing.M) {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		panic("a simulated process has used the real resolver")
	}}
	status := m.Run()
	if status == 0 && invariant.Violations() > 0 { // in a test that does not call boot
		fmt.Println("FAIL: a daemon has violated an invariant, and has recovered from the panic")
		status = 1
	}
	os.Exit(status)
}

// outcome is the result of a history.
type outcome struct {
	verdict
	causes causes.Tally
	trace  *trace
}

// runHistory runs a history. If its faults must change nothing, it also runs it without them, and compares the two runs.
func runHistory(t *testing.T, h histories.History) (o outcome, err error) {
	l, steps, err := parseHistory(h)
	if err != nil {
		return o, err
	}
	o.trace = &trace{}
	o.trace.add(h.String() + "\n")
	isCompared := isComparable(l, steps)
	run := func(steps []step) verdict {
		return boot(t, o.trace, l, func(c *cluster) {
			if c.runSteps(steps, isCompared) && len(c.violations) == 0 {
				o.causes = c.judgeCauses()
			}
		})
	}
	if o.verdict = run(steps); isCompared {
		o.trace.add("\n==== The same steps without the faults\n")
		reference := run(slices.DeleteFunc(steps, func(s step) bool { return s.isTolerable }))
		for i := range reference.violations {
			reference.violations[i].Text += " (in the run without the faults)"
		}
		o.violations = slices.Concat(o.violations, reference.violations, oracle.Compare(reference.events, o.events))
	}
	return o, nil
}

// isComparable reports whether the agents' calls are independent of the timing, and there are faults that must not change them.
func isComparable(l layout, steps []step) bool {
	inputs := 0
	for _, s := range steps {
		if s.settles {
			inputs = 0
		} else if s.isInput {
			inputs++
		}
		if inputs > 1 || s.isSevere {
			return false
		}
	}
	return !l.stickySolo && slices.ContainsFunc(steps, func(s step) bool { return s.isTolerable })
}

// runSteps runs steps between two states of rest, and reports whether the cluster has reached the second.
func (c *cluster) runSteps(steps []step, hasClients bool) bool {
	if !c.settle() {
		return false
	}
	for i, s := range steps {
		switch {
		case s.settles && i+1 < len(steps) && !c.settle():
			return false
		case s.isInput && hasClients && !s.reboots:
			c.runWithClients(s)
		case !s.settles:
			s.run(c)
		}
	}
	isAtRest := c.settle()
	c.locked(func() {
		for _, unused := range c.faults.failNext {
			c.failedSteps = append(c.failedSteps, fmt.Sprintf("no %s of %s has failed", unused.action, unused.rsc))
		}
	})
	return isAtRest
}

// runWithClients runs a step while each member has an idle connection, and then waits for the cluster on all of them.
func (c *cluster) runWithClients(s step) {
	for _, n := range c.nodes[:c.members] {
		openIdleConnection(c.liveMember(), n)
	}
	s.run(c)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.runningMembersLocked() {
		c.inBackgroundLocked(func() {
			if output, ok := c.pcs(n, "status wait 80"); !ok {
				c.note("* pcs status wait failed on %s: %s", n.Name, output)
				c.emit(oracle.Event{Kind: oracle.Report, Name: "pcs status wait fails on " + n.Name})
			}
		})
	}
}

// save writes the trace to a file, and returns its name.
func (tr *trace) save(name string) string {
	name = filepath.Join(*traceDir, strings.ReplaceAll(name, "/", "-")+".trace")
	check(os.MkdirAll(*traceDir, 0o755))
	check(os.WriteFile(name, tr.text.Bytes(), 0o644))
	return name
}

// keepOnFailure saves the trace if the test fails.
func (tr *trace) keepOnFailure(t *testing.T) {
	t.Cleanup(func() {
		if t.Failed() || *keepAll {
			t.Log("the trace is in", tr.save("gpcs-"+t.Name()))
		}
	})
}

// selectTier lets "-tier fast" skip the slow tests. The others run in every tier, because scripts/test runs this package only
// in the slow one.
func selectTier(t *testing.T, isSlow bool) {
	if isSlow {
		tier.Slow(t)
	}
}

// simulate runs a script on a cluster, and reports the first violation.
func simulate(t *testing.T, l layout, script func(*cluster)) {
	selectTier(t, l.isSlow)
	tr := &trace{}
	tr.keepOnFailure(t)
	if v := boot(t, tr, l, script); len(v.violations) > 0 {
		t.Error(v.violations[0])
	}
}

// boot boots a cluster in a new bubble, and passes it to script.
func boot(t *testing.T, tr *trace, l layout, script func(*cluster)) (v verdict) {
	if certificate(); l.isProtected {
		witnessCertificates()
	}
	dir, err := os.MkdirTemp("/dev/shm", "gpcs") // the daemons sync many files
	if err != nil {
		dir = t.TempDir()
	}
	defer os.RemoveAll(dir)
	defer time.AfterFunc(*stallLimit, func() {
		debug.SetTraceback("all")
		panic("the virtual clock has stopped; the trace is in " + tr.save("gpcs-stalled"))
	}).Stop()
	synctest.Test(t, func(*testing.T) {
		violationsBefore := invariant.Violations()
		c := newCluster(dir, l, tr)
		script(c)
		c.end()
		// A violation panics, but a daemon recovers from a panic of the scheduler or of an HTTP handler.
		if invariant.Violations() > violationsBefore {
			c.addViolationLocked(oracle.Violation{Rule: unexpected, At: time.Since(c.began), Text: invariant.LogMessage})
		}
		v = c.verdict
	})
	return v
}
