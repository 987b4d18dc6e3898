package postgresql

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// ReplayStallTime is how long a replay may stall for an unknown reason.
const ReplayStallTime = 30 * time.Second

// Inspection holds the facts about a running server that decide whether it would be a useful primary.
type Inspection struct {
	// FileError says why the server would not start again. PeerError says why the lines for replication are missing.
	FileError, PeerError string
	// Listening has the addresses on which the server listens. An unspecified address stands for all of its family.
	Listening []netip.Addr
	Port      int64
	// HasClientRule is true if pg_hba.conf has a rule for a client on another host.
	HasClientRule bool
	IsReadOnly    bool // default_transaction_read_only
	NeedsTLS      bool // see TLS.IsRequired
	HasTLS        bool // ssl
	// Certificate is the one in ssl_cert_file. It is nil if it is unused, or cannot be parsed.
	Certificate *x509.Certificate
	// VirtualIPs has the addresses that move with the primary.
	VirtualIPs []netip.Addr
	// LacksSlots is true if max_replication_slots leaves no room for the other nodes.
	LacksSlots bool
	// IsStalled is true if the replay has not advanced for ReplayStallTime, for a reason that a promotion cannot
	// remove.
	IsStalled bool
}

// NoteKind identifies the notes to which commands react.
type NoteKind string

// The kinds of notes. Any other note has the kind "".
const (
	MissesVirtualIP NoteKind = "virtual-ip" // the note is Inspection.AddressProblem
	OtherPort       NoteKind = "port"       // a standby is unready, because its port is not the primary's
)

// AddressProblem names a virtual IP on which the server does not listen, or returns "".
func (in Inspection) AddressProblem() string {
	for _, ip := range in.VirtualIPs {
		if !slices.Contains(in.Listening, ip) && !listensOnAll(in.Listening, ip) {
			return fmt.Sprintf("PostgreSQL does not listen on the virtual IP %s. Set listen_addresses = '*', and restart it", ip)
		}
	}
	return ""
}

// ClientProblem says why no client on another host could write, or returns "".
func (in Inspection) ClientProblem() string {
	if !in.HasClientRule {
		return "pg_hba.conf admits no client from another host, unlike the primary's file"
	}
	if in.IsReadOnly {
		return "default_transaction_read_only is on, unlike on the primary"
	}
	return in.AddressProblem()
}

// Obstacle says why the standby on a node would be a poor primary, or returns "". A switchover to such a standby is
// refused, and it is the last choice in a failover.
func (c Cluster) Obstacle(node string, in Inspection) (note string, kind NoteKind) {
	primary := c.Node(c.Record.Primary).Status
	suspects := "listen_addresses and the firewall"
	if in.NeedsTLS {
		suspects = "listen_addresses, the firewall and the certificate"
	}
	switch {
	case in.FileError != "" || in.PeerError != "":
		return cmp.Or(in.FileError, in.PeerError), ""
	case in.LacksSlots:
		return "all replication slots are in use, so no node could follow this one. Drop a slot, " +
			"or raise max_replication_slots", ""
	case in.IsStalled:
		return fmt.Sprintf("the replay has not advanced for %v", ReplayStallTime), ""
	case slices.Contains(strings.Fields(primary.Unreachable), node) && in.Port == c.Record.Port:
		return fmt.Sprintf("%s cannot connect to port %d of this node. Check %s", c.Record.Primary, in.Port, suspects), ""
	case !primary.IsOpen: // clients may use a local connection pool
		return "", ""
	case in.Port != c.Record.Port && len(in.VirtualIPs) > 0:
		return fmt.Sprintf("PostgreSQL listens on port %d, but clients use the primary's port %d", in.Port, c.Record.Port), OtherPort
	}
	return in.ClientProblem(), ""
}

// IsSound reports whether nothing is known that would make the instance a poor primary.
func (s Status) IsSound() bool { return !s.IsUnready && s.SurvivesFailover() }

// SurvivesFailover reports whether a standby would keep running through a failover, so that it could pass on its WAL
// and follow the next primary.
func (s Status) SurvivesFailover() bool { return !s.HasConfigError && !s.IsBroken }
