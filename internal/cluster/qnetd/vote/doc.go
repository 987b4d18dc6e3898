// Package vote implements the decision logic of the qnetd server. Its clients are the nodes of any number of clusters,
// which are identified by name. Core processes each client message and returns the messages to send. Cluster implements
// the algorithms (ffsplit and lms) that select which partition gets the vote. The package does no I/O and has no clock.
//
// Two partitions must never have the vote at once. The server grants it with an ACK, and revokes it with a NACK. A
// client has released the vote once it has replied to that NACK, or has been silent for its silence timeout. Such a
// vote that no request has caused is a VoteInfo. A ring is one membership, as its clients report it.
//
// Start reading at Core.Receive, and continue with decideFFSplit or decideLMS.
package vote
