// Package lrm is a pure state machine that decides in which order a node executes the DC's operations. It keeps a queue
// for each resource instance and runs one action per resource at a time. It also handles recurring monitors,
// cancellation, and the results for virtual IPs that were withdrawn from an isolated node. The inputs are operations,
// agent outcomes and ticks. The outputs are agents to run, results to report, and the time of the next tick.
//
// The core also keeps the node's operation record (see Entry): the resources that may be active, the failures from
// which they have not recovered, and the operations in flight. The caller stores the record across daemon restarts. The
// core submits it whenever the node joins, and the node may leave cleanly only if the record allows it. DESIGN.md lists
// what happens to each kind of entry after a restart. The scripts in testdata show each rule at work; begin with
// record.txt.
//
// Package engine/executor runs the agents, and cib/ophistory converts the results to CIB changes.
//
// # Terms
//
//   - The record is the operation record, and an entry is its part for one resource. The history is what the CIB has.
//   - A job is one run of an operation. A one-time operation has the interval 0, and a recurring one has an interval.
//   - The node joins when the DC has written its membership to the CIB. It then submits the record. If only the DC has
//     changed, it submits an update, which lists its unfinished operations.
//   - A pause is a restart of gpcsd during which the node keeps its lease. The new daemon resumes a resource by taking
//     its history from the entry. A resource is in doubt if it must be probed instead.
//   - A cleanup is any deletion of history by an administrator, including a refresh.
//   - A virtual IP is withdrawn when the node removes it because its lease has ended. A resource that the node has
//     promised to release is killed then.
//
// # Where to start reading
//
// Core.Do queues a job, beginJob starts it, and finish records and reports its result. Core.Document leads to join.
package lrm
