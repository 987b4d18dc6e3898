package fence

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/value"
)

// Device is a configured fence device, that is, a primitive of class stonith.
type Device struct {
	// Stashed holds the secret parameter values that were read from cibsecret's files on this node. They never leave
	// the node.
	Stashed []string `json:"-"`

	ID       string            `json:"id"`
	Agent    string            `json:"agent"`  // "fence_ipmilan"
	Params   map[string]string `json:"params"` // including Pacemaker's pcmk_* parameters
	Priority int               `json:"priority,omitempty"`
	Banned   map[string]bool   `json:"banned,omitempty"` // names of nodes that must not run it
	// Unfences is true if the "on" action restores a node's access to shared storage (provides=unfencing). The node
	// runs that action itself, and it must succeed on all such devices.
	Unfences bool `json:"unfences,omitempty"`
	// Testable is true if a device test that follows the device's monitor cannot collide with another monitor. The
	// device must be managed, have a single monitor in the cluster, and not share its address with another device.
	Testable bool `json:"-"`
	// Managed and TrustPowerStatus are as in model.FenceDevice.
	Managed          bool   `json:"-"`
	TrustPowerStatus string `json:"-"`

	// addedToLevel is true if Plan.HandleMetadata added the device to a level. The level does not need such a device if
	// the agent reports that it does not control the target.
	addedToLevel bool
	// metadataUnknown is true if the device was added to a level because the DC could not read its agent's metadata.
	metadataUnknown bool
	// bmcTargets is set by Devices.On if the cluster has a BMC. It is nil in a job that another member has sent.
	bmcTargets *bmcTargets
}

// findDevice returns the device with the given ID.
func findDevice(list []Device, id string) (Device, bool) {
	if at := slices.IndexFunc(list, func(d Device) bool { return d.ID == id }); at >= 0 {
		return list[at], true
	}
	return Device{}, false
}

func hasDevice(list []Device, id string) bool {
	_, found := findDevice(list, id)
	return found
}

// Values of pcmk_host_check, which selects how the targets of a device are determined.
const (
	CheckNone    = "none"
	CheckStatic  = "static-list"
	CheckDynamic = "dynamic-list"
	CheckStatus  = "status"
)

// HostCheck returns the device's pcmk_host_check. The default is static-list if the configuration names targets.
// Otherwise it is "", which means that the agent must be queried with whichever action it supports.
func (d Device) HostCheck() string {
	switch check := d.Params["pcmk_host_check"]; {
	case check != "" && !d.isWatchdog(): // a watchdog device has no agent to query
		return check
	case d.namesTargets():
		return CheckStatic
	case d.isWatchdog():
		return CheckNone
	}
	return ""
}

func (d Device) namesTargets() bool {
	return d.Params["pcmk_host_list"] != "" || d.Params["pcmk_host_map"] != ""
}

// Answer is the result of checking whether a device can fence a node: yes, no or unknown.
type Answer int

// Results of Device.CanFence.
const (
	No Answer = iota
	Yes
	Ask // unknown until the agent is queried
)

// CanFence determines from the CIB alone whether the device can fence target.
func (d Device) CanFence(target string) Answer {
	if d.WrongMachine(target) != "" {
		return No
	}
	return d.Covers(target)
}

// Covers determines whether the device's parameters include target. Unlike CanFence, it ignores WrongMachine.
func (d Device) Covers(target string) Answer {
	switch d.HostCheck() {
	case CheckNone:
		return Yes
	case CheckStatic:
		if d.mappedPlug(target) != "" || Listed(d.Params["pcmk_host_list"], target) {
			return Yes
		}
		return No
	}
	return Ask
}

// Listed reports whether name is in a list that is separated by commas, semicolons or white space. It ignores case.
func Listed(list, name string) bool {
	return slices.ContainsFunc(SplitList(list), func(n string) bool { return strings.EqualFold(n, name) })
}

// SplitList splits a list of hosts at commas, semicolons and white space.
func SplitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return strings.ContainsRune(",; \t\r\n", r) })
}

// Abbreviate returns the first names in a device's list of targets, for use in a message.
func Abbreviate(names []string) string {
	const maxNames = 8
	if len(names) > maxNames {
		return strings.Join(names[:maxNames], ", ") + ", ..."
	}
	return cmp.Or(strings.Join(names, ", "), "nothing")
}

// mappedPlug returns the entry for target in pcmk_host_map, or "" if there is none. It ignores the case of node names.
func (d Device) mappedPlug(target string) string {
	return nodeMapValue(d.Params["pcmk_host_map"], target)
}

// nodeMapValue returns the value for target in a map of the form node1:value;node2:value, or "" if there is none.
func nodeMapValue(text, target string) string {
	for node, value := range parseNodeMap(text) {
		if strings.EqualFold(node, target) {
			return value
		}
	}
	return ""
}

// parseNodeMap parses a map of the form node1:value;node2:value. It accepts "=" in place of ":". A backslash escapes a
// separator within a value, such as a space in the name of a virtual machine.
func parseNodeMap(text string) map[string]string {
	isEscaped := false
	entries := strings.FieldsFunc(text, func(r rune) bool {
		isSeparator := !isEscaped && strings.ContainsRune("; \t\r\n", r)
		isEscaped = !isEscaped && r == '\\'
		return isSeparator
	})
	m := map[string]string{}
	for _, entry := range entries {
		if at := strings.IndexAny(entry, ":="); at > 0 {
			m[entry[:at]] = strings.ReplaceAll(entry[at+1:], "\\", "")
		}
	}
	return m
}

// Plug returns the name by which the device identifies target.
func (d Device) Plug(target string) string {
	return cmp.Or(d.mappedPlug(target), target)
}

// address returns the network address of the device, or "" if its parameters name none.
func (d Device) address() string {
	if host := cmp.Or(d.Params["ip"], d.Params["ipaddr"]); host != "" {
		return strings.ToLower(host) + " " + d.Params["ipport"]
	}
	return ""
}

// Action returns the agent action that implements a cluster action, as set by pcmk_ACTION_action.
func (d Device) Action(action string) string {
	return cmp.Or(d.Params["pcmk_"+action+"_action"], action)
}

// usesNativeReboot reports whether the configuration alone rules out the sequence off, status, on for a reboot. See
// also Job.MayReboot.
func (d Device) usesNativeReboot() bool {
	method := strings.ToLower(d.Params["method"])
	if method == "" && ByDisk(d.Agent) { // SBD cannot power on a machine that has powered itself off
		method = "cycle"
	}
	return d.Action(Reboot) != Reboot || method == "cycle"
}

// staysOff reports whether the configuration forbids the device to switch the target on during a reboot. The "on" of a
// fabric device would give a node that is still running its storage back.
func (d Device) staysOff() bool { return d.Unfences || d.Action(Reboot) == Off }

// hasDefaultHostCheckTimeout reports whether neither pcmk_list_timeout nor pcmk_status_timeout is set.
func (d Device) hasDefaultHostCheckTimeout() bool {
	return d.Params["pcmk_list_timeout"] == "" && d.Params["pcmk_status_timeout"] == ""
}

// TimeoutMS returns the first pcmk_ACTION_timeout that is set for one of the given actions. If none is set, it returns
// fallback, which is usually the cluster's fencing-timeout.
func (d Device) TimeoutMS(fallback int64, actions ...string) int64 {
	for _, action := range actions {
		if ms, ok := value.Milliseconds(d.Params["pcmk_"+action+"_timeout"]); ok && ms > 0 {
			return ms
		}
	}
	return fallback
}

const defaultRetries = 2

// Retries returns pcmk_ACTION_retries, the maximum number of attempts within an action's timeout.
func (d Device) Retries(action string) int { return d.retriesOr(defaultRetries, action) }

func (d Device) retriesOr(fallback int, action string) int {
	if n, err := strconv.Atoi(d.Params["pcmk_"+action+"_retries"]); err == nil && n > 0 {
		return n
	}
	return fallback
}

// Limit returns the maximum number of concurrent actions on the device, or 0 if it is unlimited.
func (d Device) Limit() int {
	n, err := strconv.Atoi(d.Params["pcmk_action_limit"])
	switch {
	case err != nil || n == 0: // the default
		return 1
	case n < 0:
		return 0
	}
	return n
}

// DelayMS returns the delay before target is fenced. The argument random, in [0,1), selects a delay between
// pcmk_delay_base and pcmk_delay_max. pcmk_delay_max also caps the base delay.
func (d Device) DelayMS(target string, random float64) int64 {
	text := d.Params["pcmk_delay_base"]
	if strings.ContainsAny(text, ":=") { // a delay for each target
		text = nodeMapValue(text, target)
	}
	base, _ := value.Milliseconds(text)
	maxDelay, _ := value.Milliseconds(d.Params["pcmk_delay_max"])
	switch {
	case maxDelay == 0:
		return base
	case maxDelay <= base:
		return maxDelay
	}
	return base + int64(random*float64(maxDelay-base))
}

// ConfigOf returns a hash of the device's agent and parameters, which identifies the configuration without revealing
// it.
func ConfigOf(d Device) string {
	h := sha256.New()
	fmt.Fprintf(h, "%q", d.Agent)
	for _, name := range slices.Sorted(maps.Keys(d.Params)) {
		// The device that runs for a start or a monitor also has the attributes of that operation.
		isOfOperation := strings.HasPrefix(name, "CRM_meta_") || name == "crm_feature_set"
		if !isOfOperation {
			fmt.Fprintf(h, " %q=%q", name, d.Params[name])
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// Hide masks the device's secrets in a text, such as the output of its agent.
func (d Device) Hide(text string) string {
	var secrets redact.Secrets
	for name, value := range d.Params {
		secrets.LearnParameter(name, value)
	}
	secrets.Add(d.Stashed...)
	return secrets.AgentOutput(text)
}
