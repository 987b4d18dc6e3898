package membership

import (
	"fmt"
	"time"

	"gpcs/internal/cluster/quorum"
)

// Kind is the type of a membership message.
type Kind string

// The messages of the membership protocol.
const (
	// Hello reports the sender's view and the peers that it reaches.
	Hello Kind = "hello"
	// Prepare requests a promise to Ballot. Stamp identifies the proposer's CIB.
	Prepare Kind = "prepare"
	// Promise is the positive response to Prepare. It has the sender's Stamp, and also its Document if that takes
	// precedence over the proposer's.
	Promise Kind = "promise"
	// Reject is the response to a Prepare or Install whose ballot is too low. Promised is the ballot to exceed.
	Reject Kind = "reject"
	// Install carries the View. It also carries the Document if the receiver has a different CIB.
	Install Kind = "install"
	// Installed is the response to Install.
	Installed Kind = "installed"
	// RequestOverride asks the DC to form a view with the given Override.
	RequestOverride Kind = "reorder"
	// Bye announces that the sender is leaving the cluster cleanly.
	Bye Kind = "bye"
)

// Message is a message of the membership protocol. The comment on each field lists the kinds that use it. The field is
// empty in other kinds.
type Message struct {
	Kind Kind `json:"kind"`
	// Ballot is the sender's view in a hello, or zero if the hello names none. Otherwise it identifies the proposal.
	Ballot Ballot `json:"ballot"`
	// Promised is set in a hello and a reject to the highest ballot that the sender has promised to.
	Promised Ballot `json:"promised,omitempty"`
	// Reach is set in a hello to the peers that the sender reaches, sorted by id.
	Reach []Peer `json:"reach,omitempty"`
	// DC is set in a hello to the DC of the sender's view. It is 0 if the sender has no view or cannot reach that DC.
	DC uint32 `json:"dc,omitempty"`
	// Quorate is set in a hello if the sender's view has quorum.
	Quorate bool `json:"quorate,omitempty"`
	// Size is set in a hello to the number of members in the sender's view.
	Size int `json:"size,omitempty"`
	// Settled is set in a hello from the DC if the view is open and its quorum memory is settled; see memory.go.
	Settled bool `json:"opened,omitempty"`
	// Stored is set in a hello while the sender's quorum memory is not settled. It is the last view whose quorum memory
	// is on the sender's disk. It is also set in a bye if the sender has ceded its vote.
	Stored Ballot `json:"stored,omitzero"`
	// Leaving is set in a hello if the sender is about to leave; see cede.go.
	Leaving bool `json:"leaving,omitempty"`
	// WasInView is set in a hello if the sender has installed a view since its daemon started.
	WasInView bool `json:"seasoned,omitempty"`
	// Restarting is set in a hello and a promise if the daemon has restarted without a reboot and has no view yet.
	Restarting bool `json:"returns,omitempty"`
	// InfersHellos is set in a hello if the sender uses inferMemberHellos.
	InfersHellos bool `json:"vouches,omitempty"`
	// Stamp is set in a prepare and a promise. It identifies the sender's CIB.
	Stamp Stamp `json:"stamp,omitzero"`
	// Vote is set in a hello to the sender's quorum device state.
	Vote Device `json:"vote,omitzero"`
	// Features is set in a hello and a promise to the sender's Config.Features.
	Features Features `json:"features,omitzero"`
	// FileID is set in a hello to the sender's Config.FileID.
	FileID uint64 `json:"file,omitempty"`
	// Memory is set in a promise to the sender's quorum memory.
	Memory quorum.Memory `json:"memory,omitzero"`
	// Override is set in a RequestOverride message.
	Override quorum.Override `json:"order,omitzero"`
	// View is the new view in an install. In a promise, it is the view that the sender installed last, or nil.
	View *View `json:"view,omitempty"`
	// Document is a replica snapshot in a promise or an install; see Send.Attach. It is opaque to this package.
	Document []byte `json:"document,omitempty"`
	// Impaired is set in a hello if the sender's disk is failing. Such a node is DC only if all members are impaired.
	Impaired bool `json:"impaired,omitempty"`
	// Corosync is set in a hello to the nodes on which the sender has heard Corosync.
	Corosync []uint32 `json:"corosync,omitempty"`
	// Unreserved is set in a promise if the sender has stopped waiting for its disk to reserve the ballot.
	Unreserved bool `json:"unreserved,omitempty"`
	// VotesID is set in a promise to the quorum.Config.ID of the sender's settings.
	VotesID uint64 `json:"votes_id,omitempty"`
	// VoteChange is set in a promise if the sender's last quorate view used other settings; see vote_change.go.
	VoteChange *quorum.Change `json:"vote_change,omitempty"`
	// Grants is set in Installed messages. It is the sender's lease.Holder.Given.
	Grants map[uint32]time.Duration `json:"grants,omitempty"`
}

// String returns a one-line summary of the message.
func (m Message) String() string {
	switch m.Kind {
	case Hello:
		return fmt.Sprintf("hello view=%s dc=%d reach=%s", m.Ballot, m.DC, formatPeers(m.Reach))
	case Reject:
		return fmt.Sprintf("reject %s promised=%s", m.Ballot, m.Promised)
	case Prepare, Promise:
		return fmt.Sprintf("%s %s has=%s@%s%s",
			m.Kind, m.Ballot, m.Stamp.Version, m.Stamp.Lineage.Ballot, m.attachmentSuffix())
	case Install:
		return fmt.Sprintf("install %s%s", m.View, m.attachmentSuffix())
	case Bye:
		return "bye"
	}
	return fmt.Sprintf("%s %s", m.Kind, m.Ballot)
}

func (m Message) attachmentSuffix() string {
	if m.Document != nil {
		return " +document"
	}
	return ""
}
