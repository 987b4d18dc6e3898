// Package history defines the records of the cluster's event history and analyzes them. It merges the records of
// several members into one history, groups events by root cause, computes resource outages, finds who changed an
// option, and reverts configuration changes. The package is pure. Package history/store saves the records on a
// node's disk.
//
// Records are never modified. Their IDs are derived from the event, so all members that observe the same event write a
// record with the same ID.
package history
