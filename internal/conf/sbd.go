package conf

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gpcs/internal/base/report"
	"gpcs/internal/cib/value"
)

// SBD holds the arguments of `pcs stonith sbd enable`. Unset options have the defaults of sbd(8).
type SBD struct {
	Options   map[string]string   // by upper-case name
	Watchdog  string              // default for nodes that are not in Watchdogs; "" means /dev/watchdog
	Watchdogs map[string]string   // by node
	Devices   []string            // default for nodes that are not in NodeDevs
	NodeDevs  map[string][]string // by node
	// AllowUnknownOptions and AllowInvalidValues turn errors about unknown names and invalid values in Options into
	// warnings.
	AllowUnknownOptions, AllowInvalidValues bool
}

// MaxSBDDevices is the maximum number of SBD devices per node.
const MaxSBDDevices = 3

// The SBD options that users may set, those that the cluster manages itself, and the parts of SBD_TIMEOUT_ACTION.
var (
	sbdNames        = []string{"SBD_DELAY_START", "SBD_STARTMODE", "SBD_TIMEOUT_ACTION", "SBD_WATCHDOG_TIMEOUT"}
	sbdBanned       = []string{"SBD_DEVICE", "SBD_OPTS", "SBD_PACEMAKER", "SBD_WATCHDOG_DEV"}
	sbdFlushModes   = []string{"flush", "noflush"}
	sbdResetActions = []string{"crashdump", "off", "reboot"}
)

// Validate checks the SBD settings for the given nodes. If force is true, unknown options produce warnings instead of
// errors.
func (s SBD) Validate(nodes []string, force bool) report.List {
	var out report.List
	named := sorted(slices.AppendSeq(slices.Collect(maps.Keys(s.Watchdogs)), maps.Keys(s.NodeDevs)))
	for _, n := range slices.Compact(named) {
		if !slices.Contains(nodes, n) {
			out = append(out, nodeNotFound(n))
		}
	}
	for _, n := range slices.Sorted(maps.Keys(s.Watchdogs)) {
		if w := s.Watchdogs[n]; w == "" || !path.IsAbs(w) {
			out = append(out, report.NewError("WATCHDOG_INVALID", fmt.Sprintf("Watchdog path '%s' is invalid.", w)))
		}
	}
	if s.WithDevices() {
		for _, n := range nodes {
			out = append(out, s.checkDevices(n)...)
		}
	}
	if out = append(out, s.options(force)...); out.Failed() {
		return out
	}
	for _, n := range nodes {
		if name := s.unwritableSetting(n); name != "" {
			return append(out, report.NewError("INVALID_OPTION_VALUE", fmt.Sprintf("cannot write %q to the SBD configuration "+
				"of node '%s'. Remove line breaks, quotes, backslashes and separators from it", name, n)))
		}
	}
	return out
}

// unwritableSetting returns the name of a setting that cannot be written safely to the node's SBD configuration file,
// or "" if there is none. A setting is unsafe if it would corrupt the file or be read back as different devices.
func (s SBD) unwritableSetting(node string) string {
	for _, a := range sortedAttrs(s.settings(node)) {
		line := a.Name + "=" + a.Value
		parsed := ParseEnvironment([]byte(line + "\nNEXT=\n"))
		if strings.ContainsAny(line, "\r\n") || len(parsed) != 2 || parsed[0].Name != a.Name ||
			a.Name == "SBD_WATCHDOG_DEV" && parsed[0].Value != a.Value ||
			a.Name == "SBD_DEVICE" && !slices.Equal(sorted(SBDDisks(parsed[0].Value)), slices.Compact(sorted(s.DevicesOf(node)))) {
			return a.Name
		}
	}
	return ""
}

func (s SBD) checkDevices(node string) report.List {
	devices := s.DevicesOf(node)
	var out report.List
	switch {
	case len(devices) == 0:
		out = append(out, report.NewError("SBD_NO_DEVICE_FOR_NODE", fmt.Sprintf("No SBD device specified for node '%s'", node)))
	case len(devices) > MaxSBDDevices:
		out = append(out, report.NewError("SBD_TOO_MANY_DEVICES_FOR_NODE", fmt.Sprintf(
			"At most %d SBD devices can be specified for one node, %s specified for node '%s'", MaxSBDDevices, report.Quote(sorted(devices)), node)))
	}
	for i, d := range devices {
		if slices.Contains(devices[:i], d) {
			out = append(out, report.NewWarning("SBD_DEVICE_REPEATED",
				fmt.Sprintf("Device '%s' is listed more than once for node '%s'; the duplicate is ignored", d, node)))
		}
		if !path.IsAbs(d) {
			out = append(out, report.NewError("SBD_DEVICE_PATH_NOT_ABSOLUTE",
				fmt.Sprintf("Device path '%s' on node '%s' is not absolute", d, node)))
		}
	}
	return out
}

func (s SBD) options(force bool) report.List {
	out := checkOptionNames(s.Options, sbdNames, sbdBanned, "", "", force || s.AllowUnknownOptions)
	if v, ok := s.Options["SBD_WATCHDOG_TIMEOUT"]; ok {
		out = append(out, nonNegative("SBD_WATCHDOG_TIMEOUT", v)...)
	}
	if v, ok := s.Options["SBD_TIMEOUT_ACTION"]; ok && !slices.Contains(sbdTimeoutActions(), v) {
		out = append(out, report.NewOverridable("INVALID_OPTION_VALUE", fmt.Sprintf(
			"'%s' is not a valid SBD_TIMEOUT_ACTION value, use %s", v, report.Quote(sbdTimeoutActions())), report.Force, force || s.AllowInvalidValues))
	}
	return out
}

// sbdTimeoutActions returns the valid values of SBD_TIMEOUT_ACTION: a reset action, a flush mode, or one of each. See
// sbd(8).
func sbdTimeoutActions() []string {
	all := slices.Concat(sbdResetActions, sbdFlushModes)
	for _, end := range sbdResetActions {
		for _, flush := range sbdFlushModes {
			all = append(all, end+","+flush, flush+","+end)
		}
	}
	slices.Sort(all)
	return all
}

// WatchdogOf returns the watchdog device of a node.
func (s SBD) WatchdogOf(node string) string {
	return cmp.Or(s.Watchdogs[node], s.Watchdog, "/dev/watchdog")
}

// WithDevices reports whether any shared SBD devices are configured.
func (s SBD) WithDevices() bool { return len(s.Devices) > 0 || len(s.NodeDevs) > 0 }

// DevicesOf returns the shared SBD devices of a node.
func (s SBD) DevicesOf(node string) []string {
	if own, ok := s.NodeDevs[node]; ok {
		return own
	}
	return s.Devices
}

// settings returns the settings for a node's SBD configuration file, keyed by name. The values include their quotes.
func (s SBD) settings(node string) map[string]string {
	values := map[string]string{"SBD_DELAY_START": "no", "SBD_OPTS": `"-n ` + node + `"`, "SBD_PACEMAKER": "yes",
		"SBD_STARTMODE": "always", "SBD_WATCHDOG_DEV": s.WatchdogOf(node), "SBD_WATCHDOG_TIMEOUT": "5"}
	maps.Copy(values, s.Options)
	if disks := s.DevicesOf(node); len(disks) > 0 {
		values["SBD_DEVICE"] = `"` + strings.Join(disks, ";") + `"`
	}
	return values
}

// File returns the SBD configuration file of a node, as pcs writes it.
func (s SBD) File(node string) []byte {
	values := s.settings(node)
	var b strings.Builder
	b.WriteString("# This file has been generated by pcs.\n")
	for _, name := range slices.Sorted(maps.Keys(values)) {
		fmt.Fprintf(&b, "%s=%s\n", name, values[name])
	}
	return []byte(b.String())
}

// WithoutEffect returns a message for each given option that has no effect in gpcs.
func (s SBD) WithoutEffect() []string {
	settings := sortedAttrs(s.Options)
	if s.WithDevices() {
		settings = append(settings, Attr{"SBD_DEVICE", "given"})
	}
	found := WithoutEffect(settings)
	if t, ok := s.Options["SBD_WATCHDOG_TIMEOUT"]; ok && s.WithDevices() { // only if explicit: pcs always writes it to the file
		found = append(found, fmt.Sprintf("SBD_WATCHDOG_TIMEOUT=%s has no effect: the timeouts stored on the SBD devices apply", t))
	}
	return found
}

// IsNo reports whether value is one of the spellings of false that SBD accepts.
func IsNo(value string) bool {
	return slices.Contains([]string{"no", "0", "false", "off"}, strings.ToLower(value))
}

func isYes(value string) bool {
	return slices.Contains([]string{"yes", "1", "true", "on"}, strings.ToLower(value))
}

// WithoutEffect returns a message for each SBD setting that is invalid or that gpcs ignores. The message explains what
// happens instead.
func WithoutEffect(settings []Attr) []string {
	settings = SBDSettings(settings)
	disks := slices.ContainsFunc(settings, func(a Attr) bool { return a.Name == "SBD_DEVICE" && a.Value != "" })
	var found []string
	for _, a := range settings {
		instead := ""
		switch a.Name {
		case "SBD_PACEMAKER":
			switch {
			case !IsNo(a.Value) && !isYes(a.Value):
				instead = "the value must be yes or no"
			case IsNo(a.Value) && !disks:
				instead = "without SBD devices, a node that loses quorum is always reset"
			}
		case "SBD_STARTMODE":
			switch clean := strings.EqualFold(a.Value, "clean"); {
			case !clean && !strings.EqualFold(a.Value, "always"):
				instead = "the value must be always or clean"
			case clean && !disks:
				instead = "without SBD devices, a node cannot detect that it was fenced"
			}
		case "SBD_OPTS":
			if a.Value != "" && !strings.HasPrefix(a.Value, "-n ") && !strings.HasPrefix(a.Value, "-s ") {
				instead = cmp.Or(sbdIgnoredOptions[a.Value[1:min(2, len(a.Value))]], "sbd has no such options")
			}
		case "SBD_MOVE_TO_ROOT_CGROUP":
			if !IsNo(a.Value) && a.Value != "auto" {
				instead = "gpcsd-watchdog stays in its cgroup, and runs without real-time priority if the cgroup has no real-time budget"
			}
		case "SBD_SYNC_RESOURCE_STARTUP":
			if IsNo(a.Value) {
				instead = "resources always start only after gpcs has begun feeding the watchdog"
			}
		case "SBD_WATCHDOG", "SBD_PIDFILE":
			instead = "gpcsd replaces the sbd daemon. Use 'pcs stonith sbd enable' or 'disable' to turn SBD on or off"
		case "SBD_DELAY_START":
			if _, isTime := value.Milliseconds(a.Value); !isTime && !IsNo(a.Value) && !isYes(a.Value) {
				instead = "the value must be yes, no or a duration"
			}
		case "SBD_TIMEOUT_ACTION":
			if !slices.Contains(sbdTimeoutActions(), a.Value) {
				instead = "the value must be one of " + report.Quote(sbdTimeoutActions())
			}
		case "SBD_DEVICE", "SBD_WATCHDOG_DEV", "SBD_WATCHDOG_TIMEOUT":
		default:
			if strings.HasPrefix(a.Name, "SBD_") {
				instead = "it is not a known SBD setting"
			}
		}
		if instead != "" && a.Value != "" {
			found = append(found, fmt.Sprintf("%s=%s has no effect: %s", a.Name, a.Value, instead))
		}
	}
	return found
}
