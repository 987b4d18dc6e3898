package qdevice

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// lease tracks how long the server is guaranteed to consider this node connected. The lease ends one silence timeout
// after the last acknowledged message was sent.
type lease struct {
	// leaseEnd is the earliest time at which the server may consider this node lost. Replies extend it. Sending a
	// shorter silence timeout, in SetOption or in the Init of a new connection, shortens it.
	leaseEnd time.Duration
	// silence is the silence timeout that the server has confirmed.
	silence time.Duration
	// requestedSilence is a new silence timeout that the server has not confirmed yet, or 0.
	requestedSilence time.Duration
	// gpcsServer is true if the server supports wire.Silence. Such a server also remembers the vote holders across a
	// restart. The field is set from each InitReply.
	gpcsServer bool
	// hasPromised is true if the last silence timeout was sent with a wire.LeasePromise; see promise.go.
	hasPromised bool
	// unacked holds the requests that the server has not replied to, oldest first.
	unacked []pendingRequest
	// lastRequestAt is when the last request was sent. handleVote resets it to 0 to make the next request due.
	lastRequestAt time.Duration
	// lastAnsweredAt is when the latest request that has a reply was sent.
	lastAnsweredAt time.Duration
	// isProbing is the value of the last SetProbing, and probedAt is when it last became true.
	isProbing bool
	probedAt  time.Duration

	echoSeq    uint32 // sequence number of the last echo request
	lastEchoAt time.Duration
}

// pendingRequest is a request that is waiting for its reply.
type pendingRequest struct {
	echo     bool // echo requests have their own sequence numbers
	seq      uint32
	sentAt   time.Duration
	leaseEnd time.Duration // becomes the end of the lease when the reply arrives
}

// Bounds of the heartbeat interval. See corosync-qnetd(8).
const (
	minHeartbeat = time.Second
	maxHeartbeat = 2 * time.Minute
)

// heartbeat returns the heartbeat interval to announce to the server. If the view depends on the device's votes, the
// interval is long, so that a brief outage does not stop resources. Otherwise it is short, so that the server quickly
// notices if this node dies.
func (c *Core) heartbeat() time.Duration {
	switch {
	case c.quorateWithoutDevice():
		return c.fastHeartbeat()
	case c.contested(): // the server must notice a dead node before the grace period ends
		return c.gracePeriod() * 2 / 3
	}
	return c.slowHeartbeat()
}

// fastHeartbeat returns the interval with which corosync-qnetd notices a dead node slightly after the node's peers do.
func (c *Core) fastHeartbeat() time.Duration {
	return min(max(c.cfg.Tolerance*5/6, minHeartbeat), c.slowHeartbeat())
}

// slowHeartbeat returns the interval that follows from the device's timeout. With a long token, it grows so that the
// lease is renewed before only releaseTime is left of it.
func (c *Core) slowHeartbeat() time.Duration {
	return min(max(c.cfg.Timeout*8/10, c.cfg.Token*4/15, minHeartbeat), maxHeartbeat)
}

// desiredSilence returns the silence timeout that this node wants. Ideally the server considers a dead node lost after
// one tolerance, when the node's peers do. corosync-qnetd always waits for 1.5 heartbeat intervals.
func (c *Core) desiredSilence(gpcsServer bool) time.Duration {
	if gpcsServer && c.quorateWithoutDevice() {
		const shortest, longest = wire.ShortestSilence * time.Millisecond, wire.LongestSilence * time.Millisecond
		return min(max(c.cfg.Tolerance, shortest), longest)
	}
	return c.heartbeat() * 3 / 2
}

// prepareLease resets the lease when the Init message m is sent. Init is the first message with a heartbeat interval.
func (c *Core) prepareLease(now time.Duration, m *wire.Message) {
	c.silence = time.Duration(m.Number(wire.Heartbeat)) * time.Millisecond * 3 / 2
	c.requestedSilence = 0
	c.hasPromised = false
	c.unacked = nil
	c.lastRequestAt = now
	// The server replaces the previous connection's timeout as soon as m arrives, even if its reply is lost. Only that
	// reply shows which of the two timeouts in m the server uses.
	gpcsSilence := time.Duration(m.Number(wire.Silence)) * time.Millisecond
	c.leaseEnd = min(c.leaseEnd, now+c.silence, now+gpcsSilence)
}

// startLease starts the lease when the InitReply m arrives.
func (c *Core) startLease(m *wire.Message) {
	silenceMS := m.Number(wire.Silence)
	c.gpcsServer = silenceMS != 0 // corosync-qnetd does not echo the option
	if c.gpcsServer {
		c.silence = time.Duration(silenceMS) * time.Millisecond
	}
	c.leaseEnd = c.lastRequestAt + c.silence
}

// sendRequest sends a message whose reply will extend the lease.
func (c *Core) sendRequest(now time.Duration, m *wire.Message) {
	c.lastRequestAt = now
	c.unacked = append(c.unacked, pendingRequest{
		echo:     m.Type == wire.EchoRequest,
		seq:      uint32(m.Number(wire.Seq)),
		sentAt:   now,
		leaseEnd: now + c.safeSilence(),
	})
	c.send(m)
}

// safeSilence returns the shortest silence timeout that the server may currently be applying.
func (c *Core) safeSilence() time.Duration {
	if c.requestedSilence > 0 {
		return min(c.requestedSilence, c.silence)
	}
	return c.silence
}

// acknowledge extends the lease for the reply m, which also acknowledges all earlier requests. It returns when the
// request was sent, or 0 if m does not match a pending request. The lease counts from the request, because the server
// may have received it at once, however late the reply is.
func (c *Core) acknowledge(m *wire.Message) (sentAt time.Duration) {
	echo, seq := m.Type == wire.EchoReply, uint32(m.Number(wire.Seq))
	i := slices.IndexFunc(c.unacked, func(r pendingRequest) bool { return r.echo == echo && r.seq == seq })
	if i < 0 {
		return 0
	}
	request := c.unacked[i]
	c.leaseEnd = max(c.leaseEnd, request.leaseEnd)
	c.lastAnsweredAt = request.sentAt
	c.unacked = slices.Delete(c.unacked, 0, i+1)
	return request.sentAt
}

// tickLease ends the connection if the lease has ended. Otherwise it adapts the silence timeout to the view, and renews
// the lease in time. A pending request renews it too, so no heartbeat is sent while there is one.
func (c *Core) tickLease(now time.Duration) {
	if now >= c.leaseEnd {
		c.fail(now, errSilent)
		return
	}
	want := c.desiredSilence(c.gpcsServer)
	owesPromise := c.gpcsServer && !c.hasPromised && c.canPromise(now, want)
	if (want != c.silence || owesPromise) && c.requestedSilence == 0 {
		c.requestSilence(now, want)
	}
	due := c.leaseEnd - c.safeSilence()*3/4 // renew while three quarters of the lease remain
	if c.contested() {                      // the vote needs a confirmation within the grace period
		due = min(due, c.lastRequestAt+c.gracePeriod()/4)
	}
	if len(c.unacked) == 0 && (now >= due || c.owesProbe()) {
		c.sendHeartbeat(now)
	}
}

// sendHeartbeat sends an echo request. If the vote is contested, it sends the quorum list instead, because the reply to
// that list also confirms the vote.
func (c *Core) sendHeartbeat(now time.Duration) {
	if c.contested() && !c.listsPending {
		c.sendQuorumList(now)
		return
	}
	c.echoSeq++
	c.sendRequest(now, wire.New(wire.EchoRequest, c.echoSeq))
}

// requestSilence requests a new silence timeout. A shorter timeout applies immediately, and a longer one only after the
// server has confirmed it. In either case, this node never counts on a longer timeout than the server applies.
func (c *Core) requestSilence(now, want time.Duration) {
	if want < c.silence {
		c.leaseEnd = min(c.leaseEnd, now+want)
		for i := range c.unacked {
			c.unacked[i].leaseEnd = min(c.unacked[i].leaseEnd, now+want)
		}
	}
	c.requestedSilence = want
	m := c.newMessage(wire.SetOption).U32(wire.Heartbeat, uint32(c.heartbeat().Milliseconds()))
	if c.gpcsServer {
		m.U32(wire.Silence, uint32(want.Milliseconds()))
		c.addPromise(now, m, want)
	}
	c.sendRequest(now, m)
}

// confirmSilence applies the requested silence timeout if the SetOptionReply m confirms it. A reply without a heartbeat
// interval belongs to sendKeepActive.
func (c *Core) confirmSilence(m *wire.Message) {
	if _, ok := m.Get(wire.Heartbeat); ok && c.requestedSilence > 0 {
		c.silence = c.requestedSilence
		c.requestedSilence = 0
	}
}

// sendKeepActive sends the keep_active_partition_tie_breaker setting if the server supports it.
func (c *Core) sendKeepActive(now time.Duration) {
	if !slices.Contains(c.serverOptions, uint16(wire.KeepActivePartition)) {
		return
	}
	keep := uint8(0)
	if c.cfg.KeepActive {
		keep = 1
	}
	c.sendRequest(now, c.newMessage(wire.SetOption).U8(wire.KeepActivePartition, keep))
}
