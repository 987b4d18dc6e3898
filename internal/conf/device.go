package conf

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/report"
)

// DeviceChange holds the arguments of `pcs quorum device add` or `pcs quorum device update`.
type DeviceChange struct {
	Model                          string // used only when adding a device
	Options, ModelOpts, Heuristics map[string]string
}

// Names of the quorum device options. See corosync-qdevice(8).
var (
	deviceNames     = []string{"sync_timeout", "timeout"}
	deviceNetNames  = []string{"algorithm", "connect_timeout", "force_ip_version", "host", "keep_active_partition_tie_breaker", "port", "tie_breaker", "tls"}
	heuristicsNames = []string{"interval", "mode", "sync_timeout", "timeout"}
)

// DefaultDeviceTimeout is the default of a quorum device's timeout.
const DefaultDeviceTimeout = 10 * time.Second

// DefaultDeviceSync is the default of a quorum device's sync_timeout.
const DefaultDeviceSync = 30 * time.Second

// incompatibleWithDevice lists the quorum options that cannot be used with a quorum device.
var incompatibleWithDevice = []string{"auto_tie_breaker", "last_man_standing", "last_man_standing_window"}

// ValidateAddDevice checks a new quorum device. A model other than "net" requires force. Unlike cluster options, most
// unknown names and values can also be forced, because the qnetd server may be newer than gpcs.
func (c *Corosync) ValidateAddDevice(d DeviceChange, force bool) report.List {
	if c.Device() != nil {
		return report.List{report.Stop("QDEVICE_ALREADY_DEFINED", "quorum device is already defined")}
	}
	var out report.List
	if d.Model == "net" {
		var missing []string
		for _, n := range []string{"algorithm", "host"} {
			if _, ok := d.ModelOpts[n]; !ok {
				missing = append(missing, n)
			}
		}
		if len(missing) > 0 {
			option, are := "option", "is"
			if len(missing) > 1 {
				option, are = "options", "are"
			}
			out = append(out, report.NewError("REQUIRED_OPTIONS_ARE_MISSING", fmt.Sprintf(
				"required quorum device model %s %s %s missing", option, report.Quote(missing), are)))
		}
		out = append(out, c.checkNetOptions(d.ModelOpts, false, force)...)
	} else {
		out = append(out, forceable(oneOf("net")("model", d.Model), force)...)
		out = append(out, checkValueChars("model", d.Model)...)
	}
	return append(out, d.checkCommonOptions(false, force)...)
}

// ValidateUpdateDevice checks a change to the quorum device.
func (c *Corosync) ValidateUpdateDevice(d DeviceChange, force bool) report.List {
	current := c.Device()
	if current == nil {
		return report.List{noDevice()}
	}
	var out report.List
	if current.Model == "net" {
		out = c.checkNetOptions(d.ModelOpts, true, force)
	}
	return append(out, d.checkCommonOptions(true, force)...)
}

func noDevice() report.Report {
	return report.Stop("QDEVICE_NOT_DEFINED", "no quorum device is defined in this cluster")
}

func (c *Corosync) checkNetOptions(options map[string]string, update, force bool) report.List {
	out := checkOptionNames(options, deviceNetNames, nil, "quorum device model", "", force)
	if v, ok := options["algorithm"]; ok && v == "" {
		out = append(out, report.NewError("INVALID_OPTION_VALUE", "algorithm cannot be empty, use 'ffsplit', 'lms'"))
	} else if ok {
		out = append(out, forceable(oneOf("ffsplit", "lms")("algorithm", v), force)...)
	}
	out = append(out, checkValues(options, []namedCheck{{"host", notEmpty("a qdevice host address")}}, false)...)
	breakers := []string{"lowest", "highest"}
	for _, n := range c.Nodes() {
		breakers = append(breakers, strconv.FormatUint(uint64(n.ID), 10))
	}
	return append(out, forceable(checkValues(options, []namedCheck{
		{"connect_timeout", inRange(1000, 2*60*1000)}, // ms
		{"force_ip_version", oneOf("0", "4", "6")},
		{"keep_active_partition_tie_breaker", oneOf("off", "on")},
		{"port", portNumber},
		{"tie_breaker", oneOf(breakers...)},
		{"tls", oneOf("on", "off", "required")}}, update), force)...)
}

// checkCommonOptions checks the options that all models share.
func (d DeviceChange) checkCommonOptions(update, force bool) report.List {
	timeouts := []namedCheck{{"sync_timeout", positive}, {"timeout", positive}}
	out := checkFileSafe(d.ModelOpts, "quorum device model")
	out = append(out, checkOptionNames(d.Options, deviceNames, []string{"model"}, "quorum device", "", force)...)
	out = append(out, checkFileSafe(d.Options, "quorum device")...)
	out = append(out, forceable(checkValues(d.Options, timeouts, update), force)...)
	out = append(out, checkFileSafe(d.Heuristics, "heuristics")...)
	isCommand := func(name string) bool { return strings.HasPrefix(name, "exec_") }
	plain := maps.Clone(d.Heuristics)
	maps.DeleteFunc(plain, func(name, _ string) bool { return isCommand(name) })
	out = append(out, checkOptionNames(plain, heuristicsNames, nil, "heuristics", " and options matching patterns: 'exec_NAME'", force)...)
	checks := append([]namedCheck{{"mode", oneOf("off", "on", "sync")}, {"interval", positive}}, timeouts...)
	out = append(out, forceable(checkValues(plain, checks, update), force)...)
	if !update {
		for _, name := range keysWhere(d.Heuristics, isCommand) {
			out = append(out, notEmpty("a command to be run")(name, d.Heuristics[name])...)
		}
	}
	return out
}

// AddDevice adds a quorum device and removes the quorum options that are incompatible with it. needsStop reports
// whether one of those options was enabled, because Corosync must be stopped to disable it.
func (c *Corosync) AddDevice(d DeviceChange) (needsStop bool) {
	quorum := c.root.ensure("quorum")
	for _, q := range quorum {
		for _, old := range q.All("device") {
			q.remove(old)
		}
		for _, n := range incompatibleWithDevice {
			v, _ := q.Get(n)
			needsStop = needsStop || v != "" && v != "0"
			q.Unset(n)
		}
		q.Unset("allow_downscale")
		q.Unset("two_node")
	}
	for _, n := range c.nodeSections() {
		n.Unset("quorum_votes")
	}
	device := quorum[len(quorum)-1].Child("device")
	setAll([]*Section{device}, "", d.Options)
	device.Set("model", d.Model)
	setAll([]*Section{device.Child(d.Model)}, "", d.ModelOpts)
	setAll([]*Section{device.Child("heuristics")}, "", d.Heuristics)
	c.afterDeviceChange()
	return needsStop
}

// UpdateDevice sets options of the quorum device. An empty value removes the option.
func (c *Corosync) UpdateDevice(d DeviceChange) {
	model := c.Device().Model
	devices := c.deviceSections()
	last := devices[len(devices)-1]
	below := func(name string) []*Section {
		if found := c.root.All("quorum", "device", name); len(found) > 0 {
			return found
		}
		return []*Section{last.Child(name)}
	}
	setAll(devices, "", d.Options)
	setAll(below(model), "", d.ModelOpts)
	setAll(below("heuristics"), "", d.Heuristics)
	c.afterDeviceChange()
}

// RemoveDevice removes the quorum device. It returns an error report if there is none.
func (c *Corosync) RemoveDevice() report.List {
	if c.Device() == nil {
		return report.List{noDevice()}
	}
	for _, q := range c.root.All("quorum") {
		for _, s := range q.All("device") {
			q.remove(s)
		}
	}
	c.updateTwoNode()
	c.root.prune()
	return nil
}

// RemoveHeuristics removes the heuristics of the quorum device. It returns an error report if there is no device.
func (c *Corosync) RemoveHeuristics() report.List {
	if c.Device() == nil {
		return report.List{noDevice()}
	}
	for _, s := range c.deviceSections() {
		for _, h := range s.All("heuristics") {
			s.remove(h)
		}
	}
	c.root.prune()
	return nil
}

// HeuristicsWithoutCommands returns a warning if heuristics are enabled but have no commands.
func (c *Corosync) HeuristicsWithoutCommands() report.List {
	d := c.Device()
	if d == nil || d.Heuristic["mode"] != "on" && d.Heuristic["mode"] != "sync" {
		return nil
	}
	for name, command := range d.Heuristic {
		if strings.HasPrefix(name, "exec_") && command != "" {
			return nil
		}
	}
	return report.List{report.NewWarning("COROSYNC_QUORUM_HEURISTICS_ENABLED_WITH_NO_EXEC",
		"No exec_NAME options are specified, so heuristics are effectively disabled")}
}

func (c *Corosync) deviceSections() []*Section { return c.root.All("quorum", "device") }

// afterDeviceChange updates the settings that depend on the quorum device. ffsplit requires "votes: 1". With other
// algorithms the option is removed, and the daemon computes the votes. See corosync-qdevice(8).
func (c *Corosync) afterDeviceChange() {
	if d := c.Device(); d != nil && d.Model == "net" {
		votes := ""
		if d.ModelOpts["algorithm"] == "ffsplit" {
			votes = "1"
		}
		setOptions(c.deviceSections(), "votes", votes)
	}
	c.updateTwoNode()
	c.root.prune()
}
