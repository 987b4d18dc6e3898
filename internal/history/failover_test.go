package history

import (
	"slices"
	"testing"
)

func TestEventGroup_Failover(t *testing.T) {
	p := morning(t) // has the loss of a node that is fenced, and a failed monitor

	v := p.at("09:00:01").members(1000, 1, 2) // without fencing
	p.at("09:00:01.300").decide("", []string{v}, "Move db node3 node2")
	p.at("09:00:01.820").result(2, "db", "start", 0, 500, 0)

	c := p.at("09:10:00").edit("root", "pcs resource move db", "",
		modify(`<constraints><rsc_location id="l" rsc="db" node="node1" score="INFINITY"/></constraints>`))
	p.decide("", []string{c}, "Move db node2 node1") // a planned move is not a failover
	p.result(2, "db", "stop", 0, 100, 0)
	p.at("09:10:01").result(1, "db", "start", 0, 100, 0)

	failure := p.at("09:20:00").result(1, "db", "monitor", 1000, 20, 7) // has not recovered
	p.decide("", []string{failure}, "Stop db node1")
	p.result(1, "db", "stop", 0, 100, 0)

	var got []Failover
	for _, group := range p.history().EventGroups() {
		if f, ok := group.Failover(); ok {
			got = append(got, f)
		}
	}
	ms := func(clock string) int64 { return p.at(clock).now }
	want := []Failover{
		{NodeLost: true, Ended: ms("08:14:05.910"), Detection: 1000, Fencing: 2100, Scheduling: 1100, Start: 700},
		{Ended: ms("08:40:11.980"), Detection: 1020, Scheduling: 100, Stop: 200, Start: 680},
		{NodeLost: true, Ended: ms("09:00:01.820"), Detection: 1000, Fencing: 300, Scheduling: 20, Start: 500},
	}
	if !slices.Equal(got, want) {
		t.Errorf("failovers = %+v, want %+v", got, want)
	}
}
