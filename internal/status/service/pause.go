package service

import (
	"time"

	"gpcs/internal/cib"
)

const (
	// maxCheapSize is the product of primitives and nodes up to which a cluster is judged after every change.
	maxCheapSize = 150
	// judgingShare limits the time spent on a larger cluster that keeps changing, to one part in this many.
	judgingShare = 100
	maxPause     = 20 * time.Second
	// minCostlyRun is the duration below which a run causes no pause.
	minCostlyRun = 20 * time.Millisecond
)

// Pause returns how long a daemon should wait after the start of a call of Assess or Tests that took the given time. A small cluster
// gets no pause. A slow call there shows only that the machine is busy, as it often is during a recovery.
func Pause(doc *cib.Document, took time.Duration) time.Duration {
	if took < minCostlyRun || len(cib.AllPrimitives(doc))*len(cib.Nodes(doc)) <= maxCheapSize {
		return 0
	}
	return min(judgingShare*took, maxPause)
}
