// Package tier divides slow tests into the tiers of "make test" and "make test TIER=slow". Importing it defines the
// -tier flag. The flag defaults to the environment variable GPCS_TEST_TIER, which also works for a run that includes
// packages without tiers.
package tier

import (
	"cmp"
	"flag"
	"os"
	"testing"
)

var selected = flag.String("tier", cmp.Or(os.Getenv("GPCS_TEST_TIER"), "all"), "tests to run: fast, slow or all")

// Fast skips the test unless the fast tier is selected. Add to that tier sparingly, because new users wait for it.
func Fast(t testing.TB) { require(t, "fast") }

// Slow skips the test unless the slow tier is selected. Use it for a test that takes long or uses much CPU time.
func Slow(t testing.TB) { require(t, "slow") }

// Full skips the test unless all tiers are selected. Use it for a test that takes too long for the slow tier.
func Full(t testing.TB) { require(t, "all") }

func require(t testing.TB, name string) {
	switch *selected {
	case "all", name:
	case "fast", "slow":
		t.SkipNow() // without a message, so that test/internal/all does not list each test of the other tier
	default:
		t.Fatalf("unknown tier %q: set -tier or GPCS_TEST_TIER to fast, slow or all", *selected)
	}
}
