// Package controller implements the DC's logic as a pure state machine. It keeps the membership in the CIB consistent
// with the view, runs the scheduler whenever a CIB change requires it, and executes the resulting transition. Its
// inputs are events: a view, a CIB, a tick, or the outcome of an earlier effect. Its outputs are effects: submit a
// change, send an action to a node, or request a tick.
//
// The controller produces no actions on a node that is not the DC. It learns action results only from the CIB, where
// the executors write them. It replaces the DC half of pacemaker-controld. DESIGN.md lists the passes over the
// scheduler's graph, and what each departure from Pacemaker gains and assumes.
//
// # Where to start reading
//
// Each event ends in Controller.advance, which shows the order of all work. From there:
//
//   - membership.go records the view in the CIB, and cib_change.go reacts to the changes of others.
//   - decide.go runs the scheduler, and execute.go starts the actions of its graph.
//   - lease_wait.go delays a recovery until a lost node has released its virtual IPs.
//   - fencing.go begins a fencing, fencing_hold.go keeps its target unused, and fencing_proof.go records its success.
//
// The scripts in testdata show each safety rule as a story.
//
// # Terms
//
// The glossary in docs/concepts/overview.md defines view, member, lease, proof, incarnation, ledger and brake. This
// package adds:
//
//   - A membership is the time for which one daemon stays in the view without interruption. The DC admits a node by
//     recording its membership in the CIB. The scheduler sees only that record.
//   - An action is in flight from when it is sent until its result is in the CIB. A step is an action of a particular
//     transition.
//   - A transition adopts an action that is already in flight, defers one that must wait, and withholds one that is
//     left to the next transition. A step that is released counts as withheld.
//   - An aborted transition is draining while it has work left. That is unrelated to the drain of a health endpoint.
//   - Resources are related if a group, a clone or a constraint connects them. A root names one such set.
//   - An operation is one fencing or unfencing, and its plan is the fencer's work on it. A target is spared if the plan
//     ends because the target has rejoined. A node is held while its join or an action waits for its fencing.
//   - A node is cut off if a device has taken away its storage, and unfenced if the device has restored that access.
//     Switching on is the second half of a reboot.
//
// # A slow action delays only its dependents
//
// Any event that requires a new scheduler run aborts the current transition. The aborted transition starts nothing
// more, except for notifications that are still due. The scheduler runs at once, even if agents are still running, and
// sees their operations as pending, as Pacemaker records them. An action that is in flight is never started a second
// time on any node:
//
//   - If the new graph contains the same operation with the same node and parameters, the new transition adopts the
//     action. Its successors wait for the result of the original command.
//   - If the new graph contains a different action for the resource, or stops a related resource on a node where a
//     probe is in flight, the scheduler lacked information. The resource and everything related to it by a group,
//     clone, ordering or colocation are withheld until the result arrives, and the scheduler then runs again. The
//     shutdown of the node is withheld too, as are actions that need utilization capacity on it.
//   - Fencing continues, and the new transition waits for it. After a fencing failure, only that target waits for the
//     retry. A node that cannot be fenced blocks only the resources that it may have run, and related ones. All other
//     resources are started without waiting.
//
// One kind of change does not abort the transition at once: a promotion score that an instance sets while it starts or
// stops. The scheduler runs again when no instance of that clone is starting or stopping any more.
//
// A new DC finds the pending actions of its predecessor in the CIB and handles them in the same way.
//
// # Clone notifications
//
// Agents rely on notifications. An aborted transition therefore still sends its post-notifications and those about a
// fenced node, and the DC does not shut down before it has sent them. If a transition cannot complete a series of
// notifications, the next one does; see series_resume.go.
//
// # Remote nodes
//
// An action for a remote or guest node is sent to its router, which is the member that holds the connection. The action
// is abandoned if the router is lost. The results of the connection resource mark the node as joined or gone in the
// CIB. Such a change does not abort the transition that planned it.
//
// Remote nodes are fenced by devices, like cluster nodes. A guest node is fenced by restarting the resource that hosts
// it, and the DC only records the result.
package controller
