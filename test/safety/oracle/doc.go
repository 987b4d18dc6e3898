// Package oracle judges what a cluster did. It sees only what agents, devices and clients see, and the faults and commands
// of the test. The simulator, the whole daemons and nemesis all report to it with the same events.
//
// It asks three questions:
//
//  1. Was a resource active twice, or was an acknowledged change lost? The only exceptions are the assumptions in
//     docs/concepts/guarantees.md. A test that breaks one says so with a [Waiver].
//  2. After the faults had ended, did everything that can run do so within a bound?
//  3. Was an action needless?
//
// The third question is asked for each period, which is the time between two [Rest] events:
//
//	calm         commands, failed operations, restarts and other faults that the cluster must tolerate
//	single       also one severe fault, in a cluster that had all its members and no other fault
//	overlapping  anything else
//
// In a calm or single period, each stop and fencing needs a cause. In an overlapping period, that would take a second model
// of the protocol, so the actions are only counted; see [Counts].
//
// [Compare] asks a stricter form of the third question: whether tolerated faults have changed any agent call.
package oracle
