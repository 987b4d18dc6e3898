// Package replica replicates the CIB to all members of a view. It orders the changes, and acknowledges each one when
// enough members have it. Core is a deterministic state machine without I/O, which builds on the views of package
// cluster/membership.
//
// All requests go to the DC. The DC applies them one at a time with txn.Apply, and sends each resulting patch to the
// members with a sequence number that starts at 1 in each view. A member that misses a patch, or whose result differs,
// fetches the whole CIB.
//
// A member counts toward the acknowledgement of a configuration change only after it has written the change to disk.
// The status section is kept in memory. The client receives its response when members with a majority of all votes have
// the change. In a view without such a majority, and under two_node, all members must have it. A member whose disk has
// failed counts as absent.
//
// The package replaces the replication part of pacemaker-based. Package cib/store writes the files.
package replica
