package loadconf

import (
	"strings"
	"testing"

	"gpcs/internal/cluster"
)

func TestCheckReload(t *testing.T) {
	config := func() cluster.Config {
		return cluster.Config{Name: "c", Ports: []int{5405, 5406}, Nodes: []cluster.Node{
			{ID: 1, Name: "a", Addresses: []string{"a0", "a1"}}, {ID: 2, Name: "b", Addresses: []string{"b0", "b1"}},
			{ID: 3, Name: "offline", Addresses: []string{"c0", "c1"}}}}
	}
	for name, tc := range map[string]struct {
		change  func(*cluster.Config)
		refused bool
	}{
		"cluster name":            {func(c *cluster.Config) { c.Name = "d" }, true},
		"port":                    {func(c *cluster.Config) { c.Ports[1]++ }, true},
		"address of a member":     {func(c *cluster.Config) { c.Nodes[1].Addresses[1] = "x" }, true},
		"address of another node": {func(c *cluster.Config) { c.Nodes[2].Addresses[1] = "x" }, false},
		"same address":            {func(c *cluster.Config) { c.Nodes[1].Addresses[1] = "B1" }, false},
		"swapped IDs":             {func(c *cluster.Config) { c.Nodes[0].ID, c.Nodes[1].ID = 2, 1 }, false},
		"removed node":            {func(c *cluster.Config) { c.Nodes = c.Nodes[1:] }, false},
		"removed link":            {func(c *cluster.Config) { c.Nodes[0].Addresses[0], c.Nodes[1].Addresses[0] = "", "" }, false},
	} {
		next := config()
		tc.change(&next)
		if err := CheckReload(config(), next, []uint32{1, 2}, strings.EqualFold); (err != nil) != tc.refused {
			t.Errorf("%s: CheckReload() = %v, want refused = %v", name, err, tc.refused)
		}
		if err := CheckReload(config(), next, []uint32{1}, strings.EqualFold); err != nil {
			t.Errorf("%s: CheckReload() on a node that is alone = %v, want nil", name, err)
		}
	}
}
