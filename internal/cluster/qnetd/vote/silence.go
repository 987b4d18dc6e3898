package vote

import (
	"slices"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// silenceTimeout returns how long a client may be silent before it is considered lost. A gpcs client announces this
// value. After losing its connection, corosync-qdevice keeps using the vote for up to two heartbeat intervals, and
// Corosync needs another moment to react. No other node may get the vote before then.
func (c *Client) silenceTimeout() time.Duration {
	if c.Silence > 0 {
		return c.Silence
	}
	return c.Heartbeat*2 + time.Second
}

// validSilence reports whether the Silence option of m is absent or within its bounds.
func validSilence(m *wire.Message) bool {
	_, ok := m.Get(wire.Silence)
	return !ok || m.Number(wire.Silence) >= wire.ShortestSilence && m.Number(wire.Silence) <= wire.LongestSilence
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
	if c == nil || c.cluster == nil || byClient && c.Silence == 0 {
		return 0
	}
	c.disconnected = true
	return max(0, c.lastReceivedAt+c.silenceTimeout()-now)
}

// resume transfers the state of old, an earlier connection of the same node, to c. It returns false if old is still
// alive, which means that two nodes have the same ID. A client that announced a silence timeout is alive only if it has
// sent a message within half of that timeout.
func (c *Client) resume(now time.Duration, old *Client) bool {
	if !old.disconnected && (old.Silence == 0 || now < old.lastReceivedAt+old.Silence/2) {
		return false
	}
	fresh, cluster := *c, old.cluster
	*c = *old
	c.Peer, c.conn, c.Heartbeat, c.Silence, c.MaxSilence, c.lastReceivedAt, c.disconnected = fresh.Peer, fresh.conn, fresh.Heartbeat,
		fresh.Silence, fresh.MaxSilence, now, false
	cluster.Clients = slices.DeleteFunc(cluster.Clients, func(o *Client) bool { return o == old })
	old.cluster = nil // further messages on the old connection are refused
	return true
}
