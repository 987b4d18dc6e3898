// Package lease implements the membership lease, which permits a node to keep its virtual
// IPs, feed its watchdog and start resources.
//
// Each heartbeat to a member of the sender's view carries a Grant. The grant refers to the newest heartbeat that the
// sender received from that member, and states for how long it is valid from the time at which the member sent that
// heartbeat. A node holds its lease while the unexpired grants, together with its own vote, make a quorum.
//
// A node stops granting to a peer when it installs a view without that peer, and reports to the DC when its last grant
// ends. Any two quorums share a node. So after the latest reported end, the excluded peer has no lease, unless a member
// has joined it in a later view. The DC rules that out by confirming its view with a quorum before it recovers
// anything. test/safety/models/lease.pml checks this argument.
//
// Every wait uses the duration that was granted, so the nodes need not agree on the tolerance. A heartbeat also
// announces its sender's tolerance, and promises that the sender's lease ends no later than that after the heartbeat.
// This lets a node forget the longer grants that it gave before the tolerance was lowered.
//
// With a tie breaker, changed votes or a quorum device, a quorum in one view need not share a node with a quorum in the
// next. When a node stops applying the old rule, it therefore assumes that any absent node may hold a lease for one
// more tolerance. An exclusive vote of the quorum device is the exception, because it proves that such a lease has
// ended. test/safety/models/vote.pml checks that.
//
// Start reading at Holder.Check for this node's lease, and at Holder.Give for the grants to its peers. The terms of a
// lease are the view and the quorum rules under which grants count.
//
// The package is deterministic and performs no I/O. Times are durations since an arbitrary
// start on the local clock; 0 means never. Clocks need not be synchronized.
package lease
