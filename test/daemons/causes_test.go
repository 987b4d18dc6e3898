package daemons

import (
	"fmt"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cause"
	"gpcs/internal/fence"
)

// causeJudge compares the recorded cause of each fencing with the faults that were injected in its round.
type causeJudge struct {
	since       time.Time
	disturbed   map[string]bool // the nodes that were cut, restarted or switched off by a fault
	failsToStop map[string]bool // the nodes on which the stop of solo was made to fail

	known, unknown int
	wrong          []string
}

func (j *causeJudge) beginRound() {
	j.since, j.disturbed, j.failsToStop = time.Now(), map[string]bool{}, map[string]bool{}
}

// isPlausible reports whether the injected faults explain a cause.
func (j *causeJudge) isPlausible(target string, c *cause.Cause) bool {
	switch c.Kind {
	case cause.OperationFailed:
		return c.Node == target && c.Resource == "solo" && c.Operation == "stop" && j.failsToStop[target]
	case cause.NodeLost, cause.NodeUnseen:
		return c.Node == target && j.disturbed[target]
	case cause.ConnectionLost: // a fault of a member can break its connection
		return c.Node == target && len(j.disturbed) > 0
	}
	return false
}

// judgeCauses judges the fencings of the round that has ended.
func (c *cluster) judgeCauses() {
	text, _ := c.pcs(c.liveMember(0), "cluster cib")
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		c.violate("no CIB: %s", text)
		return
	}
	for _, r := range fence.Records(doc) {
		switch j := &c.causes; {
		case !r.IsCompletedFencing() || r.CompletedMS < j.since.UnixMilli():
		case r.Cause == nil:
			j.unknown++
		case j.isPlausible(r.Target, r.Cause):
			j.known++
		default:
			j.wrong = append(j.wrong, fmt.Sprintf("wrong cause: %s was fenced at %.3f because %s", r.Target, time.UnixMilli(r.CompletedMS).Sub(c.began).Seconds(), r.Cause))
		}
	}
}
