package console

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/status/doctor"
)

// protectingLinks wraps edit so that it fails if it makes the address of a cluster link or of the quorum device a
// virtual IP. A CIB file is not checked, because it may be meant for another cluster.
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
		device := quorumDeviceAddresses(ctx, machine.Or(c.Machine), state.Device)
		for _, a := range added {
			var owner string
			switch node := state.LinkOwner(a.IP); {
			case node != "":
				owner = "node " + node + " on a cluster link"
			case slices.Contains(device, a.IP.WithZone("").Unmap()):
				owner = "the quorum device"
			default:
				continue
			}
			problem := report.NewError("VIRTUAL_IP_IS_NODE_ADDRESS", fmt.Sprintf("Resource '%s': %s is the address of %s, "+
				"so it cannot be a virtual IP. Choose an unused address", a.Resource, a.IP, owner))
			if c.Has("--force") {
				problem.Severity = report.Warning
			}
			out = append(out, problem)
		}
		return out
	}
}

// quorumDeviceAddresses returns the addresses of the qnetd server. device may be nil.
func quorumDeviceAddresses(ctx context.Context, m machine.Network, device *api.QuorumDevice) []netip.Addr {
	if device == nil {
		return nil
	}
	const lookupTimeout = 2 * time.Second
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	// A host that is invalid or does not resolve has no address to protect.
	host, _, _ := net.SplitHostPort(device.Config.Host)
	addresses, _ := m.LookupIP(ctx, "ip", host)
	for i, address := range addresses {
		addresses[i] = address.WithZone("").Unmap()
	}
	return addresses
}
