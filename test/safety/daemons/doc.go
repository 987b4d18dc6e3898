// Package daemons runs whole clusters of real daemons in one process, on the virtual clock of testing/synctest and
// without root. The daemons, the CLI and "gpcsd remote" are the product's code. Only the machines (see package simhost)
// and the agents are simulated.
//
// The checks judge from the agents' side:
//
//   - A resource is never active twice.
//   - Nothing starts on a node that is stopped, or that has been isolated for longer than the tolerance.
//   - Restarts of gpcsd and tolerated outages change no agent call, no alert and no status, and lose no request.
//   - A reload, a new node ID and a stop in maintenance cause no agent call.
//   - Acknowledged changes are in effect in the end.
//   - The status equals the agents' state.
//   - A recovery ends within a bound.
//
// A seed selects a history, but does not replay it exactly, because Go schedules the goroutines. A failure therefore keeps
// its trace, with the logs of all daemons. Turn each failure into a scripted test in scripts_test.go.
//
//	go test ./test/safety/daemons -run TestHistories -args -from 1000 -seeds 200 -traces /tmp/traces
//
// The launcher, cgroups, netlink, the watchdog and systemd need a kernel; see test/e2e.
package daemons
