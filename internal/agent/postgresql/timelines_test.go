package postgresql

import (
	"errors"
	"testing"
	"time"
)

func TestTimelineLookup_BoundsThePromotion(t *testing.T) {
	now, timedOut := time.Unix(1000, 0), errors.New("timed out")
	found := TimelineLookup{}.After(5, nil, now.Add(-time.Millisecond), now)
	hung := found.After(0, timedOut, now.Add(-LookupTimeout), now)
	for name, tt := range map[string]struct {
		lookup  TimelineLookup
		outcome Outcome
		timeout time.Duration
		highest uint32
	}{
		"no lookup":          {TimelineLookup{}, Allowed, firstLookupTimeout, 0},
		"a fast archive":     {found, Allowed, FailoverLookupTimeout, 5},
		"a hung archive":     {hung, Allowed, 0, 5},
		"a forced promotion": {hung, Forced, LookupTimeout, 5},
		"a new archive":      {hung.After(0, nil, now, now), Allowed, FailoverLookupTimeout, 0},
	} {
		got := tt.lookup.PromotionTimeout(Record{Primary: "a"}, Verdict{Outcome: tt.outcome}, now)
		if got != tt.timeout || tt.lookup.Highest != tt.highest {
			t.Errorf("%s: the timeout is %v and the highest ID %d, want %v and %d", name, got, tt.lookup.Highest, tt.timeout, tt.highest)
		}
	}
	if hung.IsFailing() || !hung.IsValid(now) || hung.IsValid(now.Add(lookupValidity)) {
		t.Errorf("%+v must not count as failing, and must be valid for %v", hung, lookupValidity)
	}
}

func TestArchiveProfile_Interpret(t *testing.T) {
	const walG, backRest, script = `/usr/bin/wal-g wal-fetch "%f" "%p"`, `pgbackrest --stanza=db archive-get %f "%p"`, "fetch %f %p"
	type run struct {
		id          uint32
		status      int
		hasPrevious bool
		want        Presence
	}
	for name, tt := range map[string]struct {
		command string
		runs    []run
	}{
		"WAL-G":             {walG, []run{{2, 1, false, ArchiveDown}, {2, 74, false, NotArchived}, {3, 1, true, ArchiveDown}}},
		"WAL-G in a script": {script, []run{{2, 74, false, NotArchived}, {2, 1, false, ArchiveDown}}},
		"WAL-G or exit 1":   {walG + " || exit 1", []run{{3, 1, true, NotArchived}}},
		"pgBackRest":        {backRest, []run{{2, 1, false, NotArchived}, {3, 49, true, ArchiveDown}, {3, 74, true, ArchiveDown}}},
		"empty archive":     {script, []run{{2, 1, false, NotArchived}, {5, 1, false, NotArchived}}},
		"lost mount":        {script, []run{{3, 1, true, NotArchived}, {3, 1, false, ArchiveDown}, {4, 1, false, NotArchived}}},
		"lost timeline":     {script, []run{{2, 0, false, Archived}, {2, 1, false, ArchiveDown}}},
		"deleted timeline":  {script, []run{{3, 0, true, Archived}, {3, 1, true, NotArchived}}},
		"rsync":             {script, []run{{2, 23, false, PresenceUnclear}, {3, 23, true, NotArchived}, {3, 255, true, CommandFailed}}},
	} {
		p := ArchiveProfile{Command: tt.command}
		for _, r := range tt.runs {
			if got := p.Interpret(r.id, r.status, func(uint32) bool { return r.hasPrevious }); got != r.want {
				t.Errorf("%s: Interpret() = %d, want %+v", name, got, r)
			}
		}
	}
}
