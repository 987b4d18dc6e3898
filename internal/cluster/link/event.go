package link

import (
	"gpcs/internal/cluster/membership"
	"time"
)

// Event is a notification that a Mesh passes to Options.Deliver.
type Event interface{ event() }

// Up reports that a peer is reachable in both directions and has a stream.
type Up struct{ Peer membership.Peer }

// Down reports that a peer is lost.
type Down struct{ Peer membership.Peer }

// Resumed reports that a peer is heard again after a notable silence below the tolerance.
type Resumed struct {
	Peer   membership.Peer
	Silent time.Duration
}

// Stalled reports that this node was stalled for one tolerance or longer.
type Stalled struct{}

// Connected reports that a new stream with a peer was established. Messages that were passed to Send before may have
// been lost.
type Connected struct{ Peer membership.Peer }

// OtherNodeIDs reports a datagram with the cluster key whose sender or receiver does not have that ID in this node's
// configuration. No stream with its sender is possible. The event is repeated while such datagrams arrive.
type OtherNodeIDs struct{}

// Frame is a message that a peer sent with Send.
type Frame struct {
	From    membership.Peer
	Payload []byte
}

// App is a message that a peer sent with SendApp.
type App struct {
	From    membership.Peer
	Kind    string
	Payload []byte
}

func (Up) event()           {}
func (Down) event()         {}
func (Resumed) event()      {}
func (Stalled) event()      {}
func (Connected) event()    {}
func (OtherNodeIDs) event() {}
func (Frame) event()        {}
func (App) event()          {}
