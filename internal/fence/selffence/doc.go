// Package selffence runs the processes by which a node fences itself. It replaces sbd(8).
//
// One process, gpcsd-watchdog, owns the watchdog device and runs the fence.SelfFence state machine. One
// process for each SBD disk, gpcsd-disk, reads the node's mailbox. They are started from the
// daemon's binary and outlive the daemon. They share a memory-mapped file in /run with the daemon, and never wait for
// the daemon, for each other or for a log.
//
// A Session is the daemon's side. It starts the processes or attaches to running ones, restarts any that die, and logs
// on their behalf. On shutdown, it disarms the watchdog if no resources are active.
//
// A session lasts from the arming of the watchdog until it is disarmed, and can span several daemons. The watchdog
// process, or feeder, feeds the device only while fence.Evidence permits that, and starves it otherwise. A node is idle
// if no resource is active, and ordered if a peer has told it to fence itself.
//
// Start with the type record, which describes the shared file and the process that writes each field.
package selffence
