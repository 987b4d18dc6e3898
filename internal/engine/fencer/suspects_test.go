package fencer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// bmc is a device whose "off" means no power.
var bmc = strings.Replace(board, "fence_x", "fence_ipmilan", 1)

// newCheckedCluster returns a cluster of three nodes whose devices have started on n1 and have reported all nodes as on.
func newCheckedCluster(t *testing.T, devices string) *testCluster {
	c := newTestCluster(t, 3, devices, "")
	for _, id := range []string{"board", "pdu"} {
		c.step(1, func(f *Core, now time.Time) []Effect { return f.Monitored(now, id, fence.MonitorRun{}) })
	}
	return c
}

// suspect makes all other nodes suspect a member.
func (c *testCluster) suspect(id uint32) {
	c.suspects = append(c.suspects, id)
	c.tickAll()
}

// reportPower completes the oldest status query.
func (c *testCluster) reportPower(executor uint32, off bool) {
	query := c.running[0]
	c.running = c.running[1:]
	c.step(executor, func(f *Core, now time.Time) []Effect {
		return f.DeviceFinished(now, query.ID, fence.Reply{OK: true, PoweredOff: off})
	})
}

func TestCore_SuspectThatIsOffIsExpelledByAll(t *testing.T) {
	c := newCheckedCluster(t, bmc)
	c.suspect(3)
	c.wantLog("n1 status n3 with board")
	c.reportPower(1, true)
	slices.Sort(c.log)
	c.wantLog("n1 expel n3 if silent", "n2 expel n3 if silent")
}

func TestCore_SuspectThatIsOnIsQueriedWithBackoff(t *testing.T) {
	c := newCheckedCluster(t, bmc)
	c.suspect(3)
	for _, delay := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		c.wantLog("n1 status n3 with board")
		c.reportPower(1, false)
		c.pass(delay*time.Second - time.Millisecond)
		c.wantLog()
		c.pass(time.Millisecond)
	}
}

func TestCore_SilenceWithoutQueriesCausesNoBackoff(t *testing.T) {
	c := newTestCluster(t, 3, bmc, "")
	c.suspect(3) // the device has not reported "on" yet
	for range 20 {
		c.pass(time.Second)
	}
	c.suspects = nil
	c.step(1, func(f *Core, now time.Time) []Effect { return f.Monitored(now, "board", fence.MonitorRun{}) })
	c.pass(minQueryDelay)
	c.wantLog()
	c.suspect(3)
	c.wantLog("n1 status n3 with board")
}

func TestCore_PowerSuppliesMustBeOffTogether(t *testing.T) {
	c := newCheckedCluster(t, bmc+strings.NewReplacer(`id="board"`, `id="pdu"`, `id="b`, `id="p`).Replace(bmc))
	c.doc = c.modifiedCIB(`<configuration><fencing-topology><fencing-level id="l" target="n3" index="1" devices="board,pdu"/>` +
		`</fencing-topology></configuration>`)
	c.suspect(3)
	for round, want := range []bool{false, false, true} {
		for len(c.running) > 0 {
			query := c.running[0]
			c.reportPower(1, round == 2 || (query.Job.Device.ID == "pdu") == (round == 1))
		}
		if got := slices.Contains(c.log, "n2 expel n3 if silent"); got != want {
			t.Fatalf("round %d: expelled = %v, want %v", round, got, want)
		}
		c.pass(time.Second << round)
	}
}

func TestCore_StatusOfNodeThatWasHeardAgainIsIgnored(t *testing.T) {
	c := newCheckedCluster(t, bmc)
	c.suspect(3)
	c.suspects, c.log = nil, nil
	c.reportPower(1, true)
	c.wantLog()
}

func TestCore_SuspectIsNotQueriedInVain(t *testing.T) {
	option := func(name, value string) func(*testCluster) {
		return func(c *testCluster) {
			c.doc = c.modifiedCIB(`<crm_config><cluster_property_set id="o"><nvpair id="p" name="` + name + `" value="` + value +
				`"/></cluster_property_set></crm_config>`)
		}
	}
	for name, prepare := range map[string]func(*testCluster){
		"the others need its vote":  func(c *testCluster) { c.indispensable = true },
		"maintenance mode":          option("maintenance-mode", "true"),
		"fencing is disabled":       option("stonith-enabled", "false"),
		"the check is disabled":     option("fencing-power-check", "false"),
		"the node has a new daemon": func(c *testCluster) { c.alive[2]++; c.tickAll() },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCheckedCluster(t, bmc)
			prepare(c)
			c.suspect(3)
			c.pass(time.Minute)
			c.wantLog()
		})
	}
}

// Release 0.3.0 reports any device that says "off". Its members may then expel the node.
func TestCore_ReportOfEarlierReleaseEndsNoWait(t *testing.T) {
	c := newCheckedCluster(t, bmc)
	c.step(1, func(f *Core, now time.Time) []Effect {
		return f.Receive(now, 2, "powered-off", []byte(`{"node":3,"incarnation":12,"device":"board"}`))
	})
	c.lose(3)
	c.step(1, func(f *Core, now time.Time) []Effect {
		return f.Controller(now, controller.Fence{Seq: 1, Doc: c.doc,
			Request: fence.Request{Target: "n3", Action: fence.Off, TimeoutMS: 10_000, Quorate: true, LeaseEnd: now.Add(3 * time.Second)}})
	})
	c.pass(3*time.Second - time.Millisecond)
	c.wantLog()
	c.pass(time.Millisecond)
	c.wantLog("n1 off n3 with board")
}

func TestCore_HearingSuspectRefutesOffReport(t *testing.T) {
	c := newCheckedCluster(t, bmc)
	c.suspect(3)
	c.reportPower(1, true) // the expulsion spares n3, because it is heard again
	c.suspects = nil
	c.tickAll()
	c.lose(3)
	c.log = nil
	if c.fence("n3", 15000); len(c.running) > 0 {
		t.Errorf("the fencing skipped its delay: %v", c.log)
	}
}
