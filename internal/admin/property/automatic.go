package property

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
)

// automatic is the default that is shown for corosync-timeouts. Neither boolean is correct, because the resources
// decide while the property is not set. The word is never stored.
const automatic = "auto"

// shownDefault returns the default of p for a listing, or "" if it has none.
func shownDefault(p option.Property) string {
	if p.Name == option.CorosyncTimeouts {
		return automatic
	}
	return p.Default
}

// convertAutomatic turns corosync-timeouts=auto into the removal of that property from set, which may be nil.
// A script can therefore set the default that it has read.
func convertAutomatic(set *cib.Element, values edit.Pairs) edit.Pairs {
	if text, _ := values.Get(option.CorosyncTimeouts); text != automatic {
		return values
	}
	values = values.Without(option.CorosyncTimeouts)
	if set == nil || edit.FindNvpair(set, option.CorosyncTimeouts) == nil {
		return values
	}
	return values.With(option.CorosyncTimeouts, "")
}
