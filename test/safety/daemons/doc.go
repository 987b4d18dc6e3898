// Package daemons runs whole clusters of real daemons in one process, on the virtual clock of testing/synctest and
// without root. The daemons, the CLI, "gpcsd remote", the watchdog process and the qnetd server are the product's code.
// Only the machines (see package simhost) and the agents are simulated. Package oracle judges what the agents see.
//
// README.md describes the history files, and how to generate, replay and shrink them.
package daemons
