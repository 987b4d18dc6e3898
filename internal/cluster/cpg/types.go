package cpg

import "gpcs/internal/cluster/membership"

// Process identifies a client process that can be a member of groups.
type Process struct {
	Node uint32 `json:"node"`
	PID  uint32 `json:"pid"`
}

// Reason is the cause of a change in a group's membership. The values are those of Corosync's cpg_reason_t.
type Reason uint32

// The reasons for a membership change.
const (
	Joined     Reason = 1
	Left       Reason = 2
	NodeLost   Reason = 3
	NodeJoined Reason = 4
	Ended      Reason = 5 // the process exited, or closed its connection without leaving
)

// Entry is an action of a process: a message, or a change of its group membership. The DC assigns it a position in the
// total order.
type Entry struct {
	From  Process `json:"from"`
	N     uint64  `json:"n"` // per-node sequence number of the entry, starting at 1
	Group []byte  `json:"group"`
	// Reason is Joined, Left or Ended for a membership change, and 0 for a message.
	Reason Reason `json:"why,omitempty"`
	Data   []byte `json:"data,omitempty"`
}

// Members lists the processes in a group.
type Members struct {
	Group     []byte    `json:"group"`
	Processes []Process `json:"processes"`
}

// Message is a message between cores. It is valid only in the view that it names.
type Message struct {
	View   membership.Ballot `json:"view"`
	Report *Report           `json:"report,omitempty"` // to the DC
	Begin  *Begin            `json:"begin,omitempty"`  // from the DC
	// Entries are ordered entries from the DC, with sequence numbers that start at First. If there are none, First is
	// the next sequence number. A nonzero First also tells the receiver to begin the view. All members have applied the
	// entries up to Stable.
	Entries []Entry `json:"entries,omitempty"`
	First   uint64  `json:"first,omitempty"`
	Stable  uint64  `json:"stable,omitempty"`
	// Offer holds entries of the sender's processes for the DC to order.
	Offer []Entry `json:"offer,omitempty"`
	// Progress is the sender's progress in the view. It is 1 if the sender is ready to begin the view. After the view
	// has begun, it is 2 plus the number of applied entries.
	Progress uint64 `json:"has,omitempty"`
}

// Report is a member's progress in its previous view. The member sends it to the DC of a new view.
type Report struct {
	From  membership.Peer   `json:"from"`
	Begun membership.Ballot `json:"had"`  // the last view that began on the member
	Last  uint64            `json:"last"` // sequence number of the last entry applied in that view
	// Ready is a view that the member was ready to begin but did not. Other members may have begun it.
	Ready      membership.Ballot `json:"ready"`
	Retained   []Entry           `json:"kept,omitempty"` // the entries up to Last that other members may lack
	Groups     []Members         `json:"groups,omitempty"`
	LastByNode map[uint32]uint64 `json:"carried,omitempty"` // highest applied Entry.N from each node
}

// Begin holds the entries that a member lacks from its previous view, and the initial state of the next view.
type Begin struct {
	Tail []Entry          `json:"tail,omitempty"` // the entries after those that the receiver reported
	View *membership.View `json:"view"`           // the view that begins
	// From maps each member to its previous view. Members with the same value were in the same previous view.
	From       map[uint32]membership.Ballot `json:"from"`
	Groups     []Members                    `json:"groups,omitempty"`
	LastByNode map[uint32]uint64            `json:"carried,omitempty"`
}

// Effect is an output of the core: Send, Changed, Delivered or Began.
type Effect any

// Send asks the caller to send a message to another node.
type Send struct {
	To      uint32
	Message Message
}

// Changed notifies a group's members that processes have joined or left.
type Changed struct {
	Group          string
	Members        []Process // members after the change
	Removed, Added []Process
	Reason         Reason
}

// Delivered is a message that the caller must deliver to the local members of a group.
type Delivered struct {
	Group string
	From  Process
	Data  []byte
}

// Began reports that a view has begun. It follows the Changed effects that the view causes.
type Began struct{ View *membership.View }
