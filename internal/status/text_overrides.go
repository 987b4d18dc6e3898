package status

import (
	"cmp"
	"fmt"
	"time"

	"gpcs/internal/base/printable"
	"gpcs/internal/cib/override"
	"gpcs/internal/cib/strict"
)

// OverrideText describes when an override ends, who set it and why. The text begins with the name of the override.
func OverrideText(r override.Record, now time.Time) string {
	text, until := override.Describe(r.OverrideTarget), r.Until.In(now.Location()).Format(time.DateTime)
	switch left := r.Left(now); {
	case r.IsOwned():
		text += " ends with the command on " + r.Owner.Node + " that has set it"
	case left > 0 && r.Hold != "":
		text += fmt.Sprintf(" expires in %s, at %s, but does not end until %s", strict.FormatDuration(left), until, r.Hold)
	case left > 0:
		text += fmt.Sprintf(" ends in %s, at %s", strict.FormatDuration(left), until)
	case r.Hold != "":
		text += fmt.Sprintf(" expired at %s, but does not end until %s", until, r.Hold)
	default:
		text += fmt.Sprintf(" expired at %s and ends as soon as a DC with quorum acts on it", until)
	}
	text += " (set by " + cmp.Or(r.User, "an unknown user")
	if r.Reason != "" {
		text += ": " + r.Reason
	}
	return printable.Line(text + ")")
}

// OverridesText returns the section of "pcs status" that lists overrides with an expiry time, or "" if there are none.
func (v *View) OverridesText() string {
	if len(v.Overrides) == 0 {
		return ""
	}
	text := "\nExpiring Overrides:\n"
	for _, r := range v.Overrides {
		text += "  * " + OverrideText(r, v.Now) + "\n"
	}
	return text
}
