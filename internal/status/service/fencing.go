package service

import (
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/fence"
	"gpcs/internal/status/decisions"
)

// fencingObstacle returns a clause that says why the fencing of an unclean node is expected to fail, or "".
func (j *judge) fencingObstacle(target *model.Node) string {
	obstacle, isKnown := j.fencingObstacles[target.Name]
	if isKnown || target.Kind != model.Member && target.Kind != model.RemoteNode {
		return obstacle
	}
	var members []string
	for _, n := range j.c.Nodes {
		if n.Kind == model.Member && n.Online {
			members = append(members, n.Name)
		}
	}
	readiness := fence.ReadinessOf(j.CIB, members, []string{target.Name}, withoutOutdatedPasses(j.CIB, j.FenceTests), j.Now.Unix())
	j.fencingObstacles[target.Name] = decisions.FencingObstacle(readiness[0])
	return j.fencingObstacles[target.Name]
}

// awaitingFencing returns the verdict on a service that cannot be recovered before the unclean node n has been fenced.
func (j *judge) awaitingFencing(n *model.Node) verdict {
	obstacle := j.fencingObstacle(n)
	v := newVerdict(api.ServiceDown, true, "its recovery waits for the fencing of %s", n.Name)
	if obstacle == "" {
		return v.withRemedy("wait for the automatic recovery; if it takes more than a minute, run 'pcs why " + n.Name + "'")
	}
	v.reason += ", but " + obstacle
	return v.withRemedy("repair the fencing, or power " + n.Name + " off by hand and only then run 'pcs stonith confirm " + n.Name + "'")
}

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

// mayRebalance reports whether only the balance of the load keeps a service on its node, which survives the loss. The simulation cannot
// predict where such a service goes, because that depends on the moment at which the broken fence device stops.
func (a *riskAnalysis) mayRebalance(parts []part, l *loss) bool {
	scores := map[string]int{}
	for _, p := range parts {
		r := p.instances[0]
		if len(p.instances) > 1 || needsPromotion(r) || r.Stickiness > 0 {
			return false
		}
		table := a.c.AllowedNodes(r)
		for _, name := range l.survivors {
			n := a.c.Node(name)
			if cell := table[n.Index]; !cell.In || cell.Score < 0 || n.Standby || n.Maintenance {
				scores[name] = -model.Infinity
			} else if scores[name] >= 0 {
				scores[name] += cell.Score
			}
		}
	}
	current := parts[0].servingNodes()[0]
	return slices.ContainsFunc(l.survivors, func(name string) bool { return name != current && scores[name] >= max(scores[current], 0) })
}
