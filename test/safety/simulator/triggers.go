package simulator

import (
	"math"
	"slices"
	"time"
)

// The events for which a step can wait. Their subject is the node that enters the view, the DC that has responded to a client or
// has ordered the fencing, the node that runs the agent, the node whose fencing has failed, or the node to which qnetd
// sends an ACK or a NACK.
const (
	onViewEntry     = "view-entry"
	onResponse      = "response"
	onFencing       = "fencing"
	onFenceAgent    = "fence-agent"
	onFailedFencing = "failed-fencing"
	onVote          = "vote"
)

const triggerOptions = "when skip after"

const triggerHelp = `A NODE is n1, n2 and so on, or dc. A step with a NODE, and the step qnetd, can wait for an event in the background:
  when=   view-entry, response, fencing, fence-agent, failed-fencing or vote; the NODE "it" is the subject of the event
  skip=   the number of such events to ignore first
  after=  a delay after the event
`

// armedStep is a step that waits for an event.
type armedStep struct {
	*step
	event string
	skip  int
	delay time.Duration
}

func (w *world) arm(s *step) {
	event := s.oneOf("when", onViewEntry, onResponse, onFencing, onFenceAgent, onFailedFencing, onVote)
	w.armed = append(w.armed, &armedStep{s, event, s.number("skip", 0, 0, 0, math.MaxInt), s.duration("after", 0, 0)})
}

// trigger runs the steps that wait for an event.
func (w *world) trigger(event string, subject *host) {
	if w.faultsEnded {
		return
	}
	w.generator.maybeArm(event)
	w.armed = slices.DeleteFunc(w.armed, func(a *armedStep) bool {
		if a.event != event {
			return false
		}
		if a.skip--; a.skip < 0 && a.resolveNode(subject) {
			w.lastsFor(a.delay)
			w.unlessHealed(a.delay, a.run)
		}
		return a.skip < 0
	})
}
