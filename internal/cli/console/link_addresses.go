package console

import (
	"context"
	"fmt"
	"slices"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/doctor"
)

// protectingLinks wraps edit so that it fails if it makes the address of a cluster link a virtual IP. A CIB file is not
// checked, because it may be meant for another cluster.
func (c *Call) protectingLinks(ctx context.Context, edit command.Edit) command.Edit {
	if c.Offline() || c.DryRunOnFile() {
		return edit
	}
	return func(doc *cib.Document) report.List {
		existing := doctor.HostAddresses(doc, c.Clock())
		out := edit(doc)
		if out.Failed() {
			return out
		}
		added := slices.DeleteFunc(doctor.HostAddresses(doc, c.Clock()), func(a doctor.HostAddress) bool {
			return slices.Contains(existing, a)
		})
		if len(added) == 0 {
			return out
		}
		state, err := c.LocalState(ctx)
		if err != nil {
			return out // the built-in agent still protects the links
		}
		for _, a := range added {
			if node := state.LinkOwner(a.IP); node != "" {
				problem := report.NewError("VIRTUAL_IP_IS_NODE_ADDRESS", fmt.Sprintf("Resource '%s': %s is the address of node "+
					"%s on a cluster link, so it cannot be a virtual IP. Choose an unused address", a.Resource, a.IP, node))
				if c.Has("--force") {
					problem.Severity = report.Warning
				}
				out = append(out, problem)
			}
		}
		return out
	}
}
