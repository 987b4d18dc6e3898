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
		func(c *Config) { c.Unfenced.Consensus = time.Second },
		func(c *Config) { c.TwoNode = true },
		func(c *Config) { c.WaitForAll = &yes },
		func(c *Config) { c.TieBreaker = &quorum.TieBreaker{} },
		func(c *Config) { c.TieBreaker = &quorum.TieBreaker{Nodes: []uint32{1}} },
	} {
		c, again := base(), base()
		change(&c)
		change(&again)
		if c.fileID() != again.fileID() || c.fileID() == 0 {
			t.Errorf("change %d: fileID() = %d and then %d, want the same nonzero value", i, c.fileID(), again.fileID())
		}
		if before, known := seen[c.fileID()]; known {
			t.Errorf("changes %d and %d have the same id", before, i)
		}
		seen[c.fileID()] = i
	}
}

// The nodes of a rolling upgrade compare their hashes, so the hash must be that of the previous release.
func TestConfigID_Released(t *testing.T) {
	c := Config{Name: "c", Nodes: []Node{{ID: 1, Name: "a", Addresses: []string{"10.0.0.1"}, Votes: 1}}}.withDefaults()
	if got, want := c.fileID(), uint64(16335743608458427174); got != want {
		t.Errorf("fileID() = %d, want %d", got, want)
	}
}
