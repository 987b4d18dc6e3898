package simulator

import (
	"strings"
	"testing"
)

// docs/known-issues.md lists this fault. The history changes with the protocol, so check the trace before you remove it.
func TestKnownIssue_NodeThatIsOffIsFencedAgain(t *testing.T) {
	const want = "n1 fences n2 again, although n1 has verified that it is off"
	opt := Options{Seed: 47004692, Fencing: true}
	if _, err := Run(opt); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("violation = %v, want %q\nreplay: %s", err, want, opt.Replay())
	}
}
