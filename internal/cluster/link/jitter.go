package link

import "time"

// The tolerance must be longer than the delays of heartbeats in the network and on busy nodes. Each node measures
// that delay whenever it hears a peer that is up, and reports its maximum in its own heartbeats. The cluster's jitter
// is the maximum over all nodes in the last one to two days.
const (
	jitterSpan   = 24 * time.Hour
	jitterMargin = 3
	minToken     = 250 * time.Millisecond
	tokenStep    = 50 * time.Millisecond
)

// Jitter describes how late heartbeats have been.
type Jitter struct {
	Worst time.Duration
	Over  time.Duration // length of the measurement period
	// Token is the shortest token timeout that would tolerate the worst delay, with a safety margin.
	Token time.Duration
}

// normalAckAge returns the age that an acknowledgement can reach before the next one arrives, if nothing is delayed.
func normalAckAge(interval time.Duration) time.Duration { return 2 * interval }

// recordJitter records the delay of a heartbeat that arrived after the given silence.
func (j *Detector) recordJitter(silent, now time.Duration) {
	j.jitter.add(max(0, silent-normalAckAge(j.peerInterval)), now, jitterSpan)
}

// Jitter returns the jitter that this node and its reachable peers have measured.
func (j *Detector) Jitter(now time.Duration) Jitter {
	out := Jitter{Worst: j.jitter.get(), Over: j.jitter.length(now)}
	for _, s := range j.byID {
		if s.up != 0 {
			out.Worst = max(out.Worst, s.jitter)
		}
	}
	for out.Token = minToken; out.Token < normalAckAge(intervalOf(out.Token, len(j.byID)))+jitterMargin*out.Worst; {
		out.Token += tokenStep
	}
	return out
}
