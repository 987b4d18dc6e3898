package fencer

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// testCluster connects the fencers of the nodes n1, n2, ... in virtual time.
type testCluster struct {
	t          *testing.T
	now        time.Time
	doc        *cib.Document
	dc         uint32
	alive      []uint64 // incarnations, indexed by node ID - 1; 0 means lost
	cores      []*Core
	wakes      []time.Time
	running    []RunDevice      // devices that are running
	testErrors map[uint32]error // error of device tests, by node ID
	log        []string         // effects, each prefixed with its node's name

	readings       []string                             // the device and the target of each reading
	statusReplies  map[string]fence.Reply               // replies to readings, by target; the default is "on"
	agents         map[uint32][]controller.RunningAgent // what each node's controller was told last
	agentsAtResult map[uint32]int                       // the length of agents when the node's controller last got a result

	leaseEnd      time.Time // LeaseEnd of every node
	suspects      []uint32
	indispensable bool   // the others lack quorum without a suspect
	lastView      uint64 // LastView of every node
	left          bool   // the offline nodes have left cleanly
	noLease       bool   // no node holds its lease
	forming       uint32 // ID of a node that has begun to form a new view, which the others do not know yet
}

const testTolerance = 4 * time.Second

// newTestCluster returns a cluster of n nodes whose DC is n1.
func newTestCluster(t *testing.T, n int, device, constraint string) *testCluster {
	t.Helper()
	text := `<cib epoch="1" num_updates="0" admin_epoch="0"><configuration><crm_config/><nodes>`
	for i := range n {
		text += fmt.Sprintf(`<node id="%d" uname="n%d"/>`, i+1, i+1)
	}
	text += `</nodes><resources>` + device + `</resources><constraints>` + constraint + `</constraints></configuration><status/></cib>`
	doc, err := cib.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	c := &testCluster{t: t, now: time.Unix(1_800_000_000, 0), doc: doc, dc: 1, wakes: make([]time.Time, n),
		agents: map[uint32][]controller.RunningAgent{}, agentsAtResult: map[uint32]int{}}
	for i := range n {
		c.alive = append(c.alive, uint64(10+i))
		c.cores = append(c.cores, New(Config{Self: uint32(i + 1), Name: fmt.Sprintf("n%d", i+1), ID: fmt.Sprintf("start%d", i+1)}))
	}
	c.tickAll()
	return c
}

const board = `<primitive id="board" class="stonith" type="fence_x"><instance_attributes id="b"><nvpair id="bh" name="pcmk_host_check" value="none"/>` +
	`</instance_attributes></primitive>`

const bannedOnN1 = `<rsc_location id="l" rsc="board" node="n1" score="-INFINITY"/>`

// modifiedCIB returns the CIB with xml merged into it.
func (c *testCluster) modifiedCIB(xml string) *cib.Document {
	c.t.Helper()
	doc, err := txn.Apply(c.doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: xml}}}, "")
	if err != nil {
		c.t.Fatal(err)
	}
	return doc
}

// lose removes a node from the membership.
func (c *testCluster) lose(id uint32) {
	c.alive[id-1] = 0
	c.tickAll()
}

// cluster returns the cluster state as the given node sees it.
func (c *testCluster) cluster(id uint32) Cluster {
	s := Cluster{DC: c.dc, Doc: c.doc, NoLease: c.noLease, View: controller.View{Number: 1, Self: id, DC: c.dc == id, Quorate: true}}
	if !slices.Contains(c.suspects, id) {
		s.Suspects = c.suspects
	}
	if s.Tolerance = testTolerance; !c.indispensable {
		s.Dispensable = c.suspects
	}
	if id == c.forming {
		s.DC, s.View.DC = 0, false
	}
	for i, incarnation := range c.alive {
		s.View.Nodes = append(s.View.Nodes, controller.Node{ID: uint32(i + 1), Name: fmt.Sprintf("n%d", i+1), Online: incarnation > 0,
			Incarnation: incarnation, Since: incarnation, LeaseEnd: c.leaseEnd, LastView: c.lastView,
			Left: c.left && incarnation == 0})
	}
	return s
}

// step passes one event to a node's fencer and performs the resulting effects.
func (c *testCluster) step(id uint32, ev func(f *Core, now time.Time) []Effect) {
	if c.alive[id-1] == 0 {
		return
	}
	f := c.cores[id-1]
	effects := f.Cluster(c.now, c.cluster(id))
	for effects = append(effects, ev(f, c.now)...); len(effects) > 0; effects = effects[1:] {
		switch e := effects[0].(type) {
		case Send:
			if c.alive[e.To-1] == 0 {
				effects = append(effects, f.SendFailed(c.now, e, errors.New("no route"))...)
			} else {
				c.step(e.To, func(f *Core, now time.Time) []Effect { return f.Receive(now, id, e.Kind, e.Payload) })
			}
		case RunDevice:
			if e.Job.IsReading {
				c.readings = append(c.readings, e.Job.Device.ID+" "+e.Job.Target)
				effects = append(effects, f.DeviceFinished(c.now, e.ID, cmp.Or(c.statusReplies[e.Job.Target], fence.Reply{OK: true}))...)
				continue
			}
			c.running = append(c.running, e)
			c.logf(id, "%s %s with %s", e.Job.Action, e.Job.Target, e.Job.Device.ID)
		case AbortDevice:
			c.logf(id, "abort")
		case Test:
			c.logf(id, "test %s first=%t within %d/%d", e.Device.ID, e.Request.First, e.Request.TimeoutMS, e.Request.WindowMS)
			effects = append(effects, f.Tested(c.now, e.Device, c.testErrors[id])...)
		case Reset:
			c.logf(id, "reset")
		case Expel:
			c.logf(id, "expel n%d%s", e.ID, map[bool]string{true: " if silent"}[e.IfSilent])
		case Report:
			switch event := e.Event.(type) {
			case fence.Proven:
				c.logf(id, "proven: %s", event.Proof)
			case fence.Ended:
				c.logf(id, "ended: %t %s", event.OK, strings.Join(event.Failures, "; "))
			case controller.FencingResult:
				c.agentsAtResult[id] = len(c.agents[id])
				c.logf(id, "result: %s %d", event.Target, event.Proven.TargetIncarnation)
			case []controller.RunningAgent:
				c.agents[id] = event
			case controller.FenceRequest:
				c.logf(id, "asked: %s again=%t", event.Target, event.Repeated)
			}
		case Answer:
			c.logf(id, "answer: %s", e.Error)
		case Wake:
			c.wakes[id-1] = e.At
		}
	}
}

func (c *testCluster) logf(id uint32, format string, args ...any) {
	c.log = append(c.log, fmt.Sprintf("n%d ", id)+fmt.Sprintf(format, args...))
}

// tickAll delivers the current cluster state and a tick to every node.
func (c *testCluster) tickAll() {
	for i := range c.cores {
		c.step(uint32(i+1), (*Core).Tick)
	}
}

// pass advances the clock and delivers the ticks that the fencers request.
func (c *testCluster) pass(d time.Duration) {
	for end := c.now.Add(d); ; {
		next := end
		for _, at := range c.wakes {
			if at.After(c.now) && at.Before(next) {
				next = at
			}
		}
		c.now = next
		c.tickAll()
		if !next.Before(end) {
			return
		}
	}
}

// fence makes the DC's controller request that a node be powered off.
func (c *testCluster) fence(target string, delayMS int64) {
	c.step(c.dc, func(f *Core, now time.Time) []Effect {
		return f.Controller(now, controller.Fence{Seq: 1, Doc: c.doc,
			Request: fence.Request{Target: target, Action: fence.Off, TimeoutMS: 10_000, DelayMS: delayMS, Quorate: true}})
	})
}

// inForce returns the result of InForce on the given node for the oldest running device.
func (c *testCluster) inForce(id uint32) (yes bool) {
	c.step(id, func(f *Core, _ time.Time) []Effect { yes = f.InForce(c.running[0].ID); return nil })
	return yes
}

// finishDevice completes the oldest running device.
func (c *testCluster) finishDevice(id uint32, ok bool) {
	use := c.running[0]
	c.running = c.running[1:]
	c.step(id, func(f *Core, now time.Time) []Effect {
		return f.DeviceFinished(now, use.ID, fence.Reply{OK: ok, Verified: ok, Reason: "no route"})
	})
}

// runDevice checks that the oldest device's job is in force, and then completes it.
func (c *testCluster) runDevice(id uint32, ok bool) {
	c.t.Helper()
	if !c.inForce(id) {
		c.t.Error("the job is not in force")
	}
	c.finishDevice(id, ok)
}

// wantLog checks the effects logged since the last call, and clears the log.
func (c *testCluster) wantLog(want ...string) {
	c.t.Helper()
	if !slices.Equal(c.log, want) {
		c.t.Errorf("at %v:\n%s\nwant\n%s", c.now.Sub(time.Unix(1_800_000_000, 0)), strings.Join(c.log, "\n"), strings.Join(want, "\n"))
	}
	c.log = nil
}

func TestCore_DCRunsDeviceItself(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
	c.fence("n3", 0)
	c.wantLog("n1 off n3 with board")
	c.runDevice(1, true)
	c.wantLog("n1 proven: off verified by status", "n1 ended: true ")
}

func TestCore_AnotherMemberRetriesAfterFailure(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
	c.fence("n3", 0)
	c.runDevice(1, false)
	c.wantLog("n1 off n3 with board", "n2 off n3 with board")
	c.runDevice(2, true)
	c.wantLog("n2 result: n3 12", "n1 proven: off verified by status", "n1 ended: true off of n3 with device board on n1: no route")
}

func TestCore_JobFailsWhenItsMemberIsLost(t *testing.T) {
	c := newTestCluster(t, 3, board, bannedOnN1)
	c.fence("n3", 0)
	c.wantLog("n2 off n3 with board")
	c.lose(2)
	c.step(1, func(f *Core, now time.Time) []Effect {
		return f.Controller(now, controller.Lost{Seq: 1, Nodes: []uint32{2}})
	})
	c.wantLog("n1 ended: false off of n3 with device board on n2: the member that was to run the device left, rejoined or was fenced")
}

// A delayed job is not executed if the DC changes, restarts, cancels the job, or loses this node in the meantime.
func TestCore_StaleJobsAreNotExecuted(t *testing.T) {
	for name, change := range map[string]func(c *testCluster){
		"another DC":       func(c *testCluster) { c.dc = 3 },
		"no DC":            func(c *testCluster) { c.dc = 0 },
		"the DC restarted": func(c *testCluster) { c.alive[0]++ },
		"this node rejoined": func(c *testCluster) {
			c.alive[1]++
		},
		"cancelled": func(c *testCluster) {
			c.step(1, func(f *Core, now time.Time) []Effect { return f.Controller(now, controller.StopFencing{Seq: 1}) })
		},
	} {
		c := newTestCluster(t, 3, board, bannedOnN1)
		c.lose(3)
		c.fence("n3", 5000)
		c.pass(4 * time.Second)
		c.wantLog()
		change(c)
		c.pass(2 * time.Second)
		if len(c.running) > 0 {
			t.Errorf("%s: a device ran, want none; log: %q", name, c.log)
		}
	}
	c := newTestCluster(t, 3, board, bannedOnN1)
	c.lose(3)
	c.fence("n3", 5000)
	c.pass(5 * time.Second)
	c.wantLog("n2 off n3 with board")
	c.dc = 3
	if c.inForce(2) {
		t.Error("InForce() = true after the DC has changed, want false")
	}
}

// The result of a lost DC's job is sent to each later DC, even a restarted daemon on the same node, until it is in
// the CIB.
func TestCore_ProofIsSentToNextDC(t *testing.T) {
	c := newTestCluster(t, 3, board, bannedOnN1)
	c.fence("n1", 0)
	c.wantLog("n2 off n1 with board")
	if !c.inForce(2) {
		t.Fatal("the job is not in force")
	}
	c.lose(1)
	c.dc = 3
	c.finishDevice(2, true)
	c.wantLog("n2 result: n1 10", "n3 result: n1 10")
	if c.agentsAtResult[3] != 1 || len(c.agents[3]) != 0 {
		t.Errorf("agents that the new DC knows: %d at the result and %d afterwards, want 1 and 0", c.agentsAtResult[3], len(c.agents[3]))
	}
	c.tickAll()
	c.wantLog()
	c.alive[2]++ // the new DC's daemon restarts
	c.tickAll()
	c.wantLog("n3 result: n1 10")
	c.doc = c.modifiedCIB(`<status><node_state id="1" uname="n1" fenced="10-10"/></status>`)
	c.dc = 2
	c.tickAll()
	c.wantLog()
}

// The result of fencing a remote node is also sent to the next DC. The node's connection provides the incarnation.
func TestCore_RemoteNodeProofIsSentToNextDC(t *testing.T) {
	c := newTestCluster(t, 3, board, bannedOnN1)
	c.doc = c.modifiedCIB(`<status><node_state id="far" uname="far" remote_node="true" in_ccm="true" node_fenced="0" incarnation="77"/></status>`)
	c.fence("far", 0)
	c.wantLog("n2 off far with board")
	if !c.inForce(2) {
		t.Fatal("the job is not in force")
	}
	c.lose(1)
	c.dc = 3
	c.finishDevice(2, true)
	c.wantLog("n2 result: far 77", "n3 result: far 77")
	c.doc = c.modifiedCIB(`<status><node_state id="far" node_fenced="1800000000"/></status>`)
	c.dc = 2
	c.tickAll()
	c.wantLog()
}

func TestCore_UnsentAnswerIsSentInNextView(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
	id := ""
	c.step(2, func(f *Core, now time.Time) (effects []Effect) {
		id, effects = f.Request(now, controller.FenceRequest{Target: "n3", Action: fence.Off})
		return effects
	})
	c.wantLog("n1 asked: n3 again=false")
	dc := c.cores[0]
	for _, e := range dc.Controller(c.now, controller.FenceAnswer{ID: id, Error: "no device"}) {
		if s, ok := e.(Send); ok {
			dc.SendFailed(c.now, s, errors.New("peer is lost"))
		}
	}
	c.lose(3)
	c.tickAll()
	c.wantLog("n2 answer: no device")
}

func TestCore_RequestIsResentToEachNewDC(t *testing.T) {
	c := newTestCluster(t, 3, board, "")
	c.dc = 0
	id := ""
	c.step(2, func(f *Core, now time.Time) (effects []Effect) {
		id, effects = f.Request(now, controller.FenceRequest{Target: "n3", Action: fence.Off})
		return effects
	})
	answer := func(from uint32, text string) {
		c.step(from, func(f *Core, now time.Time) []Effect {
			return f.Controller(now, controller.FenceAnswer{ID: id, Error: text})
		})
	}
	c.wantLog()
	c.dc = 1
	c.tickAll()
	c.wantLog("n1 asked: n3 again=false")
	answer(1, controller.NotDC)
	c.wantLog()
	c.pass(time.Second)
	c.wantLog("n1 asked: n3 again=false")
	c.alive[0]++
	c.tickAll()
	c.wantLog("n1 asked: n3 again=true")
	c.alive[1]++ // this node rejoined, so its request may have been lost
	c.tickAll()
	c.wantLog("n1 asked: n3 again=true")
	c.dc = 2
	c.tickAll()
	c.wantLog("n2 asked: n3 again=true")
	answer(2, "no device could do it")
	c.wantLog("n2 answer: no device could do it")
	answer(2, "")
	c.wantLog()
}

func TestCore_WatchdogFencing(t *testing.T) {
	c := newTestCluster(t, 2, "", "")
	fenced := func() {
		c.step(1, func(f *Core, now time.Time) []Effect {
			return f.Controller(now, controller.Fence{Seq: 1, Doc: c.doc, Request: fence.Request{Target: "n2", Action: fence.Off, WatchdogMS: 5000}})
		})
	}
	fenced()
	c.wantLog("n2 reset")
	c.pass(4 * time.Second)
	c.lose(2)
	c.pass(testTolerance + 4*time.Second)
	c.wantLog() // the reset request may have been lost, so the wait starts when the node's lease has ended
	c.pass(time.Second)
	c.wantLog("n1 proven: watchdog time over", "n1 ended: true ")

	c = newTestCluster(t, 2, "", "")
	fenced()
	c.alive[1]++ // the node has rebooted within the tolerance, and must not be reset again
	c.pass(time.Second)
	c.wantLog("n2 reset", rejoinedEarly)

	c = newTestCluster(t, 2, "", "")
	fenced()
	c.pass(testTolerance + 6*time.Second)
	c.wantLog("n2 reset", "n1 ended: false off of n2 with device watchdog on n1: the node is still a member, so it has not reset itself")
}

// Members may run different releases, so the message format must not change.
func TestCore_MessageFormatOfEarlierReleases(t *testing.T) {
	c := newTestCluster(t, 2, board, "")
	c.step(2, func(f *Core, now time.Time) []Effect {
		return f.Receive(now, 1, "fence", []byte(`{"id":"x-1","order":{"device":{"id":"board","agent":"fence_x","params":{"ip":"192.0.2.1"}},`+
			`"action":"off","target":"n1","ask":false,"delay_ms":0,"timeout_ms":60000,"retries":2},"goal":"reboot",`+
			`"claim":{"Proof":"off verified by status","Devices":["board"],"Delegate":"n2","SwitchOn":["board"],"Back":false,"Struck":0},"quorate":true}`))
	})
	c.wantLog("n2 off n1 with board")
	if use := c.running[0]; use.Job.Device.Params["ip"] != "192.0.2.1" || use.Job.TimeoutMS != 60000 || use.Job.Retries != 2 || !use.Reboot {
		t.Errorf("decoded job = %+v, want the parameters, timeout, retries and goal of the message", use)
	}
	f := c.cores[1]
	f.InForce("x-1")
	for _, e := range f.DeviceFinished(c.now, "x-1", fence.Reply{OK: true, Verified: true}) {
		if s, ok := e.(Send); ok && s.Kind != kindAgents {
			want := `"reply":{"ok":true,"verified":true,"unfit":false,"reason":"","struck":10}}`
			if s.To != 1 || s.Kind != "fenced" || !strings.HasSuffix(string(s.Payload), want) {
				t.Errorf("reply = %s %s, want fenced to node 1, ending in %s", s.Kind, s.Payload, want)
			}
			return
		}
	}
	t.Error("no reply was sent")
}

// If the second device did not run, the target would keep running with one of its two power feeds off.
func TestCore_LevelContinuesWhileViewIsForming(t *testing.T) {
	feeds := ""
	for _, id := range []string{"feed-a", "feed-b"} {
		feeds += strings.NewReplacer(`"board"`, `"`+id+`"`, `"b"`, `"`+id+`-a"`, `"bh"`, `"`+id+`-h"`).Replace(board)
	}
	c := newTestCluster(t, 3, feeds, "")
	level := cib.NewElement("fencing-level", "id", "l", "target", "n3", "index", "1", "devices", "feed-a,feed-b")
	c.doc.Section("resources").Parent().CreateElement("fencing-topology").AddChild(level)
	c.fence("n3", 0)
	c.forming = 1
	c.finishDevice(1, true)
	c.wantLog("n1 off n3 with feed-a", "n2 off n3 with feed-b")
}
