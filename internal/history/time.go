package history

import (
	"fmt"
	"strings"
	"time"

	"gpcs/internal/cib/strict"
)

// weekdays maps the lower-case names of weekdays to their values.
var weekdays = map[string]time.Weekday{"sunday": 0, "monday": 1, "tuesday": 2, "wednesday": 3, "thursday": 4, "friday": 5, "saturday": 6}

// ParseTime parses a time in the past as a user enters it, in the time zone of now. It accepts a time of day (its most
// recent occurrence), a day name with an optional time of day, a date, or a duration before now.
func ParseTime(text string, now time.Time) (time.Time, error) {
	fields := strings.Fields(strings.ToLower(strings.TrimSuffix(strings.TrimSpace(text), " ago")))
	text = strings.Join(fields, " ")
	if ago, _ := (strict.Duration{NeedsUnit: true}).Parse(text); ago > 0 {
		return now.Add(-ago), nil
	}
	if text == "now" {
		return now, nil
	}
	if len(fields) == 1 {
		if clock, ok := timeOfDay(fields[0]); ok {
			at := atTimeOfDay(now, 0, clock)
			if at.After(now) {
				at = atTimeOfDay(now, -1, clock)
			}
			return at, nil
		}
	}
	if len(fields) > 0 && len(fields) < 3 {
		var clock time.Time // midnight
		ok := true
		if len(fields) == 2 {
			clock, ok = timeOfDay(fields[1])
		}
		if back, known := daysAgo(fields[0], now); known && ok {
			return atTimeOfDay(now, -back, clock), nil
		}
	}
	for _, layout := range []string{"2006-01-02 15:04:05", "2006-01-02 15:04", "2006-01-02"} {
		if at, err := time.ParseInLocation(layout, strings.Replace(text, "t", " ", 1), now.Location()); err == nil {
			return at, nil
		}
	}
	if at, err := time.Parse(time.RFC3339, strings.ToUpper(text)); err == nil {
		return at, nil
	}
	return time.Time{}, fmt.Errorf("'%s' is not a valid time: use a format such as 09:14, yesterday 09:14, 2026-11-23 08:04:50, or 30min for 30 minutes ago", text)
}

func timeOfDay(word string) (time.Time, bool) {
	for _, layout := range []string{"15:04:05", "15:04"} {
		if at, err := time.Parse(layout, word); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

func daysAgo(word string, now time.Time) (int, bool) {
	switch word {
	case "today":
		return 0, true
	case "yesterday":
		return 1, true
	}
	day, ok := weekdays[word]
	return (int(now.Weekday()-day) + 7) % 7, ok
}

// atTimeOfDay returns the given time of day on the day that is dayOffset days after now.
func atTimeOfDay(now time.Time, dayOffset int, clock time.Time) time.Time {
	return time.Date(now.Year(), now.Month(), now.Day()+dayOffset, clock.Hour(), clock.Minute(), clock.Second(), 0, now.Location())
}

// Time is like ParseTime, but also accepts the ID of an event and then returns the time of that event.
func (h *History) Time(text string, now time.Time) (time.Time, error) {
	if r, err := h.Find(text); err == nil {
		return time.UnixMilli(r.At).In(now.Location()), nil
	}
	return ParseTime(text, now)
}
