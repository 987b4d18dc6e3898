package postgresql

import (
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/conf"
)

// QuorumRule says which nodes can have quorum on their own.
type QuorumRule int

const (
	// Majority means more than half of the nodes.
	Majority QuorumRule = iota
	// Half includes exactly half of the nodes, as with a quorum device, a tie breaker or two_node.
	Half
	// Any includes a single node, as with last_man_standing or unequal votes.
	Any
)

// QuorumRuleOf returns the rule that follows from corosync.conf. It does not add up unequal votes, and assumes Any for
// them. Too wide a rule only makes an election wait for more nodes, whereas too narrow a one trusts an outdated record.
func QuorumRuleOf(c *conf.Corosync) QuorumRule {
	for _, votes := range c.Votes() {
		if votes != 1 {
			return Any
		}
	}
	q := c.Quorum()
	device := c.Device()
	deviceVotesForLastNode := device != nil && device.ModelOpts["algorithm"] == "lms"
	switch {
	case q.LastManStanding, q.AllowDownscale, deviceVotesForLastNode:
		return Any
	case q.TwoNode, q.AutoTieBreaker, device != nil:
		return Half
	}
	return Majority
}

// MayHaveLaterRecord returns the nodes that could have changed the record without this partition's knowledge. A quorum
// device stores no CIB. If two nodes take turns in running alone, the second one therefore starts with an old record.
func (c Cluster) MayHaveLaterRecord(rule QuorumRule) []string {
	var absent, silent []string
	for _, n := range c.Nodes {
		if !n.Online {
			absent = append(absent, n.Name)
		} else if n.Status.State == "" && c.Record.Names(n.Name) {
			silent = append(silent, n.Name) // its instance has not yet compared its own copy with the CIB
		}
	}
	switch {
	case 2*len(absent) >= len(c.Nodes), rule == Any && len(absent) > 0:
		return absent // they could have had quorum on their own
	case rule != Majority:
		return silent // they could have had it before they joined, and this partition's CIB may have replaced theirs
	}
	return nil // any two majorities share a node
}

// PermitsSuccessor reports whether another node could be promoted under a record without a report from its primary. If
// not, the primary that writes the record gets the sole claim.
func (c Cluster) PermitsSuccessor(r Record) bool {
	if !r.HasLonePrimary() {
		return true
	}
	// After a clean shutdown, any node that has the last WAL record can take over.
	return r.Final != 0 && c.HasOtherCopy(r.Primary)
}

// HasOtherCopy reports whether an instance runs on another node, and may have or get the latest WAL.
func (c Cluster) HasOtherCopy(node string) bool {
	return slices.ContainsFunc(c.Nodes, func(n Node) bool {
		mayRun := n.Started || n.Unclean || n.KeepsInstance
		return mayRun && n.Name != node
	})
}

// SettledMembership returns a text that identifies the membership in the output of "corosync-quorumtool -s". It returns
// "" unless that membership has quorum, the CIB reflects it, and all lost nodes have been fenced. No node outside such
// a membership can change the record, so a node that finds the same text later has missed no change.
func (c Cluster) SettledMembership(output string) string {
	if c.hasUncleanNode() {
		return ""
	}
	online := 0
	for _, n := range c.Nodes {
		if n.Online {
			online++
		}
	}
	values := quorumValues(output)
	hasQuorum := c.Quorate && values["Quorate"] == "Yes"
	isInCIB := values["Nodes"] == strconv.Itoa(online)
	ring := values["Ring ID"]
	if !hasQuorum || !isInCIB || ring == "" {
		return ""
	}
	return c.Record.ID + " " + ring // a new cluster reuses the ring IDs
}

// LacksDeviceVote reports whether the output of "corosync-quorumtool -s" shows that this node gets no vote from the
// quorum device, and would need it after the loss of one node. It could then not take over from a failed primary.
func LacksDeviceVote(output string) bool {
	values := quorumValues(output)
	nodes, _ := strconv.Atoi(values["Nodes"])
	needed, _ := strconv.Atoi(values["Quorum"]) // 0 if it is unknown
	for line := range strings.Lines(output) {
		if strings.Contains(line, "(local)") {
			hasVote := strings.Contains(line, "A,V,") // the device is alive, and casts its vote
			return !hasVote && nodes-1 < needed
		}
	}
	return false
}

func quorumValues(output string) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(output) {
		label, value, _ := strings.Cut(line, ":")
		values[label] = strings.TrimSpace(value)
	}
	return values
}
