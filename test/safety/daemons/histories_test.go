package daemons

import (
	"flag"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

var (
	historyFiles = flag.String("history", "", "pattern of the history files for TestReplay and TestShrink")
	replays      = flag.Int("replays", 0, "number of runs of each file in TestReplay, and of each candidate in TestShrink")
)

func eachHistory(t *testing.T, pattern string, test func(*testing.T, histories.History)) {
	all, err := histories.Load(pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		t.Run(name, func(t *testing.T) { test(t, all[name]) })
	}
}

func mustRun(t *testing.T, h histories.History) outcome {
	o, err := runHistory(t, h)
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func expectPass(t *testing.T, h histories.History) {
	o := mustRun(t, h)
	if o.trace.keepOnFailure(t); len(o.violations) > 0 {
		t.Error(o.violations[0])
	}
	for _, step := range o.failedSteps {
		t.Errorf("a step has failed. If it is a command that may fail, add ' ?' to it:\n%s", step)
	}
}

// Each file is a fault that has been fixed. If it restarts a daemon, it runs again with SIGKILL in the slow tier.
func TestHistories(t *testing.T) {
	eachHistory(t, "testdata/fixed/*.history", func(t *testing.T, h histories.History) {
		t.Run("as written", func(t *testing.T) {
			selectTier(t, false)
			expectPass(t, h)
		})
		killed, err := histories.Parse(regexp.MustCompile(`(?m)^restart `).ReplaceAllString(h.String(), "kill "))
		if check(err); killed.String() != h.String() {
			t.Run("SIGKILL", func(t *testing.T) {
				selectTier(t, true)
				expectPass(t, killed)
			})
		}
	})
}

// Each file shows a fault that docs/reference/known-issues.md lists. Once that is fixed, remove the line "expect" and move the file to
// testdata/fixed. Goroutines race, so a run may miss the fault.
func TestKnownIssues(t *testing.T) {
	const attempts = 12
	eachHistory(t, "testdata/known/*.history", func(t *testing.T, h histories.History) {
		selectTier(t, true)
		isOtherRule := func(v oracle.Violation) bool {
			return !slices.Contains(strings.Split(strings.ReplaceAll(h.Expect[0], "|", ","), ","), string(v.Rule))
		}
		var o outcome
		for range attempts {
			if o = mustRun(t, h); slices.ContainsFunc(o.violations, h.Expects) || slices.ContainsFunc(o.violations, isOtherRule) {
				break
			}
		}
		if o.trace.keepOnFailure(t); slices.ContainsFunc(o.violations, isOtherRule) || !slices.ContainsFunc(o.violations, h.Expects) {
			t.Errorf("violations = %v, want %s", o.violations, h.Expect)
		}
	})
}

// TestReplay runs the files of -history, and says how often each shows its expected violation.
func TestReplay(t *testing.T) {
	if *historyFiles == "" {
		t.SkipNow() // a tool, which has nothing to check without -history
	}
	eachHistory(t, *historyFiles, func(t *testing.T, h histories.History) {
		expected, runs := 0, max(*replays, 1)
		for range runs {
			o := mustRun(t, h)
			if slices.ContainsFunc(o.violations, h.Expects) {
				expected++
			}
			t.Logf("violations: %v\nfailed steps: %q\nthe trace is in %s", o.violations, o.failedSteps, o.trace.save("gpcs-"+t.Name()))
			if len(h.Expect) == 0 && len(o.violations)+len(o.failedSteps) > 0 {
				t.Fail()
			}
		}
		if len(h.Expect) > 0 {
			t.Logf("%d of %d runs show %s", expected, runs, h.Expect)
		}
		if len(h.Expect) > 0 && expected == 0 {
			t.Fail()
		}
	})
}

// TestShrink reduces the files of -history, and writes each result to the directory of -traces.
func TestShrink(t *testing.T) {
	if *historyFiles == "" {
		t.SkipNow() // a tool, which has nothing to check without -history
	}
	eachHistory(t, *historyFiles, func(t *testing.T, h histories.History) {
		name := shrink(t, h).save(t.Name())
		t.Log("the result is in", name)
	})
}

// finding is a history that has failed, with the trace of its last failure.
type finding struct {
	histories.History
	trace *trace
}

// save writes the history and its trace, and returns the name of the history's file.
func (f finding) save(name string) string {
	name = strings.TrimSuffix(f.trace.save(name), ".trace") + ".history"
	check(os.WriteFile(name, []byte(f.String()), 0o644))
	return name
}

// shrink reduces a history for as long as it shows its expected violation.
func shrink(t *testing.T, h histories.History) finding {
	traces := map[string]*trace{}
	fails := func(h histories.History) bool {
		o, err := runHistory(t, h)
		i := slices.IndexFunc(o.violations, h.Expects)
		if err == nil && i >= 0 {
			traces[h.String()] = o.trace
			o.trace.add("\n" + o.violations[i].String() + "\n")
		}
		return err == nil && i >= 0
	}
	if !slices.ContainsFunc([]histories.History{h, h}, fails) {
		t.Fatalf("two runs of the history do not show %s", h.Expect)
	}
	h = histories.Shrinker{Fails: fails, Replays: max(*replays, 2), Simplify: simplerSteps}.Shrink(h)
	t.Logf("\n%s", h)
	return finding{h, traces[h.String()]}
}

// simplerSteps returns a fault without its trigger or its delay, and a command that does not run in the background.
func simplerSteps(step histories.Line) (simpler []histories.Line) {
	for i, word := range step {
		if word == "&" || strings.HasPrefix(word, "when=") || strings.HasPrefix(word, "after=") {
			simpler = append(simpler, slices.Delete(slices.Clone(step), i, i+1))
		}
	}
	return simpler
}

func TestParseStep_RejectsMistakes(t *testing.T) {
	for line, want := range map[string]string{
		"setle":                  "unknown step",
		"restart node1 node2":    `unexpected argument "node2"`,
		"poweroff node1 10s":     `unexpected argument "10s"`,
		"fail solo start when=3": `unknown option "when"`,
		"fail solo monitor":      "the action must be one of",
		"crash ip":               "ip has no simulated agent",
		"all: pcs status":        `no host "all"`,
	} {
		if _, err := parseStep(layouts["bmc-pair"], histories.Split(line)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("parseStep(%q) = %v, want an error with %q", line, err, want)
		}
	}
}

func TestRunHistory_ReportsFaultsThatMiss(t *testing.T) {
	selectTier(t, false)
	h, err := histories.Parse("layout bmc-pair\ncrash wbe\nfail solo stop\npoweron node1 when='solo stpo'")
	check(err)
	want := []string{"no instance of wbe can crash", "no agent call matches when='solo stpo'", "no stop of solo has failed"}
	if got := mustRun(t, h).failedSteps; !slices.Equal(got, want) {
		t.Errorf("failed steps = %q, want %q", got, want)
	}
}
