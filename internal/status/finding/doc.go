// Package finding defines the one type in which gpcs states a problem of a cluster, and the registry of its codes. The warnings of
// "pcs status", "pcs why", "pcs doctor" and the web UI are lists of findings.
//
// The package does no I/O. It has no counterpart in the ClusterLabs stack.
package finding
