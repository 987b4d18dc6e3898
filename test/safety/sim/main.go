// Command sim runs simulated cluster histories with package test/safety/simulator and reports any violations. It draws random
// histories from seeds, or replays a history file.
package main

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"runtime/pprof"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"gpcs/internal/cib"
	"gpcs/test/safety/simulator"
)

func main() { os.Exit(run()) }

func run() int {
	seeds := flag.Uint64("seeds", 1000, "number of histories to run")
	from := flag.Uint64("from", 0, "first seed to run for each kind of history")
	mixText := flag.String("mix", "default", `weights of the kinds, such as "core=8,engine=1,remote=1", or "default", "release" or "all"`)
	selected := make([]bool, len(simulator.Kinds))
	for i, k := range simulator.Kinds {
		flag.BoolVar(&selected[i], k.Name, false, "run only this kind: "+k.Description)
	}
	one := flag.Int64("seed", -1, "run only this seed")
	file := flag.String("file", "", "replay this history file")
	timing := flag.Uint64("timing", 0, "with -file: select other delays of messages and agents")
	timings := flag.Uint64("timings", 1, "with -file: try this many timings until one has a violation")
	shrink := flag.Bool("shrink", false, "with -file: print a smaller history that has the same violation")
	printHistory := flag.Bool("print", false, "with -seed: print the history")
	saveDir := flag.String("save", "", "write each failing history to this directory, and shrink the first one of each cause")
	steps := flag.Bool("steps", false, "list the layout options and the steps of history files")
	trace := flag.Bool("trace", false, "with -seed or -file: print every event")
	verbose := flag.Bool("verbose", false, "with -trace: also print CIB requests, operation records, timers and leases")
	digests := flag.Bool("digests", false, "print only a digest of each history's verbose trace, for scripts/same-traces")
	inputDir := flag.String("save-inputs", "", "with -seed or -file: write each scheduler input to this directory, for crm_simulate -x")
	stressor := flag.String("scenario", "", "with -stress: run only the named scenario")
	limit := flag.Duration("for", 24*time.Hour, "stop starting new histories after this duration")
	failFast := flag.Bool("failfast", false, "stop starting new histories after the first violation")
	mutants := flag.Bool("mutants", false, "disable each rule of the simulator's own code in turn, and print the seed that detects it")
	only := flag.String("mutant", "", "disable only this rule")
	workers := flag.Int("j", runtime.NumCPU(), "number of histories to run in parallel")
	profile := flag.String("cpuprofile", "", "write a CPU profile to this file")
	flag.Parse()
	// Most allocations are short-lived, so collect garbage rarely. The memory limit protects small machines.
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(2 << 30)
	if *profile != "" {
		file, err := os.Create(*profile)
		if err == nil {
			defer file.Close()
			err = pprof.StartCPUProfile(file)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "start CPU profile:", err)
			return 2
		}
		defer pprof.StopCPUProfile()
	}
	base := simulator.Options{Seed: *from, Stressor: *stressor, Mutant: simulator.Mutant(*only), Verbose: *verbose}
	for i, k := range simulator.Kinds {
		if selected[i] {
			base, *mixText = k.Select(base), k.Name+"=1"
		}
	}
	switch {
	case *mutants:
		return runMutants(*seeds, *workers, *only)
	case *steps:
		fmt.Print(simulator.Help())
		return 0
	case *file != "":
		defer observe(&base, *trace, *inputDir)()
		base.Timing = *timing
		return runFile(*file, base, *timings, *shrink)
	case *one >= 0:
		defer observe(&base, *trace, *inputDir)()
		base.Seed = uint64(*one)
		return runSeed(base, *printHistory, *saveDir)
	}
	mix, err := parseMix(*mixText)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 2
	}
	if *digests {
		printDigests(os.Stdout, interleave(mix, base), *seeds, *workers)
		return 0
	}
	return runAll(interleave(mix, base), *seeds, *workers, *limit, *failFast, *saveDir)
}

// observe makes opt print a trace and save the scheduler inputs, as requested. The caller must call flush at the end.
func observe(opt *simulator.Options, trace bool, inputDir string) (flush func() error) {
	if inputDir != "" {
		n := 0
		opt.OnSchedule = func(at time.Duration, doc *cib.Document) {
			n++
			name := filepath.Join(inputDir, fmt.Sprintf("%04d-%.3f.xml", n, at.Seconds()))
			if err := os.WriteFile(name, cib.Print(doc.Root()), 0o644); err != nil {
				fmt.Fprintln(os.Stderr, err)
			}
		}
	}
	out := bufio.NewWriter(os.Stdout)
	if trace {
		opt.Trace = out
	}
	return out.Flush
}

func runSeed(opt simulator.Options, printHistory bool, saveDir string) int {
	h, stats, err := simulator.Generate(opt)
	if printHistory {
		fmt.Print(h)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "seed %d: %v\n", opt.Seed, err)
		if saveDir != "" {
			save(saveDir, ".full", opt, h)
			saveShrunk(context.Background(), saveDir, opt, h)
		}
		return 1
	}
	fmt.Fprintf(os.Stderr, "seed %d: no violation; %s\n", opt.Seed, describe(stats))
	return 0
}

// tally holds the totals for all histories of one kind.
type tally struct {
	histories, violations int
	elapsed               time.Duration
}

// runAll runs count histories in parallel, until it is interrupted. It returns the exit status.
func runAll(next func() simulator.Options, count uint64, workers int, limit time.Duration, failFast bool, saveDir string) int {
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	ctx, stop := context.WithTimeout(ctx, limit)
	defer stop()
	queue := make(chan simulator.Options)
	var mu sync.Mutex
	var total simulator.Stats
	byKind, failed, ran, start := map[string]tally{}, 0, 0, time.Now()
	byCause, known := map[string]int{}, 0
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for opt := range queue {
				began := time.Now()
				h, stats, err := simulator.Generate(opt)
				elapsed := time.Since(began)
				mu.Lock()
				total.Add(stats)
				ran++
				t := byKind[opt.Kind()]
				t.histories++
				t.elapsed += elapsed
				if simulator.IsKnownIssue(err) {
					fmt.Printf("known issue in seed %d: %v\n", opt.Seed, err)
					known, err = known+1, nil
				}
				if err != nil {
					t.violations++
					fmt.Printf("seed %d: %v\n  replay: %s\n", opt.Seed, err, opt.Replay())
					byCause[simulator.Cause(err)]++
					if failed++; failFast {
						stop()
					}
				}
				byKind[opt.Kind()] = t
				isFirstOfCause := err != nil && byCause[simulator.Cause(err)] == 1
				mu.Unlock()
				if err != nil && saveDir != "" {
					save(saveDir, ".full", opt, h)
				}
				if isFirstOfCause && saveDir != "" { // shrinking takes as long as hundreds of histories
					saveShrunk(ctx, saveDir, opt, h)
				}
			}
		})
	}
	for ; count > 0 && ctx.Err() == nil; count-- {
		select {
		case queue <- next():
		case <-ctx.Done():
		}
	}
	close(queue)
	group.Wait()
	fmt.Printf("%d histories, %d with engines, %d with remote nodes, in %.1f s (%d in parallel, %.1f s of CPU time), %d violations\n",
		ran, ran-byKind[simulator.CoreKind].histories, byKind["remote"].histories, time.Since(start).Seconds(), workers, cpuSeconds(), failed)
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		t := byKind[kind]
		fmt.Printf("  %-10s %6d histories, %4d ms each, %d violations\n", kind, t.histories, t.elapsed.Milliseconds()/int64(t.histories), t.violations)
	}
	for _, cause := range slices.Sorted(maps.Keys(byCause)) {
		fmt.Printf("  %6d x %s\n", byCause[cause], cause)
	}
	if known > 0 {
		fmt.Printf("%d more histories failed as expected: a node rejoined during its fencing, and was fenced again\n", known)
	}
	fmt.Println(describe(total))
	if failed > 0 {
		return 1
	}
	return 0
}

// cpuSeconds returns the CPU time that this process has used.
func cpuSeconds() float64 {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
}

func describe(s simulator.Stats) string {
	text := fmt.Sprintf("%d nodes, %d faults, %d views entered, %d responses with quorum (%d reads), %d requests with unknown outcome, "+
		"%d histories undecided, settled within %.1f s", s.Nodes, s.Faults, s.Views, s.Acked, s.Reads, s.Unknown, s.Undecided, s.MaxSettleTime.Seconds())
	if s.Starts > 0 {
		text += fmt.Sprintf("\nagents: %d starts, %d stops, %d failures, %d nodes fenced\noracle: %v",
			s.Starts, s.Stops, s.Failures, s.Fenced, s.Periods)
	}
	if s.Promotions > 0 {
		text += fmt.Sprintf("\nworkloads: %d promotions, %d live migrations, %d stops that left resources running",
			s.Promotions, s.Migrations, s.LeftRunning)
	}
	if s.Positions > 0 {
		text += fmt.Sprintf("\ndatabases: %d confirmed positions acknowledged", s.Positions)
	}
	if s.Fenced > 0 {
		text += fmt.Sprintf("\nfencing: %d recoveries based on a proof, %d false successes "+
			"reported by devices, %d manual confirmations",
			s.Proofs, s.Lies, s.Confirmed)
	}
	if s.MaxTakeoverTime > 0 {
		text += fmt.Sprintf("\nquorum device: the winning partition ran all resources within %.1f s", s.MaxTakeoverTime.Seconds())
	}
	if s.MaxRecoveryTime > 0 {
		text += fmt.Sprintf("\nstressors: independent resources recovered within %.1f s, all runnable resources within %.1f s, %d transitions",
			s.MaxRecoveryTime.Seconds(), s.MaxSettleTime.Seconds(), s.Transitions)
	}
	text += "\nfaults:"
	for _, kind := range slices.Sorted(maps.Keys(s.ByKind)) {
		text += fmt.Sprintf(" %s %d,", kind, s.ByKind[kind])
	}
	return text
}

// runMutants disables each safety rule in turn and prints the first seed that detects it. It returns the exit status.
func runMutants(maxSeeds uint64, workers int, only string) int {
	survived, caught := 0, 0
	for _, m := range simulator.Mutants() {
		if only != "" && only != string(m.Rule) {
			continue
		}
		start := time.Now()
		seed, err := firstCaught(m, maxSeeds, workers)
		if err == nil {
			survived++
			fmt.Printf("SURVIVED %5d seeds  %s\n", maxSeeds, m.Rule)
			continue
		}
		caught++
		fmt.Printf("caught by seed %4d (%s), %.1f s: %s\n    %v\n", seed, m.Options(seed).Kind(), time.Since(start).Seconds(), m.Rule, err)
	}
	fmt.Printf("%d rules disabled, %d detected, %d not detected\n", caught+survived, caught, survived)
	if survived > 0 || caught == 0 {
		return 1
	}
	return 0
}

// firstCaught returns the lowest seed that causes a violation with the mutation and none without it. The violation is
// nil if there is no such seed below maxSeeds.
func firstCaught(m simulator.Mutation, maxSeeds uint64, workers int) (seed uint64, violation error) {
	var mu sync.Mutex
	var next, bound atomic.Uint64
	bound.Store(maxSeeds)
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for s := next.Add(1) - 1; s < bound.Load(); s = next.Add(1) - 1 {
				err := m.Detect(s)
				if err == nil {
					continue
				}
				mu.Lock()
				if violation == nil || s < seed {
					seed, violation = s, err
				}
				bound.Store(min(bound.Load(), s))
				mu.Unlock()
			}
		})
	}
	group.Wait()
	return seed, violation
}
