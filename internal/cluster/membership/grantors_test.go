package membership

import (
	"slices"
	"testing"

	"gpcs/internal/cluster/quorum"
)

func TestChooseGrantors(t *testing.T) {
	for _, tc := range []struct {
		name   string
		change func(*Config, *View)
		want   []uint32
	}{
		{"DC and lowest ids", func(*Config, *View) {}, []uint32{2, 3, 9}},
		{"DC with the lowest id", func(_ *Config, v *View) { v.DC = 2 }, []uint32{2, 3, 5}},
		{"small cluster", func(c *Config, _ *View) { c.PauseTicks = 0 }, nil},
		{"cluster that has shrunk", func(c *Config, _ *View) { c.Nodes, c.LargeCluster = make([]uint32, 15), 16 }, nil},
		{"quorum device", func(c *Config, _ *View) { c.Quorum.DeviceVotes = 1 }, nil},
		{"older release", func(_ *Config, v *View) { v.Level = GrantorLevel - 1 }, nil},
		{"no quorum", func(_ *Config, v *View) { v.Quorum.Quorate = false }, nil},
		{"only one other member", func(_ *Config, v *View) { v.Members = v.Members[1:] }, nil},
	} {
		c := &Core{cfg: Config{Grantors: 3, PauseTicks: 1}}
		v := &View{DC: 9, Level: GrantorLevel, Quorum: quorum.Outcome{Quorate: true}, Members: []Peer{{2, 1}, {3, 1}, {5, 1}, {7, 1}, {9, 1}}}
		tc.change(&c.cfg, v)
		if got := c.chooseGrantors(v); !slices.Equal(got, tc.want) {
			t.Errorf("%s: grantors = %v, want %v", tc.name, got, tc.want)
		}
	}
}

// If the nodes with the lowest ids (hubs) are down, the others exchange heartbeats for HubWaitTokens before they connect.
func TestNodesStillArriving_OutlastsTheWaitForHubs(t *testing.T) {
	const token = 10
	for _, tc := range []struct {
		tick        int
		hears, want bool
	}{
		{2 * token, false, false},
		{(HubWaitTokens + 1) * token, true, true},
		{connectWaitTokens * token, true, false},
	} {
		c := &Core{nowTick: tc.tick, byID: []*peer{{Peer: Peer{ID: 5}}},
			cfg: Config{Grantors: 3, TokenTicks: token, HelloTicks: 5, PauseTicks: 1, Hears: func(uint32) bool { return tc.hears }}}
		if got := c.nodesStillArriving(); got != tc.want {
			t.Errorf("nodesStillArriving() at tick %d, hearing a peer: %t = %t, want %t", tc.tick, tc.hears, got, tc.want)
		}
	}
}

// A node that starts slightly before the others must not form a view of its own.
func TestNodesStillArriving_WaitsForMostNodes(t *testing.T) {
	const token = 10
	for _, tc := range []struct {
		name      string
		tick      int
		peers     int
		wasInView bool
		want      bool
	}{
		{"alone", 2 * token, 0, false, true},
		{"half of the nodes", 2 * token, 7, false, true},
		{"most nodes", 2 * token, 8, false, false},
		{"a peer has been in a view", 2 * token, 1, true, false},
		{"the wait is over", connectWaitTokens * token, 0, false, false},
	} {
		c := &Core{nowTick: tc.tick,
			cfg: Config{Nodes: make([]uint32, 16), Grantors: 3, LargeCluster: 16, TokenTicks: token, HelloTicks: 5, PauseTicks: 1}}
		for range tc.peers {
			c.byID = append(c.byID, &peer{up: true, hello: &Message{WasInView: tc.wasInView}})
		}
		if got := c.nodesStillArriving(); got != tc.want {
			t.Errorf("%s: nodesStillArriving() = %t, want %t", tc.name, got, tc.want)
		}
	}
}
