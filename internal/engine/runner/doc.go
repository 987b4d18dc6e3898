// Package runner runs a single agent action on this node and returns its outcome. It supports OCF 1.1 agents, LSB init
// scripts, systemd units (over D-Bus), the "service" class, fence devices, and the built-in ocf:heartbeat:IPaddr2 and
// ocf:gpcs:check.
//
// The package sets up the agent's environment, enforces timeouts and captures output. Each resource has its own cgroup,
// which contains every process that its agent starts and is emptied before a start. Queueing and recurring operations
// are in package engine/executor, and the operation history is in cib/ophistory. Package agent/builtin provides the
// metadata and parameter parsing of the built-in agents.
//
// The package corresponds to Pacemaker's services library and to IPaddr2 in resource-agents.
package runner
