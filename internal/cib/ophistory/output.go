package ophistory

import (
	"slices"
	"strings"

	"gpcs/internal/base/printable"
	"gpcs/internal/cib"
	"gpcs/internal/cib/agentoutput"
)

// Limits on the output of failed operations. The CIB is replicated and has a maximum size, so output must never crowd
// out operation results.
const (
	MaxOutputLines    = 12
	maxOutputLineSize = 300 // in bytes
	maxOutputsPerNode = 50
)

// IsFault reports whether a failure entry is a real failure. It returns false for a probe that found the resource in an
// unexpected but healthy state, which the history also records as a failure.
func IsFault(h *cib.HistoryEntry) bool {
	healthy := []int{RCOK, RCNotRunning, RCPromoted, RCDegraded, RCDegradedProm}
	return !h.Probe() || h.ExecStatus != cib.ExecDone || !slices.Contains(healthy, h.ExitStatus)
}

// OutputLines returns the last lines of text in the form in which they are stored: without empty and repeated lines,
// shortened, and with control characters escaped. Mask secrets first, because a shortened secret is not recognized.
func OutputLines(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(strings.TrimPrefix(line, "ocf-exit-reason:"))
		if line != "" && (len(lines) == 0 || line != lines[len(lines)-1]) {
			lines = append(lines, line)
		}
	}
	lines = lines[max(0, len(lines)-MaxOutputLines):]
	for i, line := range lines {
		line = printable.Line(strings.Map(storableRune, line))
		if len(line) > maxOutputLineSize {
			line = strings.ToValidUTF8(line[:maxOutputLineSize], "") + "..."
		}
		lines[i] = line
	}
	return lines
}

// storableRune replaces tabs, invalid UTF-8 and the non-characters that XML forbids.
func storableRune(c rune) rune {
	switch c {
	case '\t':
		return ' '
	case 0xfffd, 0xfffe, 0xffff:
		return '?'
	}
	return c
}

// OutputChanges returns the CIB changes that attach lines to the failure entry of r. It returns nil if there is nothing
// to store, or if the node already has the maximum number of outputs.
func OutputChanges(doc *cib.Document, n Node, r Result, lines []string) []cib.Op {
	if len(lines) == 0 || !r.IsFault() {
		return nil
	}
	if r.Op.Node != "" {
		n = Node{ID: r.Op.Node, Name: r.Op.Node}
	}
	state := cib.NodeState(doc, n.ID)
	if state == nil || agentoutput.Count(state, r.Op.Rsc.ID) >= maxOutputsPerNode {
		return nil
	}
	return []cib.Op{agentoutput.SetOp(n.ID, r.Op.Rsc.ID, Record(n.Name, r, Agent{})[0], lines)}
}

// IsFault reports whether the result is a real failure, and not just a probe that found an unexpected but healthy state.
func (r Result) IsFault() bool {
	return r.Record == nil && r.Op.Operation != Cancel && r.Op.Operation != Delete && r.Failed() &&
		IsFault(&cib.HistoryEntry{Task: r.Op.Operation, IntervalMS: r.Op.IntervalMS, ExitStatus: r.RC, ExecStatus: r.Status})
}
