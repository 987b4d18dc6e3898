package membership

import (
	"testing"
	"time"
)

// A long token must not multiply the time for which a part of a large cluster has no view.
func TestStartWaits(t *testing.T) {
	const tokenTicks = 20
	for _, tc := range []struct {
		token, hubWait time.Duration
		connectTicks   int
	}{
		{500 * time.Millisecond, 2 * time.Second, 6 * tokenTicks},
		{time.Second, 4 * time.Second, 6 * tokenTicks},
		{3 * time.Second, 4 * time.Second, 2 * tokenTicks},
		{40 * time.Second, 20 * time.Second, tokenTicks * 3 / 4},
	} {
		if wait, ticks := HubWait(tc.token), ConnectWaitTicks(tc.token, tokenTicks); wait != tc.hubWait || ticks != tc.connectTicks {
			t.Errorf("token %v: HubWait() = %v, ConnectWaitTicks() = %d, want %v, %d", tc.token, wait, ticks, tc.hubWait, tc.connectTicks)
		}
	}
}

// If the nodes with the lowest ids (hubs) are down, the others exchange heartbeats for HubWait before they connect.
func TestNodesStillArriving_OutlastsTheWaitForHubs(t *testing.T) {
	const token = 10
	for _, tc := range []struct {
		tick        int
		hears, want bool
	}{
		{2 * token, false, false},
		{5 * token, true, true},
		{6 * token, true, false},
	} {
		c := &Core{nowTick: tc.tick, byID: []*peer{{Peer: Peer{ID: 5}}},
			cfg: Config{Grantors: 3, TokenTicks: token, ConnectWaitTicks: ConnectWaitTicks(time.Second, token), HelloTicks: 5, PauseTicks: 1, Hears: func(uint32) bool { return tc.hears }}}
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
		{"the wait is over", 6 * token, 0, false, false},
	} {
		c := &Core{nowTick: tc.tick,
			cfg: Config{Nodes: make([]uint32, 16), Grantors: 3, LargeCluster: 16, TokenTicks: token, ConnectWaitTicks: ConnectWaitTicks(time.Second, token), HelloTicks: 5, PauseTicks: 1}}
		for range tc.peers {
			c.byID = append(c.byID, &peer{up: true, hello: &Message{WasInView: tc.wasInView}})
		}
		if got := c.nodesStillArriving(); got != tc.want {
			t.Errorf("%s: nodesStillArriving() = %t, want %t", tc.name, got, tc.want)
		}
	}
}
