// Package fencer implements the per-node fencing logic as a pure state machine.
//
// On the DC, it executes the controller's fencing plans by sending jobs to members. On every member, it executes the
// DC's jobs, forwards administrator requests to the DC, and schedules tests of the fence devices. If the DC is lost,
// a member reports the results of that DC's jobs to the next DC.
//
// The inputs are events: a membership change, a message, a device result or a tick. The outputs are effects: send a
// message, run a device, or report to the controller.
//
// The package replaces the decision logic of pacemaker-fenced. Package fence determines which devices fence a node and
// what counts as proof that it is off. ../../fence/DESIGN.md has the rules. The scripts in testdata show each rule at
// work; begin with jobs.txt.
//
// # Terms
//
//   - A job is the DC's order to one member, its executor, to run one device. An attempt is one run of the job's agent.
//   - A term is a period in which the DC and this node have both been members without interruption. A job is stale if
//     the DC's decision behind it no longer stands, for example in a later term.
//   - A suspect is a silent member. A power query asks a device whether a suspect is off. If it is, the members expel
//     it, which ends its membership before its tolerance has passed.
//   - A reading asks a device about a healthy member, to learn whether its answers can be trusted. A test runs the
//     device's monitor on another member.
//
// # Where to start reading
//
// On the DC, beginPlan leads to sendJob and handleReply. On the executor, handleJob leads to startOrHold, BeginAttempt
// and reply.
package fencer
