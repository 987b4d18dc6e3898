// Package doctor turns the CIB and the facts that the nodes report into the findings of "pcs doctor".
//
// The package does no I/O. Package admin/nodefacts gathers the facts on each node, and the CLI collects them.
// Package finding describes the codes.
package doctor
