package history

import (
	"fmt"
	"time"
)

// FormatDuration formats a duration in milliseconds in a unit that suits its size.
func FormatDuration(ms int64) string {
	d := time.Duration(ms) * time.Millisecond
	switch {
	case d < 100*time.Millisecond:
		return fmt.Sprintf("%d ms", max(0, ms))
	case d < time.Minute:
		return fmt.Sprintf("%.1f s", float64(ms)/1000)
	case d < time.Hour:
		return fmt.Sprintf("%dmin %ds", ms/60_000, ms/1000%60)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh %dmin", ms/3_600_000, ms/60_000%60)
	}
	return fmt.Sprintf("%d days", ms/86_400_000)
}

// formatTime formats a Unix time in milliseconds as a time of day. It includes the date unless that is today.
func formatTime(ms int64, now time.Time) string {
	at := time.UnixMilli(ms).In(now.Location())
	if at.Format(time.DateOnly) != now.Format(time.DateOnly) {
		return at.Format(time.DateTime)
	}
	return at.Format(time.TimeOnly)
}
