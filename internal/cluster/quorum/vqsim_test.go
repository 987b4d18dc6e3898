package quorum

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	// scripts is the default number of scripts. VQSIM_SCRIPTS overrides it, and VQSIM_SEED runs a single script.
	scripts = 40
	// steps is the number of states compared in one script.
	steps = 9
)

// tally counts the results of the scripts.
type tally struct {
	mu         sync.Mutex
	scripts    int
	whole      int // scripts that agree at every step
	steps      int
	agreed     int
	uncompared int // agreeing steps in which some nodes were not compared; see model.late
	known      map[string]int
	differed   int
}

func (a *tally) add(b *tally) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.scripts++
	if b.agreed == b.steps {
		a.whole++
	}
	a.steps, a.agreed, a.uncompared, a.differed = a.steps+b.steps, a.agreed+b.agreed, a.uncompared+b.uncompared, a.differed+b.differed
	for why, n := range b.known {
		a.known[why] += n
	}
}

func (a *tally) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d scripts, of which %d agree at every step; %d steps compared, %d agree, %d differ without a known cause\n",
		a.scripts, a.whole, a.steps, a.agreed, a.differed)
	fmt.Fprintf(&b, "in %d of those that agree, nodes that Corosync notifies only at the next change were not compared\n", a.uncompared)
	for _, why := range slices.Sorted(maps.Keys(a.known)) {
		fmt.Fprintf(&b, "%4d steps differ: %s\n", a.known[why], why)
	}
	return b.String()
}

// corosync-vqsim and this package agree on which nodes are quorate after each join and loss in generated scripts.
func TestAgainstVotequorum(t *testing.T) {
	if _, err := exec.LookPath("corosync-vqsim"); err != nil {
		t.Skip("NOT RUN: corosync-vqsim is not installed")
	}
	if testing.Short() {
		t.Skip("NOT RUN with -short: corosync-vqsim takes a second for each script")
	}
	first, count := uint64(0), uint64(scripts)
	if n, err := strconv.ParseUint(os.Getenv("VQSIM_SCRIPTS"), 10, 64); err == nil {
		count = n
	}
	if seed, err := strconv.ParseUint(os.Getenv("VQSIM_SEED"), 10, 64); err == nil {
		first, count = seed, 1
	}
	sum := &tally{known: map[string]int{}}
	t.Run("scripts", func(t *testing.T) {
		for seed := first; seed < first+count; seed++ {
			t.Run(fmt.Sprint(seed), func(t *testing.T) {
				t.Parallel()
				compare(t, seed, sum)
			})
		}
	})
	if os.Getenv("VQSIM_SCRIPTS") != "" {
		fmt.Print(sum) // "make vqsim" shows this summary
	}
	t.Log(sum)
}

// compare runs one script, with up to three attempts. The processes of corosync-vqsim race with each other, so its
// results can vary.
func compare(t *testing.T, seed uint64, sum *tally) {
	var one *tally
	for try := range 3 {
		c := &comparison{t: t, script: newScript(seed), tally: &tally{known: map[string]int{}}}
		differs := c.run()
		if one = c.tally; differs == "" {
			break
		}
		if try == 2 {
			t.Error(differs)
		}
	}
	sum.add(one)
}

// comparison runs one script through both corosync-vqsim and the model.
type comparison struct {
	*script
	*tally
	t   *testing.T
	p   *vqsim
	log []string // commands since the last restart
}

// begin restarts corosync-vqsim and the model with all nodes running, and returns the wanted state.
func (c *comparison) begin() map[uint32]string {
	if c.p != nil {
		c.p.end()
	}
	c.reset()
	c.p, c.log = startVQSim(c.t, c.conf, c.deviceNode), nil
	return c.m.evaluateAll()
}

// run runs the script and describes the first unexplained difference, or returns "". After a step with a known
// difference, it restarts both sides, because their saved quorum states no longer match.
func (c *comparison) run() string {
	want := c.begin()
	defer func() { c.p.end() }()
	for c.tally.steps < steps {
		restart, differs := c.check(want)
		if differs != "" {
			c.differed++
			return differs
		}
		if restart {
			_ = c.begin() // the comparison resumes after the next step
		}
		if c.cfg.LastManStanding {
			time.Sleep(2 * window * time.Millisecond)
		}
		for {
			if line := c.step(); line != "" {
				c.log = append(c.log, line)
				c.p.send(line)
				break
			}
		}
		want = c.m.evaluateAll()
	}
	return ""
}

// check compares one state. restart is true if the two sides may have diverged for a known reason. differs describes an
// unexplained difference.
func (c *comparison) check(want map[uint32]string) (restart bool, differs string) {
	timeout := 4 * time.Second
	if c.m.why != "" {
		timeout = time.Second
	}
	got, same := c.p.expect(want, timeout)
	c.tally.steps++
	why := c.m.why
	switch {
	case same:
		c.agreed++
		if slices.Contains(slices.Collect(maps.Values(want)), "") {
			c.uncompared++
		}
		return why != "", ""
	case why == "" && contradicts(got):
		why = whyItself
	}
	if why != "" {
		c.known[why]++
		return true, ""
	}
	return false, fmt.Sprintf("after %q:\n votequorum: %v\n gpcs:       %v\nmemory %+v\n%s", c.log, got, want, c.m.memory, c.conf)
}
