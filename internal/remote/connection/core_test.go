package connection

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
	"gpcs/internal/remote/wire"
)

var begin = time.Unix(1000000, 0)

// describeEffect returns a short description of an effect, or "" if the tests ignore it.
func describeEffect(e Effect) string {
	switch e := e.(type) {
	case Dial:
		return fmt.Sprintf("dial %d %s:%d until %s", e.ID, e.Address, e.Port, e.Until.Sub(begin))
	case Send:
		data := wire.Data(e.Message)
		return strings.Join(strings.Fields(fmt.Sprintf("send %d %s %s %s", e.ID,
			strings.TrimPrefix(strings.TrimPrefix(wire.Attr(e.Message, wire.Op), "lrmd_rsc_"), "lrmd_get_"),
			wire.Attr(data, wire.ResourceID), wire.Attr(data, wire.Action))), " ")
	case HangUp:
		return fmt.Sprintf("hang up %d", e.ID)
	case Managed:
		return strings.TrimSpace(fmt.Sprintf("managed %d: %d %s %v %s", e.ID, e.Outcome.RC, e.Outcome.Status, e.Outcome.ConnectionChange, e.Outcome.Reason))
	case Report:
		return fmt.Sprintf("report %s %s %d: %d %s", e.Result.Op.Rsc.ID, e.Result.Op.Operation, e.Result.Op.IntervalMS, e.Result.RC, e.Result.Status)
	case Broken:
		return "broken " + e.Resource
	case Proxied:
		return "proxied " + wire.Attr(e.Message, wire.ProxyOp)
	}
	return ""
}

// fixture is a Core with one remote node, r1.
type fixture struct {
	t     *testing.T
	core  *Core
	now   time.Time
	calls int
	count int64 // number of the last request sent
}

func newFixture(t *testing.T) *fixture { return &fixture{t: t, core: New(), now: begin} }

// expect compares the descriptions of effects with want. It ignores Wake.
func (k *fixture) expect(effects []Effect, want ...string) {
	k.t.Helper()
	var got []string
	for _, e := range effects {
		if s, ok := e.(Send); ok {
			k.count = wire.Int(s.Message, wire.Number)
		}
		if text := describeEffect(e); text != "" {
			got = append(got, text)
		}
	}
	if !slices.Equal(got, want) {
		k.t.Errorf("at %s\n got %q\nwant %q", k.now.Sub(begin), got, want)
	}
}

func (k *fixture) manage(operation string, attrs ...string) []Effect {
	k.calls++
	op := ophistory.Op{Rsc: graph.Resource{ID: "r1", Class: "ocf", Provider: "pacemaker", Type: "remote"}, Operation: operation, TimeoutMS: 60000}
	for i := 0; i < len(attrs); i += 2 {
		op.Attrs = append(op.Attrs, value.Attr{Name: attrs[i], Value: attrs[i+1]})
	}
	return k.core.Manage(k.now, k.calls, op)
}

// reply delivers a reply to the last request on a connection.
func (k *fixture) reply(dial, rc int, attrs ...string) []Effect {
	return k.core.Received(k.now, dial,
		cib.NewElement("r", append([]string{wire.Kind, "reply", wire.Number, fmt.Sprint(k.count), wire.RC, fmt.Sprint(rc)}, attrs...)...))
}

// up starts the connection and completes the registration. dial is the expected Dial.ID.
func (k *fixture) up(dial int) {
	k.t.Helper()
	k.manage(ophistory.Start)
	k.expect(k.core.Dialed(k.now, dial, nil), fmt.Sprintf("send %d register", dial))
	k.expect(k.reply(dial, 0), fmt.Sprintf("send %d recurring", dial), fmt.Sprintf("managed %d: 0 complete 1", k.calls))
	k.expect(k.reply(dial, 0))
}

func op(operation string, intervalMS int64) ophistory.Op {
	return ophistory.Op{Node: "r1", Rsc: graph.Resource{ID: "a", Class: "ocf", Type: "Dummy"}, Operation: operation, IntervalMS: intervalMS, TimeoutMS: 20000,
		TransitionKey: operation + ":2:0:u"}
}

func (k *fixture) result(dial, callID int, o ophistory.Op, rc int) []Effect {
	return k.core.Received(k.now, dial, wire.Result(ophistory.Result{Op: o, CallID: callID, Outcome: ophistory.Outcome{RC: rc}}, false))
}

func TestCore_StartToStop(t *testing.T) {
	k := newFixture(t)
	k.expect(k.manage(ophistory.Monitor), "managed 1: 7 complete 0")
	k.expect(k.manage(ophistory.Start, "server", "10.0.0.5"), "dial 1 10.0.0.5:3121 until 10s")
	k.expect(k.core.Dialed(k.now, 1, nil), "send 1 register")
	k.expect(k.reply(1, 0), "send 1 recurring", "managed 2: 0 complete 1")
	k.expect(k.reply(1, 0))
	k.expect(k.core.Do(k.now, op(ophistory.Start, 0)), "send 1 register a", "send 1 exec a start")
	k.expect(k.result(1, 5, op(ophistory.Start, 0), 0), "report a start 0: 0 complete")
	k.expect(k.reply(1, 5))
	k.expect(k.manage(ophistory.Stop), "hang up 1", "managed 3: 0 complete 3")
	k.expect(k.core.Do(k.now, op(ophistory.Start, 0)), "report a start 0: 1 Internal communication failure")
}

func (k *fixture) tick(after time.Duration, want ...string) {
	k.t.Helper()
	k.now = k.now.Add(after)
	k.expect(k.core.Tick(k.now), want...)
}

func TestStart_RetriesUntilTimeout(t *testing.T) {
	k := newFixture(t)
	k.expect(k.manage(ophistory.Start), "dial 1 r1:3121 until 10s")
	k.expect(k.core.Dialed(k.now, 1, ErrNoResponse))
	k.tick(time.Second, "dial 2 r1:3121 until 11s")
	k.tick(10*time.Second, "hang up 2")
	k.expect(k.core.Dialed(k.now, 2, nil))
	k.tick(time.Second, "dial 3 r1:3121 until 22s")
	k.expect(k.core.Dialed(k.now, 3, nil), "send 3 register")
	k.tick(10*time.Second, "hang up 3") // the peer accepts the connection but does not respond
	k.now = begin.Add(57 * time.Second)
	k.expect(k.core.Tick(k.now), "dial 4 r1:3121 until 1m0s")
	k.now = begin.Add(59 * time.Second)
	k.expect(k.core.Dialed(k.now, 4, ErrClosed),
		"managed 1: 1 Timed Out 0 no connection to r1 port 3121: connection refused; start pacemaker_remote on the remote node")
}

// The daemon in a container listens shortly after the container starts, so the first retries come quickly.
func TestStart_BacksOffOnRefusedConnection(t *testing.T) {
	k := newFixture(t)
	k.manage(ophistory.Start)
	var tries []time.Duration
	for dial := 1; dial < 8; dial++ {
		tries = append(tries, k.now.Sub(begin))
		for _, e := range k.core.Dialed(k.now, dial, ErrClosed) {
			if w, ok := e.(Wake); ok {
				k.now = w.At
			}
		}
		k.core.Tick(k.now)
	}
	if got := fmt.Sprint(tries); got != "[0s 62.5ms 187.5ms 437.5ms 937.5ms 1.9375s 2.9375s]" {
		t.Errorf("attempts at %s, want a delay that doubles from 62.5ms to 1s", got)
	}
}

func TestStart_DoesNotRetryPermanentErrors(t *testing.T) {
	for _, c := range []struct {
		name  string
		attrs []string
		err   error // error of the first dial
		want  string
	}{
		{"no key", nil, ErrNoKey, "managed 1: 2 Error 0 no connection to r1 port 3121: this node has no key for remote nodes; " +
			"copy /etc/pacemaker/authkey from another node of the cluster"},
		{"another key", nil, ErrKey, "managed 1: 2 Error 0 no connection to r1 port 3121: the remote node rejected the key; " +
			"install the same /etc/pacemaker/authkey on both nodes"},
		{"another certificate", nil, ErrCertificate,
			"managed 1: 2 Error 0 no connection to r1 port 3121: no certificate is accepted by both sides; check PCMK_ca_file, " +
				"PCMK_cert_file and PCMK_key_file on both nodes"},
		{"invalid port", []string{"port", "ssh"}, nil, `managed 1: 6 Error 0 invalid port "ssh": expected a number from 1 to 65535`},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := newFixture(t)
			effects := k.manage(ophistory.Start, c.attrs...)
			if c.err != nil {
				k.expect(effects, "dial 1 r1:3121 until 10s")
				effects = k.core.Dialed(k.now, 1, c.err)
			}
			k.expect(effects, c.want)
		})
	}
}

func TestStart_RejectsDuplicateAddress(t *testing.T) {
	k := newFixture(t)
	k.up(1)
	o := ophistory.Op{Rsc: graph.Resource{ID: "r2"}, Operation: ophistory.Start, TimeoutMS: 2000, Attrs: []value.Attr{{Name: "server", Value: "r1"}}}
	k.expect(k.core.Manage(k.now, 9, o))
	k.tick(time.Second, "managed 9: 1 Timed Out 0 no connection to r1 port 3121: remote node r1 already uses this address; remove one of the two nodes")
	o.TimeoutMS = 4000
	k.core.Manage(k.now, 10, o)
	k.manage(ophistory.Stop) // r1 was renamed
	k.tick(time.Second, "dial 2 r1:3121 until 5s")
}

// pacemaker-remoted closes the connection if the key is wrong. So does a container's port forwarder until the daemon in
// the container listens, so a start keeps retrying for a while.
func TestStart_RetriesWhilePeerHangsUp(t *testing.T) {
	k := newFixture(t)
	k.manage(ophistory.Start)
	for dial := 1; dial < 11; dial++ {
		k.expect(k.core.Dialed(k.now, dial, ErrHungUp))
		k.tick(time.Second, fmt.Sprintf("dial %d r1:3121 until %s", dial+1, k.now.Add(11*time.Second).Sub(begin)))
	}
	k.expect(k.core.Dialed(k.now, 11, ErrHungUp),
		"managed 1: 1 Error 0 no connection to r1 port 3121: connection closed by peer; compare /etc/pacemaker/authkey on both nodes")
}

func TestDo_AcceptsRepliesAndResultsInAnyOrder(t *testing.T) {
	k := newFixture(t)
	k.up(1)
	k.expect(k.core.Do(k.now, op(ophistory.Start, 0)), "send 1 register a", "send 1 exec a start")
	k.expect(k.reply(1, 7))
	k.expect(k.result(1, 8, op(ophistory.Start, 0), 0)) // a different call ID
	k.expect(k.result(1, 7, op(ophistory.Monitor, 0), 0))
	k.expect(k.result(1, 7, op(ophistory.Start, 0), 5), "report a start 0: 5 complete")
	k.expect(k.result(1, 7, op(ophistory.Start, 0), 5))

	k.expect(k.core.Do(k.now, op(ophistory.Monitor, 10)), "send 1 exec a monitor")
	k.expect(k.result(1, 9, op(ophistory.Monitor, 10), 0), "report a monitor 10: 0 complete")
	k.expect(k.reply(1, 9))
	k.expect(k.result(1, 9, op(ophistory.Monitor, 10), 7), "report a monitor 10: 7 complete")
	// An operation that changes the resource's state cancels its monitors first.
	k.expect(k.core.Do(k.now, op(ophistory.Demote, 0)), "send 1 cancel a monitor", "send 1 exec a demote")
	k.expect(k.result(1, 9, op(ophistory.Monitor, 10), 9))
}

func TestDo_ReregistersUnknownResourceOnce(t *testing.T) {
	k := newFixture(t)
	k.up(1)
	k.core.Do(k.now, op(ophistory.Start, 0))
	k.count = 4
	k.expect(k.reply(1, wire.NoResource), "send 1 register a", "send 1 exec a start")
	k.expect(k.reply(1, wire.NoResource), "report a start 0: 1 Error")
}

// A parameter was changed and the history was cleaned up before the resource was restarted.
func TestDo_ProbeRecordsActualParameters(t *testing.T) {
	with := func(ip string) []value.Attr {
		return []value.Attr{{Name: "ip", Value: ip}, {Name: "CRM_meta_timeout", Value: ip}}
	}
	for _, c := range []struct {
		requested, received string
		rc                  int
		want                string
	}{{"new", "old", 0, "old"}, {"new", "old", 7, "new"}, {"a\nb", `a\nb`, 0, "a\nb"}} {
		k := newFixture(t)
		k.up(1)
		requested, received := op(ophistory.Monitor, 0), op(ophistory.Monitor, 0)
		requested.Attrs, received.Attrs = with(c.requested), with(c.received)
		k.core.Do(k.now, requested)
		if got := k.result(1, 5, received, c.rc)[0].(Report).Result.Op.Attr("ip"); got != c.want {
			t.Errorf("%+v: recorded ip = %q", c, got)
		}
	}
}

func TestLost_FailsMonitorsAndOperations(t *testing.T) {
	k := newFixture(t)
	k.up(1)
	k.core.Do(k.now, op(ophistory.Start, 0))
	k.core.Do(k.now, op(ophistory.Monitor, 10))
	k.expect(k.result(1, 9, op(ophistory.Monitor, 10), 0), "report a monitor 10: 0 complete")
	k.expect(k.manage(ophistory.Monitor), "send 1 poke r1")
	k.expect(k.core.Lost(k.now, 1, ErrHungUp), "managed 2: 1 Error 0 connection lost: connection closed by peer",
		"report a start 0: 1 Internal communication failure", "broken r1")
	k.expect(k.core.Do(k.now, op(ophistory.Stop, 0)), "report a stop 0: 1 Internal communication failure")
	k.calls++
	recurring := ophistory.Op{Rsc: graph.Resource{ID: "r1"}, Operation: ophistory.Monitor, IntervalMS: 1000}
	k.expect(k.core.Manage(k.now, k.calls, recurring), "managed 3: 1 Error 0 connection lost: connection closed by peer")
	k.expect(k.manage(ophistory.Stop), "managed 4: 0 complete 3")
	k.expect(k.manage(ophistory.Monitor), "managed 5: 7 complete 0")
}

func TestTick_ClosesUnresponsiveConnection(t *testing.T) {
	k := newFixture(t)
	k.up(1)
	k.expect(k.manage(ophistory.Monitor), "send 1 poke r1")
	k.tick(9 * time.Second)
	k.tick(time.Second, "hang up 1", "managed 2: 1 Error 0 connection lost: no response", "broken r1")
	k = newFixture(t)
	k.up(1)
	k.manage(ophistory.Monitor)
	k.expect(k.reply(1, 0)) // the result notification is never delivered
	k.tick(60*time.Second, "hang up 1", "managed 2: 1 Timed Out 0 connection lost: no response", "broken r1")
}

func TestCore_MigratesConnection(t *testing.T) {
	newClient := wire.Notify(wire.NewClient)
	k := newFixture(t)
	k.up(1)
	k.core.Do(k.now, op(ophistory.Monitor, 10))
	k.result(1, 9, op(ophistory.Monitor, 10), 0)
	k.expect(k.manage(ophistory.MigrateTo), "managed 2: 0 complete 0")
	k.expect(k.manage(ophistory.Stop)) // waits for the takeover
	k.expect(k.core.Received(k.now, 1, newClient), "hang up 1", "managed 3: 0 complete 0")

	other := newFixture(t)
	other.manage(ophistory.MigrateFrom)
	other.core.Dialed(other.now, 1, nil)
	other.count = 1
	other.expect(other.reply(1, 0), "send 1 recurring", "managed 1: 0 complete 0")
	list, err := cib.ParseElement([]byte(`<r lrmd_remote_msg_type="reply" lrmd_remote_msg_id="2" lrmd_rc="0"><lrmd_rsc lrmd_rsc_id="a">
		<lrmd_rsc_op lrmd_rsc_action="monitor" lrmd_rsc_interval="10"/></lrmd_rsc></r>`))
	if err != nil {
		t.Fatal(err)
	}
	other.expect(other.core.Received(other.now, 1, list), "send 1 info a")
	other.expect(other.result(1, 9, op(ophistory.Monitor, 10), 7))
	effects := other.reply(1, 0, wire.Class, "ocf", wire.Type, "Dummy")
	other.expect(effects, "report a monitor 10: 7 complete")
	if got := effects[0].(Report).Result.Op; got.Rsc != op("", 0).Rsc || got.Node != "r1" || got.TransitionKey != "monitor:2:0:u" {
		t.Errorf("adopted operation = %+v, want the agent, node and transition key of the original", got)
	}
	other.expect(other.core.Do(other.now, op(ophistory.Stop, 0)), "send 1 cancel a monitor", "send 1 exec a stop")

	k = newFixture(t)
	k.up(1)
	k.expect(k.core.Received(k.now, 1, newClient), "hang up 1", "broken r1") // no takeover was expected
	k = newFixture(t)
	k.up(1)
	k.manage(ophistory.MigrateTo)
	k.manage(ophistory.Stop)
	k.tick(takeoverTimeout, "hang up 1", "managed 3: 0 complete 3") // no other node took over
}

func TestDocument_ClosesConnectionThatStartHasDisplaced(t *testing.T) {
	afterOnNode2 := func(operation string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib><status><node_state id="2" crmd="online"><lrm><lrm_resources><lrm_resource id="r1">
			<lrm_rsc_op id="r1_last_0" operation="` + operation + `" op-status="0" rc-code="0"/></lrm_resource></lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	k := newFixture(t)
	k.up(1)
	k.manage(ophistory.MigrateTo)
	k.expect(k.core.Document(k.now, afterOnNode2(ophistory.Start))) // no other client has connected
	k.expect(k.core.Received(k.now, 1, wire.Notify(wire.NewClient)))
	k.expect(k.core.Document(k.now, afterOnNode2(ophistory.MigrateFrom))) // a stop follows
	k.expect(k.core.Document(k.now, afterOnNode2(ophistory.Start)), "hang up 1")
	k.expect(k.manage(ophistory.Stop), "managed 3: 0 complete 0")
}

// A reconnected node keeps its attributes if its daemon kept running.
func TestStart_ConnectionChangeAfterReconnect(t *testing.T) {
	for _, c := range []struct {
		name   string
		uptime string
		lost   func(k *fixture) // called 100 s before the start
		want   ophistory.ConnectionChange
	}{
		{"for the first time", "1000", func(*fixture) {}, ophistory.Joined},
		{"its router died", "1000", func(k *fixture) { k.core.MemberLost(k.now) }, ophistory.Rejoined},
		{"its router and then its daemon died", "50", func(k *fixture) { k.core.MemberLost(k.now) }, ophistory.Joined},
		{"its daemon reports no uptime", "", func(k *fixture) { k.core.MemberLost(k.now) }, ophistory.Joined},
		{"the connection broke", "1000", func(k *fixture) { k.up(1); k.core.Lost(k.now, 1, ErrNoResponse) }, ophistory.Rejoined},
	} {
		t.Run(c.name, func(t *testing.T) {
			k := newFixture(t)
			c.lost(k)
			k.now = k.now.Add(100 * time.Second)
			dial := k.manage(ophistory.Start)[0].(Dial).ID
			k.core.Dialed(k.now, dial, nil)
			k.count = 1
			for _, e := range k.reply(dial, 0, wire.Uptime, c.uptime) {
				if m, ok := e.(Managed); ok && m.Outcome.ConnectionChange != c.want {
					t.Errorf("ConnectionChange = %v, want %v", m.Outcome.ConnectionChange, c.want)
				}
			}
		})
	}
}

// Other nodes take over the connections of an isolated node, so its late results must not be failures.
func TestHangUp_ReportsNoFailures(t *testing.T) {
	k := newFixture(t)
	k.up(1)
	k.core.Do(k.now, op(ophistory.Start, 0))
	k.manage(ophistory.Monitor)
	k.expect(k.core.HangUp(k.now), "hang up 1", "managed 2: 7 complete 0", "report a start 0: 193 Cancelled")
	k.expect(k.manage(ophistory.Monitor), "managed 3: 7 complete 0")
}

// A fenced node cannot close its connection. The core closes it when the CIB shows the fencing, and cancels the
// operations in flight. A new connection that the CIB does not reflect yet stays open.
func TestDocument_ClosesConnectionOfFencedNode(t *testing.T) {
	cibWithFenced := func(fenced string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib><status><node_state id="r1" remote_node="true" node_fenced="` + fenced + `"/></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		return doc
	}
	k := newFixture(t)
	k.up(1)
	k.expect(k.core.Document(k.now, cibWithFenced("900")))
	k.expect(k.core.Document(k.now, cibWithFenced("0")))
	k.expect(k.core.Do(k.now, op(ophistory.Start, 0)), "send 1 register a", "send 1 exec a start")
	k.expect(k.core.Document(k.now, cibWithFenced("1000")), "hang up 1", "report a start 0: 193 Cancelled")
	k.expect(k.manage(ophistory.Stop), "managed 2: 0 complete 3")
	k.up(2)
}
