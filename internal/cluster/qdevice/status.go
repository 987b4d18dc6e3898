package qdevice

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cluster/qnetd/wire"
)

// Status is the state of the client, as shown by corosync-qdevice-tool.
type Status struct {
	Config Config

	Ring    wire.Ring
	Members []uint32
	Quorate bool
	// Expected is the number of expected votes in the view.
	Expected int

	State   State
	Warning string          // text of the last Warning effect
	Votes   bool            // this node holds the device's votes
	Checks  wire.Heuristics // last result of the heuristics
	Secure  bool            // TLS is active
	// HasPromised is true if the server can mark a vote as exclusive, because this node has sent it a wire.LeasePromise.
	HasPromised bool
	// Address is the IP address and port of the server while State is Connected. The core leaves it empty.
	Address string
	// Heartbeat is the heartbeat interval announced to the server.
	Heartbeat time.Duration
	// Connected, LastEcho and LastVote are the times of the handshake, the last echo reply, and the last ACK or NACK.
	// Each is zero if there was none.
	Connected time.Time
	LastEcho  time.Time
	LastVote  time.Time
}

// State is the state of the connection to the qnetd server.
type State string

// Connection states, spelled as corosync-qdevice-tool prints them.
const (
	Connecting    State = "Connecting"
	ConnectFailed State = "Connect failed"
	Connected     State = "Connected"
	Disconnected  State = "Disconnected"
)

// Text returns the output of 'corosync-qdevice-tool -s', or of '-s -v' if verbose is true.
func (s Status) Text(verbose bool) string {
	var b strings.Builder
	line := func(name string, tabs int, value any) {
		fmt.Fprintf(&b, "%s:%s%v\n", name, strings.Repeat("\t", tabs), value)
	}
	verboseLine := func(name string, tabs int, value any) {
		if verbose {
			line(name, tabs, value)
		}
	}
	s.writeDeviceInfo(&b, line, verboseLine, verbose)
	s.writeNetInfo(&b, line, verboseLine)
	return b.String()
}

// writeDeviceInfo writes the first section of Text. line and verboseLine take a name, a number of tabs and a value.
func (s Status) writeDeviceInfo(b *strings.Builder, line, verboseLine func(string, int, any), verbose bool) {
	b.WriteString("Qdevice information\n-------------------\n")
	line("Model", 3, "Net")
	line("Node ID", 2, s.Config.Self)
	verboseLine("HB interval", 2, ms(s.Config.Timeout))
	verboseLine("Sync HB interval", 1, ms(s.Config.Sync))
	line("Configuration version", 1, s.Config.Version)
	b.WriteString("Configured node list:\n")
	for i, id := range s.Config.Nodes {
		fmt.Fprintf(b, "    %d\tNode ID = %d\n", i, id)
	}
	verboseLine("Heuristics", 2, [...]string{"Disabled", "Enabled only on sync", "Enabled"}[s.Config.Heuristics.Mode])
	verboseLine("Ring ID", 2, s.Ring)
	line("Membership node list", 1, formatNodeIDs(s.Members))
	verboseLine("Quorate", 2, yesNo(s.Quorate))
	if verbose {
		b.WriteString("Quorum node list:\n")
		for i, n := range quorumNodes(s.Config.Nodes, s.Members) {
			state := [...]string{member: "member", dead: "dead"}[n.State]
			fmt.Fprintf(b, "    %d\tNode ID = %d, State = %s\n", i, n.ID, state)
		}
	}
	verboseLine("Expected votes", 2, s.Expected)
	lastPoll := "Never"
	if !s.LastVote.IsZero() {
		lastPoll = formatTime(s.LastVote) + " (" + s.castVoteText() + ")"
	}
	verboseLine("Last poll call", 2, lastPoll)
}

// writeNetInfo writes the second section of Text, which describes the connection to the qnetd server.
func (s Status) writeNetInfo(b *strings.Builder, line, verboseLine func(string, int, any)) {
	b.WriteString("\nQdevice-net information\n----------------------\n")
	line("Cluster name", 2, s.Config.Cluster)
	line("QNetd host", 2, s.Config.Host)
	if s.Config.IPVersion != 0 {
		verboseLine("Force IP version", 1, s.Config.IPVersion)
	}
	verboseLine("Connect timeout", 1, ms(s.Config.Connect))
	verboseLine("HB interval", 2, ms(s.Heartbeat))
	verboseLine("VQ vote timer interval", 1, ms(s.Config.Timeout/2))
	verboseLine("TLS", 3, [...]string{"Unsupported", "Supported", "Required"}[s.Config.TLS])
	line("Algorithm", 2, s.Config.Algorithm)
	line("Tie-breaker", 2, s.Config.TieBreaker)
	if s.Config.KeepActive {
		verboseLine("KAP Tie-breaker", 1, "Enabled")
	}
	running := "No"
	if !s.LastVote.IsZero() {
		running = "Yes (" + s.castVoteText() + ")"
	}
	verboseLine("Poll timer running", 1, running)
	line("State", 3, s.State)
	if s.Config.Heuristics.Mode != Off {
		line("Heuristics result", 1, s.Checks)
	}
	if s.State != Connected {
		return
	}
	tlsActive := "No"
	if s.Secure {
		tlsActive = "Yes (client certificate sent)"
	}
	verboseLine("TLS active", 2, tlsActive)
	verboseLine("Connected since", 1, formatTime(s.Connected))
	if !s.LastEcho.IsZero() {
		verboseLine("Echo reply received", 1, formatTime(s.LastEcho))
	}
}

func (s Status) castVoteText() string {
	if s.Votes {
		return "cast vote"
	}
	return "do not cast vote"
}

func ms(d time.Duration) string { return fmt.Sprintf("%dms", d.Milliseconds()) }

func formatTime(t time.Time) string { return t.Format("2006-01-02T15:04:05") }

func yesNo(b bool) string {
	if b {
		return "Yes"
	}
	return "No"
}

func formatNodeIDs(nodes []uint32) string {
	return strings.Trim(strings.ReplaceAll(fmt.Sprint(nodes), " ", ", "), "[]")
}
