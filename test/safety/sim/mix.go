package main

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/test/safety/simulator"
)

// namedMixes holds the predefined mixes, whose names -mix accepts in place of a list of weights.
var namedMixes = map[string]string{
	// The default mix spends most of its time on the kinds of history that are fast to simulate.
	"default": "core=173,qdevice=50,pair=20,disks=50,harmless=20,engine=4,workloads=4,stress=2,remote=1",
	// Of 20,000 histories, 2,000 have remote nodes and 7,500 more have engines.
	"release": "core=105,harmless=20,remote=20,fencing=10,pair=10,disks=8,watchdogs=5,qdevice=8,workloads=8,engine=5,stress=1",
	"all":     evenMix(),
}

// evenMix returns the mix in which all kinds have the same weight.
func evenMix() string {
	var items []string
	for _, k := range simulator.Kinds {
		items = append(items, k.Name+"=1")
	}
	return strings.Join(items, ",")
}

// share is the weight of one kind in a mix.
type share struct {
	kind   simulator.Kind
	weight uint64
}

// parseMix parses the name of a mix, or a list such as "core=8,engine=1,remote=1".
func parseMix(text string) ([]share, error) {
	var mix []share
	for item := range strings.SplitSeq(cmp.Or(namedMixes[text], text), ",") {
		name, number, _ := strings.Cut(item, "=")
		i := slices.IndexFunc(simulator.Kinds, func(k simulator.Kind) bool { return k.Name == name })
		if i < 0 {
			return nil, fmt.Errorf("unknown kind %q in -mix. Run with -help for the list", name)
		}
		weight, err := strconv.ParseUint(number, 10, 24)
		if err != nil || weight == 0 {
			return nil, fmt.Errorf("invalid weight %q for %s in -mix: expected a positive number", number, name)
		}
		if slices.ContainsFunc(mix, func(s share) bool { return s.kind.Name == name }) {
			return nil, fmt.Errorf("kind %s occurs twice in -mix", name)
		}
		mix = append(mix, share{simulator.Kinds[i], weight})
	}
	return mix, nil
}

// interleave returns a function that yields the options of one history per call. The kinds are interleaved, so an
// interrupted run still has the proportions of the mix. Each kind gets consecutive seeds starting at base.Seed, because
// the simulator selects parts of the configuration by the seed modulo small numbers.
func interleave(mix []share, base simulator.Options) func() simulator.Options {
	counts := make([]uint64, len(mix))
	return func() simulator.Options {
		next := 0
		for i, s := range mix {
			if (counts[i]+1)*mix[next].weight < (counts[next]+1)*s.weight {
				next = i
			}
		}
		opt := mix[next].kind.Select(base)
		opt.Seed += counts[next]
		counts[next]++
		return opt
	}
}
