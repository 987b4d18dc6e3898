// Package reboot makes the decisions of a rolling reboot. It does no I/O; package daemon/jobs runs it in gpcsd.
//
// The job is a record in the CIB (rebootjob.Job). Each [Step] replaces that record and may change one node's standby in
// the same CIB update. The update is conditional on the CIB version, so only one of two concurrent steps is stored.
//
//	pending    -> draining    [Next] on the DC, if the cluster is idle and the drain causes no unplanned outage
//	draining   -> rebooting   [Next], once the node runs nothing and its resources run elsewhere
//	rebooting  -> recovering  [Rejoin] on the node itself, once it has a new boot ID
//	recovering -> done        [Next], once the standby is removed and the resources run again
//
// If the job has an update, the phase "updating" comes between "draining" and "rebooting":
//
//	draining   -> updating    [Next], unless the update has already succeeded on the node
//	updating                  [FinishUpdate] on the node itself records the result, and halts the job after a failure
//	updating   -> rebooting   [Next], once the update has succeeded and the node is still drained
//
// While an update is running, the job neither ends the node's standby nor can be resumed.
//
// Only the first node that is not done can leave the "pending" phase, so only one node is ever in progress.
//
// Package drill builds its job on the same cluster view, checks and steps.
package reboot
