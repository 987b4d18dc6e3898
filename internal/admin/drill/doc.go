// Package drill makes the decisions of a drill, which injects faults into a healthy cluster to test its recovery, and
// formats the results. It does no I/O; package daemon/jobs runs it in gpcsd.
//
// Like a rolling reboot, a drill is a record in the CIB (drilljob.Job) that is replaced by conditional updates. Only
// the first step that has not ended is in progress:
//
//	pending   -> armed      [Next] on the DC, if the cluster is healthy and idle and the probe succeeds
//	armed     -> injected   [Inject] on the step's node, which injects the fault only after it has stored this phase
//	injected  -> recovered  [Next], once the cluster is idle and runs the services as the scheduler predicted
//	recovered -> restoring  [Next], once the probe succeeds; this ends the drill's standby
//	restoring -> passed     [Next], once the node is back and the cluster is healthy
//
// A surprise ends the drill. If the step's fault has been injected, the step first goes through the restoring phase.
package drill
