package controller

import (
	"fmt"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
)

// raceDelay returns how long the node with the ID self waits before it fences its lost peer in a two-node cluster.
func raceDelay(t *testing.T, self uint32, linksDown bool, config []cib.Op) time.Duration {
	t.Helper()
	b := newTestBed(t)
	peer := 3 - self
	both, alone := view(1, node(1), node(2)), view(2, node(1), node(2))
	both.Self, alone.Self, alone.LinksDown, alone.Nodes[peer-1] = self, self, linksDown, lost(peer)
	b.do(b.c.View(b.now, both))
	for _, op := range config {
		b.change(op)
	}
	g := fenceThenStart()
	a := g.Synapses[0].Actions[0]
	a.Attrs, a.Node, a.NodeID = nil, fmt.Sprintf("n%d", peer), fmt.Sprint(peer)
	b.graphs = []*graph.Graph{g}
	fences := b.fences(b.c.View(b.now, alone))
	if len(fences) != 1 {
		t.Fatalf("fencing on node %d = %+v, want one operation", self, fences)
	}
	return time.Duration(fences[0].Request.DelayMS) * time.Millisecond
}

func TestFencing_ConfiguredDelayPreventsYielding(t *testing.T) {
	device := func(rule, name string) cib.Op {
		return cib.Op{Kind: cib.Modify, XML: `<resources><primitive id="d" class="stonith" type="fence_x"><instance_attributes id="i">` +
			rule + `<nvpair id="p" name="` + name + `" value="6"/></instance_attributes></primitive></resources>`}
	}
	const onPeer = `<rule id="r" score="1"><expression id="e" attribute="#uname" operation="eq" value="n2"/></rule>`
	for name, op := range map[string]cib.Op{
		"pcmk_delay_base": device("", "pcmk_delay_base"), "pcmk_delay_max": device("", "pcmk_delay_max"),
		"delay": device("", "delay"), "delay only on the peer": device(onPeer, "delay"),
		"priority-fencing-delay": setOptions(`<nvpair id="p" name="priority-fencing-delay" value="4s"/>`),
	} {
		if got := raceDelay(t, 1, true, []cib.Op{op}); got != 0 {
			t.Errorf("with %s: added delay = %v, want 0", name, got)
		}
	}
}
