// Schedcompare compares gpcs's crm_simulate with an installed Pacemaker crm_simulate on random inputs. An input is either a
// recorded case with a few changes, or a generated cluster that has gone through a few rounds of events. The command
// reports how many inputs agree, by comparison level and by kind of change. It can also reduce a differing input to a
// minimal example.
//
//	go run ./test/schedcompare -n 500 -seed 7
//	go run ./test/schedcompare -n 500 -generate
//	go run ./test/schedcompare -seed 7 -only 123 -reduce -keep /tmp/schedcompare
//
// Differences are not reported for a recorded case that differs even without changes. Use -base to list those cases.
package main

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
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
	from        *input // the unmodified case, or nil
}

type settings struct {
	n, only   int
	seed      uint64
	generated bool
	base      bool
	reduce    bool
	keep      string
	changes   int
	match     string
	kinds     string
	workers   int
	file      string
	args      []string
}

func main() {
	var s settings
	flag.IntVar(&s.n, "n", 200, "number of inputs")
	flag.IntVar(&s.only, "only", -1, "run only the input with this number")
	flag.Uint64Var(&s.seed, "seed", 1, "random seed")
	flag.BoolVar(&s.generated, "generate", false, "generate clusters instead of modifying recorded cases")
	flag.BoolVar(&s.base, "base", false, "compare the recorded cases without changes")
	flag.BoolVar(&s.reduce, "reduce", false, "minimize the inputs on which the two schedulers differ")
	flag.StringVar(&s.keep, "keep", "", "save the inputs on which the schedulers differ, and the differences, in this directory")
	flag.IntVar(&s.changes, "changes", 2, "maximum number of changes per input")
	flag.StringVar(&s.match, "case", "", "use only recorded cases whose name contains this string")
	flag.StringVar(&s.kinds, "kind", "", "apply only these kinds of change (comma-separated)")
	flag.IntVar(&s.workers, "j", 2, "number of inputs to run in parallel")
	flag.StringVar(&s.file, "file", "", "compare only this CIB file; remaining arguments are passed to crm_simulate")
	flag.Parse()
	s.args = flag.Args()
	if err := run(s); err != nil {
		fmt.Fprintln(os.Stderr, "Error:", err)
		os.Exit(1)
	}
}

func run(s settings) error {
	if err := os.Setenv("TZ", "UTC"); err != nil {
		return err
	}
	b, err := newComparer()
	if err != nil {
		return err
	}
	defer b.close()
	var source func(i int) *input
	count := s.n
	switch {
	case s.file != "":
		in, err := fileInput(s)
		if err != nil {
			return err
		}
		source, count = func(int) *input { return in }, 1
	case s.base:
		all, err := recordedInputs(s.match)
		if err != nil {
			return err
		}
		source, count = func(i int) *input { return all[i] }, len(all)
	case s.generated:
		source = func(i int) *input { return b.generate(rand.New(rand.NewPCG(s.seed, uint64(i))), i) }
	default:
		all, err := recordedInputs(s.match)
		if err != nil {
			return err
		}
		source = func(i int) *input { return mutatedCase(rand.New(rand.NewPCG(s.seed, uint64(i))), all, s, i) }
	}
	t := newTally()
	jobs := make(chan int)
	var wait sync.WaitGroup
	for range s.workers {
		wait.Go(func() {
			for i := range jobs {
				if in := source(i); in != nil {
					b.compare(in, i, s, t)
				}
			}
		})
	}
	for i := range count {
		if s.only < 0 || s.only == i {
			jobs <- i
		}
	}
	close(jobs)
	wait.Wait()
	t.print()
	return nil
}

// compare runs both schedulers on an input and records the result.
func (b *comparer) compare(in *input, number int, s settings, t *tally) {
	text := cib.Print(in.doc)
	real := b.real(text, in.args)
	if !real.ok {
		t.add(in, nil, true)
		return
	}
	ours := b.ours(text, in.args)
	diff := differences(real, ours)
	if len(diff) > 0 && in.from != nil && b.baselineDiffers(in.from) {
		return
	}
	t.add(in, diff, false)
	if len(diff) == 0 {
		return
	}
	fmt.Printf("%d\t%s\t%s\t%s\t%s\n", number, in.name, in.description, strings.Join(in.args, " "), strings.Join(diff, " "))
	if s.keep == "" {
		return
	}
	if s.reduce {
		in.doc = b.reduce(in, real, ours)
		text = cib.Print(in.doc)
		real, ours = b.real(text, in.args), b.ours(text, in.args)
	}
	saveDifference(filepath.Join(s.keep, fmt.Sprint(number)), in, text, real, ours)
}

type tally struct {
	sync.Mutex
	inputs, refused int
	same            map[string]int
	kinds           map[string]*[2]int
}

func newTally() *tally { return &tally{same: map[string]int{}, kinds: map[string]*[2]int{}} }

func (t *tally) add(in *input, diff []string, refused bool) {
	t.Lock()
	defer t.Unlock()
	if refused {
		t.refused++
		return
	}
	t.inputs++
	for _, l := range levels {
		if !slices.Contains(diff, l) {
			t.same[l]++
		}
	}
	for _, k := range strings.Fields(in.kind) {
		if t.kinds[k] == nil {
			t.kinds[k] = &[2]int{}
		}
		t.kinds[k][0]++
		if !decisionsDiffer(diff) {
			t.kinds[k][1]++
		}
	}
}

func (t *tally) print() {
	fmt.Printf("\n%d inputs, %d more rejected by the installed crm_simulate\n", t.inputs, t.refused)
	for _, l := range levels {
		fmt.Printf("  %-10s %5d\n", l, t.same[l])
	}
	fmt.Println("identical decisions and placement, by kind of change:")
	for _, k := range slices.Sorted(maps.Keys(t.kinds)) {
		fmt.Printf("  %-14s %5d of %5d\n", k, t.kinds[k][1], t.kinds[k][0])
	}
}
