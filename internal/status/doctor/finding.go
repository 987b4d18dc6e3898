package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/api"
)

// Severity is the urgency of a finding.
type Severity string

// Severity levels, most urgent first.
const (
	Error   Severity = "error"   // something does not work, or recovery from a failure would not work
	Warning Severity = "warning" // a risk, or a state that should be temporary
	Note    Severity = "note"    // a check was not completed
)

// Code identifies a kind of finding. Scripts depend on the values.
type Code string

// The codes of all findings.
const (
	AddressNotLocal      Code = "address-not-local"
	AgentMissing         Code = "agent-missing"
	BanForgotten         Code = "ban-forgotten"
	CertificateExpiring  Code = "certificate-expiring"
	CheckIncomplete      Code = "check-incomplete"
	ClockSkew            Code = "clock-skew"
	ClusterSplit         Code = "cluster-split"
	ColocationConflict   Code = "colocation-conflict"
	CorosyncConfDiffers  Code = "corosync-conf-differs"
	DiskFull             Code = "disk-full"
	FenceDeviceFailing   Code = "fence-device-failing"
	FencingDisabled      Code = "fencing-disabled"
	FileDiffers          Code = "file-differs"
	FileMissing          Code = "file-missing"
	KeyDiffers           Code = "key-differs"
	LocationConflict     Code = "location-conflict"
	Maintenance          Code = "maintenance"
	MonitorMissing       Code = "monitor-missing"
	MTUTooLarge          Code = "mtu-too-large"
	NameLoopback         Code = "name-loopback"
	NameMismatch         Code = "name-mismatch"
	NameUnresolved       Code = "name-unresolved"
	NoFailoverTarget     Code = "no-failover-target"
	NoQuorum             Code = "no-quorum"
	NoRoute              Code = "no-route"
	NodeInCluster        Code = "node-in-cluster"
	NodeNotAuthenticated Code = "node-not-authenticated"
	NodeStandby          Code = "node-standby"
	NodeStopped          Code = "node-stopped"
	NodeTooOld           Code = "node-too-old"
	NodeUnclean          Code = "node-unclean"
	NodeUnfenceable      Code = "node-unfenceable"
	NodeUnreachable      Code = "node-unreachable"
	NodeWarning          Code = "node-warning"
	OrderCycle           Code = "order-cycle"
	PartlyReachable      Code = "partly-reachable"
	QuorumAtRisk         Code = "quorum-at-risk"
	QuorumIgnored        Code = "quorum-ignored"
	ResourceFailed       Code = "resource-failed"
	ResourceStopped      Code = "resource-stopped"
	SecretMissing        Code = "secret-missing"
	SELinuxDenial        Code = "selinux-denial"
	TCPBlocked           Code = "tcp-blocked"
	TimeoutUnsafe        Code = "timeout-unsafe"
	UDPBlocked           Code = "udp-blocked"
	UnitEnabled          Code = "unit-enabled"
	VersionDiffers       Code = "version-differs"
	VirtualIPConflict    Code = "virtual-ip-conflict"
	VirtualIPNoInterface Code = "virtual-ip-no-interface"
)

// Codes lists all codes.
var Codes = []Code{
	AddressNotLocal, AgentMissing, BanForgotten, CertificateExpiring, CheckIncomplete, ClockSkew, ClusterSplit,
	ColocationConflict, CorosyncConfDiffers, DiskFull, FenceDeviceFailing, FencingDisabled, FileDiffers, FileMissing,
	KeyDiffers, LocationConflict, Maintenance, MonitorMissing, MTUTooLarge, NameLoopback, NameMismatch, NameUnresolved,
	NoFailoverTarget, NoQuorum, NoRoute, NodeInCluster, NodeNotAuthenticated, NodeStandby, NodeStopped, NodeTooOld,
	NodeUnclean, NodeUnfenceable, NodeUnreachable, NodeWarning, OrderCycle, PartlyReachable, QuorumAtRisk, QuorumIgnored, ResourceFailed,
	ResourceStopped, SecretMissing, SELinuxDenial, TCPBlocked, TimeoutUnsafe, UDPBlocked, UnitEnabled, VersionDiffers,
	VirtualIPConflict, VirtualIPNoInterface,
}

// Finding describes one problem that "pcs doctor" found, with its evidence and its fix.
type Finding struct {
	Code     Code     `json:"code"`
	Severity Severity `json:"severity"`
	Nodes    []string `json:"nodes,omitempty"` // the nodes on which the problem was found
	Resource string   `json:"resource,omitempty"`
	Summary  string   `json:"summary"` // without a final period
	Evidence []string `json:"evidence"`
	Fix      string   `json:"fix"` // a command, or an instruction if no single command helps
	// Repair is what "pcs doctor --fix" applies to each of Nodes, or nil.
	Repair *api.Repair `json:"repair,omitempty"`
}

func newFinding(severity Severity, code Code, format string, args ...any) Finding {
	return Finding{Code: code, Severity: severity, Summary: fmt.Sprintf(format, args...)}
}

func (f Finding) onNodes(nodes ...string) Finding {
	f.Nodes = slices.Clone(nodes)
	return f
}

func (f Finding) forResource(id string) Finding {
	f.Resource = id
	return f
}

func (f Finding) withEvidence(format string, args ...any) Finding {
	f.Evidence = append(slices.Clone(f.Evidence), fmt.Sprintf(format, args...))
	return f
}

func (f Finding) withFix(format string, args ...any) Finding {
	f.Fix = fmt.Sprintf(format, args...)
	return f
}

// Incomplete returns the note for a check that was not completed.
func Incomplete(reason string, nodes ...string) Finding {
	return newFinding(Note, CheckIncomplete, "A check was not completed").onNodes(nodes...).
		withEvidence("%s", reason).withFix("pcs doctor")
}

// Merge combines findings that differ only in their nodes and evidence, and sorts the result by severity and code.
func Merge(findings []Finding) []Finding {
	type key struct {
		code                   Code
		severity               Severity
		resource, summary, fix string
	}
	merged, positions := []Finding{}, map[key]int{}
	for _, f := range findings {
		k := key{f.Code, f.Severity, f.Resource, f.Summary, f.Fix}
		if i, seen := positions[k]; seen {
			merged[i].Nodes = appendNew(merged[i].Nodes, f.Nodes...)
			merged[i].Evidence = appendNew(merged[i].Evidence, f.Evidence...)
			continue
		}
		positions[k] = len(merged)
		merged = append(merged, f)
	}
	order := []Severity{Error, Warning, Note}
	slices.SortStableFunc(merged, func(a, b Finding) int {
		return cmp.Or(slices.Index(order, a.Severity)-slices.Index(order, b.Severity), cmp.Compare(a.Code, b.Code))
	})
	return merged
}

// appendNew appends the items that list does not contain yet.
func appendNew(list []string, items ...string) []string {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(slices.Clip(list), item)
		}
	}
	return list
}

func joinNames(names []string) string { return strings.Join(names, ", ") }

// shellWord quotes text, if necessary, for a command that the user may paste into a shell.
func shellWord(text string) string {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:@+=,"
	if text != "" && strings.Trim(text, plain) == "" {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
