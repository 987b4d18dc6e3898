// Package device runs fence devices on the local node. It runs installed fence agents with their parameters on standard
// input, including those that pacemaker-fenced adds. It also has built-in agents for IPMI over LAN (fence_ipmilan and
// its variants) and for SBD. The SBD agent is used only if fence_sbd is not installed. Parameters can contain
// passwords, so they never appear in command lines or logs.
//
// Package fence decides what to run. This package handles timeouts and retries, and verifies that a machine is off if
// the agent allows that.
//
// A Runner is the entry point. Each of its calls creates a handle for one use of a device, waits until the device is
// free (slots.go), and runs one or more actions through handle.call. Start reading at Runner.Fence.
//
// A use of a device is optional if gpcs makes it of its own accord: a test, a reading or a power query. Package
// engine/fencer defines those. An optional use yields, which means that it is canceled for a more important one. It
// also backs off after a failure, because failed logins can lock the device's account.
package device
