package history

import (
	"slices"
	"testing"

	"gpcs/internal/history/downtime"
)

// The estimate for a planned move is based on earlier moves. It ignores failures, and outages during which a user had
// disabled the resource.
func TestEstimateDowntime(t *testing.T) {
	p := morning(t)
	all := []string{"virtual_ip", "web_server", "db", "other"}
	check := func(kind downtime.Kind, want ...string) {
		t.Helper()
		h := p.history()
		if got := h.EstimateDowntime(all, kind, func(string) bool { return true }); !slices.Equal(got, want) {
			t.Errorf("EstimateDowntime(kind %d) = %q, want %q", kind, got, want)
		}
	}
	check(downtime.FencedNodeLoss, "virtual_ip would be down for 4.3 s, based on the last failover with fencing.",
		"web_server would be down for 4.9 s, based on the last failover with fencing.")
	check(downtime.UnfencedNodeLoss)
	check(downtime.PlannedMove)

	move := func(at, took string) {
		c := p.at(at).edit("root", "pcs resource move virtual_ip", "",
			modify(`<constraints><rsc_location id="l`+at+`" rsc="virtual_ip" node="node3" score="INFINITY"/></constraints>`))
		p.decide("", []string{c}, "Move virtual_ip node2 node3")
		p.result(2, "virtual_ip", "stop", 0, 100, 0)
		p.at(took).result(3, "virtual_ip", "start", 0, 100, 0)
	}
	move("09:00:00", "09:00:00.400")
	check(downtime.PlannedMove, "virtual_ip would be down for 0.5 s, based on the last planned move or restart.")

	c := p.at("09:10:00").edit("root", "pcs resource disable virtual_ip", "",
		modify(`<constraints><rsc_location id="off" rsc="virtual_ip" node="node3" score="-INFINITY"/></constraints>`))
	p.decide("", []string{c}, "Stop virtual_ip node3")
	p.result(3, "virtual_ip", "stop", 0, 100, 0)
	c = p.at("11:00:00").edit("root", "pcs resource enable virtual_ip", "",
		modify(`<constraints><rsc_location id="on" rsc="virtual_ip" node="node2" score="INFINITY"/></constraints>`))
	p.decide("", []string{c}, "Start virtual_ip node2")
	p.at("11:00:01").result(2, "virtual_ip", "start", 0, 100, 0)
	check(downtime.PlannedMove, "virtual_ip would be down for 0.5 s, based on the last planned move or restart.")

	move("12:00:00", "12:00:02")
	check(downtime.PlannedMove, "virtual_ip would be down for 0.5 s to 2.1 s, based on the last 2 planned moves or restarts.")

	// A move whose first start fails says nothing about the next move.
	c = p.at("13:00:00").edit("root", "pcs resource ban virtual_ip", "",
		modify(`<constraints><rsc_location id="ban" rsc="virtual_ip" node="node3" score="-INFINITY"/></constraints>`))
	p.decide("", []string{c}, "Move virtual_ip node3 node2")
	p.result(3, "virtual_ip", "stop", 0, 100, 0)
	p.decide("", []string{p.at("13:00:20").result(2, "virtual_ip", "start", 0, 20000, 1)}, "Recover virtual_ip node2 node3")
	p.at("13:00:21").result(3, "virtual_ip", "start", 0, 100, 0)
	check(downtime.PlannedMove, "virtual_ip would be down for 0.5 s to 2.1 s, based on the last 2 planned moves or restarts.")
}
