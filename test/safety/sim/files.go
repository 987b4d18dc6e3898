package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gpcs/test/safety/histories"
	"gpcs/test/safety/simulator"
)

// runFile replays a history file, and prints it in shrunk form if that is requested. It returns the exit status, which is 1 for
// any violation, even an expected one.
func runFile(name string, opt simulator.Options, timings uint64, shrink bool) int {
	text, err := os.ReadFile(name)
	var h histories.History
	if err == nil {
		h, err = histories.Parse(string(text))
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "read %s: %v\n", name, err)
		return 2
	}
	var stats simulator.Stats
	opt.Timing, stats, err = simulator.ReplayUntilViolation(h, opt, timings)
	if v, _ := errors.AsType[simulator.Violation](err); v.Rule == simulator.InvalidHistory {
		fmt.Fprintf(os.Stderr, "%s: %s\nRun with -steps for the layouts and steps.\n", name, v.Text)
		return 2
	}
	if err == nil {
		fmt.Fprintf(os.Stderr, "%s: no violation; %s\n", name, describe(stats))
		return 0
	}
	fmt.Fprintf(os.Stderr, "%s: %v\n  replay: go run ./test/safety/sim -file %[1]s -timing %[3]d -trace\n", name, err, opt.Timing)
	if shrink {
		fmt.Print(simulator.Shrink(h, opt))
	}
	return 1
}

// save writes a failing history and its shrunk form to dir, and prints the name of the latter.
func save(dir string, opt simulator.Options, h histories.History) {
	base := filepath.Join(dir, fmt.Sprintf("%s-%d", opt.Kind(), opt.Seed))
	small := simulator.Shrink(h, opt)
	_, violation := simulator.Replay(small, simulator.Options{Mutant: opt.Mutant})
	small.Comment = fmt.Sprintln(violation)
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(base+".full", []byte(h.String()), 0o644),
		os.WriteFile(base+".history", []byte(small.String()), 0o644)); err != nil {
		fmt.Fprintln(os.Stderr, "save the history:", err)
		return
	}
	fmt.Printf("  shrunk from %d to %d steps: %s.history\n", len(h.Steps), len(small.Steps), base)
}
