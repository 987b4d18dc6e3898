// Package sandbox runs several complete nodes on one host. It implements "gpcs sandbox", which lets a user try a
// failover on a laptop. The demo, the benchmarks and the end-to-end tests also use it.
//
// A node is a set of namespaces (mount, net, uts, pid, ipc, cgroup) with its own disk. The disk is an overlay on the
// host's file systems, so a node has the host's agents and services, and its writes are private. PID 1 of a node is a
// small init process that keeps gpcsd running, as systemd does on a real node. A veth pair connects each node to a
// bridge. The bridge is in a network namespace that a process called the hub keeps alive. The client also uses that
// namespace.
//
// No PID files are kept: the hub and the init processes are found by their command lines. [Down] therefore finds
// everything even if the process that started them was killed. The package knows nothing about clusters. The command
// that a node runs is an option.
package sandbox
