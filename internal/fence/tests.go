package fence

import (
	"cmp"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
)

// A device is useless if the only member that can reach it is the one to be fenced. The members therefore take turns
// to run a device's monitor action, in the pauses of the resource's own monitor. That is a device test. The results of
// the resource's starts and monitors count as tests too.

// Test is the result of a member's latest test of a device.
type Test struct {
	Device  string `json:"device"`
	Node    string `json:"node"`   // member that ran the test
	Config  string `json:"config"` // ConfigOf hash of the tested device; "" means the current configuration
	GoodMS  int64  `json:"good"`   // time of the last success in ms since 1970, or 0 if none
	TriedMS int64  `json:"tried"`  // time of the last test in ms since 1970
	Error   string `json:"error,omitempty"`
	// ReportsOff lists the healthy members that the device reports as off, whichever member has asked it.
	ReportsOff []string `json:"-"`
}

// MonitorRun describes a successful start, probe or monitor of a device.
type MonitorRun struct {
	Interval time.Duration // time until the next monitor, or 0 for a start or a probe
	Timeout  time.Duration
	Duration time.Duration
}

// TestRequest asks a member to test a device now. It comes from the member that has just monitored the device.
type TestRequest struct {
	Device    string `json:"device"`
	TimeoutMS int64  `json:"timeout_ms"` // the monitor's timeout
	// WindowMS is the time for which the test may occupy the device.
	WindowMS int64 `json:"window_ms"`
	// First is true for the member's first test since the device was started or probed. The device may have been
	// repaired, so the member tries it even if it refused an earlier login.
	First bool `json:"first,omitempty"`
}

// NodeTest is the test status of a device on one node.
type NodeTest struct {
	Node   string
	Banned bool // a location constraint forbids the node to run the device
	Online bool
	Tested bool
	Test
}

// Works reports whether the last test succeeded.
func (n NodeTest) Works() bool { return n.Tested && n.Error == "" }

// fails reports whether the last test failed.
func (n NodeTest) fails() bool { return n.Tested && n.Error != "" }

// DeviceTests is the test status of a device on all cluster nodes.
type DeviceTests struct {
	Device  string
	Targets []string   // cluster nodes and remote nodes that the device can fence according to its configuration
	Nodes   []NodeTest // in the order of the nodes in the CIB
}

// TestsByDevice groups test results by device. It ignores tests of devices that have since been removed or
// reconfigured. now is in seconds since 1970.
func TestsByDevice(doc *cib.Document, online []string, tests []Test, now int64) []DeviceTests {
	var list []DeviceTests
	nodes := cib.ClusterNodeNames(doc)
	remotes := remotenode.Find(doc)
	devices := DevicesOf(doc, now)
	for _, base := range devices.On(AnyNode) {
		device := DeviceTests{Device: base.ID}
		for _, node := range nodes {
			d := devices.From(node, base)
			if d.CanFence(node) == Yes {
				device.Targets = append(device.Targets, node)
			}
			n := NodeTest{Node: node, Banned: d.Banned[node], Online: slices.Contains(online, node)}
			n.Test, n.Tested = lastTest(tests, d, node)
			device.Nodes = append(device.Nodes, n)
		}
		// A guest node is fenced through its resource, and no remote node by its watchdog.
		for _, use := range remotes {
			if use.Kind == remotenode.Link && !base.isWatchdog() && base.CanFence(use.Resource) == Yes {
				device.Targets = append(device.Targets, use.Resource)
			}
		}
		list = append(list, device)
	}
	slices.SortStableFunc(list, func(a, b DeviceTests) int { return cmp.Compare(a.Device, b.Device) })
	return list
}

// lastTest returns the last of the tests that a node has made of d with its current parameters.
func lastTest(tests []Test, d Device, node string) (Test, bool) {
	config := ConfigOf(d)
	for _, t := range slices.Backward(tests) {
		isCurrent := t.Config == config || t.Config == ""
		if t.Device == d.ID && t.Node == node && isCurrent {
			return t, true
		}
	}
	return Test{}, false
}

// Tested reports whether any online member has tested the device.
func (d DeviceTests) Tested() bool {
	return slices.ContainsFunc(d.Nodes, func(n NodeTest) bool { return n.Tested && n.Online })
}

// ReportsOff returns the healthy members that the device reports as off.
func (d DeviceTests) ReportsOff() []string {
	for _, n := range d.Nodes {
		if n.Tested && n.Online {
			return n.ReportsOff
		}
	}
	return nil
}

// WorksNowhere reports whether the last test failed on every online member that may run the device.
func (d DeviceTests) WorksNowhere() bool { return d.failsWithout("") }

// OnlyTargets returns the device's targets for which the device works only from the target itself. The device
// cannot fence such a node once the node is lost.
func (d DeviceTests) OnlyTargets() []string {
	if d.WorksNowhere() {
		return nil
	}
	var list []string
	for _, n := range d.Nodes {
		worksOnlyHere := n.Online && n.Works() && d.failsWithout(n.Node)
		if worksOnlyHere && slices.Contains(d.Targets, n.Node) {
			list = append(list, n.Node)
		}
	}
	return list
}

// failsWithout reports whether the device failed on every online member other than node that may run it. There must be
// at least one such member.
func (d DeviceTests) failsWithout(node string) bool {
	failed := 0
	for _, n := range d.Nodes {
		mayRun := n.Node != node && n.Online && !n.Banned
		if !mayRun {
			continue
		}
		if !n.fails() {
			return false
		}
		failed++
	}
	return failed > 0
}
