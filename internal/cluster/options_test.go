package cluster

import (
	"testing"
	"time"

	"gpcs/internal/cluster/quorum"
)

// Equal configurations have the same id, and different configurations have different ids.
func TestConfigID(t *testing.T) {
	yes := true
	base := func() Config {
		return Config{Name: "c", Token: time.Second, Nodes: []Node{{ID: 1, Name: "a", Addresses: []string{"10.0.0.1"}, Votes: 1}}}
	}
	seen := map[uint64]int{}
	for i, change := range []func(*Config){
		func(*Config) {},
		func(c *Config) { c.Token = 2 * time.Second },
		func(c *Config) { c.Nodes = append(c.Nodes, Node{ID: 2, Name: "b"}) },
		func(c *Config) { c.Nodes[0].Votes = 2 },
		func(c *Config) { c.Nodes[0].Addresses[0] = "10.0.0.2" },
		func(c *Config) { c.TwoNode = true },
		func(c *Config) { c.WaitForAll = &yes },
		func(c *Config) { c.TieBreaker = &quorum.TieBreaker{} },
		func(c *Config) { c.TieBreaker = &quorum.TieBreaker{Nodes: []uint32{1}} },
	} {
		c, again := base(), base()
		change(&c)
		change(&again)
		if c.id() != again.id() || c.id() == 0 {
			t.Errorf("change %d: id() = %d and then %d, want the same nonzero value", i, c.id(), again.id())
		}
		if before, known := seen[c.id()]; known {
			t.Errorf("changes %d and %d have the same id", before, i)
		}
		seen[c.id()] = i
	}
}

// Release 0.2 hashes the names that it has guessed, so it must not get a hash to compare.
func TestConfigID_WithoutNames(t *testing.T) {
	c := Config{Nodes: []Node{{ID: 1, Name: "a"}, {ID: 2}}}
	if got := c.id(); got != 0 {
		t.Errorf("id() = %d, want 0", got)
	}
	other := c
	if other.Unfenced.Consensus = time.Second; c.fileID() == other.fileID() {
		t.Errorf("fileID() = %d with both consensus timeouts, want different values", c.fileID())
	}
}
