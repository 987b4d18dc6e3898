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
package lrm
