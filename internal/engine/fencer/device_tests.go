package fencer

import (
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/fence"
)

// busyPause is the minimum time before a test is requested again, for example because the device was busy.
const busyPause = 5 * time.Second

// testSchedule holds the device test results of all members, and schedules this node's own tests. The results are kept
// only in memory: results from before a daemon start are useless, and storing them would cause CIB updates.
type testSchedule struct {
	node   string      // name of this node
	config cib.Version // configuration version from which devices was read
	// ruled is true if the device configuration contains rules. It can then change without a new configuration version.
	ruled   bool
	devices []fence.Device
	results map[string]map[string]fence.Test // latest results, by node name and device ID
	online  []uint32                         // the current members; empty while a new view is forming

	// firstTestAt holds the time of the first test of each untested device. scheduleNext sets an entry once, and Tested
	// removes it.
	firstTestAt map[string]time.Time
	// notBefore holds the earliest time of each device's next test. testDevices sets it when it requests a test.
	notBefore map[string]time.Time
	// changed is true if next and nextAt are out of date. scheduleNext clears it.
	changed bool
	// needsBroadcast is true if a member may lack this node's latest results. testDevices sends them and clears it.
	needsBroadcast bool
	// next is the device to test next, and nextAt is when. Both are zero if no test is scheduled.
	nextAt time.Time
	next   *fence.Device
}

func newTestSchedule(node string) testSchedule {
	return testSchedule{node: node, results: map[string]map[string]fence.Test{node: {}}, firstTestAt: map[string]time.Time{}, notBefore: map[string]time.Time{}}
}

func (t *testSchedule) configure(doc *cib.Document, now time.Time) {
	v := doc.Version()
	v = cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch}
	if v == t.config && !t.ruled {
		return
	}
	devices := fence.DevicesOf(doc, now.Unix())
	t.config, t.ruled, t.devices, t.changed = v, devices.HasRules, nil, true
	if !fence.Disabled(doc, now.Unix()) {
		t.devices = devices.On(t.node)
	}
}

func (t *testSchedule) setMembers(s Cluster) {
	var online []uint32
	for _, n := range s.View.Nodes {
		if s.DC != 0 && n.Online {
			online = append(online, n.ID)
		}
	}
	if !slices.Equal(online, t.online) {
		t.online, t.changed, t.needsBroadcast = online, true, true
	}
}

func (t *testSchedule) setResults(node string, list []fence.Test) {
	if node == "" {
		return
	}
	t.results[node] = map[string]fence.Test{}
	for _, test := range list {
		test.Node = node
		t.results[node][test.Device] = test
	}
}

func (t *testSchedule) ownResults() []fence.Test {
	list := []fence.Test{}
	for _, d := range t.devices {
		if test, ok := t.results[t.node][d.ID]; ok {
			list = append(list, test)
		}
	}
	return list
}

// scheduleNext finds the next device to test. The time of a device's first test does not change once it is set. self is
// this node's ID.
func (t *testSchedule) scheduleNext(self uint32, now time.Time) {
	t.changed, t.next, t.nextAt = false, nil, time.Time{}
	rank := slices.Index(t.online, self)
	for n, d := range t.devices {
		if rank < 0 || d.Banned[t.node] || d.IntervalMS == 0 {
			continue
		}
		last := t.results[t.node][d.ID]
		if last.Config != fence.ConfigOf(d) {
			last.TriedMS = 0
		}
		at := time.UnixMilli(fence.NextTest(now.UnixMilli(), last.TriedMS, d.IntervalMS, rank*len(t.devices)+n, len(t.online)*len(t.devices)))
		if last.TriedMS == 0 {
			if set, known := t.firstTestAt[d.ID]; known {
				at = set
			}
			t.firstTestAt[d.ID] = at
		}
		if notBefore := t.notBefore[d.ID]; notBefore.After(at) {
			at = notBefore
		}
		if t.next == nil || at.Before(t.nextAt) {
			t.next, t.nextAt = &t.devices[n], at
		}
	}
}

// testDevices requests a test of each device that is due, and sends new results to the other members.
func (c *Core) testDevices(now time.Time) {
	t := &c.tests
	if t.changed {
		t.scheduleNext(c.cfg.Self, now)
	}
	for t.next != nil && !now.Before(t.nextAt) {
		t.notBefore[t.next.ID] = now.Add(busyPause)
		c.out = append(c.out, Test{*t.next})
		t.scheduleNext(c.cfg.Self, now)
	}
	if !t.needsBroadcast {
		return
	}
	t.needsBroadcast = false
	for _, id := range t.online {
		if id != c.cfg.Self {
			results := t.ownResults()
			c.send(Send{To: id, Kind: kindTests, EmptyState: len(results) == 0}, results)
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
	delete(c.tests.firstTestAt, d.ID)
	c.tests.changed, c.tests.needsBroadcast = true, true
	return c.advance(now)
}

// Tests returns the latest test results of the online members. It omits results for an outdated device configuration.
func (c *Core) Tests(now time.Time) []fence.Test {
	if c.cluster.Doc == nil {
		return nil
	}
	var list []fence.Test
	devices := fence.DevicesOf(c.cluster.Doc, now.Unix())
	for _, d := range c.tests.devices {
		for _, n := range c.cluster.View.Nodes {
			if test, ok := c.tests.results[n.Name][d.ID]; ok && n.Online && test.Config == fence.ConfigOf(devices.From(n.Name, d)) {
				list = append(list, test)
			}
		}
	}
	return list
}
