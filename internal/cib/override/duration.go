package override

import (
	"time"

	"gpcs/internal/cib/strict"
)

// The bounds of an override's duration.
const (
	MinDuration = 5 * time.Second
	MaxDuration = 365 * strict.Day
)

// Durations is the type of an override's duration. It needs a unit, because "--for 30" could mean any of them.
var Durations = strict.Duration{Min: MinDuration, Max: MaxDuration, WholeSeconds: true, NeedsUnit: true,
	Example: "30min, 2h or 1h30m"}
