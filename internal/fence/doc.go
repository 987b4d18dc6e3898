// Package fence decides how a node is fenced: which devices can fence it, in which order and on which member they run,
// and what proves that the node is off. It corresponds to the decision logic and the fencing history of
// pacemaker-fenced.
//
// The package does no I/O. A Plan receives device replies and the current time, and returns the jobs to run next.
// Package fence/device runs the devices, engine/fencer executes plans on the DC, and the controller records the results
// in the CIB. DESIGN.md has the rules that span these packages.
package fence
