package connection

import (
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// Effect is an action that the state machine asks its caller to perform. Effects must be executed in order.
type Effect interface{ effect() }

// Dial tells the caller to open a TLS connection, and to pass ID and the result to Core.Dialed.
type Dial struct {
	ID      int
	Node    string // name of the remote node
	Address string
	Port    int
	Until   time.Time // deadline of the attempt
}

// Send tells the caller to send a message on a connection.
type Send struct {
	ID      int // Dial.ID of the connection
	Message *cib.Element
}

// HangUp tells the caller to close a connection or cancel its Dial. The core ignores later events for that ID.
type HangUp struct{ ID int }

// Managed reports the outcome of the action that was passed to Core.Manage with ID.
type Managed struct {
	ID      int
	Outcome ophistory.Outcome
}

// Report carries the result of an operation on the remote node Result.Op.Node. The caller must record it in the
// cluster.
type Report struct{ Result ophistory.Result }

// Tolerated carries a monitor failure that is withheld from the cluster. The caller must add it to the history.
type Tolerated struct{ Result ophistory.Result }

// Broken reports that a connection was lost. The caller must run the monitors of the connection resource immediately.
type Broken struct{ Resource string }

// Released reports that the connection to a node in maintenance has ended. The caller must pass Stop to the executor,
// which cancels the connection's monitors and records the connection as stopped.
type Released struct{ Stop ophistory.Op }

// Proxied carries a wire.Proxy message from the remote node, or from a client on it, to the cluster's daemons.
type Proxied struct {
	Node    string
	Message *cib.Element
}

// Wake requests a call of Core.Tick at a time. It replaces any earlier Wake.
type Wake struct{ At time.Time }

func (Dial) effect()      {}
func (Send) effect()      {}
func (HangUp) effect()    {}
func (Managed) effect()   {}
func (Report) effect()    {}
func (Tolerated) effect() {}
func (Broken) effect()    {}
func (Released) effect()  {}
func (Proxied) effect()   {}
func (Wake) effect()      {}
