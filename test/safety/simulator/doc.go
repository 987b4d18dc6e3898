// Package simulator runs a whole cluster on one event queue with a virtual clock and a virtual network. It injects
// faults, reports what agents, devices and clients see to package oracle, and checks the invariants of the protocols.
// A run is deterministic.
//
// The nodes run the daemon's deterministic code: cluster/node (membership, quorum, replica and lease), the failure
// detector of cluster/link, engine/coordinator, engine/controller with the scheduler, engine/fencer, engine/lrm,
// cib/ophistory, and the self-fencing decision of package fence. Networks, disks, clocks, devices and agents are
// simulated, and so is the code that performs those packages' effects. test/safety/nemesis and the whole-node tests cover the
// real I/O code.
//
// A history is a layout and a list of steps, in the format of package histories. [Help] lists both. [Generate] draws a
// history from a seed, [Replay] runs one from a file, and [Shrink] reduces one that fails. The cluster boots and comes to
// rest before the first step. After the last step, all faults end, and it must settle again: reach one view, one CIB and
// the configured resource placement. The first violation ends the history.
//
// A file that must fail, because it shows a known issue or detects a mutant, is replayed with several timings until it does; see
// [ReplayUntilViolation].
//
// The step "settle" ends a period. The oracle judges needless actions only in periods that are calm or have a single
// fault, so a random history has such periods after its storm of overlapping faults. scopes.go says what each fault explains.
//
// [Kinds] lists the kinds of history. They range from membership and CIB replication alone to clusters with resources,
// fence devices, SBD, a quorum device (cluster/qdevice and cluster/qnetd/vote), or remote nodes (remote/connection and
// remote/orders).
//
// The kind "pair" has two nodes, a witness, watchdogs and takeover=lease. Its faults include a pause that stops a node's
// clocks (clock.go), and restarts of the daemons and of qnetd just after a vote.
//
// The nodes have the feature level of this release. In some histories, the nodes in the layout option "outdated" have that of
// the previous release, until the step "upgrade" restarts them. With the option "database", the clients also raise the
// confirmed position in a database's record. A node that is stopped in maintenance leaves its resources running.
//
// A stressor is a resource or setting that is permanently slow or broken. Histories with stressors apply one fault at a
// time and check that a stressor delays only the resources that depend on it. All other resources must recover within a
// time bound. At the end, every runnable resource must be active and the DC must be idle.
//
// Scripted tests run the same cluster with a fixed configuration and a fixed sequence of faults. They check the rules of
// the controller and the scheduler that need a particular order of events; see scripted_test.go.
package simulator
