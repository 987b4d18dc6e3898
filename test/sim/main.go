// Command sim runs seeds of internal/sim and says what they found.
package main

import (
	"bufio"
	"bytes"
	"context"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/sim"
)

func main() {
	seeds := flag.Uint64("seeds", 1000, "how many seeds to run")
	from := flag.Uint64("from", 0, "the first of them")
	one := flag.Int64("seed", -1, "run this seed only")
	trace := flag.Bool("trace", false, "print what happens in that seed")
	decided := flag.String("decided", "", "write the documents on which DCs decide in that seed into this directory, for crm_simulate -x")
	engine := flag.Bool("engine", false, "all with controllers, executors and agents")
	fencing := flag.Bool("fencing", false, "all about fencing: small clusters with devices that refuse, lie, are slow, ...")
	remote := flag.Bool("remote", false, "all with remote nodes, guests and containers")
	disks := flag.Bool("disks", false, "all about fencing by SBD with shared disks")
	arbiter := flag.Bool("arbiter", false, "all with an arbiter as quorum device")
	burdened := flag.Bool("burdened", false, "all with much that cannot run or is slow, and one fault at a time")
	burden := flag.String("burden", "", "with -burdened: only this one, as it is called in a report")
	share := flag.Uint64("engines", 50, "one in so many with controllers, executors, agents and fence devices, half as many with burdens, a quarter with remote nodes; 0 = none; with it one in four has a second history with an arbiter, and one with SBD's disks")
	limit := flag.Duration("for", 24*time.Hour, "begin no seed after this time")
	mutants := flag.Bool("mutants", false, "switch off safety rules, and say how many seeds notice")
	only := flag.String("mutant", "", "only this rule, with -mutants or -seed")
	workers := flag.Int("j", runtime.NumCPU(), "seeds at once")
	flag.Parse()
	// Little of what a seed makes lives long; the limit keeps a small machine well.
	debug.SetGCPercent(800)
	debug.SetMemoryLimit(2 << 30)
	switch {
	case *mutants:
		os.Exit(runMutants(*seeds, *workers, *only))
	case *one >= 0:
		os.Exit(replay(sim.Options{Seed: uint64(*one), Engine: *engine, Fencing: *fencing, Disks: *disks, Remote: *remote, Arbiter: *arbiter, Burdened: *burdened, Burden: *burden, Mutant: sim.Mutant(*only)}, *trace, *decided))
	}
	if *engine || *fencing || *burdened || *remote || *arbiter || *disks {
		*share = 1
	}
	os.Exit(runAll(*from, *from+*seeds, func(seed uint64) []sim.Options {
		opt := sim.Options{Seed: seed, Fencing: *fencing, Disks: *disks, Remote: *remote, Arbiter: *arbiter, Burdened: *burdened, Burden: *burden}
		if *share > 0 {
			opt.Engine = seed%*share == *share-1
		}
		if *share > 1 {
			opt.Burdened = seed%(2**share) == *share/2
			opt.Remote = seed%(4**share) == *share/4
		}
		switch {
		case *share > 1 && seed%seconds == 0:
			return []sim.Options{opt, {Seed: seed, Arbiter: true}}
		case *share > 1 && seed%seconds == 2:
			return []sim.Options{opt, {Seed: seed, Disks: true}}
		}
		return []sim.Options{opt}
	}, *workers, *limit))
}

// seconds is how many seeds there are to one that has a second history with an arbiter, and
// to one that has one with shared disks.
const seconds = 4

func replay(opt sim.Options, trace bool, decided string) int {
	if decided != "" {
		n := 0
		opt.Decided = func(at time.Duration, doc *cib.Document) {
			n++
			name := filepath.Join(decided, fmt.Sprintf("%04d-%.3f.xml", n, at.Seconds()))
			if err := os.WriteFile(name, cib.Print(doc.Root()), 0o644); err != nil {
				fmt.Fprintln(os.Stderr, err)
			}
		}
	}
	if trace {
		out := bufio.NewWriter(os.Stdout)
		defer out.Flush()
		opt.Trace = out
	}
	stats, err := sim.Run(opt)
	if err != nil {
		fmt.Fprintf(os.Stderr, "seed %d: %v\n", opt.Seed, err)
		return 1
	}
	fmt.Fprintf(os.Stderr, "seed %d: no violation; %s\n", opt.Seed, describe(stats))
	return 0
}

// runAll runs a range of seeds on several processors, until it is interrupted.
func runAll(from, to uint64, options func(seed uint64) []sim.Options, workers int, limit time.Duration) int {
	var mu sync.Mutex
	var total sim.Stats
	failed, ran, engines := 0, 0, 0
	var next atomic.Uint64
	next.Store(from)
	start := time.Now()
	ctx, cancel := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer cancel()
	ctx, cancelLimit := context.WithTimeout(ctx, limit)
	defer cancelLimit()
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for seed := next.Add(1) - 1; seed < to && ctx.Err() == nil; seed = next.Add(1) - 1 {
				for _, opt := range options(seed) {
					stats, err := sim.Run(opt)
					mu.Lock()
					total.Add(stats)
					ran++
					if opt.Engine || opt.Remote || opt.Burdened || opt.Fencing || opt.Disks || opt.Arbiter {
						engines++
					}
					if failed++; err == nil {
						failed--
					} else if fmt.Printf("seed %d: %v\n  replay: %s\n", seed, err, opt.Replay()); failed == 1 {
						lastOf(opt)
					}
					mu.Unlock()
				}
			}
		})
	}
	group.Wait()
	took := time.Since(start)
	fmt.Printf("%d seeds, %d of them with engines, in %.1f s (%.1f a second, %d at once; %.1f ms of processor time each), %d violations\n%s\n",
		ran, engines, took.Seconds(), float64(ran)/took.Seconds(), workers, 1000*used()/float64(max(ran, 1)), failed, describe(total))
	if failed > 0 {
		return 1
	}
	return 0
}

// traced is how many lines of a trace lead up to a violation well enough.
const traced = 60

func lastOf(opt sim.Options) {
	var all bytes.Buffer
	opt.Trace = &all
	_, _ = sim.Run(opt) // it fails again
	lines := strings.Split(strings.TrimSpace(all.String()), "\n")
	fmt.Printf("  the last of %d lines:\n%s\n", len(lines), strings.Join(lines[max(0, len(lines)-traced):], "\n"))
}

// used is the processor time that this process has taken, in seconds.
func used() float64 {
	var u syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &u) != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano()).Seconds()
}

func describe(s sim.Stats) string {
	text := fmt.Sprintf("%d nodes, %d faults, %d views entered, %d answers under quorum (%d reads), %d calls without one, "+
		"%d histories undecided, settled within %.1f s", s.Nodes, s.Faults, s.Views, s.Acked, s.Reads, s.Unknown, s.Undecided, s.Settled.Seconds())
	if s.Starts > 0 {
		text += fmt.Sprintf("\nagents: %d starts, %d stops, %d failures, %d nodes fenced; an address held twice, by a node that stood still: %d, without a daemon: %d",
			s.Starts, s.Stops, s.Failures, s.Fenced, s.StallHolds, s.DeadHolds)
	}
	if s.Fenced > 0 {
		text += fmt.Sprintf("\nfencing: %d recoveries by a proof, %d of one of two nodes with the other as its judge, %d lies of devices, %d confirmed by a human",
			s.Proofs, s.Races, s.Lies, s.Confirmed)
	}
	if s.TakenOver > 0 {
		text += fmt.Sprintf("\nwith an arbiter: who had its vote ran everything within %.1f s", s.TakenOver.Seconds())
	}
	if s.Recovered > 0 {
		text += fmt.Sprintf("\nwith burdens: all that depends on none was back within %.1f s, all that can run within %.1f s, by %d transitions",
			s.Recovered.Seconds(), s.Settled.Seconds(), s.Transitions)
	}
	text += "\nfaults:"
	for _, kind := range slices.Sorted(maps.Keys(s.ByKind)) {
		text += fmt.Sprintf(" %s %d,", kind, s.ByKind[kind])
	}
	return text
}

// runMutants switches off one safety rule after the other and says how many
// seeds it takes until something is noticed.
func runMutants(most uint64, workers int, only string) int {
	survived, caught := 0, 0
	for _, m := range sim.Mutants() {
		if only != "" && only != string(m.Rule) {
			continue
		}
		start := time.Now()
		seed, err := firstCaught(m, most, workers)
		if err == nil {
			survived++
			fmt.Printf("SURVIVED %5d seeds  %s\n", most, m.Rule)
			continue
		}
		caught++
		kind := ""
		switch {
		case m.Fencing:
			kind = " (fencing)"
		case m.Burdened:
			kind = " (burdened)"
		case m.Remote:
			kind = " (remote)"
		case m.Arbiter:
			kind = " (arbiter)"
		case m.Disks:
			kind = " (disks)"
		case m.Engine:
			kind = " (engine)"
		}
		fmt.Printf("caught by seed %4d%s, %.1f s: %s\n    %v\n", seed, kind, time.Since(start).Seconds(), m.Rule, err)
	}
	fmt.Printf("%d rules switched off, %d noticed, %d not\n", caught+survived, caught, survived)
	if survived > 0 || caught == 0 {
		return 1
	}
	return 0
}

// firstCaught returns the lowest seed that shows a violation, and none where no
// rule is switched off.
func firstCaught(m sim.Mutation, most uint64, workers int) (seed uint64, violation error) {
	var mu sync.Mutex
	var next, bound atomic.Uint64
	bound.Store(most)
	var group sync.WaitGroup
	for range workers {
		group.Go(func() {
			for s := next.Add(1) - 1; s < bound.Load(); s = next.Add(1) - 1 {
				opt := m.Options(s)
				_, err := sim.Run(opt)
				if err == nil {
					continue
				}
				opt.Mutant = ""
				if _, without := sim.Run(opt); without != nil {
					continue // it says nothing about the rule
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
