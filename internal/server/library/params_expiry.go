package library

import (
	"time"

	"gpcs/internal/cib/override"
)

// expiry returns the parameter "for", such as "2h", or zero if it is empty, null or absent.
func (p *params) expiry() time.Duration {
	text := p.text("for")
	duration, err := override.ParseDuration(text)
	if err != nil && text != "" {
		p.wrongType("for", "duration from 5s to 365d, such as 30min or 2h")
	}
	return duration
}
