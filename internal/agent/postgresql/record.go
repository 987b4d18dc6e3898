package postgresql

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/cib/dbrecord"
)

// RecordSet is the ID of the cluster_property_set that holds the records.
const RecordSet = dbrecord.SetID

// RecordName returns the name of the cluster property that holds the record of a primitive. It is also the nvpair's ID.
func RecordName(primitive string) string { return dbrecord.Name(primitive) }

// Record says where the acknowledged commits of a database are. Each change is stored in the CIB before it takes
// effect.
//
// Invariant: every acknowledged commit is on Primary. If Standbys is not empty, it is also on at least one of them.
type Record struct {
	// ID tells this database from an earlier one that had the same resource ID. A record that has nothing but an ID
	// starts the cluster again from the nodes' data.
	ID string
	// Generation increases with every change, except that of Confirmed. A seal and a request for a forced promotion are
	// valid for one generation.
	Generation int64
	// Overrides increases with each promotion that an administrator forces, and with each adoption; see Adopt. Data
	// with another Data.Overrides may have commits that the database has lost. No election counts it, and it is never
	// rewound.
	Overrides int64
	// Nonce is also stored by the witness of a pair, and is "" in other clusters. A write that may not reach the peer
	// must first swap it there for a new one; see nonce.go.
	Nonce Nonce

	System string // PostgreSQL's system identifier
	Port   int64  // of Primary
	// Primary is the only node that may acknowledge commits. A candidate names itself before its server is promoted.
	// The name stays while the node is stopped, so it is also that of the last primary.
	Primary string
	// Timeline is the timeline on which Primary writes, and Parent the one on which it was before its promotion.
	// Timeline.Begin is the elected position.
	Timeline wal.Timeline
	Parent   wal.Timeline
	// IsPending is true until Primary has created Timeline. It acknowledges no commit, and has no follower, before
	// that. The promote action sets the flag, and clears it once it has checked the fork.
	IsPending bool

	// Standbys is the synchronous set. If it is empty, only Primary is known to have the acknowledged commits. A
	// promotion chooses the set, and afterwards only the primary changes it; see SyncChange.
	Standbys []string
	// Asynchronous is true if the administrator accepts the loss of commits in a failover. The primary sets it before
	// its commits stop waiting; see Cluster.WantsAsynchronous.
	Asynchronous bool
	// Final is the position of Primary's last WAL record if Primary has shut down cleanly, and 0 otherwise. The demote
	// action sets it after the shutdown. The promote action clears it before any server accepts writes again.
	Final wal.LSN
	// Confirmed is a position in the history of Timeline up to which all commits must survive. The primary raises it
	// periodically, within the same Generation. It lowers it only if Asynchronous is true; see ConfirmLimit. A
	// promotion to a new timeline resets it.
	Confirmed wal.LSN
}

func (r *Record) fields() []field {
	return []field{
		{dbrecord.PrimaryField, &r.Primary},
		{"standbys", &r.Standbys},
		{dbrecord.AsynchronousField, &r.Asynchronous},
		{"timeline", &r.Timeline},
		{"parent", &r.Parent},
		{"final", &r.Final},
		{"system", &r.System},
		{"port", &r.Port},
		{dbrecord.OverridesField, &r.Overrides},
		{"generation", &r.Generation},
		{"id", &r.ID},
		{"pending", &r.IsPending},
		{dbrecord.NonceField, (*string)(&r.Nonce)},
		{"confirmed", &r.Confirmed},
	}
}

// NewRecordID returns a value for Record.ID. random is the result of crypto/rand.Text.
func NewRecordID(random string) string { return strings.ToLower(random[:8]) }

// ParseRecord parses the result of Record.String.
func ParseRecord(text string) (r Record, err error) {
	err = parseFields(text, r.fields())
	return r, err
}

func (r Record) String() string { return formatFields(r.fields()) }

// Decision returns the text of the record without Confirmed. It is the same throughout a generation, so it identifies a
// record although the primary keeps raising that position.
func (r Record) Decision() string {
	r.Confirmed = 0
	return r.String()
}

// HasPrimary reports whether any node has been promoted yet.
func (r Record) HasPrimary() bool { return r.Primary != "" }

// HasLonePrimary reports whether no commit may be lost, and only the primary is known to have them all. Another node
// can then take over only with the primary's help: its report, or the record of its shutdown.
func (r Record) HasLonePrimary() bool { return len(r.Standbys) == 0 && !r.Asynchronous }

// Names reports whether a node is the primary or a synchronous standby.
func (r Record) Names(node string) bool {
	return node == r.Primary || slices.Contains(r.Standbys, node)
}

// Supersedes reports whether r, a node's copy, is a later version of the record in the CIB. That happens if the CIB has
// been replaced by an older one, as when the CIB of another partition has won.
//
// Two partitions can count their generations separately, so those decide only between records of the same timeline.
// Overrides comes first, because a forced promotion can choose a node on an earlier timeline. A write that was never
// acknowledged can have the generation of one that the peer has made after a swap, so the swaps precede the generation.
func (r Record) Supersedes(inCIB Record) bool {
	if inCIB.ID != "" && inCIB.ID != r.ID { // the resource was created again, or its record was reset
		return false
	}
	order := cmp.Or(
		cmp.Compare(r.Overrides, inCIB.Overrides),
		cmp.Compare(r.establishedTimeline(), inCIB.establishedTimeline()),
		r.compareSwaps(inCIB),
		cmp.Compare(r.Generation, inCIB.Generation),
	)
	// Of two decisions with the same swaps and generation, only one can have been acknowledged, and every CIB has it.
	isRivalDecision := r.Nonce != "" && r.Decision() != inCIB.Decision()
	return order > 0 || order == 0 && r.Confirmed > inCIB.Confirmed && !isRivalDecision
}

// compareSwaps orders two records by their numbers of swaps. It returns 0 unless both have a nonce.
func (r Record) compareSwaps(other Record) int {
	if r.Nonce == "" || other.Nonce == "" {
		return 0
	}
	return cmp.Compare(r.Nonce.Swaps(), other.Nonce.Swaps())
}

// establishedTimeline returns the ID of the last timeline that is known to exist. Only a forced promotion lowers it.
// The ID of a pending timeline depends on the history files on one disk, so a repeated promotion can record a lower
// one.
func (r Record) establishedTimeline() uint32 {
	if r.IsPending {
		return r.Parent.ID
	}
	return r.Timeline.ID
}

// isOnTimeline reports whether data ends on the primary's timeline. It then contains all commits of earlier primaries.
func (r Record) isOnTimeline(d Data) bool { return r.isOwn(d) && d.Timeline == r.Timeline }

// isOwn reports whether data is a consistent copy of this database that no forced promotion has left behind.
func (r Record) isOwn(d Data) bool {
	return d.IsUsed() && d.System == r.System && d.Overrides == r.Overrides
}

// isPromotedOutside reports whether a copy of this database has begun a timeline that the cluster has not recorded. It
// may have commits that no other node has.
func (r Record) isPromotedOutside(d Data) bool { return r.isOwn(d) && d.Timeline.ID > r.Timeline.ID }
