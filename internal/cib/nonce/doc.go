// Package nonce defines the requests with which a database's agent reads and changes its nonce at the witness, and the
// witness's replies. Package cluster/qnetd implements the server.
//
// The witness, which is the cluster's qnetd server, stores one nonce for each cluster and database. Before a node
// continues alone from a record that both nodes have, it swaps the record's nonce for a new one. Only one swap from a
// nonce can succeed, so only one node can continue from that record.
//
// An agent sends a request with [Send]. The witness guarantees the following, without relying on any clock:
//
//   - The requests for one database take effect one at a time. A reply shows only what is on the witness's disk.
//   - A request that ends as [Unreachable] or [CannotStore] may have taken effect. After [Unreachable], it may also
//     take effect later.
//   - It never takes effect after the witness has replied [Done] or [Mismatch] to a request for the same database that
//     was sent after it had ended, by any node. One such reply therefore settles all abandoned requests.
//   - A damaged nonce matches nothing that was ever stored, and does not match "".
//
// The witness cannot detect that its disk was erased or reverted. It then has no nonce, or an old one.
package nonce
