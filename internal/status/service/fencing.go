package service

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// withoutOutdatedPasses returns a copy of tests in which a failure replaces the earlier successes of a device that works on no node. Members
// test a device only after a successful monitor, so a success would otherwise stand until the device has failed to start on each of them.
func withoutOutdatedPasses(doc *cib.Document, tests []fence.DeviceTests) []fence.DeviceTests {
	tests = slices.Clone(tests)
	for at, d := range tests {
		var last fence.Test
		for _, n := range d.Nodes {
			if n.Online && n.Tested && n.TriedMS > last.TriedMS {
				last = n.Test
			}
		}
		if last.Error == "" || fence.Working(doc, d.Device) != nil {
			continue
		}
		tests[at].Nodes = slices.Clone(d.Nodes)
		for i, n := range d.Nodes {
			if n.Works() || !n.Tested {
				tests[at].Nodes[i].Test, tests[at].Nodes[i].Tested = last, true
			}
		}
	}
	return tests
}

// moves reports whether a part would leave a healthy node after the loss, for example to balance the load. Its stop does not wait for the
// fencing, but its start may.
func (l *loss) moves(p part) bool {
	after := l.outcome()
	if after == nil {
		return false
	}
	stays := func(node string) bool { return slices.Contains(p.servingNodes(), node) }
	return !slices.ContainsFunc(after.parts[after.positions[p.id]].servingNodes(), stays)
}
