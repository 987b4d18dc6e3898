// Package store saves the cluster's history on a node's disk. It keeps records in per-day files, together with
// snapshots of the CIB. No cluster operation waits for the store. If the disk is full, slow or unavailable, records are
// dropped and the history shows a gap.
//
// Package history defines the records, how they are merged, and which files are removed at the size limit.
// Members find the records that they lack by comparing per-day checksums. Package history/recorder runs that
// exchange.
package store
