// Package simulator runs a whole cluster on one event queue with a virtual clock and a virtual network. It injects
// faults and checks safety and liveness invariants. All randomness comes from one seed, so a seed always produces the
// same sequence of events, called a history.
//
// The nodes run the daemon's deterministic code: cluster/node (membership, quorum, replica and lease), the failure
// detector of cluster/link, engine/coordinator, engine/controller with the scheduler, engine/fencer, engine/lrm,
// cib/ophistory, and the self-fencing decision of package fence. Networks, disks, clocks, devices and agents are
// simulated, and so is the code that performs those packages' effects. test/safety/nemesis and the whole-node tests cover the
// real I/O code.
//
// A history normally has three phases. First, random faults occur. Then all faults are repaired, and the cluster must
// settle: reach one view, one CIB and the configured resource placement. Finally, single faults are applied to the
// settled cluster to check specific guarantees. The first violation of an invariant ends the history.
//
// Besides safety and recovery, every history checks for needless actions: each stop, demotion, withdrawal of an address,
// reset and fencing needs a cause among the injected faults; see causes.go.
//
// [Kinds] lists the kinds of history. They range from membership and CIB replication alone to clusters with resources,
// fence devices, SBD, a quorum device (cluster/qdevice and cluster/qnetd/vote), or remote nodes (remote/connection and
// remote/orders).
//
// A stressor is a resource or setting that is permanently slow or broken. Histories with stressors apply one fault at a
// time and check that a stressor delays only the resources that depend on it. All other resources must recover within a
// time bound. At the end, every runnable resource must be active and the DC must be idle.
//
// Scripted tests run the same cluster with a fixed configuration and a fixed sequence of faults. They check the rules of
// the controller and the scheduler that need a particular order of events; see scripted_test.go.
package simulator
