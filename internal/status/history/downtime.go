package history

import (
	"fmt"
	"strings"
	"time"
)

// estimateSamples is the maximum number of recent outages on which an estimate is based.
const estimateSamples = 10

// EstimateDowntime returns a sentence for each resource with its expected downtime, based on its recent outages. If
// lost is true, it considers outages caused by the loss of a node. Otherwise, it considers planned moves and restarts.
// Resources without such an outage are omitted.
func (h *History) EstimateDowntime(resources []string, lost bool) []string {
	return h.EstimateDowntimeAmong(resources, lost, func(string) bool { return true })
}

// EstimateDowntimeAmong is like EstimateDowntime, but considers only the outages that began with a record whose ID
// satisfies include.
func (h *History) EstimateDowntimeAmong(resources []string, lost bool, include func(id string) bool) []string {
	parent, position := h.parents(), map[string]int{}
	for i := range h.Records {
		position[h.Records[i].ID] = i
	}
	root := func(id string) int {
		i, known := position[id]
		for known && parent[i] >= 0 {
			i = parent[i]
		}
		return i
	}
	outages := map[string][]Outage{}
	for _, o := range h.Outages("") {
		cause, known := position[o.Cause]
		// Skip an outage whose start and end have different root causes. Also skip a failure that a monitor detected,
		// because its start time is unknown.
		if !known || !include(o.Cause) || o.To == 0 || o.AtMost || root(o.Cause) != root(o.End) ||
			lost != (h.Records[cause].Kind == View || h.Records[cause].Kind == Fencing) {
			continue
		}
		id, _, _ := strings.Cut(o.Resource, ":")
		outages[id] = append(outages[id], o)
	}
	var out []string
	for _, id := range resources {
		list := outages[id]
		if len(list) == 0 {
			continue
		}
		list = list[max(0, len(list)-estimateSamples):]
		times := "the last outage"
		if len(list) > 1 {
			times = fmt.Sprintf("the last %d outages", len(list))
		}
		out = append(out, fmt.Sprintf("%s would be%s, based on %s.", id, strings.TrimPrefix(downtimeText(list, time.Time{}), ","), times))
	}
	return out
}
