package replication

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/printable"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// ProblemKind classifies a problem. The JSON output has the values.
type ProblemKind string

// The kinds of problems.
const (
	NoPrimary      ProblemKind = "no-primary"
	CommitsBlocked ProblemKind = "commits-blocked"
	WALStalled     ProblemKind = "wal-stalled"
	CommitsStalled ProblemKind = "commits-stalled" // a synchronous standby seems to stream, but confirms nothing
	DamagedRecord  ProblemKind = "damaged-record"
	NoStandby      ProblemKind = "no-standby"      // only the primary has the latest commits
	PrimaryWarning ProblemKind = "primary-warning" // the primary has a note, for example about an unsafe setting
	ReplicaStuck   ProblemKind = "replica-stuck"
	ReplicaLagging ProblemKind = "replica-lagging"
	ReplicaUnready ProblemKind = "replica-unready" // the standby streams, but would be a poor primary
	ReplicaDiffers ProblemKind = "replica-differs" // the standby would be promoted, but its host lacks something
	Unexamined     ProblemKind = "unexamined"      // it is unknown whether the standby's host has what a database needs
	LowSpace       ProblemKind = "low-space"
	ArchiveFailing ProblemKind = "archive-failing"
	RestartPending ProblemKind = "restart-pending"

	WitnessUnusable    ProblemKind = "witness-unusable"
	WitnessUnsupported ProblemKind = "witness-unsupported" // the witness stores no nonces, and the record has none

	PgBouncerUnusable ProblemKind = "pgbouncer-unusable" // a switchover would fail transactions of a PgBouncer

	SlotAtRisk      ProblemKind = "slot-at-risk"
	SlotPending     ProblemKind = "slot-pending" // a standby is about to get a copy of a slot
	SlotLost        ProblemKind = "slot-lost"
	SlotUnused      ProblemKind = "slot-unused"
	ConsumerStalled ProblemKind = "consumer-stalled"
	// ReportingConflict means that reporting_nodes names the primary, the only synchronous standby, or an unknown node.
	ReportingConflict ProblemKind = "reporting-conflict"
)

// findings holds the code and the severity of each kind.
var findings = map[ProblemKind]finding.Finding{
	NoPrimary:      {Code: finding.ResourceNotPromoted, Severity: finding.Error},
	CommitsBlocked: {Code: finding.CommitsBlocked, Severity: finding.Error},
	WALStalled:     {Code: finding.CommitsBlocked, Severity: finding.Error},
	CommitsStalled: {Code: finding.ServiceUnreachable, Severity: finding.Error},
	DamagedRecord:  {Code: finding.DatabaseUnsafe, Severity: finding.Error},
	NoStandby:      {Code: finding.StandbyMissing, Severity: finding.Warning},
	PrimaryWarning: {Code: finding.DatabaseUnsafe, Severity: finding.Warning},
	ReplicaStuck:   {Code: finding.ReplicaStuck, Severity: finding.Warning},
	ReplicaLagging: {Code: finding.ReplicaLagging, Severity: finding.Warning},
	ReplicaUnready: {Code: finding.ReplicaUnready, Severity: finding.Warning},
	ReplicaDiffers: {Code: finding.ReplicaUnready, Severity: finding.Warning},
	Unexamined:     {Code: finding.ReplicaUnready, Severity: finding.Note},
	LowSpace:       {Code: finding.DatabaseDiskLow, Severity: finding.Warning},
	ArchiveFailing: {Code: finding.ArchiveFailing, Severity: finding.Warning},
	RestartPending: {Code: finding.RestartPending, Severity: finding.Note},

	WitnessUnusable:    {Code: finding.WitnessUnusable, Severity: finding.Warning},
	WitnessUnsupported: {Code: finding.WitnessUnusable, Severity: finding.Note},

	PgBouncerUnusable: {Code: finding.PgBouncerUnusable, Severity: finding.Warning},

	SlotAtRisk:        {Code: finding.SlotAtRisk, Severity: finding.Warning},
	SlotPending:       {Code: finding.SlotAtRisk, Severity: finding.Note},
	SlotLost:          {Code: finding.SlotLost, Severity: finding.Warning},
	SlotUnused:        {Code: finding.SlotUnused, Severity: finding.Warning},
	ConsumerStalled:   {Code: finding.ConsumerStalled, Severity: finding.Warning},
	ReportingConflict: {Code: finding.OptionIgnored, Severity: finding.Warning},
}

// Problem is a finding about a database, in the form of the JSON output of "pcs postgresql status". Its texts have no final period.
type Problem struct {
	Kind     ProblemKind `json:"kind"`
	Severity string      `json:"severity"`
	Node     string      `json:"node,omitempty"` // empty unless the problem concerns one instance
	Summary  string      `json:"summary"`
	Detail   string      `json:"detail"`
	// Steps holds the alternatives that end the problem. The safe ones come first, and any other names its risk.
	Steps []string `json:"steps"`
}

// Text returns the summary and the detail.
func (p Problem) Text() string { return p.Summary + ": " + p.Detail }

// Advice returns the steps as one text.
func (p Problem) Advice() string { return strings.Join(p.Steps, "; or ") }

// Problem returns the first problem of a kind, and whether there is one.
func (d Database) Problem(kind ProblemKind) (Problem, bool) {
	if at := slices.IndexFunc(d.Problems, func(p Problem) bool { return p.Kind == kind }); at >= 0 {
		return d.Problems[at], true
	}
	return Problem{}, false
}

// Findings returns the problems of the database.
func (d Database) Findings() (list []finding.Finding) {
	for _, p := range d.Problems {
		f := findings[p.Kind]
		if f.Summary, f.Text, f.Resource, f.Variant = p.Summary, p.Text(), d.ID, p.Node; p.Node != "" {
			f.Nodes = []string{p.Node}
		}
		list = append(list, f.WithEvidence("%s", p.Detail).WithRemedy(remedy.Advise("%s", p.Advice())).CausedBy(d.ID+" "+string(p.Kind)+" "+p.Node))
	}
	return list
}

func (r *reader) report(p Problem) {
	if p.Severity = findings[p.Kind].Severity.ProblemName(); p.Steps == nil {
		p.Steps = []string{"run 'pcs doctor' to find the cause"}
	}
	r.db.Problems = append(r.db.Problems, p)
}

// checkInstances reports the problems of single instances.
func (r *reader) checkInstances() {
	id := r.db.ID
	for _, i := range r.db.Instances {
		switch {
		case i.Role == RolePrimary && i.Note != "":
			r.report(Problem{Kind: PrimaryWarning, Node: i.Node, Summary: fmt.Sprintf("The primary of %s on %s reports a problem", id, i.Node),
				Detail: i.Note, Steps: []string{"correct that in PostgreSQL on " + i.Node + ", and check the same on the standbys"}})
		case i.State == postgresql.Stuck, i.State == postgresql.Connecting && i.Note != "":
			r.report(Problem{Kind: ReplicaStuck, Node: i.Node, Summary: fmt.Sprintf("%s does not replicate to %s", id, i.Node), Detail: i.Note,
				Steps: []string{"correct the cause, and the standby tries again by itself",
					fmt.Sprintf("move its data aside and copy the primary's: pcs postgresql rebuild %s %s", id, i.Node)}})
		case i.State == postgresql.Streaming && !r.cluster.Node(i.Node).Status.IsSound() && !i.Reporting:
			r.report(Problem{Kind: ReplicaUnready, Node: i.Node, Summary: fmt.Sprintf("%s is not ready for a failover to %s", id, i.Node),
				Detail: i.Note, Steps: []string{"correct that on " + i.Node}})
		case i.Lagging && !i.Reporting:
			r.report(Problem{Kind: ReplicaLagging, Node: i.Node, Summary: fmt.Sprintf("%s is lagging on %s", id, i.Node),
				Detail: fmt.Sprintf("the standby has at least %s of WAL left to replay, so its data is outdated and its promotion would be slow",
					sizeText(*i.LagBytes)),
				Steps: []string{"check " + i.Node + " for a slow disk, a long query or a paused replay", "raise max_lag if this lag is acceptable"}})
		}
	}
	for _, node := range r.nodesWhere(func(i Instance) bool { return i.Role != RoleNone && r.cluster.Node(i.Node).Status.IsLowOnSpace }) {
		r.report(Problem{Kind: LowSpace, Node: node, Summary: fmt.Sprintf("The disk of %s on %s is almost full", id, node),
			Detail: "the server stops when it cannot write its WAL, so this node is promoted only if no other can be",
			Steps:  []string{"enlarge the disk of the data or of the WAL, or free space on it without deleting anything in the data directory"}})
	}
	if node := r.db.Primary; r.cluster.Node(node).Status.WALStalledSinceMS != 0 {
		r.report(Problem{Kind: WALStalled, Node: node, Summary: "Commits of " + id + " are blocked",
			Detail: "the primary on " + node + " cannot write its WAL",
			Steps:  []string{"check the disk of the WAL on " + node + ", and whether a backup has frozen its file system"}})
	}
	if node := r.db.Primary; node != "" && r.cluster.Node(node).Status.IsArchiveFailing {
		r.report(Problem{Kind: ArchiveFailing, Node: node, Summary: fmt.Sprintf("The WAL archive of %s is failing on %s", id, node),
			Detail: "no waiting WAL file has been archived for over a minute, so a restore would lack the latest commits, and the WAL fills the disks",
			Steps:  []string{"find out from the server's log on " + node + " why the archive command fails or hangs, and correct that. Do not delete WAL files"}})
	}
	if nodes := r.nodesWhere(func(i Instance) bool { return i.NeedsRestart }); nodes != nil {
		r.report(Problem{Kind: RestartPending, Summary: id + " needs a restart on " + list(nodes),
			Detail: "a changed setting or an upgraded package takes effect only after a restart", Steps: []string{"pcs postgresql restart " + id}})
	}
}

// checkHosts reports the standbys whose hosts lack something that the primary's host has.
func (r *reader) checkHosts() {
	for _, node := range r.nodesWhere(func(i Instance) bool { return i.State == postgresql.Streaming && !i.Reporting }) {
		if clauses := r.cluster.Differences(node); clauses != nil {
			r.report(Problem{Kind: ReplicaDiffers, Node: node, Summary: fmt.Sprintf("%s could fail some clients on %s", r.db.ID, node),
				Detail: printable.Line(strings.Join(clauses, "; ")),
				Steps:  []string{"give " + node + " the same packages, locales and TLS settings as " + r.db.Primary}})
		}
		if database := printable.Line(r.cluster.Node(node).Status.Unexamined); database != "" {
			r.report(Problem{Kind: Unexamined, Node: node, Summary: fmt.Sprintf("It is unknown whether %s has what %s needs", node, r.db.ID),
				Detail: "the agent could not examine the database " + database + " there",
				Steps:  []string{"check on " + node + " that the server's system user can log in to that database through the local socket"}})
		}
	}
}
