// Twin runs the same random operator commands and faults on a Pacemaker cluster and on a gpcs cluster, and reports
// every difference that test/compare/twin/rules.md does not list. With -timed, it checks that gpcs stops, demotes and fences
// nothing that Pacemaker leaves alone. With -fencing, it compares recoveries with slow and failing fence devices.
// It needs root. See test/compare/twin/README.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/sandbox"
	"gpcs/test/compare/twin/compare"
	"gpcs/test/compare/twin/record"
	"gpcs/test/compare/twin/sequence"
)

type options struct {
	from, seeds        uint64
	only               []uint64
	steps, parallel    int
	attempts           int
	cacheDir, binDir   string
	cachedOnly, isList bool
	timed, fencing     bool
	realOnly, runbooks bool
}

func main() {
	if status, ok := sandbox.Child(os.Args[1:]); ok {
		os.Exit(status)
	}
	userCache, _ := os.UserCacheDir() // on error, the cache defaults to a path below the working directory
	var o options
	flag.Uint64Var(&o.from, "from", sequence.FirstExtendedSeed, "first seed")
	flag.Uint64Var(&o.seeds, "seeds", 30, "number of sequences")
	flag.Func("only", "comma-separated `seeds` to run instead of the range", func(list string) (err error) {
		o.only, err = parseSeeds(list)
		return err
	})
	flag.IntVar(&o.steps, "steps", 15, "number of steps in each sequence")
	flag.IntVar(&o.parallel, "parallel", 4, "number of clusters that run at the same time")
	flag.IntVar(&o.attempts, "attempts", 2, "maximum number of times to run a sequence on the real stack if the results differ")
	flag.StringVar(&o.cacheDir, "cache", filepath.Join(userCache, "gpcs-twin"), "directory in which recordings are cached")
	flag.StringVar(&o.binDir, "bin", "bin", "directory that contains the gpcs and gpcsd binaries")
	flag.BoolVar(&o.cachedOnly, "cached", false, "compare existing recordings only, and start no cluster")
	flag.BoolVar(&o.realOnly, "record", false, "record the sequences on the real stack for later runs, and compare nothing")
	flag.BoolVar(&o.timed, "timed", false, "run timed sequences, in which gpcs must not stop or fence more than Pacemaker")
	flag.BoolVar(&o.fencing, "fencing", false, "run fencing sequences, in which gpcs must recover as safely and as fast as Pacemaker")
	flag.BoolVar(&o.runbooks, "runbooks", false, "run the operating procedures in sequence/runbooks instead of random sequences")
	flag.BoolVar(&o.isList, "list", false, "print the sequences and exit")
	flag.Parse()
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "twin:", err)
		os.Exit(1)
	}
}

// parseSeeds parses a comma-separated list of seeds, and returns them sorted and without duplicates.
func parseSeeds(list string) ([]uint64, error) {
	var seeds []uint64
	for field := range strings.SplitSeq(list, ",") {
		seed, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%q is not a seed", field)
		}
		seeds = append(seeds, seed)
	}
	slices.Sort(seeds)
	return slices.Compact(seeds), nil
}

// sequences returns the sequences that the options select.
func (o options) sequences() ([]sequence.Sequence, error) {
	if o.runbooks {
		all, err := sequence.Runbooks()
		return slices.DeleteFunc(all, func(s sequence.Sequence) bool { return o.only != nil && !slices.Contains(o.only, s.Seed) }), err
	}
	seeds := o.only
	if seeds == nil {
		for i := range o.seeds {
			seeds = append(seeds, o.from+i)
		}
	}
	generate := sequence.Generate
	switch {
	case o.fencing:
		generate = sequence.GenerateFencing
	case o.timed:
		generate = sequence.GenerateTimed
	}
	var sequences []sequence.Sequence
	for _, seed := range seeds {
		sequences = append(sequences, generate(seed, o.steps))
	}
	return sequences, nil
}

func run(o options) error {
	sequences, err := o.sequences()
	if err != nil {
		return err
	}
	if o.isList {
		printSequences(sequences)
		return nil
	}
	t, err := newTester(o)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if o.realOnly {
		return t.recordAll(ctx, sequences)
	}
	switch {
	case o.fencing:
		return t.testTimed(ctx, sequences, fencingJudge{})
	case o.timed:
		return t.testTimed(ctx, sequences, disruptionJudge{})
	}
	return t.testAll(ctx, sequences)
}

// recordAll records the sequences that the cache of the real stack lacks.
func (t *tester) recordAll(ctx context.Context, sequences []sequence.Sequence) error {
	var workers errgroup.Group
	workers.SetLimit(t.parallel)
	for _, seq := range sequences {
		workers.Go(func() error {
			rec, err := t.recording(ctx, t.real, seq, 1)
			if err != nil {
				return fmt.Errorf("%v: %w", seq, err)
			}
			fmt.Printf("recorded %d of %d steps of %v\n", len(rec.Steps), len(seq.Steps), seq)
			return nil
		})
	}
	return workers.Wait()
}

// testAll tests the sequences and prints the results.
func (t *tester) testAll(ctx context.Context, sequences []sequence.Sequence) error {
	var workers errgroup.Group
	var sum summary
	workers.SetLimit(t.parallel)
	for _, seq := range sequences {
		workers.Go(func() error {
			v, err := t.test(ctx, seq)
			if ctx.Err() == nil && !errors.Is(err, errNotCached) {
				sum.add(seq, v, err)
			}
			return nil
		})
	}
	err := errors.Join(workers.Wait(), ctx.Err())
	return errors.Join(err, sum.print(time.Duration(t.cpuTime.Load())))
}

// tester records and compares sequences.
type tester struct {
	options
	real, gpcs cache
	rules      []compare.Rule
	cpuTime    atomic.Int64 // CPU time of the clusters that this run started
}

func newTester(o options) (*tester, error) {
	root := os.Getenv("GPCS_STACK_ROOT")
	if root == "" {
		return nil, errors.New("GPCS_STACK_ROOT is not set. Set it to the root directory of a Debian 13 system with pcs and pacemaker-remote")
	}
	page, err := os.ReadFile("test/compare/twin/rules.md")
	if err != nil {
		return nil, fmt.Errorf("%w. Run the test in the root directory of the repository", err)
	}
	bin, err := filepath.Abs(o.binDir)
	if err != nil {
		return nil, err
	}
	t := &tester{options: o, rules: compare.Rules(string(page))}
	if t.real, err = openCache(o.cacheDir, record.Stack{Root: root}); err != nil {
		return nil, err
	}
	t.gpcs, err = openCache(o.cacheDir, record.Stack{Root: root, BinDir: bin})
	return t, err
}

var errNotCached = errors.New("the recording is not in the cache")

// recording returns the n-th recording of seq and its file. It runs the sequence if the cache lacks the recording.
func (t *tester) recording(ctx context.Context, c cache, seq sequence.Sequence, n int) (recording, error) {
	path, err := c.path(seq, n)
	if err != nil {
		return recording{}, err
	}
	rec, err := loadRecording(path)
	switch {
	case !errors.Is(err, fs.ErrNotExist):
		return recording{rec, path}, err
	case t.cachedOnly || ctx.Err() != nil:
		return recording{}, errNotCached
	}
	rec, err = record.Run(ctx, c.stack, seq)
	t.cpuTime.Add(int64(rec.CPUTime))
	if err != nil {
		return recording{}, err
	}
	return recording{rec, path}, saveRecording(path, rec)
}

// test compares gpcs with the real stack. Pacemaker's behaviour depends on timing, so a sequence that differs is
// recorded again on the real stack, and gpcs has to match one whole recording. gpcs gets no second attempt.
func (t *tester) test(ctx context.Context, seq sequence.Sequence) (best verdict, err error) {
	gpcs, err := t.recording(ctx, t.gpcs, seq, 1)
	if err != nil {
		return best, err
	}
	for attempt := 1; attempt == 1 || !best.passed(seq); attempt++ {
		path, _ := t.real.path(seq, attempt) // t.recording reports the same error below
		if _, err := os.Stat(path); err != nil && attempt > 1 && (attempt > t.attempts || t.cachedOnly) {
			break
		}
		v := verdict{gpcs: gpcs, attempt: attempt}
		if v.real, err = t.recording(ctx, t.real, seq, attempt); err != nil {
			return best, err
		}
		if v.Result, err = compare.Sequence(seq, v.real.Steps, gpcs.Steps, t.rules); err != nil {
			return best, err
		}
		if attempt == 1 || v.passed(seq) || v.Steps > best.Steps {
			best = v
		}
	}
	return best, nil
}
