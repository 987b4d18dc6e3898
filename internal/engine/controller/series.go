package controller

import (
	"maps"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/notification"
	"gpcs/internal/engine/transition"
)

// series is a notification.Series that this DC runs or has found in the CIB: the pre-notifications of one operation of
// a clone, the actions that they announce, and the post-notifications. Those graph actions are its members. An agent
// that gets only a part of a series can miss a new primary, so a series is stored before it begins.
type series struct {
	notification.Series
	// owner is the transition that runs the series, and members are its actions there. Both are nil for a series from
	// the CIB.
	owner   *transition.Transition
	members []*graph.Action
	// isStored is true once the attempt to store the series has ended. No member starts before that.
	isStored bool
	// isInterrupted is true if a member may not have reached its node. The end of the members then does not end the
	// series.
	isInterrupted bool
	// delivered holds the deliveryKey of each notification that has a result.
	delivered map[string]bool
	// lastActive is when an action of the clone last ended, or the view last changed. It is zero if that has just
	// happened.
	lastActive time.Time
	// isWaiting is true if the current transition withholds actions until the state of the clone is known.
	isWaiting bool
}

// deliveryKey identifies a notification within its series, by its event and its recipient.
func deliveryKey(a *graph.Action) string { return eventOf(a) + " " + instancePath(a) }

// concerns reports whether an action belongs to the primitive of the series, or to one that the series announces.
func (s *series) concerns(a *graph.Action) bool {
	if a.Rsc == nil {
		return false
	}
	primitive := primitiveOf(a.Rsc.ID)
	isOfPrimitive := func(i notification.Instance) bool { return i.Primitive() == primitive }
	return primitive == s.Primitive || slices.ContainsFunc(s.Announced(), isOfPrimitive)
}

// owns reports whether an action is one of the notifications that label has assigned to the series.
func (s *series) owns(a *graph.Action) bool {
	return isNotification(a) && primitiveOf(a.Rsc.ID) == s.Primitive && a.Attr(notification.IDAttr) == s.idOf(a)
}

// idOf returns the ID that a notification has in the series.
func (s *series) idOf(a *graph.Action) string {
	return s.NotificationID(a.Attr(notification.AttrPrefix + "type"))
}

// maxDuration returns how long the series can take if its members run one after the other, and each times out.
func (s *series) maxDuration() time.Duration {
	sum := seriesTimeout
	for _, a := range s.members {
		sum += actionTimeout(a)
	}
	return sum
}

// hasEnded reports whether a transition has run all members of the series.
func (s *series) hasEnded() bool {
	if s.owner == nil || s.isInterrupted {
		return false
	}
	return !slices.ContainsFunc(s.members, func(a *graph.Action) bool { return !s.owner.HasEnded(a.ID) })
}

// openSeries holds the series that have begun and have not ended, and keeps a copy of them in the CIB.
type openSeries struct {
	byPrimitive map[string]*series // nil until load has been called
	// writing holds the series in the CIB request with the number writeSeq, which is 0 if none is in progress.
	writing  []*series
	writeSeq int
	retryAt  time.Time // after a failed request
}

// load adopts the series of the previous DC, once. It skips an expired one, which a DC without quorum can leave,
// because its notifications would describe an outdated state.
func (o *openSeries) load(now time.Time, doc *cib.Document) {
	if o.byPrimitive != nil {
		return
	}
	o.byPrimitive = map[string]*series{}
	for _, stored := range notification.Read(doc) {
		if now.Unix() > stored.Expires {
			continue
		}
		stored.IsDue = false
		o.byPrimitive[stored.Primitive] = &series{Series: stored, isStored: true, delivered: map[string]bool{}}
	}
}

// sorted returns the open series, ordered by primitive.
func (o *openSeries) sorted() (list []*series) {
	for _, primitive := range slices.Sorted(maps.Keys(o.byPrimitive)) {
		list = append(list, o.byPrimitive[primitive])
	}
	return list
}

// open makes s the series of its primitive, and reports whether its members may start. They wait until the series is
// stored, so that the next DC can complete it. They do not wait for a CIB that fails.
func (o *openSeries) open(s *series) bool {
	o.byPrimitive[s.Primitive] = s
	isCIBFailing := !o.retryAt.IsZero()
	return s.isStored || isCIBFailing
}

// delivery says whether an action that is no longer in flight has reached its node.
type delivery int

const (
	wasDelivered delivery = iota
	mayBeUndelivered
)

// actionDone notes that an action is no longer in flight. A series stays open if one of its members may not have
// arrived, so that the next transition completes it. It remembers which notifications have a result.
func (o *openSeries) actionDone(a *graph.Action, d delivery) {
	for _, s := range o.byPrimitive {
		if !s.concerns(a) {
			continue
		}
		s.lastActive = time.Time{}
		switch {
		case d == mayBeUndelivered && slices.Contains(s.members, a):
			s.isInterrupted = true
		case d == wasDelivered && s.owns(a):
			s.delivered[deliveryKey(a)] = true
		}
	}
}

// announces reports whether a is the operation of an open series.
func (o *openSeries) announces(a *graph.Action) bool {
	s := o.byPrimitive[primitiveOf(a.Rsc.ID)]
	return s != nil && a.Operation == s.Operation
}

// viewChanged gives the series that have not timed out more time, because the members are probed again.
func (o *openSeries) viewChanged(now time.Time) {
	for _, s := range o.byPrimitive {
		if now.Sub(s.lastActive) < seriesTimeout {
			s.lastActive = time.Time{}
		}
	}
}

// update closes the series that have ended. It reports whether a waiting series has made progress.
func (o *openSeries) update(now time.Time) (hasProgress bool) {
	maps.DeleteFunc(o.byPrimitive, func(_ string, s *series) bool { return s.hasEnded() })
	for _, s := range o.byPrimitive {
		if !s.lastActive.IsZero() {
			continue
		}
		s.lastActive = now
		if s.isWaiting {
			hasProgress = true
		}
	}
	return hasProgress
}

// storeSeries submits the open series if the CIB has others. The request does not delay a scheduler run. The next DC
// completes only the series that it finds there.
func (c *Controller) storeSeries(now time.Time) {
	o := &c.series
	if o.writeSeq != 0 || now.Before(o.retryAt) {
		return
	}
	open := o.sorted()
	isSame := func(s *series, stored notification.Series) bool { return s.isStored && s.ID == stored.ID }
	if slices.EqualFunc(open, notification.Read(c.doc), isSame) {
		o.retryAt = time.Time{}
		return
	}
	var records []notification.Series
	for _, s := range open {
		if s.Expires == 0 {
			s.Expires = now.Add(s.maxDuration()).Unix()
		}
		records = append(records, s.Series)
	}
	o.writing = open
	o.writeSeq = c.submit(noStep, notification.ReplaceOps(records)...)
	delete(c.pendingSubmits, o.writeSeq) // the scheduler does not wait for it
}

// writeEnded handles the outcome of the request from storeSeries. Notifications do not wait for a CIB that fails.
func (o *openSeries) writeEnded(now time.Time, err error) {
	for _, s := range o.writing {
		s.isStored = true
	}
	o.writing = nil
	o.writeSeq = 0
	o.retryAt = time.Time{}
	if err != nil {
		o.retryAt = now.Add(retryDelay)
	}
}
