// Package override implements overrides that end by themselves: standby, maintenance, disable, unmanage and ban with --for,
// and those that restart, move, relocate and delete set while they run; see Owner.
//
// The override itself is ordinary configuration. Its expiry is a record in the status section, which lists the values
// to restore. Only Apply writes records, on the DC, and it derives them from what a request has really changed. A
// client therefore cannot make the cluster change anything that the client could not change itself. A record changes
// only together with the epoch, so that the members save it to disk.
//
// The package does no I/O. Package admin/temporary decides when an override ends.
package override
