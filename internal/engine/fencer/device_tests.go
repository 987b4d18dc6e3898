package fencer

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// Device tests have no timer. After each successful recurring monitor, the member that ran it may ask one other member
// for a test. A test therefore does not overlap the monitor or another test. A device that is stopped, failing or in
// maintenance is not monitored successfully, so it is not tested either. Tests also run while fencing is disabled,
// because their results decide whether "pcs cluster protect" may enable it.

const (
	// retestMonitors is the minimum number of monitors between two tests on a member where the device works.
	retestMonitors = 5
	// minTestWindow is the shortest time between two monitors that is offered to a test. A power reading may use
	// half of it first.
	minTestWindow = 2 * time.Second
)

// deviceTests holds the device test results of all members, and whose turn is next. The results are kept only
// in memory: results from before a daemon start are useless, and storing them would cause CIB updates.
type deviceTests struct {
	node   string      // name of this node
	config cib.Version // configuration version from which devices was read
	isRead bool        // config is valid; a CIB can have the version 0.0
	// ruled is true if the device configuration contains rules. It can then change without a new configuration version.
	ruled   bool
	devices []fence.Device
	results map[string]map[string]fence.Test // latest results, by node name and device ID
	online  []uint32                         // the current members; empty while a new view is forming
	// rotations has an entry for each device that this node has monitored since it last started or probed that device.
	rotations map[string]*rotation
	// needsBroadcast is true if a member may lack this node's latest results. broadcastTests clears it.
	needsBroadcast bool
}

// rotation records which members this node has asked to test a device.
type rotation struct {
	monitors int // number of successful recurring monitors
	// askedAt holds the value of monitors at the latest request to each member, by node ID. It is 0 before the first.
	askedAt map[uint32]int
}

func newDeviceTests(node string) deviceTests {
	return deviceTests{node: node, results: map[string]map[string]fence.Test{node: {}}, rotations: map[string]*rotation{}}
}

func (t *deviceTests) configure(doc *cib.Document, now time.Time) {
	v := doc.Version()
	v = cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch}
	if t.isRead && v == t.config && !t.ruled {
		return
	}
	devices := fence.DevicesOf(doc, now.Unix())
	t.needsBroadcast = t.needsBroadcast || v != t.config // results are sent only for the devices that are in use
	t.config, t.isRead, t.ruled, t.devices = v, true, devices.HasRules, devices.On(t.node)
}

func (t *deviceTests) setMembers(s Cluster) {
	var online []uint32
	for _, n := range s.View.Nodes {
		if s.DC != 0 && n.Online {
			online = append(online, n.ID)
		}
	}
	if !slices.Equal(online, t.online) {
		t.online, t.needsBroadcast = online, true
	}
}

func (t *deviceTests) setResults(node string, list []fence.Test) {
	if node == "" {
		return
	}
	t.results[node] = map[string]fence.Test{}
	for _, test := range list {
		test.Node = node
		t.results[node][test.Device] = test
	}
}

func (t *deviceTests) ownResults() []fence.Test {
	list := []fence.Test{}
	for _, d := range t.devices {
		if test, ok := t.results[t.node][d.ID]; ok {
			list = append(list, test)
		}
	}
	return list
}

// testableDevice returns the device with the given ID, if it may be tested now. No device is tested while the
// membership changes or a fencing is pending.
func (c *Core) testableDevice(id string) (fence.Device, bool) {
	i := slices.IndexFunc(c.tests.devices, func(d fence.Device) bool { return d.ID == id && d.Testable })
	if i < 0 || !slices.Contains(c.tests.online, c.cfg.Self) || len(fence.Pending(c.cluster.Doc)) > 0 {
		return fence.Device{}, false
	}
	return c.tests.devices[i], true
}

// ReadsGUIDs reports whether one of this node's devices can report the GUID of its machine.
func (c *Core) ReadsGUIDs() bool {
	return slices.ContainsFunc(c.tests.devices, fence.Device.ReportsGUID)
}

// TestableDevice returns the device with the given ID, if this node may test it now.
func (c *Core) TestableDevice(id string) (fence.Device, bool) {
	d, ok := c.testableDevice(id)
	return d, ok && !d.Banned[c.cfg.Name]
}

// Monitored handles a successful start, probe or monitor of a device on this node, after its session has ended.
func (c *Core) Monitored(now time.Time, id string, run fence.MonitorRun) []Effect {
	if run.Interval == 0 {
		delete(c.tests.rotations, id)
	}
	// After a start, the recurring monitor of a testable device follows immediately.
	if i := slices.IndexFunc(c.tests.devices, func(d fence.Device) bool { return d.ID == id }); i >= 0 && (run.Interval > 0 || !c.tests.devices[i].Testable) {
		windowEnd := now.Add(run.Interval / 2)
		c.readPower(now, c.tests.devices[i], run.Interval > 0, func(now time.Time) {
			if d, testable := c.testableDevice(id); testable && run.Interval/2 >= minTestWindow &&
				windowEnd.Sub(now) >= max(minTestWindow/2, 2*run.Duration) {
				c.requestTest(d, fence.TestRequest{Device: id, TimeoutMS: run.Timeout.Milliseconds(), WindowMS: windowEnd.Sub(now).Milliseconds()})
			}
		})
	}
	return c.advance(now)
}

// requestTest sends req to the member that has waited longest, if a test is due there. Among equals, it prefers the
// members that follow this one, so that the tests of different devices are spread over the cluster.
func (c *Core) requestTest(d fence.Device, req fence.TestRequest) {
	t := &c.tests
	r := t.rotations[d.ID]
	if r == nil {
		r = &rotation{askedAt: map[uint32]int{}}
		t.rotations[d.ID] = r
	}
	r.monitors++
	self, next := slices.Index(t.online, c.cfg.Self), uint32(0)
	for _, id := range slices.Concat(t.online[self+1:], t.online[:self]) {
		name, askedAt := c.node(id).Name, r.askedAt[id]
		due := askedAt == 0 || r.monitors-askedAt >= retestMonitors || t.results[name][d.ID].Error != ""
		if due && !d.Banned[name] && (next == 0 || askedAt < r.askedAt[next]) {
			next = id
		}
	}
	if next != 0 {
		req.First = r.askedAt[next] == 0
		r.askedAt[next] = r.monitors
		c.send(Send{To: next, Kind: kindTestRequest}, req)
	}
}

func (c *Core) handleTestRequest(req fence.TestRequest) {
	if d, ok := c.TestableDevice(req.Device); ok {
		c.out = append(c.out, Test{d, req})
	}
}

// broadcastTests sends this node's results to the other members, if they may lack them.
func (c *Core) broadcastTests() {
	t := &c.tests
	if !t.needsBroadcast {
		return
	}
	t.needsBroadcast = false
	for _, id := range t.online {
		if id != c.cfg.Self {
			results := t.ownResults()
			c.send(Send{To: id, Kind: kindTests}, results)
		}
	}
}

// Tested records the outcome of a device test on this node, whether or not the Core requested the test.
func (c *Core) Tested(now time.Time, d fence.Device, err error) []Effect {
	test := fence.Test{Device: d.ID, Node: c.cfg.Name, Config: fence.ConfigOf(d), TriedMS: now.UnixMilli(), GoodMS: now.UnixMilli()}
	if err != nil {
		test.Error, test.GoodMS = err.Error(), 0
		if before := c.tests.results[c.cfg.Name][d.ID]; before.Config == test.Config {
			test.GoodMS = before.GoodMS
		}
	}
	c.tests.results[c.cfg.Name][d.ID] = test
	c.tests.needsBroadcast = true
	return c.advance(now)
}

// Tests returns the latest test results of the online members. It omits results for an outdated device configuration,
// and those of members that may no longer use the device.
func (c *Core) Tests(now time.Time) []fence.Test {
	if c.cluster.Doc == nil {
		return nil
	}
	var list []fence.Test
	devices := fence.DevicesOf(c.cluster.Doc, now.Unix())
	readings := c.currentReadings(devices)
	for _, d := range c.tests.devices {
		reportsOff := fence.LiveNodesReportedOff(d, readings)
		for _, n := range c.cluster.View.Nodes {
			if test, ok := c.tests.results[n.Name][d.ID]; ok && n.Online && !d.Banned[n.Name] && test.Config == fence.ConfigOf(devices.From(n.Name, d)) {
				test.ReportsOff = reportsOff
				list = append(list, test)
			}
		}
	}
	return list
}
