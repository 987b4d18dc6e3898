// Package noncestore keeps the nonces of databases on the disk of a qnetd server. Package cib/nonce defines the
// requests, and the guarantees that this package implements.
//
// Each database has a file of one disk sector, which a swap overwrites in place. A swap therefore needs one fsync and
// no free space, except on a copy-on-write file system. The file keeps no earlier version. If it is torn or damaged,
// the nonce is lost and a failover blocks, whereas an earlier nonce could let a stale node continue.
//
// A read regularly overwrites the file with its own content. It thereby finds a full, read-only, failing or hung disk
// before a swap needs it.
//
// The store shares no lock with the decisions about votes, and a request does not wait for a hung disk.
package noncestore
