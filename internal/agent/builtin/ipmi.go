package builtin

import (
	"fmt"
	"slices"
	"strings"
)

// FenceAgents returns the names of the built-in fence agents.
func FenceAgents() []string {
	return []string{"fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_imm", "fence_ipmilan", "fence_ipmilanplus", SBDAgent, WatchdogAgent}
}

// fenceParameter is a parameter of a built-in fence agent.
type fenceParameter struct{ name, kind, value, short string }

// IPMIAgent reports whether typ is one of the ipmitool-based fence agents, for which gpcs has a built-in IPMI 2.0
// implementation. lanplus is true if the agent uses IPMI 2.0 by default.
func IPMIAgent(typ string) (lanplus, known bool) {
	switch typ {
	case "fence_ipmilan":
		return false, true
	case "fence_ipmilanplus", "fence_idrac", "fence_ilo3", "fence_ilo4", "fence_ilo5", "fence_imm":
		return true, true
	}
	return false, false
}

// ipmiParameters are the fence_ipmilan parameters that the built-in agent supports.
var ipmiParameters = []fenceParameter{
	{"action", "string", "reboot", "Action to run: on, off, reboot, status, monitor or metadata"},
	{"auth", "select", "", "IPMI 1.5 authentication type (none, password, md5); by default, the strongest type that the BMC offers"},
	{"cipher", "integer", "", "Cipher suite; by default, suite 17 is tried first and then suite 3"},
	{"delay", "second", "0", "Seconds to wait before the power is switched off"},
	{"disable_timeout", "string", "", "Ignore power_timeout and rely on the cluster's timeouts; enabled unless set to false"},
	{"inet4_only", "boolean", "", "Use IPv4 if the BMC's host name resolves to both IPv4 and IPv6 addresses"},
	{"inet6_only", "boolean", "", "Use IPv6 if the BMC's host name resolves to both IPv4 and IPv6 addresses"},
	{"ip", "string", "", "Address or host name of the BMC"},
	{"ipaddr", "string", "", "Address or host name of the BMC"},
	{"ipmitool_timeout", "string", "2", "Seconds to wait for a response before a request is repeated; it is sent a minimum of four times"},
	{"ipport", "integer", "623", "UDP port of the BMC"},
	{"lanplus", "boolean", "", "Use IPMI 2.0"},
	{"login", "string", "", "BMC login name"},
	{"login_timeout", "second", "5", "Minimum number of seconds to keep trying to log in if the BMC is silent or has no free session"},
	{"method", "select", "onoff", "Reboot method: onoff (power off, verify, power on) or cycle (the BMC power-cycles the machine)"},
	{"passwd", "string", "", "BMC login password"},
	{"passwd_script", "string", "", "Program that prints the password"},
	{"password", "string", "", "BMC login password"},
	{"password_script", "string", "", "Program that prints the password"},
	{"plug", "string", "", "Address of the BMC if port_as_ip is set; otherwise ignored, because a BMC controls one machine"},
	{"port", "string", "", "Address of the BMC if port_as_ip is set; otherwise ignored, because a BMC controls one machine"},
	{"port_as_ip", "boolean", "", "Use plug as the BMC's address, so that one device can fence several nodes with pcmk_host_map"},
	{"power_timeout", "second", "20", "Seconds to wait for the power state to change; applies only if disable_timeout=false"},
	{"power_wait", "second", "2", "Seconds to wait between power-off and power-on during a reboot, and after a power cycle"},
	{"privlvl", "select", "administrator", "Privilege level of the session: callback, user, operator or administrator"},
	{"quiet", "boolean", "", "Ignored; the agent never writes to standard error"},
	{"retry_on", "integer", "", "Number of times to retry power-on if the machine stays off; by default, until the action times out"},
	{"shell_timeout", "second", "3", "Minimum number of seconds to keep repeating a command if the BMC is silent or busy"},
	{"stonith_status_sleep", "second", "", "Seconds between status polls while the power state changes; by default, the interval starts short and grows"},
	{"username", "string", "", "BMC login name"},
	{"verbose", "boolean", "", "Log each action and its outcome"},
	{"verbose_level", "integer", "", "Same as verbose if greater than 0"},
}

// IPMISupports reports whether the built-in fence_ipmilan supports the named parameter.
func IPMISupports(name string) bool {
	for _, p := range ipmiParameters {
		if p.name == name {
			return true
		}
	}
	return false
}

// IPMIDefault returns the default of a parameter of the built-in IPMI agent typ, or "" if there is none.
func IPMIDefault(typ, name string) string {
	lanplus, _ := IPMIAgent(typ)
	switch {
	case name == "lanplus" && lanplus:
		return "1"
	case name == "lanplus":
		return "0"
	case name == "power_wait" && typ == "fence_ilo3":
		return "4"
	}
	if i := slices.IndexFunc(ipmiParameters, func(p fenceParameter) bool { return p.name == name }); i >= 0 {
		return ipmiParameters[i].value
	}
	return ""
}

// deprecatedNames maps deprecated parameter names to their replacements.
var deprecatedNames = map[string]string{"ipaddr": "ip", "login": "username", "passwd": "password", "passwd_script": "password_script", "port": "plug"}

// ipmiMetadata returns the metadata XML of a built-in IPMI fence agent.
func ipmiMetadata(typ string) string {
	parameters := slices.Clone(ipmiParameters)
	for i, p := range parameters {
		parameters[i].value = IPMIDefault(typ, p.name)
	}
	return fenceMetadata(typ, "Fence agent for IPMI 2.0 over LAN",
		"Controls the power of a machine through its BMC, without ipmitool. The off action succeeds once the BMC reports that the power is off.", parameters, nil)
}

// fenceMetadata returns the metadata XML of a built-in fence agent, in the format of the fence agent API. actions lists
// the actions that the agent supports in addition to the common ones.
func fenceMetadata(typ, short, long string, parameters []fenceParameter, actions []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, `<?xml version="1.0" ?>
<resource-agent name="%s" shortdesc="%s">
<longdesc>%s</longdesc>
<vendor-url/>
<parameters>
`, typ, short, long)
	has := func(name string) bool {
		return slices.ContainsFunc(parameters, func(p fenceParameter) bool { return p.name == name })
	}
	for _, p := range parameters {
		marks := ""
		if deprecatedNames[p.name] != "" {
			marks = ` deprecated="1"`
		}
		for name, newer := range deprecatedNames {
			if newer == p.name && has(name) {
				marks = fmt.Sprintf(` obsoletes="%s"`, name)
			}
		}
		fmt.Fprintf(&b, "\t<parameter name=\"%s\" unique=\"0\" required=\"0\"%s>\n", p.name, marks)
		if p.value == "" {
			fmt.Fprintf(&b, "\t\t<content type=\"%s\"/>\n", p.kind)
		} else {
			fmt.Fprintf(&b, "\t\t<content type=\"%s\" default=\"%s\"/>\n", p.kind, p.value)
		}
		fmt.Fprintf(&b, "\t\t<shortdesc lang=\"en\">%s</shortdesc>\n\t</parameter>\n", p.short)
	}
	b.WriteString("</parameters>\n<actions>\n")
	for _, a := range append([]string{`name="on" automatic="0"`, `name="off"`, `name="reboot"`, `name="status"`, `name="monitor"`,
		`name="metadata"`, `name="validate-all"`, `name="stop" timeout="20s"`, `name="start" timeout="20s"`}, actions...) {
		fmt.Fprintf(&b, "\t<action %s/>\n", a)
	}
	b.WriteString("</actions>\n</resource-agent>\n")
	return b.String()
}
