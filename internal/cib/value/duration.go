package value

import (
	"fmt"
	"math"
	"strings"
	"time"

	"gpcs/internal/base/report"
)

// Duration is an ISO 8601 duration. Years and months are kept separate because their length varies.
type Duration struct{ Years, Months, Days, Seconds int }

// ReadDuration parses an ISO 8601 duration such as P1Y2M3DT4H5M6S or P2W. As in Pacemaker, numbers may have a sign, and
// hours and seconds may precede the "T". Text after a space or slash is ignored. It returns false if text is invalid or
// the duration is zero.
func ReadDuration(text string) (Duration, bool) {
	d, ok := readDuration(text)
	return d, ok && d != Duration{}
}

// readDuration is like ReadDuration, but also accepts a zero duration.
func readDuration(text string) (Duration, bool) {
	var d Duration
	rest, ok := strings.CutPrefix(text, "P")
	if !ok || rest == "" || isSpace(rest[0]) {
		return d, false
	}
	clock := false
	for rest != "" && rest[0] != '/' && !isSpace(rest[0]) {
		if rest[0] == 'T' {
			clock, rest = true, rest[1:]
			continue
		}
		n, length := leadingInt(rest, 0)
		if length == 0 || length == len(rest) || !fitsInt32(n) || !d.add(n, rest[length], clock) {
			return d, false
		}
		rest = rest[length+1:]
	}
	return d, true
}

// add adds one component to d. Years and months replace any earlier value. It returns false if the unit is unknown or
// the sum overflows 32 bits.
func (d *Duration) add(n int, unit byte, clock bool) bool {
	switch {
	case unit == 'Y':
		d.Years = n
	case unit == 'M' && !clock:
		d.Months = n
	case unit == 'W':
		d.Days += 7 * n
	case unit == 'D':
		d.Days += n
	case unit == 'H':
		d.Seconds += 3600 * n
	case unit == 'M':
		d.Seconds += 60 * n
	case unit == 'S':
		d.Seconds += n
	default:
		return false
	}
	return fitsInt32(d.Days) && fitsInt32(d.Seconds)
}

func fitsInt32(n int) bool { return n > math.MinInt32 && n <= math.MaxInt32 }

// After returns the time that is d after t. Adding years keeps the day of the year, so the date can shift around
// February 29. If the resulting month is too short for the day, After uses the last day of that month.
func (d Duration) After(t time.Time) time.Time {
	if d.Years != 0 {
		t = time.Date(max(t.Year()+d.Years, 1), 1, t.YearDay(), t.Hour(), t.Minute(), t.Second(), 0, t.Location())
	}
	first := time.Date(t.Year(), t.Month()+time.Month(d.Months), 1, t.Hour(), t.Minute(), t.Second(), 0, t.Location())
	last := first.AddDate(0, 1, -1).Day()
	t = first.AddDate(0, 0, min(t.Day(), last)-1).AddDate(0, 0, d.Days)
	return t.Add(time.Duration(d.Seconds) * time.Second)
}

// Before returns the time that is d before t.
func (d Duration) Before(t time.Time) time.Time {
	return Duration{-d.Years, -d.Months, -d.Days, -d.Seconds}.After(t)
}

// String formats the duration as iso8601(8) does.
func (d Duration) String() string {
	var b strings.Builder
	put := func(width, n int, unit string) {
		if n != 0 {
			fmt.Fprintf(&b, "%*d %s ", width, n, report.Plural(n, unit))
		}
	}
	put(4, d.Years, "year")
	put(2, d.Months, "month")
	put(2, d.Days, "day")
	if d.Seconds == 0 && b.Len() > 0 {
		return b.String()
	}
	b.WriteString(report.Count(d.Seconds, "second"))
	s := max(d.Seconds, -d.Seconds)
	if s < 60 {
		return b.String()
	}
	var parts []string
	if h := s / 3600; h > 0 {
		parts = append(parts, report.Count(h, "hour"))
	}
	if m := s / 60 % 60; m > 0 {
		parts = append(parts, report.Count(m, "minute"))
	}
	if s %= 60; s > 0 {
		parts = append(parts, fmt.Sprintf("%d seconds", s)) // plural even for 1, as in Pacemaker
	}
	return b.String() + " (" + strings.Join(parts, " ") + ")"
}

// Period parses an ISO 8601 time period: two dates, or a date and a duration in either order, separated by "/". A
// duration alone starts at now. Dates are parsed by Date.
func Period(text string, now time.Time) (start, end time.Time, ok bool) {
	_, second, cut := strings.Cut(text, "/")
	var d Duration
	before, after := strings.HasPrefix(text, "P"), strings.HasPrefix(second, "P")
	if before {
		d, ok = ReadDuration(text)
	} else {
		start, ok = Date(text, now)
	}
	switch {
	case !ok || before && after || !before && !cut:
		return start, end, false
	case !cut:
		return now, d.After(now), true
	case after:
		d, ok = ReadDuration(second)
		end = d.After(start)
	default:
		end, ok = Date(second, now)
		if before {
			start = d.Before(end)
		}
	}
	return start, end, ok && inYearRange(start) && inYearRange(end)
}

// inYearRange reports whether the year of t is between 1 and 9999, the range allowed in a period.
func inYearRange(t time.Time) bool { return t.Year() >= 1 && t.Year() <= 9999 }
