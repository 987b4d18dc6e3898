// Package qdevice implements the client state machine of a quorum device, like the "net" model of corosync-qdevice. It
// decides what to send to the qnetd server and whether this node holds the device's vote. It does no I/O. The caller
// provides the connection and the clock, and runs the heuristics.
//
// The vote is a lease. If the server receives nothing from a node for the silence timeout, it may grant the vote to
// other nodes. This node therefore releases the vote early enough to stop its resources before then.
//
// The server is either the gpcs qnetd server or corosync-qnetd. Only the gpcs server supports the wire.Silence option
// and remembers the vote holders across a restart, so the client adds safety delays when it uses corosync-qnetd.
//
// # Terms
//
//   - A ring identifies a set of members. The server grants its vote to a ring with an ACK, and denies it with a NACK.
//     That decision is the verdict.
//   - The silence timeout is how long the server counts a node as connected after its last message. The lease in this
//     package is that guarantee, and not the membership lease.
//   - The vote is contested if corosync-qnetd could give it to absent nodes without telling this one; see lms.go.
//   - The vote is exclusive if the server knows that no other node still has a membership lease from it; see promise.go.
//   - A check is one run of the heuristics commands.
//
// # Where to start reading
//
// handleVote acquires the vote, voteExpiry says when it ends, and publishVote passes it to the membership. lease.go
// keeps it valid meanwhile.
package qdevice
