package simulator

import (
	"bytes"
	"errors"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/base/invariant"
	"gpcs/internal/cluster"
	"gpcs/test/safety/histories"
)

// Each file in testdata passes, and most of them catch the mutant with the same name. Each file in testdata/known shows a fault
// of docs/reference/known-issues.md.
func TestReplay_Files(t *testing.T) {
	for _, pattern := range []string{"testdata/*.history", "testdata/known/*.history"} {
		files, err := histories.Load(pattern)
		if err != nil {
			t.Fatal(err)
		}
		for _, name := range sortedKeys(files) {
			t.Run(name, func(t *testing.T) {
				h, timings := files[name], uint64(1)
				if h.Expect != nil {
					timings = 50
				}
				_, _, err := ReplayUntilViolation(h, Options{}, timings)
				if v, failed := errors.AsType[Violation](err); failed && !h.Expects(v.Violation) || !failed && h.Expect != nil {
					t.Errorf("violation = %v, want %q", err, h.Expect)
				}
			})
		}
	}
}

// The text of a generated history must repeat the history exactly. That also shows that the simulator is deterministic.
func TestReplay_RepeatsGeneratedHistory(t *testing.T) {
	for i, opt := range []Options{{}, {Fencing: true}, {Harmless: true}, {QuorumDevice: true}, {Disks: true}, {Pair: true}} {
		var generated, replayed bytes.Buffer
		opt.Seed, opt.Trace, opt.Verbose = uint64(i), &generated, true
		h, _, _ := Generate(opt) // other tests check for violations
		parsed, err := histories.Parse(h.String())
		if err != nil {
			t.Fatal(err)
		}
		if _, _ = Replay(parsed, Options{Trace: &replayed, Verbose: true}); !bytes.Equal(generated.Bytes(), replayed.Bytes()) {
			t.Errorf("%s: %s", h.Layout, firstDifference(generated.Bytes(), replayed.Bytes()))
		}
	}
}

func TestReplay_UpgradeRaisesFeatureLevel(t *testing.T) {
	const mixed = "layout engine outdated=n1,n3\nupgrade n1 for=100ms\nsettle\n"
	for text, want := range map[string]int{
		"layout engine":                  cluster.FeatureLevel,
		mixed:                            cluster.OldestLevel,
		mixed + "upgrade n3 for=100ms\n": cluster.FeatureLevel,
	} {
		h, err := histories.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		var trace bytes.Buffer
		if _, err := Replay(h, Options{Trace: &trace}); err != nil {
			t.Fatalf("Replay(%q) = %v, want no violation", text, err)
		}
		levels := regexp.MustCompile(`entered .* level=(\d+)`).FindAllStringSubmatch(trace.String(), -1)
		if got := levels[len(levels)-1][1]; got != strconv.Itoa(want) {
			t.Errorf("Replay(%q) ends at feature level %s, want %d", text, got, want)
		}
	}
}

func TestPlay_FailsOnViolatedInvariant(t *testing.T) {
	w := newWorld(Options{})
	w.play(func() { invariant.Check(false, "the test's invariant") })
	if v, _ := errors.AsType[Violation](w.violation); v.Rule != Invariant || !strings.Contains(v.Text, "the test's invariant") {
		t.Errorf("violation = %v, want that of the invariant", w.violation)
	}
}

func TestReplay_RejectsInvalidHistory(t *testing.T) {
	for _, text := range []string{
		"layout unknown", "layout core seed=x", "layout core nodes=1", "layout core colour=red", "layout stress stressor=none",
		"layout core\njump", "layout core\nrestart", "layout core\nrestart n4", "layout core\nrestart it", "layout core\nrestart n1 until=1s",
		"layout core\nrestart n1 for=-1s", "layout core\nrestart n1 when=never", "layout core\nfence n1", "layout core\nwait soon",
		"layout core outdated=n9", "layout core\nupgrade n1",
		"layout core\npartition nodes=n1,n9", "layout core\ncheck level-order", "layout core\ncheck disk-loss\nwait 1s",
	} {
		h, err := histories.Parse(text)
		if err == nil {
			_, err = Replay(h, Options{})
		}
		if v, _ := errors.AsType[Violation](err); v.Rule != InvalidHistory {
			t.Errorf("Replay(%q) = %v, want %s", text, err, InvalidHistory)
		}
	}
}

func TestShrink_KeepsOnlyWhatTheViolationNeeds(t *testing.T) {
	h, _ := histories.Parse("layout core nodes=4\nslow-disk n2\nwait 1s\nreplay n1 for=5.96s\nisolate n1 for=6s\nset-clock n3")
	got := Shrink(t.Context(), h, Options{Mutant: noReplayWindow})
	if want := "layout core\n\nreplay n1 for=6s\nisolate n1 for=6s\n"; got.String() != want {
		t.Errorf("Shrink() = %q, want %q", got, want)
	}
}
