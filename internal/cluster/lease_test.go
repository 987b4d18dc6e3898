package cluster

import (
	"slices"
	"testing"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/node"
)

type termsRecorder struct {
	node.Heartbeats
	calls *[]string
}

func (r termsRecorder) SetLeaseTerms(membership.LeaseTerms) { *r.calls = append(*r.calls, "terms") }

// The core sets the terms after each step, and may withdraw a revocation before the heartbeat thread has seen it.
func TestExclusionWatcher_ReportsEachExclusionFirst(t *testing.T) {
	var calls []string
	w := exclusionWatcher{Heartbeats: termsRecorder{calls: &calls}, onExcluded: func() { calls = append(calls, "release") }}
	for _, isRevoked := range []bool{false, true, true, false, true} {
		w.SetLeaseTerms(membership.LeaseTerms{Revoked: isRevoked})
	}
	if want := []string{"terms", "release", "terms", "terms", "terms", "release", "terms"}; !slices.Equal(calls, want) {
		t.Errorf("calls = %v, want %v", calls, want)
	}
}
