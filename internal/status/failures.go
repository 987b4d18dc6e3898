package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/printable"
	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/redact"
)

// Failure is the most recent failed operation of a resource on a node.
type Failure struct {
	Resource   string   `json:"resource"` // without an instance number
	Node       string   `json:"node"`
	Operation  string   `json:"operation"` // "probe" for a monitor with interval 0
	IntervalMS int64    `json:"interval_ms"`
	Time       int64    `json:"time"` // Unix time; 0 if unknown
	ExitStatus int      `json:"exit_status"`
	Result     string   `json:"result"`            // such as "not installed" or "timed out"
	Meaning    string   `json:"meaning,omitempty"` // replaces Result in a sentence, if Result could mislead
	ExitReason string   `json:"exit_reason,omitempty"`
	Output     []string `json:"output,omitempty"` // the last lines that the agent or unit printed or logged

	isOCF bool
}

// ReadFailures returns the failures that have not been cleaned up, oldest first, with secrets masked.
func ReadFailures(doc *cib.Document) []Failure {
	list := []Failure{}
	for _, state := range cib.NodeStates(doc) {
		for _, history := range cib.Histories(state) {
			for _, e := range cib.OperationsWithRecovered(history) {
				if !strings.HasSuffix(cib.ID(e), "_last_failure_0") {
					continue
				}
				if h := cib.ReadEntry(e); ophistory.IsFault(h) {
					list = append(list, newFailure(history, cib.NodeName(state), h))
				}
			}
		}
	}
	if len(list) == 0 {
		return list
	}
	secrets := redact.FromCIB(doc, nil)
	for i := range list {
		f := &list[i]
		f.ExitReason = secrets.Text(f.ExitReason)
		for n, line := range f.Output {
			f.Output[n] = secrets.Text(line)
		}
	}
	slices.SortStableFunc(list, func(a, b Failure) int { return cmp.Compare(a.Time, b.Time) })
	return list
}

func newFailure(history *cib.Element, node string, h *cib.HistoryEntry) Failure {
	id, _, _ := strings.Cut(cib.ID(history), ":")
	f := Failure{Resource: id, Node: node, Operation: h.Task, IntervalMS: h.IntervalMS, Time: max(0, h.LastChange),
		ExitStatus: h.ExitStatus, Result: ophistory.ExitText(h.ExitStatus), ExitReason: h.ExitReason, Output: agentoutput.Read(h.XML)}
	f.isOCF = cib.AgentClass(history) == "ocf"
	if h.Probe() {
		f.Operation = "probe"
	}
	if h.ExecStatus == cib.ExecTimeout {
		f.Result = "timed out"
	} else if text := ophistory.FailureText(h.ExitStatus); h.ExecStatus == cib.ExecDone && text != f.Result {
		f.Meaning = text
	}
	return f
}

// Lines formats the failure as a summary line followed by its indented output. Times are shown in zone.
func (f Failure) Lines(zone *time.Location) []string {
	summary := fmt.Sprintf("%s of %s failed on %s", f.Operation, f.Resource, f.Node)
	if f.Time > 0 {
		summary += " at " + time.Unix(f.Time, 0).In(zone).Format(time.DateTime)
	}
	summary += ": " + cmp.Or(f.Meaning, f.Result)
	if f.ExitReason != "" {
		summary += " (" + f.ExitReason + ")"
	}
	lines := []string{summary}
	for _, line := range f.Output {
		lines = append(lines, "  | "+line)
	}
	return printable.Lines(lines)
}

// AddsDetail reports whether the output contains more than the exit reason.
func (f Failure) AddsDetail() bool {
	return slices.ContainsFunc(f.Output, func(line string) bool { return strings.TrimPrefix(line, "ERROR: ") != f.ExitReason })
}

// OutputHint returns advice for a port conflict or a failure that has no exit reason, or "" if there is no advice.
// The stored output is not always enough, because on a node without a journal it lacks what the agent logged. stopped
// is true if the resource is stopped on all nodes. Only then does the hint suggest debug-start, which could otherwise
// run the resource twice. For a part of a bundle it suggests no debug command, which would run on the host.
func (f Failure) OutputHint(stopped, inBundle bool) string {
	const intro = "to see all of the agent's messages, "
	switch {
	case strings.Contains(strings.ToLower(f.ExitReason+strings.Join(f.Output, "\n")), "address already in use"):
		return fmt.Sprintf("another process is using a port that %s needs; to find that process, run on %s: ss -ltunp", f.Resource, f.Node)
	case f.ExitReason != "":
	case inBundle && len(f.Output) == 0:
		return "no output is available; check the log of its container"
	case inBundle:
	case f.isOCF && stopped && f.Operation == ophistory.Start:
		return fmt.Sprintf(intro+"disable the resource and run on %s: pcs resource debug-start %s", f.Node, f.Resource)
	case f.isOCF && f.Operation == "probe":
		return fmt.Sprintf(intro+"run on %s: pcs resource debug-monitor %s", f.Node, f.Resource)
	case len(f.Output) == 0:
		return "no output is available; check the system log of " + f.Node
	}
	return ""
}

// FailureOutputText returns the section of "pcs status --full" with the output of failed operations. It returns "" if
// no failure has output.
func FailureOutputText(doc *cib.Document, zone *time.Location) string {
	var b strings.Builder
	for _, f := range ReadFailures(doc) {
		if f.AddsDetail() {
			b.WriteString("  * " + strings.Join(f.Lines(zone), "\n  ") + "\n")
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "\nOutput of Failed Actions:\n" + b.String()
}
