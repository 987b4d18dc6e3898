package attrd

import (
	"fmt"
	"log/slog"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster"
)

// singleNode is a cluster that consists of node 1. Only State is implemented.
type singleNode struct{ Cluster }

func (singleNode) CachedState() cluster.State {
	return cluster.State{Members: []cluster.Member{{ID: 1}}}
}

func newService(t *testing.T, root paths.Root) *Service {
	return New(t.Context(), Options{Root: root, Log: slog.New(slog.DiscardHandler), NodeID: 1, Cluster: singleNode{}})
}

// An agent on another node sets an attribute of this node repeatedly. The last value must win.
func TestHandlePrivate_AppliesChangesInOrder(t *testing.T) {
	s := newService(t, paths.Root(t.TempDir()))
	for n := range 100 {
		s.HandlePrivate(2, fmt.Appendf(nil, `{"name":"lsn","value":"%d"}`, n))
	}
	if got := s.Private()["1"]["lsn"]; got != "99" {
		t.Errorf("lsn after setting 0 to 99 = %q, want 99", got)
	}
}

func TestPrivate_SurvivesRestartUntilRemoved(t *testing.T) {
	root := paths.Root(t.TempDir())
	newService(t, root).HandlePrivate(2, []byte(`{"name":"lsn","value":"7"}`))
	if got := newService(t, root).Private()["1"]["lsn"]; got != "7" {
		t.Errorf("lsn after a restart = %q, want 7", got)
	}
	if err := RemoveSaved(root); err != nil {
		t.Fatal(err)
	}
	if got := newService(t, root).Private(); len(got) != 0 {
		t.Errorf("Private() after RemoveSaved = %v, want none", got)
	}
}
