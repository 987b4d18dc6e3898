// Package cpg implements Corosync's closed process groups (CPG), which provide totally ordered multicast between
// processes. Core is a deterministic state machine without I/O. Its inputs are views, messages and client requests, and
// its outputs are messages and notifications for clients.
//
// All members of a group receive the same messages and the same membership changes in the same order. Nodes that move
// together from one view to the next have delivered the same messages before the change. A client's message is neither
// lost nor duplicated while its node stays a member.
//
// The DC of a view assigns the sequence numbers. A view begins in two phases. First, each member sends a Report of its
// progress in its previous view. The DC responds with a Begin, which holds the entries that the member lacks and the
// initial state of the new view. Second, when all members have confirmed their Begin, the DC tells them to begin the
// view. A node that begins a view therefore knows that all members are ready to begin it. If the DC fails during the
// second phase, the members that have not begun the view catch up later from those that have.
package cpg
