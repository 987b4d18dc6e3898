package simulator

import (
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"gpcs/test/safety/histories"
	"gpcs/test/safety/oracle"
)

// Invariant is the rule of the simulator's own checks, which concern the protocols and the steps "check".
const Invariant oracle.Rule = "invariant"

// Violation is the type of the errors that Run, Generate and Replay return.
type Violation struct {
	oracle.Violation
	isKnown bool
}

func (v Violation) Error() string { return v.String() }

// Run simulates the random history that opt selects. The error, if any, is the first Violation.
func Run(opt Options) (Stats, error) {
	_, stats, err := Generate(opt)
	return stats, err
}

// Generate is like Run, and also returns the history up to the violation. Replay repeats that history event by event.
func Generate(opt Options) (histories.History, Stats, error) {
	w := newWorld(opt)
	w.generator = &generator{w: w}
	w.play(w.generator.run)
	return w.generator.history(), w.stats, w.violation
}

// Replay simulates a history. It ignores the line "expect", and the fields of opt that select a layout.
func Replay(h histories.History, opt Options) (Stats, error) {
	opt = Options{Timing: opt.Timing, Mutant: opt.Mutant, Trace: opt.Trace, Verbose: opt.Verbose, OnSchedule: opt.OnSchedule,
		Stressor: h.Layout.Option("stressor"), layout: h.Layout}
	kind := slices.IndexFunc(Kinds, func(k Kind) bool { return k.Name == h.Layout[0] })
	if kind < 0 {
		return Stats{}, Violation{Violation: oracle.Violation{Rule: InvalidHistory, Text: "unknown layout " + h.Layout[0]}}
	}
	if text := h.Layout.Option("seed"); text != "" {
		var err error
		if opt.Seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			return Stats{}, Violation{Violation: oracle.Violation{Rule: InvalidHistory, Text: "invalid seed " + text}}
		}
	}
	w := newWorld(Kinds[kind].Select(opt))
	w.settings.checkNames(h.Layout[1:], layoutOptions)
	w.play(func() {
		for _, line := range h.Steps {
			w.runStep(&step{options: options{w: w, line: line}})
		}
	})
	return w.stats, w.violation
}

// ReplayUntilViolation replays a history with up to count timings, starting at opt.Timing, and returns the last one that it used.
// One more message in a protocol changes all later delays, so a single timing does not show a race for long.
func ReplayUntilViolation(h histories.History, opt Options, count uint64) (timing uint64, stats Stats, err error) {
	for first := opt.Timing; ; opt.Timing++ {
		if stats, err = Replay(h, opt); err != nil || opt.Timing+1 >= first+count {
			return opt.Timing, stats, err
		}
	}
}

// play boots the cluster, runs the steps, and checks the final state. It turns the panic of package invariant into a violation,
// so that a search reports the history and continues.
func (w *world) play(runSteps func()) {
	defer func() {
		cause := recover()
		if text, _ := cause.(string); strings.HasPrefix(text, "invariant violated") {
			w.fail("%s", text)
		} else if cause != nil {
			panic(cause)
		}
	}()
	w.rnd, w.choices = rand.New(rand.NewPCG(w.opt.Seed, timingStream+w.opt.Timing<<8)), rand.New(rand.NewPCG(w.opt.Seed, stepStream))
	if w.violation == nil {
		w.start()
		runSteps()
		w.finish()
	}
}

// The streams of random numbers are separate, so that the timing does not depend on whether the steps are drawn or read.
const (
	timingStream = 1 + iota
	stepStream
)

// start boots all machines, and waits until the cluster is at rest.
func (w *world) start() {
	w.faultsEnded = true
	w.cause(oracle.Scope{Everything: true})
	for _, h := range slices.Concat(w.members(), w.remotes) {
		w.after(w.between(0, token/2), h.boot)
	}
	if w.qnetd != nil {
		w.after(w.between(0, token), w.qnetd.start)
	}
	if w.opt.Stress {
		w.checkRecovery("the start", nil)
		return
	}
	for _, c := range w.clients {
		w.after(w.between(token, 3*token), c.next)
	}
	w.awaitRest()
}

// finish ends the last period and checks the final state, unless it has done so already.
func (w *world) finish() {
	if w.isFinished || w.violation != nil {
		return
	}
	if w.isFinished = true; w.opt.Stress {
		w.checkSettlesAndIdles()
		return
	}
	if !w.faultsEnded {
		w.settle()
	}
	w.checkFinalState()
}

// Shrink returns a small history that has the same kind of violation as h, or h itself if it has none.
// If ctx ends, it returns the smallest one so far.
func Shrink(ctx context.Context, h histories.History, opt Options) histories.History {
	opt = Options{Timing: opt.Timing, Mutant: opt.Mutant}
	_, want := Replay(h, opt)
	if want == nil {
		return h
	}
	return histories.Shrinker{Simplify: simplify, Fails: func(smaller histories.History) bool {
		if ctx.Err() != nil {
			return false
		}
		_, got := Replay(smaller, opt)
		return got != nil && Cause(got) == Cause(want)
	}}.Shrink(h)
}

// Cause returns the rule and the first words of a Violation, without those that vary with nodes, times and versions.
func Cause(err error) string {
	const length = 5
	v := err.(Violation)
	words := slices.DeleteFunc(strings.Fields(v.Text), func(word string) bool { return strings.ContainsAny(word, "0123456789") })
	return string(v.Rule) + ": " + strings.Join(words[:min(length, len(words))], " ")
}

// simplify returns a step without each of its options, and with each of its durations rounded.
func simplify(line histories.Line) (simpler []histories.Line) {
	for i := 1; i < len(line); i++ {
		value := line[i][strings.Index(line[i], "=")+1:]
		prefix := strings.TrimSuffix(line[i], value)
		if d, err := parseDuration(value); err == nil && value != "0" {
			if rounded := d.Round(token / 10); rounded != d {
				simpler = append(simpler, slices.Replace(slices.Clone(line), i, i+1, prefix+rounded.String()))
			}
		} else if prefix != "" {
			simpler = append(simpler, slices.Delete(slices.Clone(line), i, i+1))
		}
	}
	return simpler
}
