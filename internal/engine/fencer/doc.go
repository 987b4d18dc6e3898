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
package fencer
