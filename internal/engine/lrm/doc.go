// Package lrm decides in which order a node carries out the operations that the
// DC orders, as a pure machine: a queue for each resource instance with one
// action at a time, recurring monitors, cancelling, and what is said of addresses
// that were withdrawn from an isolated node. Operations, ended agents and the time
// go in; agents to run, results and the time of the next look come out.
//
// The core also keeps the node's operation record (see Entry): the resources that may be active, the failures from
// which they have not recovered, and the operations in flight. The caller stores the record across daemon restarts.
// The core submits it whenever the node joins, and the node may leave cleanly only if the record allows it.
//
// Agents are run by engine/executor. What the document keeps of results is
// engine/history's.
package lrm
