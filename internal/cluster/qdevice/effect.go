package qdevice

import (
	"time"

	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/qnetd/wire"
)

// Effect is an action that the core requests. The caller must execute effects in order.
type Effect interface{ effect() }

// Dial requests a new connection to the qnetd server, which replaces any earlier one. The caller must report the result
// with Dialed within Timeout.
type Dial struct {
	Conn      int
	Host      string // host:port
	IPVersion int    // 4, 6, or 0 for either
	Timeout   time.Duration
}

// Secure requests a TLS client handshake on the connection. The caller must report the result with Secured.
type Secure struct{ Conn int }

// Send requests that a message be sent to the qnetd server.
type Send struct {
	Conn    int
	Message *wire.Message
}

// HangUp tells the caller to close the connection.
type HangUp struct{ Conn int }

// Check requests a run of the heuristics, and cancels any earlier run. All commands run concurrently, and the run
// passes if each exits with status 0 within Timeout. The caller must report the result with Checked.
type Check struct {
	Number  int
	Timeout time.Duration
}

// Vote passes the state of the device's vote to the membership core.
type Vote struct{ membership.Device }

// Warning tells the administrator why the quorum device is not voting. An empty Text clears the warning.
type Warning struct{ Text string }

func (Dial) effect()    {}
func (Secure) effect()  {}
func (Send) effect()    {}
func (HangUp) effect()  {}
func (Check) effect()   {}
func (Vote) effect()    {}
func (Warning) effect() {}
