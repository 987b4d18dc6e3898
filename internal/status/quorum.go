package status

import (
	"fmt"
	"sort"
	"strings"
	"time"
)

// Votes holds the quorum state that is described in votequorum(5).
type Votes struct {
	Now             time.Time
	NodeID          uint32
	RingID          string // for example "1.e": the lowest member ID and the ring number in hexadecimal
	Quorate         bool
	Expected        int
	HighestExpected int
	Total           int
	Needed          int
	Flags           []string
	Members         []Voter // the current members
	Device          *DeviceVotes
}

// DeviceVotes holds the votes of a quorum device. Cast is true if they are included in the total.
type DeviceVotes struct {
	Votes int
	Cast  bool
}

// Voter is one member with its votes.
type Voter struct {
	ID    uint32
	Name  string
	Votes int
	// LacksDeviceVote is true if the member does not receive the quorum device's vote, although another one may.
	LacksDeviceVote bool
}

// QuorumText formats the quorum state as corosync-quorumtool -p does.
func QuorumText(v Votes) string {
	var b strings.Builder
	title := func(text string) { fmt.Fprintf(&b, "%s\n%s\n", text, strings.Repeat("-", len(text))) }
	value := func(name string, v any) { fmt.Fprintf(&b, "%-18s%v\n", name+":", v) }
	title("Quorum information")
	value("Date", v.Now.Format(dateLayout))
	value("Quorum provider", "corosync_votequorum")
	value("Nodes", len(v.Members))
	value("Node ID", v.NodeID)
	value("Ring ID", v.RingID)
	value("Quorate", choose(v.Quorate, "Yes", "No"))
	b.WriteByte('\n')
	title("Votequorum information")
	value("Expected votes", v.Expected)
	value("Highest expected", v.HighestExpected)
	value("Total votes", v.Total)
	value("Quorum", fmt.Sprintf("%d %s", v.Needed, choose(v.Quorate, " ", "Activity blocked")))
	value("Flags", strings.Join(v.Flags, " ")+" ")
	b.WriteByte('\n')
	title("Membership information")
	v.writeMembersWithDevice(&b)
	return b.String()
}

// writeMembersWithDevice writes the member table with the Qdevice column, followed by a row for the quorum device.
func (v Votes) writeMembersWithDevice(b *strings.Builder) {
	fmt.Fprintf(b, "%10s %10s %10s %s\n", "Nodeid", "Votes", "Qdevice", "Name")
	for _, m := range v.sorted() {
		deviceState := "NR" // not registered
		if v.Device != nil {
			// The flags mean alive, voting or not voting, and no master_wins.
			deviceState = choose(v.Device.Cast && !m.LacksDeviceVote, "A,V,NMW", "A,NV,NMW")
		}
		fmt.Fprintf(b, "%10d %10d %10s %s%s\n", m.ID, m.Votes, deviceState, m.Name, v.local(m))
	}
	switch d := v.Device; {
	case d == nil:
	case d.Cast:
		fmt.Fprintf(b, "%10d %10d %10s Qdevice\n", 0, d.Votes, "")
	default:
		fmt.Fprintf(b, "%10d %10d %10s Qdevice (votes %d)\n", 0, 0, "", d.Votes)
	}
}

// MembershipText formats the members as corosync-quorumtool -l does.
func MembershipText(v Votes) string {
	var b strings.Builder
	const title = "Membership information"
	fmt.Fprintf(&b, "\n%s\n%s\n", title, strings.Repeat("-", len(title)))
	if v.Device != nil {
		v.writeMembersWithDevice(&b)
		return b.String()
	}
	fmt.Fprintf(&b, "%10s %10s %s\n", "Nodeid", "Votes", "Name")
	for _, m := range v.sorted() {
		fmt.Fprintf(&b, "%10d %10d %s%s\n", m.ID, m.Votes, m.Name, v.local(m))
	}
	return b.String()
}

func (v Votes) local(m Voter) string { return choose(m.ID == v.NodeID, " (local)", "") }

func (v Votes) sorted() []Voter {
	members := append([]Voter{}, v.Members...)
	sort.Slice(members, func(i, j int) bool { return members[i].ID < members[j].ID })
	return members
}
