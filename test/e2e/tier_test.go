package e2e

import (
	"flag"
	"math/rand/v2"
	"testing"

	"gpcs/test/testutil/tier"
)

var seed = flag.Uint64("seed", 1, "seed for the choice of random faults")

// fastTier marks a test that "make test" runs, in parallel with others. The fast tier has the tutorial and one test of each
// way to fail over. Its tests need only the packages that scripts/setup installs by default.
func fastTier(t *testing.T) {
	tier.Fast(t)
	t.Parallel()
}

// slowTier marks a test of the slow tier, which runs in parallel with others. Use it for a test that takes long, uses
// much CPU time, or needs optional programs. A test that must run alone calls tier.Slow instead.
func slowTier(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
}

// fullTier marks a test that .ci/run has no time for, and that runs in parallel with others.
func fullTier(t *testing.T) {
	tier.Full(t)
	t.Parallel()
}

// newRandom returns a generator that is seeded by the -seed flag.
func newRandom(t *testing.T) *rand.Rand {
	t.Logf("-seed %d", *seed)
	return rand.New(rand.NewPCG(*seed, 0))
}
