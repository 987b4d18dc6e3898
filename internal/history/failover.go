package history

import (
	"slices"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
)

// Failover is the timeline of one recovery. The phases are in milliseconds. They follow each other without a gap, so
// their sum is the time from the failure until the last recovered resource was running again.
type Failover struct {
	NodeLost bool  // a node was lost; otherwise a monitor of a resource failed
	Ended    int64 // Unix ms

	// Detection is the time to detect the failure, measured from the node's last message or the last successful monitor.
	Detection int64
	// Fencing is the time from detection until the node was fenced. Without fencing, and if only released resources
	// were recovered, the phase ends when the node's lease has expired and the DC schedules the recovery.
	Fencing int64
	// Scheduling is the time from the end of the Fencing phase until the first action began.
	Scheduling int64
	// Stop is the time from the first action until the last stop or demote action ended.
	Stop  int64
	Start int64
}

// Failover returns the timeline of the group. ok is false unless the group began with the loss of a node or a failed
// monitor, and at least one resource was down and has recovered.
func (s *EventGroup) Failover() (f Failover, ok bool) {
	root := s.Root
	f.NodeLost = root.Kind == View && len(root.lost()) > 0
	if !f.NodeLost && (root.Kind != Action || root.OK || root.Interval == 0) {
		return f, false
	}
	inGroup := map[string]bool{}
	s.each(func(r *Record) { inGroup[r.ID] = true })
	failed := root.At
	for _, o := range s.outages {
		if !o.fences && inGroup[o.Cause] && inGroup[o.End] {
			failed, f.Ended = min(failed, o.From), max(f.Ended, o.To)
		}
	}
	if f.Ended == 0 {
		return f, false
	}
	fenced, firstAction, lastStop := s.milestones(f)
	// Phases can overlap, and a new DC can have a different clock. Measure each phase from the end of the previous one,
	// so that no duration is negative and no time is counted twice.
	at := failed
	until := func(end int64) (length int64) {
		length = max(0, min(end, f.Ended)-at)
		at += length
		return length
	}
	f.Detection, f.Fencing, f.Scheduling, f.Stop, f.Start = until(root.At), until(fenced), until(firstAction), until(lastStop), until(f.Ended)
	return f, true
}

// milestones returns when the phases Fencing, Scheduling and Stop ended, in Unix ms. A phase that did not occur has 0.
func (s *EventGroup) milestones(f Failover) (fenced, firstAction, lastStop int64) {
	planned := f.Ended
	var begins []int64
	s.each(func(r *Record) {
		switch {
		case r.At > f.Ended:
		case r.Kind == Fencing && r.State == fence.Success && r.Act != fence.On:
			fenced = max(fenced, r.At)
		case r.Kind == Transition && len(r.Moves) > 0:
			planned = min(planned, r.At)
		case r.Kind != Action || r.Fences:
		case r.Released:
			fenced = max(fenced, r.At)
		case r.Operation == ophistory.Stop || r.Operation == ophistory.Demote:
			begins, lastStop = append(begins, r.At-r.ExecMS), max(lastStop, r.At)
		case r.Operation == ophistory.Start || r.Operation == ophistory.Promote:
			begins = append(begins, r.At-r.ExecMS)
		}
	})
	if len(begins) > 0 {
		firstAction = slices.Min(begins)
	}
	if fenced == 0 && f.NodeLost && planned < f.Ended {
		fenced = planned
	}
	return fenced, firstAction, lastStop
}
