// Package clustercmd declares the commands that set up, start, stop and destroy a cluster, and those for its hosts,
// members, links, keys, quorum and quorum device.
package clustercmd
