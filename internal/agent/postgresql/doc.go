// Package postgresql contains the decisions of the agent ocf:gpcs:postgresql, and the formats in which its instances
// share their state through the CIB. It performs no I/O. DESIGN.md explains why no acknowledged commit is lost.
//
// The subpackage wal reads the write-ahead log, server operates the local PostgreSQL, pgbouncer is a client of
// PgBouncer, and actions implements the OCF actions.
//
// # Where to start reading
//
//   - record.go has the Record and its invariant, from which all other rules follow.
//   - election.go has Election.Decide, which says who may be promoted. It continues in succession.go, or in
//     first_primary.go for a new database. quorum.go says whether the record can be out of date, and lowest.go guards
//     against data that has gone back in time.
//   - nonce.go decides when a node of a pair may change the record without its peer.
//   - syncset.go chooses the synchronous set, and orders the steps of a change.
//   - rejoin.go decides how a node becomes a standby, and score.go ranks the candidates for the scheduler.
//   - resume.go, adoption.go and release.go have the other ways in which a server comes to accept writes.
//   - pgbouncer.go has the Pause of the connection pools around a planned demotion.
//
// # Terms
//
// The cluster:
//
//   - An instance is the resource on one node, and its server is the PostgreSQL there. An instance can be started while
//     its server is stopped. It publishes a Status in a node attribute.
//   - A commit is acknowledged once its client has been told that it has succeeded. A standby confirms a commit by
//     telling the primary that it has stored its WAL.
//   - The synchronous set lists the standbys for which commits wait. One member's confirmation is enough. A primary is
//     lone if the set is empty although no commit may be lost. A reporting standby only serves queries, and stays out
//     of the set.
//
// The record:
//
//   - The record is the cluster property that names the primary, its timeline and the synchronous set. Each node also
//     has a copy on its disk. A record is pending until the promotion that it announces has created its timeline.
//   - A record is current if no node can have a later one. With a quorum device, quorum alone does not show that.
//   - A node has the sole claim if it has written a record under which no other node can be promoted without its help.
//     Its copy is then current, whichever nodes are absent.
//   - The nonce is a random value that the record of a pair shares with the witness. A node swaps it there before it
//     continues alone. A node's mark shows its peer that no swap is needed, and its claim identifies its own swaps.
//   - A position is an LSN, and a fork is the position at which a timeline leaves its parent. The final position is
//     that of the primary's last WAL record after a clean shutdown. No node is promoted below the lowest position,
//     except by force.
//
// The election:
//
//   - A report is the Data in an instance's status, which says where its WAL ends. Data is used if something has been
//     added since initdb, and foreign if it is used and belongs to another database.
//   - An instance seals itself before a promotion: it disconnects, and follows no primary until the record's generation
//     changes. Its report then stays true, even if the old primary is still running.
//   - An election is not a vote. Each candidate computes its own Verdict from the record and the reports. A binding
//     election permits a promotion, and counts only sealed reports. A forecast counts all, and only sets the score.
//
// The life of a database:
//
//   - The first start chooses the primary of a resource whose record names none yet.
//   - A primary resumes if it starts again on its own timeline after a clean shutdown, which keeps its unlogged tables.
//   - A node rejoins by making its data a prefix of the primary's, with a rewind or a copy if necessary.
//   - An adoption makes one node's data the database, on an administrator's order. Like a forced promotion, it leaves
//     all other data behind: no election counts that data again.
//   - A release lets the server of a deleted resource run outside the cluster. That is unrelated to a lost node that
//     has released its instance at the end of its lease.
package postgresql
