package runner

import (
	"testing"
	"time"

	"gpcs/internal/api"
)

func TestLease_ExcludesOtherRuns(t *testing.T) {
	var lease Lease
	now := time.Unix(1_790_000_000, 0)
	hold := func(run string, want bool) func(bool) {
		t.Helper()
		done, err := lease.Hold(run, func() time.Time { return now })
		if (err == nil) != want {
			t.Fatalf("Hold(%s) = %v, want success = %v", run, err, want)
		}
		return done
	}
	install := hold("a", true)
	hold("a", true)(true) // the command is interrupted, but its installation continues
	now = now.Add(time.Hour)
	hold("b", false)
	install(false)
	hold("b", false)
	now = now.Add(api.FileLease)
	hold("b", true)(true)
	hold("c", true)
}
