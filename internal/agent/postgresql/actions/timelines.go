package actions

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"gpcs/internal/agent/postgresql"
)

// This file keeps a promotion from reusing a timeline ID that the archive has. The rounds of a standby look at the
// archive beforehand, so that a promotion can do without it.

const (
	// lookupFile is in the run directory, and holds the postgresql.TimelineLookup.
	lookupFile = "timelines"
	// uncheckedFile is in the agent's directory. It holds an uncheckedTimeline until an administrator deletes it.
	uncheckedFile = "unchecked-timeline.json"
)

// uncheckedTimeline is a promotion that could not look at the archive.
type uncheckedTimeline struct {
	Timeline uint32 `json:"timeline"`
	Error    string `json:"error"`
}

func (i *instance) lastLookup() (l postgresql.TimelineLookup) {
	i.runDir.load(lookupFile, &l)
	return l
}

func (i *instance) isLookupDue() bool {
	return !i.session.IsPrimary && isDue(i.lastLookup().Tried, postgresql.LookupInterval)
}

// lookUpTimelines searches the archive for the IDs after current, and stores the result.
func (i *instance) lookUpTimelines(ctx context.Context, current uint32,
	timeout time.Duration) postgresql.TimelineLookup {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	last, began := i.lastLookup(), time.Now()
	highest, err := i.server.Timelines.FindArchived(ctx, current)
	l := last.After(highest, err, began, time.Now())
	if err := i.runDir.store(lookupFile, l); err != nil {
		i.logf("%v", err) // the next lookup comes sooner
	}
	return l
}

// chooseTimeline returns the ID for this node's promotion. local is the highest ID in its pg_wal. An unreadable archive
// only causes a warning.
func (i *instance) chooseTimeline(ctx context.Context, r postgresql.Record, verdict postgresql.Verdict,
	local uint32) uint32 {
	l := i.lastLookup()
	if timeout := l.PromotionTimeout(r, verdict, time.Now()); timeout > 0 {
		l = i.lookUpTimelines(ctx, local, timeout)
	}
	next := max(local, l.Highest) + 1
	if next > local+1 {
		i.logf("skipping to timeline %d, because the IDs before it are in use", next)
	}
	var err error
	if l.IsValid(time.Now()) || !i.server.Timelines.MayReadArchive(ctx) {
		err = i.host.removeAll(filepath.Join(i.server.Dir, uncheckedFile))
	} else {
		i.logf("promoting without knowing whether the archive already has timeline %d: %s", next, l.Error)
		err = i.storeFile(uncheckedFile, uncheckedTimeline{next, l.Error})
	}
	if err != nil {
		i.logf("%v", err)
	}
	return next
}

// timelineAdvice returns a note for the status if a promotion has not been able to read the archive, or would not be.
func (i *instance) timelineAdvice() string {
	if !i.session.IsPrimary {
		if l := i.lastLookup(); l.IsFailing() {
			return "a promotion could reuse a timeline ID of the archive: " + l.Error
		}
		return ""
	}
	var unchecked uncheckedTimeline
	file := filepath.Join(i.server.Dir, uncheckedFile)
	if loadJSON(i.host, file, &unchecked) != nil {
		return ""
	}
	return fmt.Sprintf("the archive may already have had a timeline %d at the promotion: %s. Verify the archive, "+
		"take a new base backup, and delete %s",
		unchecked.Timeline, unchecked.Error, file)
}
