package history

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/fence"
	"gpcs/internal/history/downtime"
)

// estimateSamples is the maximum number of recent outages on which an estimate is based.
const estimateSamples = 10

// outageNames holds the singular and plural name of each kind.
var outageNames = map[downtime.Kind][2]string{
	downtime.PlannedMove:      {"planned move or restart", "planned moves or restarts"},
	downtime.FencedNodeLoss:   {"failover with fencing", "failovers with fencing"},
	downtime.ReleasedNodeLoss: {"failover at the end of a lease", "failovers at the end of a lease"},
	downtime.UnfencedNodeLoss: {"failover without fencing", "failovers without fencing"},
}

// EstimateDowntime returns a sentence for each resource with its expected downtime, based on its recent outages of one
// kind. It considers only the outages that began with a record whose ID satisfies include. Resources without such an
// outage are omitted.
func (h *History) EstimateDowntime(resources []string, kind downtime.Kind, include func(id string) bool) []string {
	outages := map[string][]Outage{}
	for _, s := range h.EventGroups() {
		if len(s.outages) == 0 {
			continue
		}
		facts := s.outageFacts()
		for _, o := range s.outages {
			if include(o.Cause) && facts.classify(o) == kind {
				outages[baseID(o.Resource)] = append(outages[baseID(o.Resource)], o)
			}
		}
	}
	var out []string
	for _, id := range resources {
		list := outages[id]
		if len(list) == 0 {
			continue
		}
		list = list[max(0, len(list)-estimateSamples):]
		basis := outageNames[kind][0]
		if len(list) > 1 {
			basis = fmt.Sprintf("%d %s", len(list), outageNames[kind][1])
		}
		out = append(out, fmt.Sprintf("%s would be%s, based on the last %s.", id, strings.TrimPrefix(downtimeText(list, time.Time{}), ","), basis))
	}
	return out
}

// outageFacts holds the events of a group that determine the kinds of its outages.
type outageFacts struct {
	records map[string]*Record
	fenced  []string // the nodes that a device fenced
	// releases holds the records of the resources that a lost node gave up.
	releases []*Record
	// lostNode is true if a node was lost or fenced.
	lostNode bool
	// irregular is true if an action or a fencing attempt failed, a user confirmed a fencing, or a resource ran twice.
	irregular bool
}

func (s *EventGroup) outageFacts() outageFacts {
	f := outageFacts{records: map[string]*Record{}, irregular: len(s.overlaps) > 0}
	s.each(func(r *Record) {
		f.records[r.ID] = r
		switch {
		case r.Kind == Action && r.Released:
			f.releases = append(f.releases, r)
		case r.Kind == Action:
			f.irregular = f.irregular || !r.OK && !r.foundActive()
		case r.Kind == View:
			lost, _ := s.departures(r)
			f.lostNode = f.lostNode || len(lost) > 0
		case r.Kind != Fencing || r.Act == fence.Leave || r.Act == fence.On:
		case r.State == fence.Success && r.Device != "":
			f.fenced, f.lostNode = append(f.fenced, r.Target), true
		default:
			f.irregular = true
		}
	})
	return f
}

// classify returns the kind of an outage, or 0 unless the outage both began and ended in the group.
func (f outageFacts) classify(o Outage) downtime.Kind {
	cause := f.records[o.Cause]
	switch {
	case cause == nil || f.records[o.End] == nil || o.AtMost || f.irregular:
		return 0
	case cause.Kind == Action && !f.lostNode:
		return downtime.PlannedMove
	case cause.Kind == Action || !f.lostNode:
		return 0
	case slices.ContainsFunc(f.releases, func(r *Record) bool { return r.isReleaseOf(&o) }):
		return downtime.ReleasedNodeLoss
	case slices.Contains(f.fenced, o.Node):
		return downtime.FencedNodeLoss
	}
	return downtime.UnfencedNodeLoss
}
