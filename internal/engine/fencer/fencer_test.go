package fencer

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// nodes are the fencers n1, n2, ... of one cluster.
type nodes struct {
	t     *testing.T
	now   time.Time
	doc   *cib.Document
	dc    uint32
	alive []uint64 // incarnations by node id - 1, 0 = lost
	cores []*Core
	wakes []time.Time
	using []Use            // devices at work
	cut   map[uint32]error // nodes that cannot reach the devices
	log   []string         // what nodes were asked to do, "n1 ..."

	lastHeard time.Time // of all nodes
}

// start has n nodes with the first as the DC.
func start(t *testing.T, n int, device, constraint string) *nodes {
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
	c := &nodes{t: t, now: time.Unix(1_800_000_000, 0), doc: doc, dc: 1, wakes: make([]time.Time, n)}
	for i := range n {
		c.alive = append(c.alive, uint64(10+i))
		c.cores = append(c.cores, New(Config{Self: uint32(i + 1), Name: fmt.Sprintf("n%d", i+1), ID: fmt.Sprintf("start%d", i+1)}))
	}
	c.news()
	return c
}

const board = `<primitive id="board" class="stonith" type="fence_x"><instance_attributes id="b"><nvpair id="bh" name="pcmk_host_check" value="none"/>` +
	`</instance_attributes></primitive>`

const notByFirst = `<rsc_location id="l" rsc="board" node="n1" score="-INFINITY"/>`

// with is the document with something more.
func (c *nodes) with(xml string) *cib.Document {
	c.t.Helper()
	doc, err := cib.Apply(c.doc, cib.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: xml}}}, "")
	if err != nil {
		c.t.Fatal(err)
	}
	return doc
}

// lose takes a node out of the cluster.
func (c *nodes) lose(id uint32) {
	c.alive[id-1] = 0
	c.news()
}

// cluster is what a node knows.
func (c *nodes) cluster(id uint32) Cluster {
	s := Cluster{DC: c.dc, Doc: c.doc, View: controller.View{Number: 1, Self: id, DC: c.dc == id, Quorate: true}}
	for i, incarnation := range c.alive {
		s.View.Nodes = append(s.View.Nodes, controller.Node{ID: uint32(i + 1), Name: fmt.Sprintf("n%d", i+1), Online: incarnation > 0,
			Incarnation: incarnation, Since: incarnation, LastHeard: c.lastHeard})
	}
	return s
}

// step runs one node's fencer once.
func (c *nodes) step(id uint32, ev func(f *Core, now time.Time) []Effect) {
	if c.alive[id-1] == 0 {
		return
	}
	f := c.cores[id-1]
	effects := f.Cluster(c.now, c.cluster(id))
	for effects = append(effects, ev(f, c.now)...); len(effects) > 0; effects = effects[1:] {
		switch e := effects[0].(type) {
		case Send:
			if c.alive[e.To-1] == 0 {
				effects = append(effects, f.Unsent(c.now, e, errors.New("no route"))...)
			} else {
				c.step(e.To, func(f *Core, now time.Time) []Effect { return f.Receive(now, id, e.Kind, e.Payload) })
			}
		case Use:
			c.using = append(c.using, e)
			c.logf(id, "%s %s with %s", e.Order.Action, e.Order.Target, e.Order.Device.ID)
		case Test:
			c.logf(id, "test %s", e.Device.ID)
			effects = append(effects, f.Tested(c.now, e.Device, c.cut[id])...)
		case Reset:
			c.logf(id, "reset")
		case Report:
			switch what := e.What.(type) {
			case fence.Proven:
				c.logf(id, "proven: %s", what.Proof)
			case fence.Ended:
				c.logf(id, "ended: %t %s", what.OK, strings.Join(what.Failures, "; "))
			case controller.FencingResult:
				c.logf(id, "result: %s %d", what.Target, what.Proven.Struck)
			case controller.Ask:
				c.logf(id, "asked: %s again=%t", what.Target, what.Again)
			}
		case Answer:
			c.logf(id, "answer: %s", e.Error)
		case Wake:
			c.wakes[id-1] = e.At
		}
	}
}

func (c *nodes) logf(id uint32, format string, args ...any) {
	c.log = append(c.log, fmt.Sprintf("n%d ", id)+fmt.Sprintf(format, args...))
}

// news has all nodes look at the cluster.
func (c *nodes) news() {
	for i := range c.cores {
		c.step(uint32(i+1), (*Core).Tick)
	}
}

// pass lets time pass, as the fencers want to be woken.
func (c *nodes) pass(d time.Duration) {
	for end := c.now.Add(d); ; {
		next := end
		for _, at := range c.wakes {
			if at.After(c.now) && at.Before(next) {
				next = at
			}
		}
		c.now = next
		c.news()
		if !next.Before(end) {
			return
		}
	}
}

// fence has the controller of the DC want a node fenced.
func (c *nodes) fence(target string, delayMS int64) {
	c.step(c.dc, func(f *Core, now time.Time) []Effect {
		return f.Controller(now, controller.Fence{Seq: 1, Doc: c.doc,
			Request: fence.Request{Target: target, Action: fence.Off, TimeoutMS: 10_000, DelayMS: delayMS, Quorate: true}})
	})
}

// strikes tells whether the device that is used first may begin.
func (c *nodes) strikes(id uint32) (yes bool) {
	c.step(id, func(f *Core, _ time.Time) []Effect { yes = f.InForce(c.using[0].ID); return nil })
	return yes
}

// ends ends its work.
func (c *nodes) ends(id uint32, ok bool) {
	use := c.using[0]
	c.using = c.using[1:]
	c.step(id, func(f *Core, now time.Time) []Effect {
		return f.Used(now, use.ID, fence.Reply{OK: ok, Verified: ok, Reason: "no route"})
	})
}

// used is a use that begins and ends.
func (c *nodes) used(id uint32, ok bool) {
	c.t.Helper()
	if !c.strikes(id) {
		c.t.Error("the order is not in force")
	}
	c.ends(id, ok)
}

// said checks what happened since the last time.
func (c *nodes) said(want ...string) {
	c.t.Helper()
	if !slices.Equal(c.log, want) {
		c.t.Errorf("at %v:\n%s\nwant\n%s", c.now.Sub(time.Unix(1_800_000_000, 0)), strings.Join(c.log, "\n"), strings.Join(want, "\n"))
	}
	c.log = nil
}

func TestDCUsesTheDeviceItself(t *testing.T) {
	c := start(t, 3, board, "")
	c.fence("n3", 0)
	c.said("n1 off n3 with board")
	c.used(1, true)
	c.said("n1 proven: off verified by status", "n1 ended: true ")
}

func TestAnotherMemberTriesWhereOneFails(t *testing.T) {
	c := start(t, 3, board, "")
	c.fence("n3", 0)
	c.used(1, false)
	c.said("n1 off n3 with board", "n2 off n3 with board")
	c.used(2, true)
	c.said("n1 proven: off verified by status", "n1 ended: true off of n3 with device board on n1: no route", "n2 result: n3 12")
}

func TestMemberThatIsLostIsReplaced(t *testing.T) {
	c := start(t, 3, board, notByFirst)
	c.fence("n3", 0)
	c.said("n2 off n3 with board")
	c.lose(2)
	c.step(1, func(f *Core, now time.Time) []Effect {
		return f.Controller(now, controller.Lost{Seq: 1, Nodes: []uint32{2}})
	})
	c.said("n1 ended: false off of n3 with device board on n2: the member that was to run the device left, rejoined or was fenced")
}

// An order that waits is not carried out once its DC, or the daemon that was the
// DC, is lost, wants it no more, or lost this node meanwhile.
func TestOrdersThatAreOver(t *testing.T) {
	for name, change := range map[string]func(c *nodes){
		"another DC":       func(c *nodes) { c.dc = 3 },
		"no DC":            func(c *nodes) { c.dc = 0 },
		"the DC restarted": func(c *nodes) { c.alive[0]++ },
		"this node was away": func(c *nodes) {
			c.alive[1]++
		},
		"taken back": func(c *nodes) {
			c.step(1, func(f *Core, now time.Time) []Effect { return f.Controller(now, controller.StopFencing{Seq: 1}) })
		},
	} {
		c := start(t, 3, board, notByFirst)
		c.lose(3)
		c.fence("n3", 5000)
		c.pass(4 * time.Second)
		c.said()
		change(c)
		c.pass(2 * time.Second)
		if len(c.using) > 0 {
			t.Errorf("%s: %q", name, c.log)
		}
	}
	c := start(t, 3, board, notByFirst)
	c.lose(3)
	c.fence("n3", 5000)
	c.pass(5 * time.Second)
	c.said("n2 off n3 with board")
	c.dc = 3
	if c.strikes(2) {
		t.Error("the device strikes for a DC that is lost")
	}
}

// What a device did for a DC that is lost is told to the next one, also where
// that is the same node, until it stands in the document.
func TestProofOutlivesTheDC(t *testing.T) {
	c := start(t, 3, board, notByFirst)
	c.fence("n1", 0)
	c.said("n2 off n1 with board")
	if !c.strikes(2) {
		t.Fatal("the order is not in force")
	}
	c.lose(1)
	c.dc = 3
	c.ends(2, true)
	c.said("n2 result: n1 10", "n3 result: n1 10")
	c.news()
	c.said()
	c.alive[2]++ // the daemon of the new DC dies, and is back
	c.news()
	c.said("n3 result: n1 10")
	c.doc = c.with(`<status><node_state id="1" uname="n1" fenced="10-10"/></status>`)
	c.dc = 2
	c.news()
	c.said()
}

// So is what a device did to a remote node, which is known by its connection.
func TestProofOfRemoteNodeOutlivesTheDC(t *testing.T) {
	c := start(t, 3, board, notByFirst)
	c.doc = c.with(`<status><node_state id="far" uname="far" remote_node="true" in_ccm="true" node_fenced="0" incarnation="77"/></status>`)
	c.fence("far", 0)
	c.said("n2 off far with board")
	if !c.strikes(2) {
		t.Fatal("the order is not in force")
	}
	c.lose(1)
	c.dc = 3
	c.ends(2, true)
	c.said("n2 result: far 77", "n3 result: far 77")
	c.doc = c.with(`<status><node_state id="far" node_fenced="1800000000"/></status>`)
	c.dc = 2
	c.news()
	c.said()
}

func TestRequestsFindTheDC(t *testing.T) {
	c := start(t, 3, board, "")
	c.dc = 0
	id := ""
	c.step(2, func(f *Core, now time.Time) (effects []Effect) {
		id, effects = f.Ask(now, controller.Ask{Target: "n3", Action: fence.Off})
		return effects
	})
	answer := func(from uint32, text string) {
		c.step(from, func(f *Core, now time.Time) []Effect {
			return f.Controller(now, controller.FenceAnswer{ID: id, Error: text})
		})
	}
	c.said()
	c.dc = 1
	c.news()
	c.said("n1 asked: n3 again=false")
	answer(1, controller.NotDC)
	c.said()
	c.pass(time.Second)
	c.said("n1 asked: n3 again=false")
	c.alive[0]++
	c.news()
	c.said("n1 asked: n3 again=true")
	c.alive[1]++ // this node was away: what it asked may not have come
	c.news()
	c.said("n1 asked: n3 again=true")
	c.dc = 2
	c.news()
	c.said("n2 asked: n3 again=true")
	answer(2, "no device could do it")
	c.said("n2 answer: no device could do it")
	answer(2, "")
	c.said()
}

func TestFencingByWatchdog(t *testing.T) {
	c := start(t, 2, "", "")
	fenced := func() {
		c.step(1, func(f *Core, now time.Time) []Effect {
			return f.Controller(now, controller.Fence{Seq: 1, Doc: c.doc, Request: fence.Request{Target: "n2", Action: fence.Off, WatchdogMS: 5000}})
		})
	}
	fenced()
	c.said("n2 reset")
	c.pass(4 * time.Second)
	c.alive[1]++
	c.pass(4 * time.Second)
	c.said("n2 reset")
	c.lose(2)
	c.pass(4 * time.Second)
	c.said() // the request to reset may have been lost, so the wait counts from the loss
	c.pass(time.Second)
	c.said("n1 proven: watchdog time over", "n1 ended: true ")

	c = start(t, 2, "", "")
	fenced()
	c.pass(6 * time.Second)
	c.said("n2 reset", "n1 ended: false off of n2 with device watchdog on n1: the node is a member still: it has not reset itself")
}

// Each member tests each device that it may use, not at the same moment, and
// tells the others; a new configuration is tested anew.
func TestDevicesAreTested(t *testing.T) {
	monitored := strings.Replace(board, "</primitive>", `<operations><op id="bm" name="monitor" interval="60s"/></operations></primitive>`, 1)
	c := start(t, 3, monitored, notByFirst)
	c.cut = map[uint32]error{2: errors.New("no route")}
	c.pass(11 * time.Second)
	c.said("n2 test board", "n3 test board")
	for i, f := range c.cores {
		if got := f.Tests(c.now); len(got) != 2 || got[0].Node != "n2" || got[0].Error != "no route" || got[1].Error != "" {
			t.Errorf("n%d: %+v", i+1, got)
		}
	}
	c.pass(70 * time.Second)
	c.said("n3 test board", "n2 test board")
	c.doc = c.with(`<configuration><resources><primitive id="board"><instance_attributes id="b"><nvpair id="bi" name="ip" value="192.0.2.1"/>` +
		`</instance_attributes></primitive></resources></configuration>`)
	c.news()
	if got := c.cores[0].Tests(c.now); len(got) > 0 {
		t.Errorf("tests of the device as it was: %+v", got)
	}
	c.pass(11 * time.Second)
	c.said("n2 test board", "n3 test board")
	c.fence("n1", 0)
	c.said("n3 off n1 with board") // where the device works
}

// Members may run other releases: what they say to each other stays.
func TestMessagesOfReleases(t *testing.T) {
	c := start(t, 2, board, "")
	c.step(2, func(f *Core, now time.Time) []Effect {
		return f.Receive(now, 1, "fence", []byte(`{"id":"x-1","order":{"device":{"id":"board","agent":"fence_x","params":{"ip":"192.0.2.1"}},`+
			`"action":"off","target":"n1","ask":false,"delay_ms":0,"timeout_ms":60000,"retries":2},"goal":"reboot",`+
			`"claim":{"Proof":"off verified by status","Devices":["board"],"Delegate":"n2","SwitchOn":["board"],"Back":false,"Struck":0},"quorate":true}`))
	})
	c.said("n2 off n1 with board")
	if use := c.using[0]; use.Order.Device.Params["ip"] != "192.0.2.1" || use.Order.TimeoutMS != 60000 || use.Order.Retries != 2 || !use.Reboot {
		t.Errorf("%+v", use)
	}
	f := c.cores[1]
	f.InForce("x-1")
	for _, e := range f.Used(c.now, "x-1", fence.Reply{OK: true, Verified: true}) {
		if s, ok := e.(Send); ok {
			want := `"reply":{"ok":true,"verified":true,"unfit":false,"reason":"","struck":10}}`
			if s.To != 1 || s.Kind != "fenced" || !strings.HasSuffix(string(s.Payload), want) {
				t.Errorf("%s %s", s.Kind, s.Payload)
			}
			return
		}
	}
	t.Error("no reply was sent")
}
