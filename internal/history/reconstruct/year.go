package reconstruct

import (
	"slices"
	"strconv"
	"time"

	"gpcs/internal/base/lazyregexp"
)

var resultTime = lazyregexp.Of(`last-rc-change\s*=\s*["'](\d{1,11})["']`)

// lastResult returns the time of the newest operation result in a snapshot. It is the start of 1970 if there is none.
func (s Snapshot) lastResult() time.Time {
	var newest int64
	for _, m := range resultTime().FindAllSubmatch(s.XML, -1) {
		seconds, _ := strconv.ParseInt(string(m[1]), 10, 64) // the pattern limits the digits
		newest = max(newest, seconds)
	}
	return time.Unix(newest, 0)
}

// fixFileTimes dates a snapshot by its newest result if the time of its file cannot be right, as after a copy. That is the case if
// the file is older than the result, or if the file's time would put the log line about that result into another year.
func (b *builder) fixFileTimes() {
	b.Snapshots = slices.Clone(b.Snapshots)
	for i, s := range b.Snapshots {
		if !s.hasFileTime {
			continue
		}
		last := s.lastResult()
		isMisdated := func(e LogEntry) bool {
			return e.kind == logResult && isSameDay(e.written, last) && withYear(e.written, s.At).Sub(last) > 48*time.Hour
		}
		if last.Sub(s.At) > maxZoneMS*time.Millisecond || s.At.After(last.AddDate(0, 10, 0)) && slices.ContainsFunc(b.Log, isMisdated) {
			b.Snapshots[i].At, b.yearClue = last.Add(time.Second), last
			b.gaps = append(b.gaps, "when "+s.Name+" was saved: the time of the file contradicts its content, so its newest result dates it")
		}
	}
	if !b.yearClue.IsZero() {
		Sort(b.Snapshots)
	}
}

// isSameDay reports whether a log line without a year can have been written at t, in some time zone.
func isSameDay(written, t time.Time) bool {
	return written.Year() == 0 && withYear(written, t).Sub(t).Abs() <= (maxZoneMS+maxFencingMS)*time.Millisecond
}

// logEnd returns the time for withYear. isGuess is true if only the current date suggests it.
func (b *builder) logEnd() (end time.Time, isGuess bool) {
	clue := b.yearClue
	if len(b.steps) == 0 {
		for _, e := range b.Log {
			if t := e.statedTime(); t.After(clue) {
				clue = t
			}
		}
	}
	if clue.IsZero() {
		return b.end, len(b.steps) == 0
	}
	if end = clue.AddDate(0, 5, 0); !b.Now.IsZero() && b.Now.After(clue) && end.After(b.Now) { // the logs may continue after the clue
		end = b.Now
	}
	return end, false
}

// statedTime returns the approximate time of an entry if its line has a year, and the zero time otherwise. The scheduler states the
// year of a failure, but also repeats an old one.
func (e LogEntry) statedTime() time.Time {
	if e.written.Year() != 0 {
		return e.written
	}
	if e.kind == logFailure {
		if t, err := time.Parse("Jan _2 15:04:05 2006", e.groups[5]); err == nil && isSameDay(e.written, t) {
			return t
		}
	}
	return time.Time{}
}
