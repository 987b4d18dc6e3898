package finding

import (
	"cmp"
	"fmt"
	"slices"

	"gpcs/internal/api"
	"gpcs/internal/cib/edit"
	"gpcs/internal/status/remedy"
)

// Severity is the urgency of a finding.
type Severity string

// Severity levels, most urgent first.
const (
	Error   Severity = "error"   // something does not work, or recovery from a failure would not work
	Warning Severity = "warning" // a risk, or a state that should be temporary
	Note    Severity = "note"    // a state that the administrator chose, or a check that was not completed
)

// Rank returns a number that is lower for a more urgent severity.
func (s Severity) Rank() int { return slices.Index([]Severity{Error, Warning, Note}, s) }

// Finding describes one problem, with its evidence and its fix. Its JSON form is the output of "pcs doctor".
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
	// Action is Fix as a request, if Fix is one command that changes the cluster.
	Action *api.Action `json:"action,omitempty"`

	// Objects lists the resources or nodes for which the finding can be accepted. It is empty for a finding about the
	// whole cluster.
	Objects []string `json:"objects,omitempty"`
	// Reason says why the finding was accepted.
	Reason string `json:"reason,omitempty"`

	// Text states the summary together with its evidence, for the views that have one line for both. It is empty if the summary
	// says everything.
	Text string `json:"-"`
	// Cause is equal for the findings that have the same root cause. It is empty if that is unknown, and is not for display.
	Cause     string        `json:"-"`
	Remedy    remedy.Remedy `json:"-"` // the source of Fix and Action, if it has commands
	Resources []string      `json:"-"` // all resources that the finding is about, if there can be several
	Variant   string        `json:"-"` // distinguishes findings with the same code and subject, such as two bans
	Involved  []string      `json:"-"` // the resources, nodes and constraints that the evidence names

	statesFix bool // Text includes Fix
}

// Values of Finding.Cause for root causes whose findings do not share one remedy.
const (
	CauseNoQuorum      = "quorum"
	CauseNoFenceDevice = "no-fence-device"
)

// New returns a finding with the given summary.
func New(severity Severity, code Code, format string, args ...any) Finding {
	return Finding{Code: code, Severity: severity, Summary: fmt.Sprintf(format, args...)}
}

// Errorf returns a finding of the severity Error.
func (c Code) Errorf(format string, args ...any) Finding { return New(Error, c, format, args...) }

// Warningf returns a finding of the severity Warning.
func (c Code) Warningf(format string, args ...any) Finding { return New(Warning, c, format, args...) }

// Notef returns a finding of the severity Note.
func (c Code) Notef(format string, args ...any) Finding { return New(Note, c, format, args...) }

// Subjects returns the resources that f is about, or else its nodes. For the whole cluster it returns one empty name.
func (f Finding) Subjects() []string {
	switch {
	case len(f.Resources) > 0:
		return f.Resources
	case f.Resource == "" && len(f.Nodes) > 0:
		return f.Nodes
	}
	return []string{f.Resource}
}

// Node returns the node that f is about, or "" unless there is exactly one.
func (f Finding) Node() string {
	if len(f.Nodes) == 1 {
		return f.Nodes[0]
	}
	return ""
}

// About returns f with a variant.
func (f Finding) About(variant string) Finding {
	f.Variant = variant
	return f
}

// OnNodes returns f with the given nodes.
func (f Finding) OnNodes(nodes ...string) Finding {
	f.Nodes = slices.Clone(nodes)
	return f
}

// ForResource returns f with the given resource.
func (f Finding) ForResource(id string) Finding {
	f.Resource = id
	return f
}

// CausedBy returns f with a root cause.
func (f Finding) CausedBy(cause string) Finding {
	f.Cause = cause
	return f
}

// WithText returns f with a full statement.
func (f Finding) WithText(format string, args ...any) Finding {
	f.Text = fmt.Sprintf(format, args...)
	return f
}

// Continued returns f with a full statement that consists of its summary and the given continuation.
func (f Finding) Continued(format string, args ...any) Finding {
	f.Text = f.Summary + fmt.Sprintf(format, args...)
	return f
}

// WithEvidence returns f with a further line of evidence.
func (f Finding) WithEvidence(format string, args ...any) Finding {
	f.Evidence = append(slices.Clone(f.Evidence), fmt.Sprintf(format, args...))
	return f
}

// WithRemedy sets a fix that changes the CIB. Its commands are shown only if they pass their trial, so r should end
// with an instruction; see remedy.Remedy.Or. Otherwise the fix is a command that shows more.
func (f Finding) WithRemedy(r remedy.Remedy) Finding {
	fallback := "pcs status --full"
	if subject := cmp.Or(f.Subjects()...); subject != "" {
		fallback = "pcs why " + edit.ShellQuote(subject)
	}
	f.Remedy, f.Fix, f.Action = r, cmp.Or(r.String(), fallback), r.Action()
	return f
}

// WithFix sets an instruction, or a command that does not change the CIB.
func (f Finding) WithFix(format string, args ...any) Finding {
	f.Fix = fmt.Sprintf(format, args...)
	return f
}
