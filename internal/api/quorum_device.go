package api

import "time"

// QuorumDevice is the state of a node's connection to the qnetd server. The numeric fields hold the values of the
// qnetd protocol, and durations are in nanoseconds.
type QuorumDevice struct {
	Config QuorumDeviceConfig `json:"config"`

	Ring     Ring     `json:"ring"`
	Members  []uint32 `json:"members"`
	Quorate  bool     `json:"quorate"`
	Expected int      `json:"expected"` // expected votes of the view

	State      string        `json:"state"`           // as corosync-qdevice-tool prints it
	Error      string        `json:"error,omitempty"` // why the node has no vote from the device
	Votes      bool          `json:"votes"`           // whether this node has the device's votes
	Heuristics uint8         `json:"heuristics"`      // the last result of the heuristics
	Secure     bool          `json:"secure"`          // whether the connection uses TLS
	Heartbeat  time.Duration `json:"heartbeat"`       // the interval announced to the server

	// HasPromised is true if the server can prove to the peer that this node's lease has ended, which shortens a takeover.
	HasPromised bool `json:"lease_promised,omitempty"`
	// Address is the IP address and port of the server while the node is connected.
	Address string `json:"address,omitempty"`

	Connected time.Time `json:"connected,omitzero"`
	LastEcho  time.Time `json:"last_echo,omitzero"`
	LastVote  time.Time `json:"last_vote,omitzero"`
}

// Ring identifies a membership in the qnetd protocol.
type Ring struct {
	Node uint32
	Seq  uint64
}

// QuorumDeviceConfig holds the quorum.device settings that a node uses.
type QuorumDeviceConfig struct {
	Cluster    string
	Self       uint32
	Nodes      []uint32
	Version    uint64
	Host       string
	IPVersion  int
	Votes      int
	Algorithm  uint16
	TieBreaker struct {
		Mode uint8
		Node uint32
	}
	KeepActive             bool
	TLS                    uint8
	Timeout, Sync, Connect time.Duration
	Heuristics             struct {
		Mode                    uint8
		Timeout, Sync, Interval time.Duration
	}
	Token, Tick time.Duration
}
