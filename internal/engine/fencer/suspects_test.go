package fencer

import (
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/fence"
)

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
	c := newTestCluster(t, 3, board, "")
	c.suspect(3)
	c.wantLog("n1 status n3 with board")
	c.reportPower(1, true)
	slices.Sort(c.log)
	c.wantLog("n1 expel n3", "n2 expel n3")
}

func TestCore_SuspectThatIsOnIsQueriedWithBackoff(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
	c.suspect(3)
	for _, delay := range []time.Duration{1, 2, 4, 8, 16, 30, 30} {
		c.wantLog("n1 status n3 with board")
		c.reportPower(1, false)
		c.pass(delay*time.Second - time.Millisecond)
		c.wantLog()
		c.pass(time.Millisecond)
	}
}

func TestCore_PowerSuppliesMustBeOffTogether(t *testing.T) {
	c := newTestCluster(t, 3, board+strings.NewReplacer(`id="board"`, `id="pdu"`, `id="b`, `id="p`).Replace(board), "")
	c.doc = c.modifiedCIB(`<configuration><fencing-topology><fencing-level id="l" target="n3" index="1" devices="board,pdu"/>` +
		`</fencing-topology></configuration>`)
	c.suspect(3)
	for round, want := range []bool{false, false, true} {
		for len(c.running) > 0 {
			query := c.running[0]
			c.reportPower(1, round == 2 || (query.Job.Device.ID == "pdu") == (round == 1))
		}
		if got := slices.Contains(c.log, "n2 expel n3"); got != want {
			t.Fatalf("round %d: expelled = %v, want %v", round, got, want)
		}
		c.pass(time.Second << round)
	}
}

func TestCore_StatusOfNodeThatWasHeardAgainIsIgnored(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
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
		"the others need its vote": func(c *testCluster) { c.indispensable = true },
		"maintenance mode":         option("maintenance-mode", "true"),
		"fencing is disabled":      option("stonith-enabled", "false"),
	} {
		t.Run(name, func(t *testing.T) {
			c := newTestCluster(t, 3, board, "")
			prepare(c)
			c.suspect(3)
			c.pass(time.Minute)
			c.wantLog()
		})
	}
}
