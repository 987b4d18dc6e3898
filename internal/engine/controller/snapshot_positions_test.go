package controller

import (
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/dbrecord"
)

// A change of otherStatus runs the scheduler, and the positions change every 30 s.
func TestSnapshot_IgnoresDatabasePositions(t *testing.T) {
	doc := cib.New("", "")
	doc.Section("status").AddChild(cib.NewElement(dbrecord.PositionsTag))
	if got := snapshotOf(doc, snapshot{}).otherStatus; got != "" {
		t.Errorf("otherStatus = %q, want it to be empty", got)
	}
}
