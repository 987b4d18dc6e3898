package fence

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// Readiness is how likely it is that fencing succeeds. A greater value is better.
type Readiness int

// The degrees of readiness.
const (
	Unfenceable  Readiness = iota // the configuration provides no way to fence the node
	Failing                       // the last test failed on every member that would run the device
	Untested                      // no member that would run the device has tested it
	WatchdogOnly                  // the node's watchdog would fence it
	Ready                         // the last test passed on a member that would run the device
)

// TargetReadiness says whether one node could be fenced if it were lost.
type TargetReadiness struct {
	Target    string
	Readiness Readiness
	Reason    string            // why the node is Unfenceable, as a clause
	Devices   []DeviceReadiness // the devices that would be tried, in order, without the watchdog
}

// DeviceReadiness says whether one device could fence one node.
type DeviceReadiness struct {
	ID        string
	Readiness Readiness
	Test      Test // the test that decides Ready or Failing
}

// ReadinessOf returns the readiness of each target. members lists all cluster nodes, and tests may be nil. As in a
// Plan, one level must succeed with all of its devices. A device that lists its targets only at run time is assumed to
// be able to fence every target. now is in seconds since 1970.
func ReadinessOf(doc *cib.Document, members, targets []string, tests []DeviceTests, now int64) []TargetReadiness {
	devices, byWatchdogs := DevicesOf(doc, now), ByWatchdogs(doc, now)
	wait := option.Read(doc, now).Get("fencing-watchdog-timeout")
	var list []TargetReadiness
	for _, target := range targets {
		c := readinessCheck{doc: doc, devices: devices, tests: tests, target: target}
		// The cluster does not rely on the watchdog of a remote node.
		c.watchdog = byWatchdogs && slices.Contains(members, target) && devices.WatchdogCovers(target)
		if state := cib.NodeStateByName(doc, target); c.watchdog && state != nil && cib.WatchdogTimeoutMS(state) > 0 {
			c.waitTooShort = WatchdogMS(doc, target, wait) == 0
			c.watchdog = !c.waitTooShort
		}
		c.executors = slices.DeleteFunc(slices.Clone(members), func(m string) bool { return m == target })
		if len(c.executors) == 0 {
			c.executors = members // the only member fences itself
		}
		list = append(list, c.run(Levels(doc, target)))
	}
	return list
}

// readinessCheck determines the readiness of one target.
type readinessCheck struct {
	doc       *cib.Document
	devices   *Devices
	tests     []DeviceTests
	target    string
	executors []string // the members that would fence the target
	watchdog  bool     // the cluster may rely on the target's watchdog
	// waitTooShort is true if only the value of stonith-watchdog-timeout rules out the target's watchdog.
	waitTooShort bool
}

func (c readinessCheck) run(topology [][]string) TargetReadiness {
	result, levels := TargetReadiness{Target: c.target}, topology
	if len(topology) == 0 {
		for _, d := range c.devices.On("") {
			if d.Agent != WatchdogAgent && c.device(d.ID).Readiness != Unfenceable {
				levels = append(levels, []string{d.ID})
			}
		}
		if c.watchdog {
			result.Readiness = WatchdogOnly
		}
	}
	for _, level := range levels {
		worst := Ready
		for _, id := range level {
			d := c.device(id)
			worst = min(worst, d.Readiness)
			if !c.devices.isWatchdog(id) && !slices.ContainsFunc(result.Devices, func(o DeviceReadiness) bool { return o.ID == id }) {
				result.Devices = append(result.Devices, d)
			}
		}
		result.Readiness = max(result.Readiness, worst)
	}
	banned := c.bannedDevice()
	switch {
	case result.Readiness != Unfenceable:
	case c.devices.WrongMachine(c.doc, c.target) != "":
		result.Reason = c.devices.WrongMachine(c.doc, c.target)
	case c.waitTooShort:
		result.Reason = "stonith-watchdog-timeout is not longer than its active watchdog timeout"
	case len(topology) > 0:
		result.Reason = "each of its fencing levels contains a device that cannot fence it"
	case len(c.devices.On("")) == 0:
		result.Reason = "there is no enabled fence device"
	case banned != "":
		result.Reason = "location constraints ban " + banned + " from all nodes that could use it"
	default:
		result.Reason = "it is not in the pcmk_host_list or pcmk_host_map of any enabled device that another node may use"
	}
	return result
}

// bannedDevice returns the ID of a device that covers the target but is banned from all executors, or "".
func (c readinessCheck) bannedDevice() string {
	for _, d := range c.devices.On("") {
		allowed := func(member string) bool { return !c.devices.From(member, d).Banned[member] }
		if d.Agent != WatchdogAgent && d.CanFence(c.target) != No && len(c.executors) > 0 && !slices.ContainsFunc(c.executors, allowed) {
			return d.ID
		}
	}
	return ""
}

// device returns the best result that any executor has with a device.
func (c readinessCheck) device(id string) DeviceReadiness {
	result := DeviceReadiness{ID: id}
	if c.devices.isWatchdog(id) {
		if c.watchdog {
			result.Readiness = WatchdogOnly
		}
		return result
	}
	all := c.devices.On("")
	at := slices.IndexFunc(all, func(d Device) bool { return d.ID == id })
	if at < 0 {
		return result
	}
	capable := false
	for _, member := range c.executors {
		d := c.devices.From(member, all[at])
		if d.Banned[member] || d.CanFence(c.target) == No {
			continue
		}
		capable = true
		test := c.test(id, member)
		if test.Works() && d.HasBMCAgent() && slices.Contains(test.ReportsOff, c.target) {
			test.Error = "the BMC reports that the running node " + c.target + " is off"
		}
		switch {
		case !test.Online:
		case test.Works():
			if result.Readiness < Ready || test.GoodMS > result.Test.GoodMS {
				result.Readiness, result.Test = Ready, test.Test
			}
		case !test.Tested && result.Readiness < Untested:
			result.Readiness, result.Test = Untested, Test{}
		case test.Tested && result.Readiness < Failing:
			result.Readiness, result.Test = Failing, test.Test
		}
	}
	if capable && result.Readiness == Unfenceable { // all executors are offline
		result.Readiness = Untested
	}
	return result
}

// test returns a member's latest test of a device. If there is none, the operation history takes its place.
func (c readinessCheck) test(device, member string) NodeTest {
	for _, d := range c.tests {
		at := slices.IndexFunc(d.Nodes, func(n NodeTest) bool { return n.Node == member })
		if d.Device != device || at < 0 {
			continue
		}
		n := d.Nodes[at]
		switch {
		case n.Tested:
		case slices.Contains(Working(c.doc, device), member):
			n.Tested, n.Test = true, Test{Device: device, Node: member}
		case !d.Tested() && Unreachable(c.doc, device):
			n.Tested, n.Test = true, Test{Device: device, Node: member, Error: "the device is not working on any node"}
		}
		return n
	}
	return NodeTest{}
}
