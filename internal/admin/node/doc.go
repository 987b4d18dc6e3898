// Package node edits and prints the modes, attributes and utilization of nodes. It also adds and removes remote and
// guest nodes in the CIB, and renames nodes there.
package node
