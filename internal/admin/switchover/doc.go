// Package switchover moves the promoted role of a clone or bundle, or a group or primitive, with a single outage.
//
// Prepare selects the target and simulates the whole switchover. Plan.Begin adds temporary location constraints, which
// are the only state of a switchover. Advance removes those that are no longer needed. Both the command and the
// DC (package daemon/switchover) call it, so a switchover ends in the same way if the command is killed.
//
// The usual constraint prefers the target. Its rule holds only while the agent's promotion score permits a promotion
// there and no promotion has failed there. It therefore never overrides the agent, and never bans a node. Three cases
// need a ban, which Advance ends as soon as the switchover cannot succeed:
//
//   - The old primary must stop if its demotion is not known to end the writes, or if the agent changes its scores only
//     then. See trait.SwitchoverTested. That ban ends with the promotion of the target.
//   - A rule cannot read the score of a bundle's instance if the agent stores it on the container's host. The promoted
//     role is then banned from the other instances.
//   - No preference outweighs a stickiness of INFINITY. The resource or its role is then banned from the other nodes.
//
// The package does no I/O.
package switchover
