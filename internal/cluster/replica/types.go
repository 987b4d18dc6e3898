package replica

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/quorum"
)

// Config holds the parameters of a Core.
type Config struct {
	Self   uint32
	Quorum quorum.Config
	// Recent holds the applied requests that were stored with the CIB. See Store.
	Recent []Applied
	// Unshared holds the unshared patches that were stored with the CIB.
	Unshared Unshared
	// BallotDeferred is the stored value of Store.BallotDeferred. It applies only if Restarted is true.
	BallotDeferred bool
	// Fallback is the stored value of Store.Fallback. It replaces the lineage unless Restarted is true.
	Fallback membership.Lineage
	// IsUnstored is true if the initial CIB is not on disk. It counts as durable only once a Store has succeeded.
	IsUnstored bool
	// Restarted is true if only the daemon has restarted since this node's last quorate view: no reboot or cluster stop.
	Restarted bool
	// IsReserved reports whether this node has reserved a ballot on disk. It is called only if View.Unreserved lists
	// this node.
	IsReserved func(membership.Ballot) bool
	// Retry is the number of ticks after which a message without a response is sent again.
	Retry int
	// Name returns a node's name for error messages.
	Name func(id uint32) string
}

// Event is an input of the core.
type Event interface{ event() }

// Submit requests a change on behalf of a client of this node. The request's ID must be unique. A request that is
// repeated with the same ID is applied only once.
type Submit struct{ Request txn.Request }

// Read requests a CIB that contains all changes that were acknowledged before this event.
type Read struct{ ID string }

// Cancel abandons a client's request. A change that was already sent to the DC may still be applied.
type Cancel struct{ ID string }

// Enter reports that this node has installed a view. Document is the snapshot with which the view begins, or nil if
// this node already has that CIB.
type Enter struct {
	View     *membership.View
	Document []byte
}

// Open reports, on the DC, that all members have installed the view.
type Open struct{}

// Close reports that the installed view is no longer valid on this node.
type Close struct{}

// Adopt replaces this node's CIB with a member's snapshot, which takes precedence.
type Adopt struct{ Document []byte }

// PeerRebooted reports that another node has announced that it has no quorum or has just booted.
type PeerRebooted struct{}

// Receive delivers a message from a member.
type Receive struct {
	From    uint32
	Message Message
}

// Stored reports the result of the Store effect with the same N. It also covers all earlier Store effects.
type Stored struct {
	N   int
	Err string // empty if the CIB is durably on disk
}

// Tick advances the core's clock by one tick.
type Tick struct{}

func (Submit) event()       {}
func (Read) event()         {}
func (Cancel) event()       {}
func (Enter) event()        {}
func (Open) event()         {}
func (Close) event()        {}
func (Adopt) event()        {}
func (Receive) event()      {}
func (PeerRebooted) event() {}
func (Stored) event()       {}
func (Tick) event()         {}

// Effect is an output of the core. The caller must execute effects in order.
type Effect interface{ effect() }

// Send asks the caller to send a message to a member.
type Send struct {
	To      uint32
	Message Message
}

// Store asks the caller to write the CIB durably to disk, and to report the result with Stored. If several Store
// effects are waiting, only the newest needs to be written.
type Store struct {
	N       int
	Doc     *cib.Document
	Lineage membership.Lineage
	// Recent lists the latest configuration changes in Doc. They prevent a repeated request from being applied twice,
	// even after all nodes have restarted.
	Recent []Applied
	// Unshared holds the edits in Doc that other nodes may not have.
	Unshared Unshared
	// BallotDeferred is true if Doc was edited while this node was waiting to fence its peer.
	BallotDeferred bool
	// Fallback is the lineage that Doc has after a reboot. If it is zero, Lineage stays valid.
	Fallback membership.Lineage
}

// Changed reports that this node has a new CIB. A CIB is never modified in place.
type Changed struct {
	Doc *cib.Document
	// Diff is the patch from the previous CIB to Doc, and By describes its origin. Diff is nil if Doc was loaded from
	// another node's snapshot.
	Diff *cib.Element
	By   By
	Seq  int64 // sequence number of the change in its view
}

// By records who requested a change of the CIB, and when.
type By struct {
	At int64 `json:"at"` // Unix time in ms, by the DC's clock
	// These fields are copied from txn.Request.
	User       string   `json:"user,omitempty"`
	Client     string   `json:"client,omitempty"`
	Origin     string   `json:"origin,omitempty"`
	Command    string   `json:"command,omitempty"`
	Reason     string   `json:"reason,omitempty"`
	Undoes     []string `json:"undoes,omitzero"`
	Invocation string   `json:"invocation,omitempty"`
	Automatic  bool     `json:"automatic,omitempty"`
}

// Reply is the response to a Submit or Read.
type Reply struct {
	ID      string
	Version cib.Version
	Doc     *cib.Document // set only for a Read
	Err     error
	// IsShared is true for a configuration change that every possible quorum has on at least one disk.
	IsShared bool
}

func (Send) effect()    {}
func (Store) effect()   {}
func (Changed) effect() {}
func (Reply) effect()   {}

// Kind is the type of a replication message.
type Kind string

// The messages of the replication protocol.
const (
	Forward  Kind = "forward"  // to the DC: a client's change or read
	Result   Kind = "result"   // from the DC: the response to a Forward
	Patch    Kind = "patch"    // from the DC: the change with sequence number Seq
	Ack      Kind = "ack"      // to the DC: which changes the sender has applied and stored
	Fetch    Kind = "fetch"    // to the DC: a request for the whole CIB
	Snapshot Kind = "snapshot" // from the DC: the whole CIB as of Seq
	Settled  Kind = "settled"  // from the DC: all configuration changes up to Seq are acknowledged
)

// Message is a message of the replication protocol. The comment on each field lists the kinds that use it. The field is
// empty in other kinds.
type Message struct {
	Kind    Kind              `json:"kind"`
	Ballot  membership.Ballot `json:"ballot"`            // all except forward and result: the view
	Seq     int64             `json:"seq,omitempty"`     // patch, snapshot, settled; ack, fetch: last one applied
	Durable int64             `json:"durable,omitempty"` // ack: the sender's Core.durableSeq
	ID      string            `json:"id,omitempty"`      // forward of a read, result, patch: the request id
	Request *txn.Request      `json:"request,omitempty"` // forward: nil for a read
	Version cib.Version       `json:"version,omitzero"`  // result, patch
	Diff    string            `json:"diff,omitempty"`    // patch: empty if the patch only needs an acknowledgement
	Digest  string            `json:"digest,omitempty"`  // patch of the configuration: digest of the result
	// Raise is set in a patch without a diff. With an ID, it confirms an edit from an earlier view, and the member raises
	// its lineage as for an edit. Without an ID, it ends the wait for the ballot reservation.
	Raise    bool   `json:"raise,omitempty"`
	Unraised bool   `json:"unraised,omitempty"` // snapshot: the DC still waits for the ballot reservation
	By       By     `json:"by,omitzero"`        // patch
	Document []byte `json:"document,omitempty"` // snapshot; result of a read: the CIB as XML
	Error    string `json:"error,omitempty"`    // result; ack: why the sender cannot store the CIB
	Code     string `json:"code,omitempty"`     // result: a key of errorsByCode

	// Reserved is set in an ack from a member in View.Unreserved once its disk has reserved the view's ballot.
	Reserved bool `json:"reserved,omitempty"`
	// Shared is set in a result; see Reply.IsShared.
	Shared bool `json:"shared,omitempty"`
}

// SamePatch reports whether m and o are the same patch, which the DC sends to several members.
func (m Message) SamePatch(o Message) bool {
	return m.Kind == Patch && o.Kind == Patch && m.Ballot == o.Ballot && m.Seq == o.Seq
}

// String returns a one-line summary of the message.
func (m Message) String() string {
	switch m.Kind {
	case Forward:
		if m.Request == nil {
			return "forward read " + m.ID
		}
		return "forward " + m.Request.ID
	case Result:
		if m.Error != "" {
			return fmt.Sprintf("result %s error: %s", m.ID, m.Error)
		}
		return fmt.Sprintf("result %s %s", m.ID, m.Version)
	case Patch:
		return fmt.Sprintf("patch %s #%d %s to %s", m.Ballot, m.Seq, m.ID, m.Version)
	case Ack:
		if m.Error != "" {
			return fmt.Sprintf("ack %s #%d stored #%d error: %s", m.Ballot, m.Seq, m.Durable, m.Error)
		}
		return fmt.Sprintf("ack %s #%d stored #%d", m.Ballot, m.Seq, m.Durable)
	}
	return fmt.Sprintf("%s %s #%d", m.Kind, m.Ballot, m.Seq)
}

// Applied identifies a request that the CIB contains, and the version that it produced.
type Applied struct {
	ID      string      `json:"id"`
	Version cib.Version `json:"version"`
	// Automatic is true for a configuration change that the cluster made by itself, not on behalf of a client.
	Automatic bool `json:"automatic,omitempty"`
}

// snapshot is the wire format of a whole CIB and its replication metadata.
type snapshot struct {
	Lineage  membership.Lineage `json:"lineage"`
	Text     string             `json:"text"`
	Recent   []Applied          `json:"recent"`
	Unshared Unshared           `json:"unshared,omitzero"`
	// UnsharedSeq is the sequence number of the last unshared edit in the sender's view.
	UnsharedSeq int64 `json:"unshared_seq,omitzero"`
	// Fallback is the sender's Core.fallback.
	Fallback membership.Lineage `json:"fallback,omitzero"`
}

func (s snapshot) encode() []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // escaping would double the size of the XML
	// Encoding a struct of strings and numbers cannot fail.
	_ = e.Encode(s)
	return b.Bytes()
}

// errorsByCode maps the error codes on the wire to the errors that callers test for with errors.Is.
var errorsByCode = map[string]error{
	"conflict":  cib.ErrConflict,
	"denied":    cibacl.ErrDenied,
	"not-found": cib.ErrNotFound,
	"exists":    cib.ErrExists,
	"older":     cib.ErrOlder,
	"passed":    txn.ErrViewChanged,
	"patch":     cib.ErrPatch,
	"invalid":   cib.ErrInvalid,
	"store":     ErrNotStored,
}

// ErrNotStored is returned if a change could not be written to enough disks.
var ErrNotStored = errors.New("the change could not be stored")

// remoteError is an error that the DC returned. It unwraps to the error that its code names, if any.
type remoteError struct {
	text  string
	cause error
}

func (f remoteError) Error() string { return f.text }
func (f remoteError) Unwrap() error { return f.cause }

func codeOf(err error) string {
	for code, target := range errorsByCode {
		if errors.Is(err, target) {
			return code
		}
	}
	return ""
}
