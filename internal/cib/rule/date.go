package rule

import (
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
)

func (env *Env) dateHolds(e *cib.Element) bool {
	from, until := env.period(e, LocalTime(env.Now))
	start, hasStart := from.Unix(), !from.IsZero()
	end, hasEnd := until.Unix(), !until.IsZero()
	switch strings.ToLower(e.SelectAttrValue("operation", "in_range")) {
	case "in_range":
		if hasStart && env.Now < start {
			env.recheck(start)
			return false
		}
		if hasEnd {
			if env.Now > end {
				return false
			}
			env.recheck(end + 1)
		}
		return hasStart || hasEnd
	case "gt":
		if hasStart && env.Now > start {
			return true
		}
		if hasStart {
			env.recheck(start + 1)
		}
	case "lt":
		if hasEnd && env.Now < end {
			env.recheck(end)
			return true
		}
	case "date_spec":
		spec := e.SelectElement("date_spec")
		return spec != nil && inSpec(env.deref(spec), LocalTime(env.Now))
	}
	return false
}

// period returns the bounds of a date_expression. A missing bound is the zero time. If a bound or the duration is invalid,
// both are, so that the expression is false, as in Pacemaker 3.0.
func (env *Env) period(e *cib.Element, now time.Time) (start, end time.Time) {
	valid := true
	bound := func(name string) (t time.Time) {
		if a := e.SelectAttr(name); a != nil {
			var ok bool
			t, ok = value.Date(a.Value, now)
			valid = valid && ok
		}
		return t
	}
	start, end = bound("start"), bound("end")
	if d := e.SelectElement("duration"); d != nil && valid && !start.IsZero() && end.IsZero() {
		var length value.Duration
		length, valid = duration(env.deref(d))
		end = length.After(start)
	}
	if !valid {
		return time.Time{}, time.Time{}
	}
	return start, end
}

func duration(e *cib.Element) (d value.Duration, valid bool) {
	valid = true
	n := func(name string) int {
		v, ok := value.Int(e.SelectAttrValue(name, "0"))
		valid = valid && ok
		return int(v)
	}
	d = value.Duration{Years: n("years"), Months: n("months"), Days: n("days") + 7*n("weeks"),
		Seconds: 3600*n("hours") + 60*n("minutes") + n("seconds")}
	return d, valid
}

// specPart is a component of a time that a date_spec can restrict, with its current value.
type specPart struct {
	name string
	now  int
}

// specParts returns the components of t in the order in which crm_rule(8) checks them.
func specParts(t time.Time) [10]specPart {
	weekYear, week := t.ISOWeek()
	weekday := (int(t.Weekday())+6)%7 + 1
	return [...]specPart{
		{"seconds", t.Second()}, {"minutes", t.Minute()}, {"hours", t.Hour()}, {"monthdays", t.Day()}, {"weekdays", weekday},
		{"yeardays", t.YearDay()}, {"months", int(t.Month())}, {"weeks", week}, {"years", t.Year()}, {"weekyears", weekYear},
	}
}

// inSpec reports whether t is within all ranges of a date_spec.
func inSpec(spec *cib.Element, t time.Time) bool {
	for _, p := range specParts(t) {
		if a := spec.SelectAttr(p.name); a != nil && rangeSide(a.Value, p.now) != 0 {
			return false
		}
	}
	return true
}

// rangeSide returns -1, 0 or 1 if n is below, within or above a range such as "5", "5-9", "5-" or "-9". Every number is
// above an invalid range.
func rangeSide(text string, n int) int {
	low, high, isRange := strings.Cut(text, "-")
	if !isRange {
		high = low
	}
	lo, lowErr := strconv.Atoi(strings.TrimLeft(low, " \t"))
	hi, highErr := strconv.Atoi(strings.TrimLeft(high, " \t"))
	switch {
	case low+high == "", low != "" && lowErr != nil, high != "" && highErr != nil:
		return 1
	case low != "" && n < lo:
		return -1
	case high != "" && n > hi:
		return 1
	}
	return 0
}
