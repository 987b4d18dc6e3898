package postgresql

import (
	"slices"

	"gpcs/internal/cib"
)

// ReadAttribute returns the name of the transient node attribute whose value is the ReadScore of the node's instance.
// The agent sets it only if a location rule uses it.
func ReadAttribute(primitive string) string { return "gpcs-readable-" + primitive }

// The values of ReadAttribute. An address for reading falls back to the primary.
const (
	readScorePrimary   = 10
	readScoreStandby   = 100
	readScoreReporting = 200
)

// ReadScore returns the value of ReadAttribute for a node with a new status, or 0 if clients should not read there.
// before is the last value. A standby keeps its clients while the primary changes, but gets new ones only once it
// streams.
func (n Node) ReadScore(before int, hasServer bool) int {
	switch s := n.Status; {
	case !hasServer || s.IsBroken || s.DelaysReplay:
		return 0
	case s.State == Primary:
		return readScorePrimary
	case s.State == Streaming && n.IsReporting:
		return readScoreReporting
	case s.State == Streaming:
		return readScoreStandby
	case s.State == Waiting, s.State == Promoting, s.State == Connecting && s.Note == "":
		return before
	}
	return 0
}

// HasReadAddress reports whether a location rule uses the ReadAttribute of a database.
func HasReadAddress(doc *cib.Document, primitive string) bool {
	return slices.ContainsFunc(cib.SectionEntries(doc, "constraints", "rsc_location"), func(e *cib.Element) bool {
		return slices.Contains(cib.TestedAttributes(e), ReadAttribute(primitive))
	})
}
