package main

import (
	"context"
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
		fmt.Print(simulator.Shrink(context.Background(), h, opt))
	}
	return 1
}

// save writes a history with a violation to dir, and prints the file's name.
func save(dir, extension string, opt simulator.Options, h histories.History) {
	name := filepath.Join(dir, fmt.Sprintf("%s-%d%s", opt.Kind(), opt.Seed, extension))
	if err := errors.Join(os.MkdirAll(dir, 0o755), os.WriteFile(name, []byte(h.String()), 0o644)); err != nil {
		fmt.Fprintln(os.Stderr, "save the history:", err)
		return
	}
	fmt.Printf("  %d steps: %s\n", len(h.Steps), name)
}

// saveShrunk is like save for the shrunk form of h.
func saveShrunk(ctx context.Context, dir string, opt simulator.Options, h histories.History) {
	small := simulator.Shrink(ctx, h, opt)
	_, violation := simulator.Replay(small, simulator.Options{Mutant: opt.Mutant})
	small.Comment = fmt.Sprintln(violation)
	save(dir, ".history", opt, small)
}
