package link

import (
	"context"
	"time"
)

// This file limits concurrent connection attempts. If all pairs of a large cluster connect at the same time on a busy
// machine, each attempt times out and is repeated, and the load never drops.

// maxHandshakes limits the TLS handshakes that a node starts at the same time. With many more, each would take so long
// that the other end would time out.
const maxHandshakes = 4

// acquireHandshakeSlot waits until fewer than maxHandshakes are in progress, and returns a function that releases the
// slot. It waits at most a quarter of connectTimeout, so that unresponsive peers cannot block other handshakes.
func (m *Mesh) acquireHandshakeSlot(ctx context.Context) (release func()) {
	ctx, cancel := context.WithTimeout(ctx, m.connectTimeout()/4)
	defer cancel()
	return acquire(ctx, m.handshakeSlots)
}

// manyMissingStreams is the number of peers without a stream from which a node dials one peer at a time. A small
// cluster never reaches it.
const manyMissingStreams = 15

// awaitDialTurn waits until this node may dial a peer, and returns a function that ends the attempt. The attempt's
// timeout must start afterwards.
func (m *Mesh) awaitDialTurn(ctx context.Context, p *peer) (release func()) {
	m.mu.Lock()
	serial := m.detector.mustDialSerially(p.ID, m.now())
	m.mu.Unlock()
	if !serial {
		return func() {}
	}
	return acquire(ctx, m.dialSlot)
}

// mustDialSerially reports whether an attempt to dial a peer must wait for the other such attempts. That is the case
// while a large cluster starts, and while many peers that are heard have lost their streams. The streams of peers that
// are still up do not wait. Neither does a restarted daemon while its inherited lease lasts.
func (j *Detector) mustDialSerially(id uint32, now time.Duration) bool {
	starting := j.lease.Terms().View == nil
	if s := j.peers[id]; s == nil || s.up != 0 || starting && j.lease.Held() {
		return false
	}
	missing := 0
	for _, s := range j.byID {
		if s.up == 0 && j.HeardIncarnation(s.id, now) != 0 {
			missing++
		}
	}
	return missing >= manyMissingStreams || starting && len(j.byID) >= manyMissingStreams
}

// acquire takes a slot of a semaphore, and returns a function that releases it. If ctx ends first, it takes none.
func acquire(ctx context.Context, slots chan struct{}) (release func()) {
	select {
	case slots <- struct{}{}:
		return func() { <-slots }
	case <-ctx.Done():
		return func() {}
	}
}
