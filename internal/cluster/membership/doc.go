// Package membership implements the protocol by which nodes agree on the members of the cluster and on its DC. The
// result of an agreement is a view.
//
// Core is a deterministic state machine without a clock, goroutines or I/O. Its inputs are changes of reachability,
// messages and ticks. Its outputs are messages to send and views to install.
//
// A view is formed in two phases. One node, the proposer, sends PREPARE with a new ballot. Each member responds with
// PROMISE, which identifies the member's CIB. The proposer adopts the best CIB and sends INSTALL, attaching that CIB
// for members that have a different one. When all members have responded with INSTALLED, the view is open and the
// proposer may act as the DC. A node promises only to the highest ballot that it has seen, so the lower of two
// competing proposals fails.
//
// The package replaces the membership part of Corosync's totem protocol, and the DC election and join protocol of
// pacemaker-controld. Package cluster/link detects failed nodes, and package cluster/replica replicates the CIB.
//
// # Terms
//
//   - A peer is heard if its heartbeats arrive, and reachable if the link works in both directions. An incarnation is
//     one run of its daemon.
//   - A hello is a periodic message with the sender's view and the peers that it reaches. The candidates are the nodes
//     that all reach each other according to their hellos.
//   - A view is installed when this node has entered it, and open when all members have. It is closed once it is no
//     longer valid on this node.
//   - A node is isolated from the loss of its lease until it has one again. It has stalled if it did not run for a
//     tolerance, and is impaired if its disk fails. It is restarting if its daemon is new, but its machine is not.
//   - The quorum memory is what a node remembers of its last quorate view; see package quorum. It is settled once the
//     memory of earlier views no longer restricts quorum.
//   - A ring identifies a set of members to the quorum device.
//
// # Where to start reading
//
// Core.Step ends in evaluate, which decides whether to propose a view. propose.go is the proposer's side of the
// protocol, and promise.go is the other side. The scripts in testdata show both.
package membership
