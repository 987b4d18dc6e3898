// Package tier divides slow tests into the tiers of "make test" and "make test-slow". The environment variable
// GPCS_TEST_TIER selects fast, slow or all, which is the default.
package tier

import (
	"cmp"
	"os"
	"testing"
)

const env = "GPCS_TEST_TIER"

// Fast skips the test unless the fast tier is selected. The fast tier covers the core of every area.
func Fast(t testing.TB) { require(t, "fast") }

// Slow skips the test unless the slow tier is selected. Use it for a test that takes long or uses much CPU time.
func Slow(t testing.TB) { require(t, "slow") }

// Full skips the test unless all tiers are selected. Use it for a test that takes too long for the slow tier.
func Full(t testing.TB) { require(t, "all") }

func require(t testing.TB, name string) {
	switch selected := cmp.Or(os.Getenv(env), "all"); selected {
	case "all", name:
	case "fast", "slow":
		t.SkipNow() // without a message, so that test/all does not list each test of the other tier
	default:
		t.Fatalf("%s is %q, want fast, slow or all", env, selected)
	}
}
