package vote

import (
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// announcesSilence reports whether the client has announced a silence timeout, as gpcs does and corosync-qdevice does
// not. Such a client releases the vote within that timeout, however its connection ends.
func (c *Client) announcesSilence() bool { return c.Silence > 0 }

// silenceTimeout returns how long a client may be silent before it is considered lost. A gpcs client announces this
// value. After losing its connection, corosync-qdevice keeps using the vote for up to two heartbeat intervals, and
// Corosync needs another moment to react. No other node may get the vote before then.
func (c *Client) silenceTimeout() time.Duration {
	if c.announcesSilence() {
		return c.Silence
	}
	return c.Heartbeat*2 + time.Second
}

// validSilence reports whether the Silence option of m is absent or within its bounds.
func validSilence(m *wire.Message) bool {
	if !m.Has(wire.Silence) {
		return true
	}
	silenceMS := m.Number(wire.Silence)
	return silenceMS >= wire.ShortestSilence && silenceMS <= wire.LongestSilence
}

// validHeartbeat reports whether a heartbeat interval is within its bounds.
func validHeartbeat(interval time.Duration) bool {
	return interval >= minHeartbeat && interval <= maxHeartbeat
}

// ReadTimeout returns how long to wait for the next message on a connection.
func (a *Core) ReadTimeout(conn Conn) time.Duration {
	if c := a.clients[conn]; c != nil && c.cluster != nil {
		return c.silenceTimeout()
	}
	return initTimeout
}

// Disconnected records that a connection has ended, and returns how long the caller must wait before calling Remove.
// Until then, the client may still use the vote or reconnect. The wait is 0 if corosync-qdevice closed the connection
// itself, because it has then stopped using the vote.
func (a *Core) Disconnected(now time.Duration, conn Conn, byClient bool) time.Duration {
	c := a.clients[conn]
	switch {
	case c == nil, c.cluster == nil:
		return 0 // the connection has no vote
	case byClient && !c.announcesSilence():
		return 0
	}
	c.disconnected = true
	return max(0, c.deadline()-now)
}

// deadline returns when the client has released the vote, unless it sends another message.
func (c *Client) deadline() time.Duration {
	return max(c.lastReceivedAt+c.silenceTimeout(), c.earlierDeadline)
}

// isAlive reports whether the client is probably still using its connection. A client that announced a silence timeout
// is alive only if it has sent a message within half of that timeout.
func (c *Client) isAlive(now time.Duration) bool {
	if c.disconnected {
		return false
	}
	return !c.announcesSilence() || now < c.lastReceivedAt+c.Silence/2
}

// resume replaces old, an earlier connection of the same node, with c. The node may still be using the vote, so c takes
// over the node lists and the votes of old, and keeps only what describes the new connection.
//
// A shorter silence timeout does not end the vote earlier. The Init may be from a restarted daemon that has inherited a
// longer lease, or from an abandoned connection of a node that still counts on the timeout of old.
func (c *Client) resume(now time.Duration, old *Client) {
	fresh := *c
	*c = *old
	c.Peer = fresh.Peer
	c.conn = fresh.conn
	c.Heartbeat = fresh.Heartbeat
	c.Silence = fresh.Silence
	c.MaxSilence = fresh.MaxSilence
	c.lastReceivedAt = now
	c.disconnected = false
	if old.announcesSilence() {
		c.earlierDeadline = old.deadline()
	}
	old.cluster.remove(old)
	old.cluster = nil // further messages on the old connection are refused
}
