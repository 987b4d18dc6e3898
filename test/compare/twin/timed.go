package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/sequence"
)

// judge checks the steps of one family of timed sequences, and keeps statistics about them.
type judge interface {
	// check describes the failures of a step, or returns the empty string. isComparable is false if the clusters are in
	// different states afterwards.
	check(step sequence.Step, real, gpcs compare.Observation) (failures string, isComparable bool, err error)
	// printTable prints the statistics, with tabs between the columns.
	printTable(w io.Writer)
}

// testTimed tests timed sequences and prints the results. A run that has finished is never repeated: repeating it until
// Pacemaker happens to act would excuse gpcs.
func (t *tester) testTimed(ctx context.Context, sequences []sequence.Sequence, j judge) error {
	sum := timedSummary{judge: j}
	var workers errgroup.Group
	workers.SetLimit(max(1, t.parallel/2))
	for _, seq := range sequences {
		workers.Go(func() error {
			real, gpcs, err := t.recordBoth(ctx, seq)
			if ctx.Err() == nil && !errors.Is(err, errNotCached) {
				sum.add(seq, real, gpcs, err)
			}
			return nil
		})
	}
	err := errors.Join(workers.Wait(), ctx.Err())
	return errors.Join(err, sum.print())
}

// recordBoth runs a sequence on both stacks. They run at the same time, unless -parallel is 1.
func (t *tester) recordBoth(ctx context.Context, seq sequence.Sequence) (real, gpcs recording, err error) {
	var stacks errgroup.Group
	stacks.SetLimit(t.parallel)
	stacks.Go(func() (err error) { real, err = t.recording(ctx, t.real, seq, 1); return err })
	stacks.Go(func() (err error) { gpcs, err = t.recording(ctx, t.gpcs, seq, 1); return err })
	err = stacks.Wait()
	// A run in which Pacemaker itself gets stuck cannot judge gpcs.
	for n := 2; seq.IsFencingSequence() && err == nil && real.Error != "" && n <= t.attempts; n++ {
		fmt.Printf("     %v: the real stack did not finish and runs again; see %s\n", seq, real.path)
		real, err = t.recording(ctx, t.real, seq, n)
	}
	return real, gpcs, err
}

// timedSummary prints the results of timed sequences as they arrive, and counts them. It is safe for concurrent use.
type timedSummary struct {
	mu     sync.Mutex
	total  int
	failed []uint64
	judge  judge
}

func (s *timedSummary) add(seq sequence.Sequence, real, gpcs recording, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.total++
	var failures string
	if err != nil {
		failures = fmt.Sprintf("  %v\n", err)
	} else if failures = s.compareSteps(seq, real, gpcs); failures != "" {
		failures += fmt.Sprintf("  %s\n  %s\n", real.path, gpcs.path)
	}
	if failures == "" {
		fmt.Printf("ok   %v\n", seq)
		return
	}
	s.failed = append(s.failed, seq.Seed)
	fmt.Printf("FAIL %v\n%s", seq, failures)
}

// compareSteps checks the steps of a sequence, and describes those that fail. It stops at a step that does not finish,
// or that leaves the clusters in different states.
func (s *timedSummary) compareSteps(seq sequence.Sequence, real, gpcs recording) (failures string) {
	for i, step := range seq.Steps {
		heading := fmt.Sprintf("  step %d: %.160v\n", i, step)
		if i == len(real.Steps) {
			return failures + heading + fmt.Sprintf("    did not finish on the real stack: %s\n", real.Error)
		}
		observed, finished := gpcs.Unfinished, i < len(gpcs.Steps)
		if finished {
			observed = &gpcs.Steps[i]
		}
		found, isComparable, err := s.judge.check(step, real.Steps[i], *observed)
		if err != nil {
			return failures + heading + fmt.Sprintf("    %v\n", err)
		}
		if found != "" || !finished {
			failures += heading + describeStart(*observed) + found
		}
		if !finished {
			return failures + fmt.Sprintf("    did not finish on gpcs: %s\n", gpcs.Error)
		}
		if !isComparable {
			break
		}
	}
	return failures
}

func describeStart(gpcs compare.Observation) string {
	text := "    on gpcs, it began at " + gpcs.Began.UTC().Format("15:04:05.000 MST")
	if gpcs.Lasted != 0 {
		text += fmt.Sprint(" and lasted ", gpcs.Lasted.Round(time.Millisecond))
	}
	return text + "\n"
}

// print prints the totals. It returns an error unless there are sequences and all have passed.
func (s *timedSummary) print() error {
	fmt.Printf("\n%d sequences, %d fail. ", s.total, len(s.failed))
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	s.judge.printTable(table)
	return errors.Join(table.Flush(), checkPassed(s.total, s.failed))
}

// stepCounts counts the compared steps of one kind, and those in which something happened.
type stepCounts struct {
	steps, slowDisks                             int
	realActed, realFenced, gpcsActed, gpcsFenced int
	needless                                     int
}

func (c *stepCounts) add(step sequence.Step, real, gpcs compare.Observation, result compare.TimedStep) {
	c.steps++
	for counter, applies := range map[*int]bool{
		&c.slowDisks: step.SyncDelay != 0, &c.needless: len(result.Needless) > 0,
		&c.realActed: len(result.Real) > 0, &c.realFenced: len(real.Fenced) > 0,
		&c.gpcsActed: len(result.Gpcs) > 0, &c.gpcsFenced: len(gpcs.Fenced) > 0,
	} {
		if applies {
			*counter++
		}
	}
}

// disruptionJudge is the judge of the sequences of sequence.GenerateTimed.
type disruptionJudge map[sequence.Kind]*stepCounts

func (j disruptionJudge) check(step sequence.Step, real, gpcs compare.Observation) (string, bool, error) {
	result, err := compare.Timed(real, gpcs)
	if err != nil {
		return "", false, err
	}
	if step.Kind != sequence.Command { // the setup steps are not counted
		j[step.Kind] = cmp.Or(j[step.Kind], &stepCounts{})
		j[step.Kind].add(step, real, gpcs, result)
	}
	if result.Passed() {
		return "", true, nil
	}
	text := fmt.Sprintf("    real:      %s\n    only gpcs: %s\n", joinOrDash(result.Real), joinOrDash(result.Needless))
	for _, d := range result.Placement {
		text += fmt.Sprintf("    %v\n", d)
	}
	return text, len(result.Placement) == 0, nil
}

func joinOrDash(list []string) string {
	if len(list) == 0 {
		return "-"
	}
	return strings.Join(list, ", ")
}

func (j disruptionJudge) printTable(w io.Writer) {
	fmt.Fprintln(w, "A stack acts in a step if it stops, demotes or fences.")
	fmt.Fprintln(w, "kind\tsteps\twith slow disks\treal acts\treal fences\tgpcs acts\tgpcs fences\tgpcs does more")
	for _, kind := range slices.Sorted(maps.Keys(j)) {
		c := j[kind]
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\t%d\t%d\n",
			kind, c.steps, c.slowDisks, c.realActed, c.realFenced, c.gpcsActed, c.gpcsFenced, c.needless)
	}
}
