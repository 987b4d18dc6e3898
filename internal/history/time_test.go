package history

import (
	"testing"
	"time"
)

func TestParseTime(t *testing.T) {
	zone := time.FixedZone("", 3600)
	now := time.Date(2026, 11, 23, 9, 30, 0, 0, zone) // a Monday
	for typed, want := range map[string]string{
		"09:14": "2026-11-23 09:14:00", "09:14:05": "2026-11-23 09:14:05", "23:50": "2026-11-22 23:50:00", "9:14": "2026-11-23 09:14:00",
		"yesterday 09:14": "2026-11-22 09:14:00", "Yesterday": "2026-11-22 00:00:00", "today": "2026-11-23 00:00:00", "friday 18:00": "2026-11-20 18:00:00",
		"monday": "2026-11-23 00:00:00", "2026-11-23 08:04:50": "2026-11-23 08:04:50", "2026-11-23 08:04": "2026-11-23 08:04:00", "2026-11-20": "2026-11-20 00:00:00",
		"2026-11-23T08:04:50": "2026-11-23 08:04:50", "2026-11-23T07:04:50Z": "2026-11-23 08:04:50", "30min": "2026-11-23 09:00:00", "1h": "2026-11-23 08:30:00",
		"1h30min": "2026-11-23 08:00:00", "1.5h": "2026-11-23 08:00:00", "2 months": "", "0s": "", "2 days": "2026-11-21 09:30:00",
		"1w": "2026-11-16 09:30:00", "90s": "2026-11-23 09:28:30", "10 minutes ago": "2026-11-23 09:20:00",
		"now": "2026-11-23 09:30:00",
		"30":  "", "": "", "soon": "", "25:00": "", "c41": "", "30 of them": "", "2026-13-01": "", "min": "", "99999999999w": "1958-11-05 06:15:53",
	} {
		got, err := ParseTime(typed, now)
		text := ""
		if err == nil {
			text = got.In(zone).Format(time.DateTime)
		}
		if text != want {
			t.Errorf("ParseTime(%q) = %q (%v), want %q", typed, text, err, want)
		}
	}
	h := History{Records: []Record{{ID: "c41.9f3a", Kind: Change, At: now.UnixMilli() - 1000}}}
	for _, typed := range []string{"c41", "41"} {
		if got, err := h.Time(typed, now); err != nil || !got.Equal(now.Add(-time.Second)) {
			t.Errorf("Time(%q) = %v, %v, want the time of the change", typed, got, err)
		}
	}
}
