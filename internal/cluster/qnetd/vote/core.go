package vote

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// Conn is the unique number of a client connection.
type Conn uint64

// Send is a message and the connection to send it on.
type Send struct {
	To      Conn
	Message *wire.Message
}

// Core holds the state of all connected clusters. All times are relative to the start of the server. The zero value is
// ready to use. Core is not safe for concurrent use.
type Core struct {
	TLS             wire.TLS
	NeedCertificate bool
	KeepActive      bool // enables Client.KeepActive for all clusters
	// SkipStartupWait makes a newly started server grant the vote immediately, regardless of who held it before. Tests
	// set it to emulate corosync-qnetd.
	SkipStartupWait bool
	// PreviousHolders lists, by cluster name, the nodes that held the vote when the previous run of the server ended.
	// A cluster has no entry if that is unknown. Remove deletes the entry together with the cluster's last client.
	PreviousHolders map[string][]uint32

	// clients has an entry for each connection from its first message until Remove.
	clients map[Conn]*Client
	// clusters holds the clusters by name. The first client that joins creates the entry, and the removal of the last
	// one deletes it.
	clusters map[string]*Cluster
}

// Peer holds the transport-level information about a client.
type Peer struct {
	Address string
	Secure  bool   // the connection uses TLS
	Name    string // common name in the client's certificate; "" if it presented none
	// IgnoresNonce is true if the server stores a nonce for the client's cluster, and the client would promote that
	// database without a swap. The caller sets it before it passes the client's Init.
	IgnoresNonce bool
}

// Bounds of the heartbeat interval (see corosync-qnetd(8)), and the read timeout until a client has completed Init.
const (
	minHeartbeat = time.Second
	maxHeartbeat = 2 * time.Minute
	initTimeout  = 30 * time.Second
)

// Receive handles a client message and returns the messages to send. If it returns an error, the caller must close the
// connection without a reply.
func (a *Core) Receive(now time.Duration, conn Conn, peer Peer, m *wire.Message) ([]Send, error) {
	if a.clients == nil {
		a.clients = map[Conn]*Client{}
		a.clusters = map[string]*Cluster{}
	}
	c := a.clients[conn]
	if c == nil {
		c = &Client{conn: conn}
		a.clients[conn] = c
	}
	c.Peer = peer
	c.lastReceivedAt = now
	// A connection begins with Preinit, which names the cluster, then an optional StartTLS, and then Init.
	switch {
	case !m.Has(wire.Seq):
		return refuse(c, m, wire.OptionMissing), nil
	case m.Type == wire.Preinit:
		return a.handlePreinit(c, m), nil
	case m.Type != wire.StartTLS && m.Type != wire.Init && c.cluster == nil:
		return refuse(c, m, wire.InitNeeded), nil
	case c.Cluster == "":
		return refuse(c, m, wire.PreinitNeeded), nil
	case m.Type == wire.StartTLS && (c.Secure || a.TLS == wire.TLSUnsupported):
		return refuse(c, m, wire.Unexpected), nil
	case m.Type == wire.StartTLS:
		return nil, nil // StartTLS has no reply; the caller performs the handshake
	case a.TLS == wire.TLSRequired && !c.Secure:
		return refuse(c, m, wire.TLSNeeded), nil
	case m.Type == wire.Init:
		return a.handleInit(now, c, m)
	}
	return c.cluster.receive(now, c, m), nil
}

// refuse returns the ServerError that rejects the message m from c.
func refuse(c *Client, m *wire.Message, code wire.Code) []Send {
	return []Send{{c.conn, ErrorReply(m, code)}}
}

// ErrorReply returns the ServerError reply to a message that was rejected or could not be decoded. m may be nil.
func ErrorReply(m *wire.Message, code wire.Code) *wire.Message {
	out := &wire.Message{Type: wire.ServerError}
	if m != nil {
		if seq, ok := m.Get(wire.Seq); ok {
			out.Add(wire.Seq, seq)
		}
	}
	return out.U16(wire.ErrorCode, uint16(code))
}

// handlePreinit records the client's cluster name, and replies with the server's TLS settings.
func (a *Core) handlePreinit(c *Client, m *wire.Message) []Send {
	name, _ := m.Get(wire.ClusterName)
	switch {
	case len(name) == 0:
		return refuse(c, m, wire.OptionMissing)
	case c.Cluster != "":
		return refuse(c, m, wire.Unexpected)
	}
	c.Cluster = string(name)
	need := uint8(0)
	if a.NeedCertificate {
		need = 1
	}
	out := reply(wire.PreinitReply, m).U8(wire.TLSSupported, uint8(a.TLS)).U8(wire.NeedCertificate, need)
	return []Send{{c.conn, out}}
}

// reply returns a message of type t with the sequence number of the request m.
func reply(t wire.Type, m *wire.Message) *wire.Message {
	return wire.New(t, uint32(m.Number(wire.Seq)))
}

// handleInit adds the client to its cluster if the Init message m is valid. It returns an error if the client's
// certificate is for another cluster, because the server's CA signs the certificates of all clusters.
func (a *Core) handleInit(now time.Duration, c *Client, m *wire.Message) ([]Send, error) {
	if c.cluster != nil {
		return refuse(c, m, wire.Unexpected), nil
	}
	if a.NeedCertificate && c.Secure && !strings.EqualFold(c.Name, c.Cluster) {
		return nil, fmt.Errorf("a node of cluster %q presented a certificate for %q", c.Cluster, c.Name)
	}
	tie, hasTieBreaker := m.GetTieBreaker()
	if !hasTieBreaker || !m.Has(wire.AlgorithmUsed, wire.Heartbeat, wire.RingID) || m.Number(wire.NodeID) == 0 {
		return refuse(c, m, wire.OptionMissing), nil
	}
	c.ID = uint32(m.Number(wire.NodeID))
	c.Ring = wire.Ring{} // the ring counts only together with its members, which a membership list reports
	c.holdsACK = false   // a connection that was evicted or replaced can send Init again, as a new client
	c.Heartbeat = milliseconds(m, wire.Heartbeat)
	c.Silence = milliseconds(m, wire.Silence)
	c.MaxSilence = min(milliseconds(m, wire.ClusterMaxSilence), wire.LongestSilence*time.Millisecond)
	code := wire.InvalidHeartbeat
	if validSilence(m) {
		code = a.join(now, c, wire.Algorithm(m.Number(wire.AlgorithmUsed)), tie)
	}
	hasLostVote := code == wire.NoError && c.cluster.hasGrantedToOthers(c.ID)
	return []Send{{c.conn, initReply(m, code).Flag(wire.VoteLost, hasLostVote)}}, nil
}

// initReply returns the reply to the Init message m. Echoing the Silence option identifies this server as gpcs.
func initReply(m *wire.Message, code wire.Code) *wire.Message {
	messages, options := wire.SupportedTypes()
	out := (&wire.Message{Type: wire.InitReply}).U16(wire.ErrorCode, uint16(code))
	if m.Has(wire.Messages) {
		out.U16(wire.Messages, messages...)
	}
	if m.Has(wire.Options) {
		out.U16(wire.Options, options...)
	}
	if silence, ok := m.Get(wire.Silence); ok {
		out.Add(wire.Silence, silence)
	}
	return out.U32(wire.Seq, uint32(m.Number(wire.Seq))).
		U32(wire.LargestRequest, wire.MaxMessage).
		U32(wire.LargestReply, wire.MaxMessage).
		U16(wire.Algorithms, uint16(wire.Test), uint16(wire.FFSplit), uint16(wire.TwoNodeLMS), uint16(wire.LMS))
}

// milliseconds returns the value of an option that is given in milliseconds, or 0 if it is missing.
func milliseconds(m *wire.Message, k wire.Key) time.Duration {
	return time.Duration(m.Number(k)) * time.Millisecond
}

// join adds a client to its cluster. The first client determines the cluster's algorithm and tie breaker. A node that
// reconnects continues with the state of its previous connection. A client with other settings is refused, because the
// algorithms are safe only if they decide for all nodes.
func (a *Core) join(now time.Duration, c *Client, algorithm wire.Algorithm, tie wire.TieBreaker) wire.Code {
	cluster := a.clusters[c.Cluster]
	if cluster != nil && c.Secure {
		cluster.evictInsecure()
		if len(cluster.Clients) == 0 {
			cluster = nil // the existing state came from unauthenticated clients, so discard it
		}
	}
	switch {
	case algorithm > wire.LMS:
		return wire.UnsupportedAlgorithm
	case !validHeartbeat(c.Heartbeat):
		return wire.InvalidHeartbeat
	case cluster == nil:
		cluster = a.addCluster(c.Cluster, algorithm, tie)
	case cluster.TieBreaker != tie:
		return wire.OtherTieBreaker
	case cluster.Algorithm != algorithm:
		return wire.OtherAlgorithm
	case !c.Secure && slices.ContainsFunc(cluster.Clients, usesTLS):
		return wire.TLSNeeded
	}
	if old := cluster.client(c.ID); old != nil {
		if old.isAlive(now) {
			return wire.DuplicateNode // two nodes have the same ID
		}
		c.resume(now, old)
	}
	c.connectedAt = now
	cluster.add(c)
	return wire.NoError
}

// addCluster creates the state of a cluster without clients, and replaces any earlier state.
func (a *Core) addCluster(name string, algorithm wire.Algorithm, tie wire.TieBreaker) *Cluster {
	a.clusters[name] = &Cluster{
		Name:            name,
		Algorithm:       algorithm,
		TieBreaker:      tie,
		forceKeepActive: a.KeepActive,
		skipStartupWait: a.SkipStartupWait,
		previousHolders: a.PreviousHolders[name],
		holders:         a.PreviousHolders[name],
		earlierHolders:  a.PreviousHolders[name],
		hasPromised:     map[uint32]bool{},
		ignoresNonce:    map[uint32]bool{},
	}
	return a.clusters[name]
}

// Remove removes a disconnected client and returns the messages that result from recomputing the vote. The
// caller must first wait for the time that Disconnected has returned, because other nodes may now get the vote.
func (a *Core) Remove(now time.Duration, conn Conn) []Send {
	c := a.clients[conn]
	delete(a.clients, conn)
	if c == nil || c.cluster == nil {
		return nil
	}
	cluster := c.cluster
	cluster.remove(c)
	if len(cluster.Clients) == 0 {
		delete(a.clusters, cluster.Name)
		delete(a.PreviousHolders, cluster.Name)
		return nil
	}
	if cluster.Algorithm != wire.FFSplit {
		cluster.reconsider(now, c)
		return nil
	}
	_, out := cluster.decideFFSplit(now)
	return out
}

// Tick makes the decisions that were postponed and are now due.
func (a *Core) Tick(now time.Duration) (out []Send) {
	for _, name := range a.names() {
		out = append(out, a.clusters[name].tick(now)...)
	}
	return out
}

// Holders returns, by cluster name, the nodes that hold the vote under ffsplit. Pass the result to the next run of the
// server as PreviousHolders.
func (a *Core) Holders() map[string][]uint32 {
	all := map[string][]uint32{}
	maps.Copy(all, a.PreviousHolders)
	for name, c := range a.clusters {
		if c.holders != nil {
			all[name] = c.holders
		}
	}
	return all
}

// names returns the names of the clusters in sorted order.
func (a *Core) names() []string { return slices.Sorted(maps.Keys(a.clusters)) }
