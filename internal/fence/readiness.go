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

// ReadinessOf returns the readiness of each target. members lists the nodes that can fence, and tests may be nil. As in a
// Plan, one level must succeed with all of its devices. A device that lists its targets only at run time is assumed to
// be able to fence every target. now is in seconds since 1970.
func ReadinessOf(doc *cib.Document, members, targets []string, tests []DeviceTests, now int64) []TargetReadiness {
	devices := DevicesOf(doc, now)
	byWatchdogs, configured := ByWatchdogs(doc, now), cib.ClusterNodeNames(doc)
	wait := option.Read(doc, now).Get("fencing-watchdog-timeout")
	var list []TargetReadiness
	for _, target := range targets {
		c := readinessCheck{doc: doc, devices: devices, tests: tests, target: target}
		// A cluster node's watchdog counts even if the node is already lost. A remote node's watchdog never counts.
		isClusterNode := slices.Contains(members, target) || slices.Contains(configured, target)
		if byWatchdogs && isClusterNode && devices.WatchdogCovers(target) {
			c.waitTooShort = isWaitTooShort(doc, target, wait)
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

// isWaitTooShort reports whether a node has announced a watchdog timeout that stonith-watchdog-timeout, given as wait,
// does not cover.
func isWaitTooShort(doc *cib.Document, node, wait string) bool {
	state := cib.NodeStateByName(doc, node)
	hasAnnounced := state != nil && cib.WatchdogTimeoutMS(state) > 0
	return hasAnnounced && WatchdogMS(doc, node, wait) == 0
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

// run returns the readiness of the target's best level. A level is as ready as its worst device.
func (c readinessCheck) run(topology [][]string) TargetReadiness {
	result := TargetReadiness{Target: c.target}
	levels := topology
	if len(topology) == 0 {
		levels = c.implicitLevels()
		if c.watchdog {
			result.Readiness = WatchdogOnly
		}
	}
	for _, level := range levels {
		worst := Ready
		for _, id := range level {
			d := c.deviceReadiness(id)
			worst = min(worst, d.Readiness)
			isListed := slices.ContainsFunc(result.Devices, func(o DeviceReadiness) bool { return o.ID == id })
			if !c.devices.isWatchdog(id) && !isListed {
				result.Devices = append(result.Devices, d)
			}
		}
		result.Readiness = max(result.Readiness, worst)
	}
	if result.Readiness == Unfenceable {
		result.Reason = c.explainUnfenceable(len(topology) > 0)
	}
	return result
}

// implicitLevels returns the levels of a target without a topology: one for each device that can fence it.
func (c readinessCheck) implicitLevels() (levels [][]string) {
	for _, d := range c.devices.On(AnyNode) {
		if !d.isWatchdog() && c.deviceReadiness(d.ID).Readiness != Unfenceable {
			levels = append(levels, []string{d.ID})
		}
	}
	return levels
}

// explainUnfenceable returns the most specific reason why nothing can fence the target, as a clause.
func (c readinessCheck) explainUnfenceable(hasTopology bool) string {
	if reason := c.devices.WrongMachine(c.doc, c.target); reason != "" {
		return reason
	}
	switch banned := c.bannedDevice(); {
	case c.waitTooShort:
		return "stonith-watchdog-timeout is not longer than its active watchdog timeout"
	case hasTopology:
		return "each of its fencing levels contains a device that cannot fence it"
	case len(c.devices.On(AnyNode)) == 0:
		return "there is no enabled fence device"
	case banned != "":
		return "location constraints ban " + banned + " from all nodes that could use it"
	}
	return "it is not in the pcmk_host_list or pcmk_host_map of any enabled device that another node may use"
}

// bannedDevice returns the ID of a device that covers the target but is banned from all executors, or "".
func (c readinessCheck) bannedDevice() string {
	if len(c.executors) == 0 {
		return ""
	}
	for _, d := range c.devices.On(AnyNode) {
		coversTarget := !d.isWatchdog() && d.CanFence(c.target) != No
		mayRun := func(member string) bool { return !c.devices.From(member, d).Banned[member] }
		if coversTarget && !slices.ContainsFunc(c.executors, mayRun) {
			return d.ID
		}
	}
	return ""
}

// deviceReadiness returns the best result that any executor has with a device.
func (c readinessCheck) deviceReadiness(id string) DeviceReadiness {
	best := DeviceReadiness{ID: id, Readiness: Unfenceable}
	if c.devices.isWatchdog(id) {
		if c.watchdog {
			best.Readiness = WatchdogOnly
		}
		return best
	}
	configured, isEnabled := findDevice(c.devices.On(AnyNode), id)
	if !isEnabled {
		return best
	}
	hasExecutor := false
	for _, member := range c.executors {
		d := c.devices.From(member, configured)
		if d.Banned[member] || d.CanFence(c.target) == No {
			continue
		}
		hasExecutor = true
		if r := c.readinessOn(member, d); r.isBetterThan(best) {
			best = r
		}
	}
	if hasExecutor && best.Readiness == Unfenceable { // all executors are offline
		best.Readiness = Untested
	}
	return best
}

// readinessOn returns what the latest test on one member says about a device. It is Unfenceable if the member is
// offline.
func (c readinessCheck) readinessOn(member string, d Device) DeviceReadiness {
	switch test := c.latestTest(d.ID, member); {
	case !test.Online:
		return DeviceReadiness{ID: d.ID, Readiness: Unfenceable}
	case !test.Tested:
		return DeviceReadiness{ID: d.ID, Readiness: Untested}
	case !test.Works():
		return DeviceReadiness{ID: d.ID, Readiness: Failing, Test: test.Test}
	case d.HasBMCAgent() && slices.Contains(test.ReportsOff, c.target): // it probably controls another machine
		test.Error = "the BMC reports that the running node " + c.target + " is off"
		return DeviceReadiness{ID: d.ID, Readiness: Failing, Test: test.Test}
	default:
		return DeviceReadiness{ID: d.ID, Readiness: Ready, Test: test.Test}
	}
}

// isBetterThan reports whether r has the greater readiness. Of two passed tests, the later one is better.
func (r DeviceReadiness) isBetterThan(other DeviceReadiness) bool {
	if r.Readiness == Ready && other.Readiness == Ready {
		return r.Test.GoodMS > other.Test.GoodMS
	}
	return r.Readiness > other.Readiness
}

// latestTest returns a member's latest test of a device. If there is none, the operation history takes its place.
func (c readinessCheck) latestTest(device, member string) NodeTest {
	for _, d := range c.tests {
		at := slices.IndexFunc(d.Nodes, func(n NodeTest) bool { return n.Node == member })
		if d.Device != device || at < 0 {
			continue
		}
		n := d.Nodes[at]
		switch {
		case n.Tested:
		case slices.Contains(Working(c.doc, device), member):
			n.Tested = true
			n.Test = Test{Device: device, Node: member}
		case !d.Tested() && Unreachable(c.doc, device):
			n.Tested = true
			n.Test = Test{Device: device, Node: member, Error: "the device is not working on any node"}
		}
		return n
	}
	return NodeTest{}
}
