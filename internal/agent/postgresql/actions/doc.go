// Package actions implements the OCF actions of the agent ocf:gpcs:postgresql. It gathers the facts from the CIB and
// the local server, lets package postgresql decide, and applies the result. Work of unbounded duration runs as a job in
// a separate process.
//
// Each action is a process of its own, and can be killed after any step. The cluster runs one action at a time for an
// instance, and the next one continues from the record and from the files described below.
//
// # Where to start reading
//
// Call.run chooses the action. lifecycle.go has start, stop, monitor and notify. A failover then passes through:
//
//  1. demote.go, if the old primary is still there to shut down.
//  2. standby.go, where each instance reports its data and sets its score.
//  3. seal.go, in the notification before the promotion.
//  4. promote.go, which holds the election. replay.go fetches and replays the WAL, and resume.go is the alternative to
//     a new timeline.
//  5. follow.go on the other nodes, with worker.go for a rewind or a copy.
//  6. primary.go and syncset.go, in each monitor of the new primary.
//
// record.go changes the record, nonce.go has the steps at the witness, and invariants.go asserts the rules just before
// the steps that rely on them.
//
// # Terms
//
// Package postgresql defines the terms of the decisions, such as record, report, seal, forecast and sole claim. This
// package adds:
//
//   - A view is one action's reading of the CIB. It is unrelated to a view of the cluster's membership.
//   - The session is a file with what a started instance remembers between actions. A stop or a reboot removes it. A
//     session of the server is a client's connection.
//   - The copy of the record and the origin are files that outlive a reboot. The origin names the record under which
//     the data was last copied, rewound or promoted.
//   - An instance has written a record if it has stored it in the CIB, and the cluster has acknowledged that. A primary
//     acts on no other record.
//   - A job is a background process that rejoins, restarts or checkpoints the server. An instance has one at a time. A
//     round is a background process for the archive or the slots.
//   - The upstream is the server from which a standby is set to stream. A standby is attached if that is the primary,
//     and detached if it has none. Neither says whether a connection exists.
//   - A standby is sound if nothing is known that would make it a poor primary. Its replay is held while it waits for a
//     query, a delay or the end of a pause.
//   - A handover is the wait until the members of a new synchronous set have the commits that were acknowledged without
//     them. The barrier is the checkpoint that shows that commits have begun to wait.
//   - To tend something is to take its next step and return. Each monitor does so again.
//   - A rival is another resource with a better claim to the same data directory.
package actions
