package rule

import "time"

// zone is the time zone of rules. It is UTC until a program calls SetZone, so that tests do not depend on the host.
var zone = time.UTC

// SetZone sets the time zone of date_spec elements, and of times without an offset. Pacemaker uses the host's zone.
// Call it once, before any rule is evaluated.
func SetZone(z *time.Location) { zone = z }

// LocalTime returns a Unix time in the time zone of rules.
func LocalTime(unix int64) time.Time { return time.Unix(unix, 0).In(zone) }
