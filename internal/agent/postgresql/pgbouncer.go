package postgresql

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib/dbstatus"
	"gpcs/internal/cib/model"
)

// This file decides which PgBouncers are paused for a demotion, and for how long. See "PgBouncer" in DESIGN.md.

// PgBouncerParameter is the agent's parameter that lists the PgBouncers.
const PgBouncerParameter = "pgbouncer"

// hostAndPort matches a name, an IPv4 address or a bracketed IPv6 address, and an optional port.
var hostAndPort = regexp.MustCompile(`^(\w[\w.-]*|\[[[:xdigit:]:.]+\])(?::(\d+))?$`)

// ParsePgBouncers returns the addresses in a value of PgBouncerParameter, each in the form HOST:PORT.
func ParsePgBouncers(value string) (addresses []string, err error) {
	for item := range strings.FieldsSeq(strings.ReplaceAll(value, ",", " ")) {
		address, err := parsePgBouncer(item)
		if err != nil {
			return nil, fmt.Errorf("%s must %w, not %q", PgBouncerParameter, err, item)
		}
		if !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	return addresses, nil
}

// parsePgBouncer normalizes one address. The error names the requirement that it does not meet.
func parsePgBouncer(item string) (string, error) {
	const defaultPort = "6432"
	errSyntax := errors.New("list addresses of the form HOST or HOST:PORT")
	if ip, _ := netip.ParseAddr(item); ip.Is6() {
		item = "[" + item + "]"
	}
	match := hostAndPort.FindStringSubmatch(item)
	if match == nil {
		return "", errSyntax
	}
	host := match[1]
	ip, _ := netip.ParseAddr(strings.Trim(host, "[]")) // invalid for a name
	port, err := strconv.ParseUint(cmp.Or(match[2], defaultPort), 10, 16)
	switch {
	case err != nil, port == 0, strings.HasPrefix(host, "[") && !ip.Is6():
		return "", errSyntax
	case strings.EqualFold(host, "localhost"), ip.IsLoopback(), ip.IsUnspecified():
		return "", errors.New("name the same hosts on every node")
	}
	return fmt.Sprintf("%s:%d", host, port), nil
}

// PgBouncerPassword returns the password with which every node logs in to the admin console.
func PgBouncerPassword(clusterKey []byte, primitive string) string {
	return deriveSecret(clusterKey, "pgbouncer", primitive)
}

// LikelySuccessor returns the node that is expected to follow a demoted primary, or "". promoted is the node that the
// transition promotes, or "", and stopping has those whose instances it stops. A standby that has no score yet can win
// the election after a clean shutdown, and is then promoted in a later transition.
func (c Cluster) LikelySuccessor(primary, promoted string, stopping []string) string {
	if !c.Quorate || promoted == primary {
		return ""
	}
	if promoted != "" {
		return promoted
	}
	for _, n := range c.Nodes {
		isFollowing := n.Status.State == Streaming || n.Status.State == Connecting
		if isFollowing && !n.IsReporting && !slices.Contains(stopping, n.Name) {
			return n.Name
		}
	}
	return ""
}

// Pause says which PgBouncers the agent may have paused, and thus has to resume. Each instance keeps a copy of the
// latest one that it has seen. The zero value means that there has been none.
type Pause struct {
	// SinceMS is the beginning in Unix ms, on the clock of Node. It also identifies and orders the pauses.
	SinceMS int64 `json:"since_ms"`
	// Node is the primary that was demoted.
	Node string `json:"node"`
	// Pending has the addresses that have not confirmed a RESUME yet. It only shrinks.
	Pending []string `json:"pending,omitempty"`
}

// PauseAttribute returns the name of the transient node attribute in which the instances share a Pause.
func PauseAttribute(primitive string) string { return dbstatus.PauseAttributePrefix + primitive }

func (p *Pause) fields() []field {
	return []field{{"since", &p.SinceMS}, {"node", &p.Node}, {"pending", &p.Pending}}
}

func (p Pause) String() string { return formatFields(p.fields()) }

// IsOver reports whether no PgBouncer is left to resume.
func (p Pause) IsOver() bool { return len(p.Pending) == 0 }

// Next returns a later pause of the addresses. It inherits those that are still pending.
func (p Pause) Next(node string, addresses []string, now time.Time) Pause {
	pending := slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.Pending, addresses))))
	return Pause{SinceMS: max(now.UnixMilli(), p.SinceMS+1), Node: node, Pending: pending}
}

// Only returns the pause without the pending addresses that are not in the list.
func (p Pause) Only(addresses []string) Pause {
	p.Pending = slices.DeleteFunc(slices.Clone(p.Pending), func(a string) bool { return !slices.Contains(addresses, a) })
	return p
}

// Merge returns the later of two pauses. Of two copies of one pause, it keeps the addresses that are pending in both.
func (p Pause) Merge(other Pause) Pause {
	switch {
	case other.SinceMS > p.SinceMS:
		return other
	case other.SinceMS == p.SinceMS:
		return p.Only(other.Pending)
	}
	return p
}

// PublishedPause merges the attributes of all nodes. It ignores invalid ones.
func PublishedPause(c *model.Cluster, primitive string) (merged Pause) {
	for _, n := range c.Nodes {
		var p Pause
		if parseFields(n.Attributes.Get(PauseAttribute(primitive)), p.fields()) == nil {
			merged = merged.Merge(p)
		}
	}
	return merged
}

const (
	// MaxPause is the longest time from a PAUSE to its RESUME.
	MaxPause = 5 * time.Second
	// MaxDrain is how long a demotion waits for the running transactions.
	MaxDrain = 2 * time.Second
	// resumeMargin is the part of MaxPause that is left for reading the CIB and for the login.
	resumeMargin = 400 * time.Millisecond
	// minPauseWait keeps a node whose clock is ahead from resuming before the promotion.
	minPauseWait = 2 * time.Second
)

// TimeLeft returns how long a node that has just learned of the pause waits for a new primary.
func (p Pause) TimeLeft(now time.Time) time.Duration {
	const longest = MaxPause - resumeMargin
	return min(max(time.UnixMilli(p.SinceMS).Add(longest).Sub(now), minPauseWait), longest)
}
