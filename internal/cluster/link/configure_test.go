package link

import (
	"context"
	"testing"
)

// Run starts in its own goroutine, so a reload can reach the mesh before it runs or after it has stopped.
func TestConfigure_RemovesAndAddsPeerWhileNotRunning(t *testing.T) {
	for name, prepare := range map[string]func(*Mesh) error{
		"before Run": func(*Mesh) error { return nil },
		"after Run": func(m *Mesh) error {
			ctx, cancel := context.WithCancel(t.Context())
			cancel()
			return m.Run(ctx)
		},
	} {
		t.Run(name, func(t *testing.T) {
			m, remote := twoLinks(t)
			change := m.opt.Change
			both, alone := change.Nodes, change.Nodes[:1]
			change.Nodes = alone
			if err := m.Configure(change); err != nil {
				t.Fatal(err)
			}
			if err := prepare(m); err != nil {
				t.Fatal(err)
			}
			for _, nodes := range [][]Node{both, alone, both} {
				change.Nodes = nodes
				if err := m.Configure(change); err != nil {
					t.Fatal(err)
				}
				if got, want := m.published.Load().peers[remote.ID] != nil, len(nodes) == 2; got != want {
					t.Errorf("with %d configured nodes, peer is known = %v, want %v", len(nodes), got, want)
				}
			}
		})
	}
}
