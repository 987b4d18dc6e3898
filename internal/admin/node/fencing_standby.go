package node

import (
	"slices"

	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/fencingstandby"
)

// SetModeForUser is like SetMode, but leaving standby also removes the brake after repeated fencing. Jobs that end only
// their own standby, such as a rolling reboot, use SetMode.
func SetModeForUser(doc *cib.Document, mode string, on bool, names []string, all bool) report.List {
	out := SetMode(doc, mode, on, names, all)
	if out.Failed() || on || mode != "standby" {
		return out
	}
	ids := edit.NewIDs(doc)
	for _, n := range doc.Section("nodes").SelectElements("node") {
		if all || slices.Contains(names, cib.NodeName(n)) {
			for _, name := range fencingstandby.Attributes() {
				ids.Unset(n, cib.InstanceAttributes, name)
			}
		}
	}
	return out
}
