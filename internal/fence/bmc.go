package fence

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/redact"
)

// bmcAgents lists the fence agents, other than those for IPMI, whose device controls exactly one machine.
var bmcAgents = []string{
	"fence_alom", "fence_amt", "fence_amt_ws", "fence_drac", "fence_ilo", "fence_ilo2", "fence_ilo3_ssh",
	"fence_ilo4_ssh", "fence_ilo5_ssh", "fence_ilo_mp", "fence_ilo_ssh", "fence_redfish", "fence_rsa", "fence_rsb",
}

// BMC is the address of the management controller of one machine. The zero value stands for any other kind of device.
type BMC struct {
	Host string
	// Unit holds the parameters that select one of several machines behind Host.
	Unit string
}

// UsesIPMI reports whether the device's agent is fence_ipmilan or one of its variants.
func (d Device) UsesIPMI() bool {
	_, isIPMI := builtin.IPMIAgent(d.Agent)
	return isIPMI
}

// HasBMCAgent reports whether the device's agent is for management controllers, each of which controls one machine.
func (d Device) HasBMCAgent() bool {
	if d.Agent == "fence_drac5" { // it also serves blade chassis
		return strings.EqualFold(d.Param("", "drac_version"), "DRAC 5")
	}
	return d.UsesIPMI() || slices.Contains(bmcAgents, d.Agent)
}

// ReportsGUID reports whether gpcs can ask the device's BMC which machine it controls.
func (d Device) ReportsGUID() bool { return d.UsesIPMI() || d.Agent == "fence_redfish" }

// Param returns the value that a BMC's agent receives in an action on target, which may be "". names are the spellings
// of one parameter.
func (d Device) Param(target string, names ...string) string {
	return builtin.FenceValue(d.rawParam(target, names))
}

// rawParam is like Param, but does not parse the value. The parameter that pcmk_host_argument names gets the target's
// plug, unless it is configured.
func (d Device) rawParam(target string, names []string) (text string) {
	for _, name := range names {
		text = cmp.Or(text, d.Params[name])
	}
	isHostArgument := slices.Contains(names, cmp.Or(d.Params["pcmk_host_argument"], "plug"))
	isUnset := text == "" || text == "dynamic"
	if isHostArgument && isUnset {
		return d.Plug(target)
	}
	return text
}

// HostParams returns the spellings of the parameter from which a BMC's agent takes the address in an action on target.
func (d Device) HostParams(target string) []string {
	plug := []string{"plug", "port"}
	if builtin.FenceTrue(d.Param(target, "port_as_ip", "port-as-ip")) && d.Param(target, plug...) != "" {
		return plug
	}
	return []string{"ip", "ipaddr"}
}

// BMCFor returns the BMC that the device contacts to fence target. The result is the same before and after the device's
// secrets have been read.
func (d Device) BMCFor(target string) BMC {
	if !d.HasBMCAgent() {
		return BMC{}
	}
	hasSecret := false
	param := func(names ...string) string {
		text := d.rawParam(target, names)
		hasSecret = hasSecret || text == redact.StashedValue || slices.Contains(d.Stashed, text)
		return builtin.FenceValue(text)
	}
	host := param(d.HostParams(target)...)
	port := param("ipport")
	if slices.Contains([]string{"22", "443", "623"}, port) { // the defaults of SSH, HTTPS and IPMI
		port = ""
	}
	unit := port + " " + param("target") + " " + strings.TrimSuffix(param("systems_uri", "systems-uri"), "/")
	switch {
	case host == "":
		return BMC{}
	case hasSecret: // the address cannot be compared with another device's address
		return BMC{Host: redact.StashedValue, Unit: d.ID}
	}
	return BMC{Host: normalizeHost(host), Unit: unit}
}

// normalizeHost returns one spelling for all forms of a host name or an IP address.
func normalizeHost(host string) string {
	host = strings.TrimSuffix(strings.ToLower(strings.Trim(host, "[]")), ".")
	if address, err := netip.ParseAddr(host); err == nil {
		return address.Unmap().String()
	}
	return host
}

// ControlsOneMachine reports whether the device is a BMC with a fixed address, which ignores the name of the target.
func (d Device) ControlsOneMachine() bool {
	const one, another = "\x00", "\x01" // names that no node and no host map has
	return d.BMCFor(one) != BMC{} && d.BMCFor(one) == d.BMCFor(another)
}
