// Package fence decides how a node is fenced: which devices can fence it, in which order and on which member they run,
// and what proves that the node is off. It corresponds to the decision logic and the fencing history of
// pacemaker-fenced.
//
// The package does no I/O. A Plan receives device replies and the current time, and returns the jobs to run next.
// Package fence/device runs the devices, engine/fencer executes plans on the DC, and the controller records the results
// in the CIB. DESIGN.md has the rules that span these packages.
//
// # Terms
//
//   - A level is a set of devices that must all succeed. A job runs one device on one member, its executor. The claim
//     of a job is the proof that its success would complete.
//   - A fabric device (provides=unfencing) cuts a node off from its storage and leaves it running. Unfencing restores
//     that access. The "on" that ends a reboot is not an unfencing.
//   - A job is stale if the DC or the membership has changed before it could run. A target is spared if its plan ends
//     because it has rejoined.
//   - A node is seen off if its devices have reported that while it was silent. A BMC is refuted if it has reported a
//     running node as off.
//   - A node fences itself by not feeding its watchdog. It is disarmed if it has stopped that watchdog and left
//     resources running.
//
// # Where to start reading
//
// Plan.next chooses each job, Plan.HandleReply handles its outcome, and completeLevel emits the proof. SelfFence.Step
// decides when a node feeds its watchdog. Record is an entry of the ledger.
package fence
