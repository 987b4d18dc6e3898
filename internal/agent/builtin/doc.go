// Package builtin provides the metadata and parameter parsing of the agents that gpcsd implements in-process. These are
// ocf:heartbeat:IPaddr2, with the parameters and defaults of resource-agents, ocf:gpcs:check, and the IPMI, SBD and
// watchdog fence agents, which follow fence-agents.
//
// The package performs no I/O. Packages engine/runner and fence/device execute the actions.
package builtin
