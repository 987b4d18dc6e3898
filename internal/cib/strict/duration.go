package strict

import (
	"cmp"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/lazyregexp"
	"gpcs/internal/cib/value"
)

// Day is the length of the unit "d".
const Day = 24 * time.Hour

// longest is the value of all longer durations, about 68 years. The sum of a few durations therefore cannot overflow.
const longest = value.MaxSeconds * time.Second

// maxDurationLength limits the length of a duration's text, and so the cost of the exact arithmetic.
const maxDurationLength = 100

// Duration is a range of durations. The zero value accepts every duration.
//
// A duration is a number of seconds ("90"), numbers with units ("0.5s", "1h30m", "2 days"), or an ISO 8601 duration
// ("PT90S"). It is never negative.
type Duration struct {
	Min, Max time.Duration // a Max of 0 means no upper bound
	// WholeSeconds is true if the setting is stored or sent as a number of seconds, so that a fraction would be lost.
	WholeSeconds bool
	// NeedsUnit is true if a number without a unit is refused, because seconds are not the obvious unit.
	NeedsUnit bool
	// Example is shown in messages. The default is 5s.
	Example string
}

// Seconds is the type of the timeouts that the API describes as a number of seconds.
var Seconds = Duration{WholeSeconds: true, Example: "90 or 5min"}

// Parse parses a duration, and reports whether it is in the range.
func (r Duration) Parse(text string) (time.Duration, bool) {
	text = strings.ToLower(strings.TrimSpace(text))
	if len(text) > maxDurationLength {
		return 0, false
	}
	var parts []part
	if rest, isISO := strings.CutPrefix(text, "p"); isISO {
		parts = splitISO(rest)
	} else {
		parts = splitUnits(trimZero(strings.TrimPrefix(text, "+")), r.NeedsUnit)
	}
	d := sum(parts)
	if parts == nil || d < r.Min || r.Max != 0 && d > r.Max || r.WholeSeconds && d%time.Second != 0 {
		return 0, false
	}
	return d, true
}

// Valid implements Type.
func (r Duration) Valid(text string) bool { _, ok := r.Parse(text); return ok }

// Expected implements Type.
func (r Duration) Expected() string {
	text := "a duration"
	switch {
	case r.Max != 0:
		text += fmt.Sprintf(" from %s to %s", FormatDuration(r.Min), FormatDuration(r.Max))
	case r.Min != 0:
		text += fmt.Sprintf(" of %s or more", FormatDuration(r.Min))
	}
	if r.WholeSeconds {
		text += " in whole seconds"
	}
	if text != "a duration" {
		text += ","
	}
	return text + " such as " + cmp.Or(r.Example, "5s")
}

// StoredDuration parses a duration that is already in the CIB. Earlier releases stored any text that Pacemaker's parser
// accepts, such as "5sx". Such a value keeps the meaning that it had, unless it is also a valid Duration.
func StoredDuration(text string) (time.Duration, bool) {
	if d, ok := (Duration{}).Parse(text); ok {
		return d, true
	}
	if ms, ok := value.Milliseconds(text); ok && ms >= 0 {
		return time.Duration(ms) * time.Millisecond, true
	}
	return 0, false
}

// FormatDuration formats d in the form that Duration.Parse accepts. It drops a fraction of a millisecond, or of a
// second if d is longer than that.
func FormatDuration(d time.Duration) string {
	if d >= time.Millisecond && d < time.Second {
		return fmt.Sprintf("%dms", d.Milliseconds())
	}
	var text strings.Builder
	for _, u := range units {
		if u.length >= time.Second && u.length <= Day && d >= u.length {
			fmt.Fprintf(&text, "%d%s", d/u.length, u.names[0])
			d %= u.length
		}
	}
	return cmp.Or(text.String(), "0s")
}

type unit struct {
	length time.Duration
	names  []string
}

// units lists the units from the longest to the shortest.
var units = []unit{
	{7 * Day, []string{"w", "wk", "wks", "week", "weeks"}},
	{Day, []string{"d", "day", "days"}},
	{time.Hour, []string{"h", "hr", "hrs", "hour", "hours"}},
	{time.Minute, []string{"m", "min", "mins", "minute", "minutes"}},
	{time.Second, []string{"s", "sec", "secs", "second", "seconds"}},
	{time.Millisecond, []string{"ms", "msec", "msecs", "millisecond", "milliseconds"}},
	{time.Microsecond, []string{"us", "µs", "μs", "usec", "usecs", "microsecond", "microseconds"}},
	{time.Nanosecond, []string{"ns"}},
}

// part is one component of a duration: a decimal number and the length of its unit.
type part struct {
	number string
	unit   time.Duration
}

var trailingZeroForm = lazyregexp.Of(`^(\d+ *(?:h\pL*|s\pL*|ms)) *0+$`)

// trimZero shortens "1h00" to "1h", because zero is the same in every unit. It does so only for the forms to which
// Pacemaker's parser gives the same value, so that StoredDuration is not affected.
func trimZero(text string) string { return trailingZeroForm().ReplaceAllString(text, "$1") }

var partForm = lazyregexp.Of(`^(\d+\.?\d*|\.\d+) *(\pL*) *`)

// splitUnits splits a duration such as "1h 30min". It returns nil if text is invalid. Unless needsUnit is true, the
// unit of seconds may be omitted in a single number and after minutes, as in "1m30".
func splitUnits(text string, needsUnit bool) (parts []part) {
	for text != "" {
		match := partForm().FindStringSubmatch(text)
		if match == nil {
			return nil
		}
		text = text[len(match[0]):]
		name := match[2]
		if name == "" && text == "" && !needsUnit && (parts == nil || parts[len(parts)-1].unit == time.Minute) {
			name = "s"
		}
		i := slices.IndexFunc(units, func(u unit) bool { return slices.Contains(u.names, name) })
		if i < 0 {
			return nil
		}
		parts = append(parts, part{match[1], units[i].length})
	}
	return parts
}

var isoPartForm = lazyregexp.Of(`^(t?)(\d+(?:\.\d+)?)([ymwdhs])`)

// isoUnits holds the units of ISO 8601. As in Pacemaker, a year has 365 days and a month has 30.
var isoUnits = map[string]time.Duration{
	"y": 365 * Day, "m": 30 * Day, "w": 7 * Day, "d": Day, "h": time.Hour, "s": time.Second,
}

// splitISO splits the lower-case text after the "P" of an ISO 8601 duration. It returns nil if text is invalid.
func splitISO(text string) (parts []part) {
	for isTime := false; text != ""; {
		match := isoPartForm().FindStringSubmatch(text)
		if match == nil {
			return nil
		}
		text, isTime = text[len(match[0]):], isTime || match[1] != ""
		length := isoUnits[match[3]]
		if isTime && match[3] == "m" {
			length = time.Minute
		}
		parts = append(parts, part{match[2], length})
	}
	return parts
}

// sum adds the parts without rounding errors, so that 0.1min is exactly 6 s. The maximum result is longest.
func sum(parts []part) time.Duration {
	total := new(big.Rat)
	for _, p := range parts {
		n, _ := new(big.Rat).SetString(p.number) // the patterns match only decimal numbers
		total.Add(total, n.Mul(n, big.NewRat(int64(p.unit), 1)))
	}
	if total.Cmp(big.NewRat(int64(longest), 1)) > 0 {
		return longest
	}
	return time.Duration(new(big.Int).Quo(total.Num(), total.Denom()).Int64())
}
