package device

import (
	"cmp"
	"net"
	"strings"
	"time"

	"github.com/bougou/go-ipmi/pkg/types"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib/strict"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device/ipmi"
)

// bmcSettings holds the parameters of a device that uses the built-in IPMI agent.
type bmcSettings struct {
	ipmi.Config
	host      string        // "" if port_as_ip is set and there is no target
	script    string        // shell command that prints the password
	cycle     bool          // method=cycle
	delay     time.Duration // delay before powering off
	powerWait time.Duration // time that the machine needs to follow a power command
}

// privileges maps the values of privlvl. Any other value means administrator.
var privileges = map[string]types.PrivilegeLevel{
	"callback": types.PrivilegeLevelCallback,
	"user":     types.PrivilegeLevelUser,
	"operator": types.PrivilegeLevelOperator,
}

// authTypes maps the values of auth.
var authTypes = map[string]types.AuthType{
	"md5":      types.AuthTypeMD5,
	"password": types.AuthTypePassword,
	"none":     types.AuthTypeNone,
}

// parseIPMI returns the BMC settings of a device for target, which may be "". It returns false if the built-in agent
// cannot handle the device.
func parseIPMI(d fence.Device, target string) (bmcSettings, bool) {
	if _, known := builtin.IPMIAgent(d.Agent); !known {
		return bmcSettings{}, false
	}
	for name := range d.Params {
		isIgnored := name == "timeout" || isClusterParameter(name)
		if !isIgnored && !builtin.IPMISupports(name) { // ignoring it could change which machine is fenced, or how
			return bmcSettings{}, false
		}
	}
	p := ipmiParams{d}
	method := p.keyword("method")
	b := bmcSettings{
		Config:    p.config(),
		host:      p.host(target),
		script:    p.text("password_script", "passwd_script"),
		cycle:     method == methodCycle,
		delay:     p.duration("delay"),
		powerWait: p.duration("power_wait"),
	}
	b.Address = net.JoinHostPort(b.host, p.text("ipport"))
	hasAddress := b.host != "" || p.usesPlugAsAddress()
	isKnownMethod := method == methodOnOff || method == methodCycle
	return b, hasAddress && isKnownMethod
}

// ipmiParams reads a device's parameters as the installed agent does, with the defaults of the built-in agent's
// metadata.
type ipmiParams struct{ d fence.Device }

// usesPlugAsAddress reports whether port_as_ip is set, with which each target has its own BMC.
func (p ipmiParams) usesPlugAsAddress() bool { return builtin.FenceTrue(p.text("port_as_ip")) }

// host returns the name or address of the BMC for target, which may be "". An IPv6 address has no brackets.
func (p ipmiParams) host(target string) string {
	host := p.text("ip", "ipaddr")
	if p.usesPlugAsAddress() {
		if plug := p.text("plug", "port"); !isDynamicPlug(plug) {
			host = plug
		} else if target != "" {
			host = p.d.Plug(target)
		}
	}
	return strings.Trim(host, "[]")
}

// config returns the settings for the login, without the address.
func (p ipmiParams) config() ipmi.Config {
	c := ipmi.Config{
		Network:   "udp",
		User:      p.text("username", "login"),
		Password:  p.text("password", "passwd"),
		Privilege: cmp.Or(privileges[p.keyword("privlvl")], types.PrivilegeLevelAdministrator),
		Suites:    []types.CipherSuiteID{types.CipherSuiteID17, types.CipherSuiteID3},
		AuthTypes: []types.AuthType{
			types.AuthTypeMD5, types.AuthTypeMD2, types.AuthTypePassword, types.AuthTypeNone,
		},
		Timeout:        p.duration("ipmitool_timeout"),
		CommandTimeout: p.duration("shell_timeout"),
		LoginTimeout:   p.duration("login_timeout"),
	}
	if c.Timeout == 0 { // ipmitool then uses its own default
		c.Timeout = time.Second
	}
	switch {
	case !builtin.FenceTrue(p.text("lanplus")):
		c.Version = ipmi.V15
	case p.d.Params["lanplus"] == "": // for some names, the installed agent defaults to IPMI 1.5
		c.Version = ipmi.V20OrV15
	default:
		c.Version = ipmi.V20
	}
	switch {
	case builtin.FenceTrue(p.text("inet6_only")):
		c.Network = "udp6"
	case builtin.FenceTrue(p.text("inet4_only")):
		c.Network = "udp4"
	}
	if n, ok := builtin.CipherSuites.Parse(p.text("cipher")); ok {
		c.Suites = []types.CipherSuiteID{types.CipherSuiteID(n)}
	}
	if t, ok := authTypes[p.keyword("auth")]; ok {
		c.AuthTypes = []types.AuthType{t}
	}
	return c
}

// text returns the value of the first of the given parameters that is set, or else the default of the first one. It
// removes trailing white space and enclosing double quotes.
func (p ipmiParams) text(names ...string) string {
	for _, name := range names {
		if v := p.d.Params[name]; strings.TrimRight(v, " \t\r\n") != "" {
			return builtin.FenceValue(v)
		}
	}
	return builtin.IPMIDefault(p.d.Agent, names[0])
}

// keyword returns a parameter whose value is not case-sensitive, in lower case.
func (p ipmiParams) keyword(name string) string { return strings.ToLower(p.text(name)) }

// duration returns a parameter that is a duration, or its default if it is missing or invalid.
func (p ipmiParams) duration(name string) time.Duration {
	return parseDuration(p.text(name), parseDuration(builtin.IPMIDefault(p.d.Agent, name), 0))
}

func parseDuration(text string, fallback time.Duration) time.Duration {
	if d, ok := strict.StoredDuration(builtin.FenceValue(text)); ok {
		return d
	}
	return fallback
}

func durationParam(d fence.Device, name string, fallback time.Duration) time.Duration {
	return parseDuration(d.Params[name], fallback)
}

// Values of the method parameter of fence agents.
const (
	methodOnOff = "onoff"
	methodCycle = "cycle"
)
