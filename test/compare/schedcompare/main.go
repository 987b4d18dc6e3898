// Schedcompare compares gpcs's crm_simulate and crm_mon with Pacemaker's on random inputs. An input is either a recorded
// case or a saved CIB with a few changes, or one state in the life of a generated cluster. The command reports how many
// inputs agree, by comparison level and by kind of change. It can also reduce a differing input to a minimal example.
//
//	go run ./test/compare/schedcompare -n 500 -seed 7
//	go run ./test/compare/schedcompare -n 500 -generate
//	go run ./test/compare/schedcompare -files 'saved/*.xml' -unchanged
//	go run ./test/compare/schedcompare -seed 7 -only 123 -reduce -keep /tmp/schedcompare
//
// Pacemaker's tools come from GPCS_STACK_ROOT, or from PATH if that is not set. The command fails if the share of inputs
// with the same actions and placement is below -min.
package main

import (
	"flag"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"gpcs/internal/cib"
)

// input is one scheduler input: a CIB and additional crm_simulate arguments.
type input struct {
	name        string
	kind        string // kinds of change, for the statistics
	description string // description of the changes
	doc         *cib.Element
	args        []string
	native      bool // gpcs schedules as its DC does, with the intentional differences from Pacemaker
}

type settings struct {
	n, only, changes, workers            int
	seed                                 uint64
	generated, unchanged, reduce, native bool
	keep, match, kinds, files, cache     string
	minimum                              float64
	args                                 []string
}

func main() {
	var s settings
	flag.IntVar(&s.n, "n", 200, "number of inputs that Pacemaker accepts")
	flag.IntVar(&s.only, "only", -1, "run only the input with this number")
	flag.Uint64Var(&s.seed, "seed", 1, "random seed")
	flag.BoolVar(&s.generated, "generate", false, "generate clusters instead of modifying recorded cases")
	flag.BoolVar(&s.unchanged, "unchanged", false, "compare each recorded case or file without changes")
	flag.BoolVar(&s.native, "native", false, "enable the rules in which a gpcs cluster intentionally differs from Pacemaker")
	flag.BoolVar(&s.reduce, "reduce", false, "minimize the inputs on which the two schedulers differ")
	flag.StringVar(&s.keep, "keep", "", "save the inputs on which the schedulers differ, and the differences, in this directory")
	flag.StringVar(&s.cache, "cache", "", "keep Pacemaker's results in this directory for later runs")
	flag.IntVar(&s.changes, "changes", 2, "maximum number of changes per input")
	flag.StringVar(&s.match, "case", "", "use only recorded cases whose name contains this string")
	flag.StringVar(&s.kinds, "kind", "", "apply only these kinds of change (comma-separated)")
	flag.IntVar(&s.workers, "j", 2, "number of inputs to run in parallel")
	flag.StringVar(&s.files, "files", "", "use the CIB files that match this pattern; remaining arguments are passed to crm_simulate")
	flag.Float64Var(&s.minimum, "min", 99.5, "required percentage of inputs with the same actions and placement")
	flag.Parse()
	s.args = flag.Args()
	if err := run(s); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

// A source returns the inputs of a batch with their numbers, or nil after the last batch. The inputs of one batch
// depend on each other.
type source func(batch int) iter.Seq2[int, *input]

func newSource(s settings, p *pacemaker) (source, error) {
	random := func(batch int) *rand.Rand { return rand.New(rand.NewPCG(s.seed, uint64(batch))) }
	if s.generated {
		return func(batch int) iter.Seq2[int, *input] { return p.life(random(batch), batch) }, nil
	}
	load := func() ([]*input, error) { return recordedInputs(s.match) }
	if s.files != "" {
		load = func() ([]*input, error) { return fileInputs(s.files, s.args) }
	}
	all, err := load()
	return func(batch int) iter.Seq2[int, *input] {
		switch {
		case !s.unchanged && len(all) > 0:
			return func(yield func(int, *input) bool) { yield(batch, mutatedCase(random(batch), all, s)) }
		case batch < len(all):
			return func(yield func(int, *input) bool) { yield(batch, all[batch]) }
		}
		return nil
	}, err
}

func run(s settings) error {
	if err := os.Setenv("TZ", "UTC"); err != nil {
		return err
	}
	p, err := findPacemaker(os.Getenv("GPCS_STACK_ROOT"), s.cache)
	if err != nil {
		return err
	}
	next, err := newSource(s, p)
	if err != nil {
		return err
	}
	t := newTally()
	batches := make(chan iter.Seq2[int, *input])
	var wait sync.WaitGroup
	for range s.workers {
		wait.Go(func() {
			for batch := range batches {
				for number, in := range batch {
					if s.only < 0 || s.only == number {
						t.add(in, p.report(in, number, s))
					}
				}
			}
		})
	}
	switch {
	case s.only >= 0 && s.generated:
		batches <- next(s.only / statesPerLife)
	case s.only >= 0:
		batches <- next(s.only)
	default:
		for i := 0; next(i) != nil && (s.unchanged || t.count() < s.n); i++ {
			batches <- next(i)
		}
	}
	close(batches)
	wait.Wait()
	return t.print(p.version, s.minimum)
}

// report compares the stacks on an input, and prints and saves the differences.
func (p *pacemaker) report(in *input, number int, s settings) *comparison {
	in.native = s.native
	c := p.compare(in)
	if c == nil || len(c.differing) == 0 {
		return c
	}
	what := strings.Join(c.differing, " ")
	if c.risky() {
		what += " RISKY"
	}
	fmt.Printf("%d\t%s\t%s %s\t%s\n", number, in.name, strings.Join(strings.Fields(in.description), " "), strings.Join(in.args, " "), what)
	switch dir := filepath.Join(s.keep, fmt.Sprint(number)); {
	case s.keep == "":
	case s.reduce:
		small := *in
		small.doc = p.reduce(in, c)
		p.compare(&small).save(dir, &small)
	default:
		c.save(dir, in)
	}
	return c
}
