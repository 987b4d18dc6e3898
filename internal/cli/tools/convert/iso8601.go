package convert

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
	"gpcs/internal/cli/tools/tool"
)

const isoOptions = `
now|n                Print the current time.
date|d=DATE          Parse and print this date.
period|p=PERIOD      Parse and print this period.
duration|D=DURATION  Parse and print this duration. With a date, add it to the date.
expected|E=TEXT      Fail if the result differs from this text.
seconds|s            Print seconds since the year 1.
epoch|S              Print seconds since 1970.
local|L              Print local time instead of UTC.
ordinal|O            Print the date as year and day of the year.
week|W               Print the date as year, week and weekday.
`

// iso8601 implements iso8601(8), which parses and prints dates, durations and periods.
func iso8601(_ context.Context, a *tool.Buffered) int {
	iso := isoForm{seconds: a.HasOption("seconds"), epoch: a.HasOption("epoch"), local: a.HasOption("local"),
		ordinal: a.HasOption("ordinal"), week: a.HasOption("week")}
	var date time.Time
	text, dated := isoDateArg(a)
	if dated {
		var ok bool
		if date, ok = isoDate(text, a.Clock()); !ok {
			return a.End(tool.ExitInvalid, "Invalid date/time specified: %s", text)
		}
		label := "Date"
		if strings.EqualFold(text, "now") {
			label = "Current date/time"
		}
		a.Put(tool.TextElement("date", iso.print(date)), "%s: %s\n", label, iso.print(date))
	}
	if text, ok := a.Option("duration"); ok {
		d, ok := value.ReadDuration(text)
		if !ok {
			return a.End(tool.ExitInvalid, "Invalid duration specified: %s", text)
		}
		a.Put(tool.TextElement("duration", d.String()), "Duration: %s\n", d)
		if dated {
			date = d.After(date)
			local := isoForm{seconds: iso.seconds, epoch: iso.epoch, local: true, ordinal: iso.ordinal, week: iso.week}
			a.Put(tool.TextElement("duration_ends", local.print(date)), "Duration ends at: %s\n", local.print(date))
		}
	}
	if text, ok := a.Option("period"); ok {
		start, end, ok := value.Period(text, a.Clock())
		if !ok {
			return a.End(tool.ExitInvalid, "Invalid interval specified: %s", text)
		}
		a.Put(tool.WithChildren(cib.NewElement("period"), tool.TextElement("start", iso.print(start)), tool.TextElement("end", iso.print(end))),
			"Period: %s to %s\n", iso.print(start), iso.print(end))
	}
	if want, ok := a.Option("expected"); ok && dated {
		iso.local = false
		if iso.print(date) != want {
			return a.End(tool.ExitError, "")
		}
	}
	return a.End(tool.ExitOK, "")
}

// isoDateArg returns the date text from --date or --now, whichever was given last.
func isoDateArg(a *tool.Buffered) (text string, given bool) {
	for _, w := range a.Options {
		switch w.Name {
		case "now":
			text, given = "now", true
		case "date":
			text, given = w.Value, true
		}
	}
	return text, given
}

func isoDate(text string, now time.Time) (time.Time, bool) {
	if strings.EqualFold(text, "now") {
		return now, true
	}
	return value.Date(text, now)
}

// isoForm holds the options that select the output format of a date.
type isoForm struct{ seconds, epoch, local, ordinal, week bool }

// sinceYearOne is the number of seconds from the start of year 1 to the Unix epoch.
const sinceYearOne = 62135596800

func (f isoForm) print(t time.Time) string {
	switch {
	case f.seconds:
		return strconv.FormatInt(t.Unix()+sinceYearOne, 10)
	case f.epoch:
		return strconv.FormatInt(t.Unix(), 10)
	}
	if !f.local {
		t = t.UTC()
	}
	day := t.Format(time.DateOnly)
	if f.week {
		year, week := t.ISOWeek()
		day = fmt.Sprintf("%d-W%02d-%d", year, week, (int(t.Weekday())+6)%7+1)
	} else if f.ordinal {
		day = fmt.Sprintf("%d-%03d", t.Year(), t.YearDay())
	}
	if _, offset := t.Zone(); offset == 0 {
		return day + t.Format(" 15:04:05Z")
	}
	return day + t.Format(" 15:04:05 -07:00")
}
