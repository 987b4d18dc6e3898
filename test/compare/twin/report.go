package main

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/record"
	"gpcs/test/compare/twin/sequence"
)

// recording is a recording and its file in the cache.
type recording struct {
	record.Recording
	path string
}

// verdict is the comparison of a gpcs recording with one recording of the real stack.
type verdict struct {
	compare.Result
	real, gpcs recording
	attempt    int
}

func (v verdict) passed(seq sequence.Sequence) bool {
	return v.Steps == len(seq.Steps) || v.EndedBy != ""
}

// describeFailure returns the step at which the comparison failed, and the reason.
func (v verdict) describeFailure(seq sequence.Sequence) string {
	var b strings.Builder
	fmt.Fprintf(&b, "FAIL %v, step %d: %.120v\n", seq, v.Steps, seq.Steps[v.Steps])
	for _, d := range v.Undocumented {
		fmt.Fprintf(&b, "    %v\n", d)
	}
	for _, rec := range []recording{v.real, v.gpcs} {
		fmt.Fprintf(&b, "  %s\n", rec.path)
		if len(rec.Steps) == v.Steps {
			fmt.Fprintf(&b, "    did not finish: %s\n", rec.Error)
			continue
		}
		for line := range strings.Lines(rec.Steps[v.Steps].Output) {
			fmt.Fprintf(&b, "    | %s\n", strings.TrimSpace(line))
		}
	}
	return b.String()
}

// summary prints the verdicts as they arrive, and counts them. It is safe for concurrent use.
type summary struct {
	mu                                   sync.Mutex
	complete, endedEarly, retried, known int
	failed                               []uint64
	steps                                int
	accepted                             map[string]int
}

// knownIssue is a failure because of a fault in docs/reference/known-issues.md. At the step, only the aspect may differ.
type knownIssue struct {
	step   int
	aspect compare.Aspect
}

func (k knownIssue) explains(v verdict) bool {
	isOther := func(d compare.Difference) bool { return d.Aspect != k.aspect }
	return v.Steps == k.step && len(v.Undocumented) > 0 && !slices.ContainsFunc(v.Undocumented, isOther)
}

// knownIssues has, by seed, the sequences that must fail.
var knownIssues = map[uint64]knownIssue{
	217: {13, compare.Notifications}, // the instance in a guest that was left running is fenced without notifications
}

func (s *summary) add(seq sequence.Sequence, v verdict, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.steps += max(0, v.Steps-sequence.SetupSteps)
	if s.accepted == nil {
		s.accepted = map[string]int{}
	}
	for rule, count := range v.Accepted {
		s.accepted[rule] += count
	}
	known, isKnown := knownIssues[seq.Seed]
	switch {
	case err == nil && isKnown && known.explains(v):
		s.known++
		fmt.Printf("known issue in %v, step %d\n", seq, known.step)
		return
	case err == nil && isKnown && v.Steps > known.step:
		s.failed = append(s.failed, seq.Seed)
		fmt.Printf("FAIL %v: step %d no longer shows its known issue. Remove it from knownIssues and the manual\n", seq, known.step)
		return
	case err != nil:
		s.failed = append(s.failed, seq.Seed)
		fmt.Printf("FAIL %v: %v\n", seq, err)
		return
	case !v.passed(seq):
		s.failed = append(s.failed, seq.Seed)
		fmt.Print(v.describeFailure(seq))
		return
	case v.Steps == len(seq.Steps):
		s.complete++
		fmt.Printf("ok   %v\n", seq)
	default:
		s.endedEarly++
		fmt.Printf("ok   %v, compared up to step %d (%s)\n", seq, v.Steps-1, v.EndedBy)
	}
	if v.attempt > 1 {
		s.retried++
	}
}

// print prints the totals. It returns an error unless there are sequences and all have passed.
func (s *summary) print(cpuTime time.Duration) error {
	total := s.complete + s.endedEarly + s.known + len(s.failed)
	fmt.Printf("\n%d sequences: %d match to the end, %d match until a documented difference, %d show a known issue, %d fail\n",
		total, s.complete, s.endedEarly, s.known, len(s.failed))
	fmt.Printf("%d steps match; %d sequences match only a repeated run of the real stack; new recordings took %v of CPU time\n",
		s.steps, s.retried, cpuTime.Round(time.Second))
	rules := slices.SortedFunc(maps.Keys(s.accepted), func(a, b string) int {
		return cmp.Or(s.accepted[b]-s.accepted[a], cmp.Compare(a, b))
	})
	for _, rule := range rules {
		fmt.Printf("%6d steps with %s\n", s.accepted[rule], rule)
	}
	return checkPassed(total, s.failed)
}

// checkPassed returns an error unless there are sequences and none has failed.
func checkPassed(total int, failed []uint64) error {
	if total > 0 && len(failed) == 0 {
		return nil
	}
	slices.Sort(failed)
	seeds := strings.ReplaceAll(strings.Trim(fmt.Sprint(failed), "[]"), " ", ",") // the syntax of -only
	return fmt.Errorf("%d of %d sequences passed; failed seeds: %s", total-len(failed), total, seeds)
}

func printSequences(sequences []sequence.Sequence) {
	for _, seq := range sequences {
		fmt.Println(seq)
		for i, step := range seq.Steps {
			fmt.Printf("%4d %v\n", i, step)
		}
	}
}
