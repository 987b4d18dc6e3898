package nodefacts

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"gpcs/internal/api"
	"gpcs/internal/base/launch"
	"gpcs/internal/base/machine"
)

// firewalldNotRunning is the exit status of firewall-cmd if firewalld is stopped.
const firewalldNotRunning = 252

var errNoFirewalld = errors.New("firewalld is not running on this node")

// mayRunFirewalld is a quick test. It stays true after firewalld has stopped, because the directory remains.
func (n Node) mayRunFirewalld() bool {
	return exists(n.Root.Join("/run/firewalld")) || exists(n.Root.Join("/run/firewalld.pid"))
}

// zoneBindings describes how firewalld assigns incoming packets to zones.
type zoneBindings struct {
	defaultZone string
	interfaces  map[string]string
	sources     []sourceBinding
}

// sourceBinding assigns packets to a zone by their sender. The source is an address, a network, a MAC address or an IP
// set.
type sourceBinding struct{ zone, source string }

// parseActiveZones parses the output of "firewall-cmd --get-active-zones".
func parseActiveZones(text, defaultZone string) zoneBindings {
	b, zone := zoneBindings{defaultZone: defaultZone, interfaces: map[string]string{}}, ""
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		switch {
		case len(words) == 0:
		case !strings.HasPrefix(line, " "):
			zone = words[0]
		case words[0] == "interfaces:":
			for _, name := range words[1:] {
				b.interfaces[name] = zone
			}
		case words[0] == "sources:":
			for _, source := range words[1:] {
				b.sources = append(b.sources, sourceBinding{zone, source})
			}
		}
	}
	return b
}

// zoneOf returns the zone that receives a sender's packets on an interface, or "" if that is uncertain. A binding by
// source takes precedence over a binding by interface.
func (b zoneBindings) zoneOf(sender netip.Addr, device string) string {
	var matches []string
	for _, s := range b.sources {
		network, err := netip.ParsePrefix(s.source)
		if address, notAddress := netip.ParseAddr(s.source); notAddress == nil {
			network, err = address.Prefix(address.BitLen())
		}
		if err != nil {
			return "" // a MAC address or an IP set may or may not match
		}
		if network.Contains(sender.WithZone("")) && !slices.Contains(matches, s.zone) {
			matches = append(matches, s.zone)
		}
	}
	if len(matches) == 0 {
		for pattern, zone := range b.interfaces {
			prefix, wildcard := strings.CutSuffix(pattern, "+")
			if (pattern == device || wildcard && strings.HasPrefix(device, prefix)) && !slices.Contains(matches, zone) {
				matches = append(matches, zone)
			}
		}
	}
	switch len(matches) {
	case 0:
		return b.defaultZone
	case 1:
		return matches[0]
	}
	return "" // the order of overlapping bindings depends on firewalld's version
}

func (n Node) readZoneBindings(ctx context.Context) (zoneBindings, error) {
	if !n.mayRunFirewalld() {
		return zoneBindings{}, errNoFirewalld
	}
	var outputs []string
	for _, option := range []string{"--get-active-zones", "--get-default-zone"} {
		out, err := launch.Command(n.Root.Join("/usr/bin/firewall-cmd"), option).Output(ctx)
		if code, _ := launch.ExitCode(err); code == firewalldNotRunning {
			return zoneBindings{}, errNoFirewalld
		}
		if err != nil {
			return zoneBindings{}, fmt.Errorf("run firewall-cmd %s: %w", option, err)
		}
		outputs = append(outputs, string(out))
	}
	return parseActiveZones(outputs[0], strings.TrimSpace(outputs[1])), nil
}

// findZones sets the Zone of each path whose packets certainly arrive in one zone.
func (n Node) findZones(ctx context.Context, paths []*path) error {
	bindings, err := n.readZoneBindings(ctx)
	if err != nil {
		return err
	}
	for _, p := range paths {
		var zones []string
		for _, r := range p.routes {
			if device, err := r.device(); err == nil {
				zones = append(zones, bindings.zoneOf(r.to, device))
			}
		}
		if zones = slices.Compact(zones); len(zones) == 1 {
			p.Zone = zones[0]
		}
	}
	return nil
}

// markOpenZones sets ZoneOpen for each path whose zone certainly allows the service high-availability.
func (n Node) markOpenZones(ctx context.Context, paths []*path) {
	open := map[string]bool{"": false}
	for _, p := range paths {
		if _, known := open[p.Zone]; !known {
			query := launch.Command(n.Root.Join("/usr/bin/firewall-cmd"), "--zone="+p.Zone, "--query-service=high-availability")
			out, _ := query.Output(ctx) // exits with status 1 for "no"
			open[p.Zone] = strings.TrimSpace(string(out)) == "yes"
		}
		p.ZoneOpen = open[p.Zone]
	}
}

// device returns the name of the route's interface.
func (r route) device() (string, error) {
	if r.to.Zone() != "" {
		return r.to.Zone(), nil
	}
	routes, err := netlink.RouteGetWithOptions(r.to.AsSlice(), &netlink.RouteGetOptions{SrcAddr: r.from.AsSlice()})
	if err != nil {
		return "", err
	}
	if len(routes) == 0 {
		return "", fmt.Errorf("no route to %s", r.to)
	}
	device, err := net.InterfaceByIndex(routes[0].LinkIndex)
	if err != nil {
		return "", err
	}
	return device.Name, nil
}

// openFirewall allows the service high-availability in a zone, or in each zone that receives cluster traffic if zone is
// empty. It refuses any other zone, which may face a public network.
func (n Node) openFirewall(ctx context.Context, zone string) error {
	c, err := n.corosyncConf()
	if err != nil {
		return refusal("cannot read corosync.conf: " + err.Error())
	}
	paths := n.pathsTo(c.NodeNames(), c, resolveAll(ctx, machine.Or(n.Machine), c, nil))
	if err := n.findZones(ctx, paths); errors.Is(err, errNoFirewalld) {
		return refusal(err.Error())
	} else if err != nil {
		return err
	}
	var zones []string
	for _, p := range paths {
		if p.Zone != "" && (zone == "" || zone == p.Zone) && !slices.Contains(zones, p.Zone) {
			zones = append(zones, p.Zone)
		}
	}
	switch {
	case len(zones) == 0 && zone != "":
		return refusal(fmt.Sprintf("the firewalld zone %q does not receive this node's cluster traffic", zone))
	case len(zones) == 0:
		return refusal("cannot tell which firewalld zone receives this node's cluster traffic; see 'firewall-cmd --get-active-zones'")
	}
	for _, zone := range zones {
		// Change both the runtime and the permanent configuration, because a reload would discard the administrator's
		// runtime rules.
		if err := n.run(ctx, "firewall-cmd", "--zone="+zone, api.AddFirewallService); err != nil {
			return err
		}
		if err := n.run(ctx, "firewall-cmd", "--permanent", "--zone="+zone, api.AddFirewallService); err != nil {
			return err
		}
	}
	return nil
}
