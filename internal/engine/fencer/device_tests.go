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
	// hasRules is true if the devices' parameters contain rules. They can then change without a new configuration.
	hasRules bool
	devices  []fence.Device
	results  map[string]map[string]fence.Test // latest results, by node name and device ID
	online   []uint32                         // the current members; empty while a new view is forming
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
	return deviceTests{
		node:      node,
		results:   map[string]map[string]fence.Test{node: {}},
		rotations: map[string]*rotation{},
	}
}

// configure reads this node's devices from doc, unless they cannot have changed.
func (t *deviceTests) configure(doc *cib.Document, now time.Time) {
	config := cib.Version{AdminEpoch: doc.Version().AdminEpoch, Epoch: doc.Version().Epoch}
	if t.isRead && config == t.config && !t.hasRules {
		return
	}
	if config != t.config {
		t.needsBroadcast = true // results are sent only for the devices that are in use
	}
	devices := fence.DevicesOf(doc, now.Unix())
	t.config = config
	t.isRead = true
	t.hasRules = devices.HasRules
	t.devices = devices.On(t.node)
}

// setMembers updates the list of members. A new member lacks this node's results.
func (t *deviceTests) setMembers(s Cluster) {
	var online []uint32
	for _, n := range s.View.Nodes {
		if s.DC != 0 && n.Online {
			online = append(online, n.ID)
		}
	}
	if !slices.Equal(online, t.online) {
		t.online = online
		t.needsBroadcast = true
	}
}

// setResults replaces the results of another member. node is "" if the sender is not a configured node.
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

// ownResults returns this node's latest result for each enabled device.
func (t *deviceTests) ownResults() []fence.Test {
	list := []fence.Test{}
	for _, d := range t.devices {
		if test, ok := t.results[t.node][d.ID]; ok {
			list = append(list, test)
		}
	}
	return list
}

// deviceForTest returns the device with the given ID, if some member may test it now. No device is tested while the
// membership changes or a fencing is pending.
func (c *Core) deviceForTest(id string) (fence.Device, bool) {
	i := slices.IndexFunc(c.tests.devices, func(d fence.Device) bool { return d.ID == id && d.Testable })
	isInOpenView := slices.Contains(c.tests.online, c.cfg.Self)
	if i < 0 || !isInOpenView || len(fence.Pending(c.cluster.Doc)) > 0 {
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
	d, ok := c.deviceForTest(id)
	return d, ok && !d.Banned[c.cfg.Name]
}

// Monitored handles a successful start, probe or monitor of a device on this node, after its session has ended. The
// device is idle until its next monitor. Half of that time is used for the power readings, and then for a test.
func (c *Core) Monitored(now time.Time, id string, run fence.MonitorRun) []Effect {
	isRecurring := run.Interval > 0
	if run.Interval == 0 { // the device may have been repaired, so all members test it again
		delete(c.tests.rotations, id)
	}
	i := slices.IndexFunc(c.tests.devices, func(d fence.Device) bool { return d.ID == id })
	if i < 0 {
		return c.advance(now)
	}
	// After a start, the recurring monitor of a testable device follows immediately, so the device is not idle.
	if d := c.tests.devices[i]; isRecurring || !d.Testable {
		windowEnd := now.Add(run.Interval / 2)
		c.beginRound(now, d, isRecurring, func(now time.Time) { c.offerTest(id, run, windowEnd.Sub(now)) })
	}
	return c.advance(now)
}

// offerTest lets another member test a device, if window is long enough. window is what the power readings have left of
// the time after the monitor run. A test that outlasts the window would collide with the next monitor on a device that
// has one session.
func (c *Core) offerTest(id string, run fence.MonitorRun, window time.Duration) {
	d, isTestable := c.deviceForTest(id)
	isIntervalLongEnough := run.Interval/2 >= minTestWindow
	fitsWindow := window >= max(minTestWindow/2, 2*run.Duration)
	if isTestable && isIntervalLongEnough && fitsWindow {
		req := fence.TestRequest{Device: id, TimeoutMS: run.Timeout.Milliseconds(), WindowMS: window.Milliseconds()}
		c.requestTest(d, req)
	}
}

// requestTest counts a monitor of a device, and sends req to the member whose turn it is, if any. The tests show before
// a failure whether the surviving members can reach the device.
func (c *Core) requestTest(d fence.Device, req fence.TestRequest) {
	r := c.tests.rotations[d.ID]
	if r == nil {
		r = &rotation{askedAt: map[uint32]int{}}
		c.tests.rotations[d.ID] = r
	}
	r.monitors++
	if tester := c.nextTester(d, r); tester != 0 {
		req.First = r.askedAt[tester] == 0
		r.askedAt[tester] = r.monitors
		c.send(Send{To: tester, Kind: kindTestRequest}, req)
	}
}

// nextTester returns the other member that has waited longest for a test that is due, or 0. Among equals, it prefers
// the members that follow this one, so that the tests of different devices are spread over the cluster.
func (c *Core) nextTester(d fence.Device, r *rotation) (next uint32) {
	online := c.tests.online
	self := slices.Index(online, c.cfg.Self)
	for _, id := range slices.Concat(online[self+1:], online[:self]) {
		name := c.nodeByID(id).Name
		wasNeverAsked := r.askedAt[id] == 0
		hasPaused := r.monitors-r.askedAt[id] >= retestMonitors
		hasFailed := c.tests.results[name][d.ID].Error != ""
		isDue := wasNeverAsked || hasPaused || hasFailed
		if !isDue || d.Banned[name] {
			continue
		}
		if next == 0 || r.askedAt[id] < r.askedAt[next] {
			next = id
		}
	}
	return next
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
			c.send(Send{To: id, Kind: kindTests}, t.ownResults())
		}
	}
}

// Tested records the outcome of a device test on this node, whether or not the Core requested the test.
func (c *Core) Tested(now time.Time, d fence.Device, err error) []Effect {
	test := fence.Test{Device: d.ID, Node: c.cfg.Name, Config: fence.ConfigOf(d), TriedMS: now.UnixMilli()}
	if err == nil {
		test.GoodMS = test.TriedMS
	} else {
		test.Error = err.Error()
		// An earlier success counts only if it was with the same parameters.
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
			test, isTested := c.tests.results[n.Name][d.ID]
			mayUse := n.Online && !d.Banned[n.Name]
			if isTested && mayUse && test.Config == fence.ConfigOf(devices.From(n.Name, d)) {
				test.ReportsOff = reportsOff
				list = append(list, test)
			}
		}
	}
	return list
}
