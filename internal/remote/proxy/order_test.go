package proxy

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/remote/wire"
)

// sampleRequests are valid and invalid client requests. Each may be sent to any daemon.
var sampleRequests = []string{
	``, `<m crm_task="node-info" reference="R"/>`, `<m crm_task="ping"/>`,
	`<m crm_task="lrm_delete"><crm_xml><rsc_op on_node="r1"><primitive id="app"/></rsc_op></crm_xml></m>`,
	`<m crm_task="probe_again"/>`, `<m task="update" attr_name="a" attr_value="1"/>`, `<m task="update" attr_name="a"/>`,
	`<m task="update"/>`, `<m task="query"/>`,
	`<m task="update" attr_regex="(" attr_value="1"/>`, `<m task="update" attr_regex="." attr_value="2" attr_dampening="1s"/>`,
	`<m task="update" attr_name="p" attr_value="1" attr_is_private="1"/>`,
	`<m task="clear-failure"/>`, `<m cib_op="register"/>`, `<m cib_op="cib_query"/>`,
	`<m cib_op="cib_query" cib_section="((" cib_callopt="2"/>`, `<m cib_op="cib_query" cib_section="dance"/>`,
	`<m cib_op="cib_modify"/>`, `<m cib_op="cib_delete" cib_section="//node" cib_callopt="6"/>`, `<m cib_op="cib_erase"/>`,
	`<m cib_op="cib_bump" cib_callopt="512"/>`, `<m cib_op="cib_upgrade"/>`,
	`<m cib_op="cib_replace" cib_section="resources"><cib_calldata><resources/></cib_calldata></m>`,
	`<m cib_op="cib_apply_diff"><cib_calldata><diff/></cib_calldata></m>`,
	`<m cib_op="cib_create" cib_section="nodes"><cib_calldata><node id="7" uname="n7"/></cib_calldata></m>`, `<m cib_op="cib_commit_transact"/>`,
	`<m cib_op="cib_commit_transact"><cib_calldata><cib_transaction><m cib_op="cib_bump"/><m cib_op="cib_dance"/></cib_transaction></cib_calldata></m>`,
	`<m cib_op="cib_notify" cib_notify_type="cib_diff_notify" cib_notify_activate="1"/>`, `<m st_op="st_fence_history"/>`, `<m st_op="st_fence"/>`,
}

var (
	attributes = strings.Fields("cib_op cib_section cib_callopt id uname task attr_name attr_value attr_host attr_regex " +
		"attr_dampening attr_clear_operation crm_task crm_sys_to st_op")
	values = strings.Fields("cib_modify cib_apply_diff cib_erase update clear-failure node-info lrm_delete ping dc //* " +
		"/cib ( status cib nodes node1 r1 2 6 66 514 -1 value++ a'b\"c 1s")
)

// For any requests, and any order in which the cluster applies or rejects changes, a client that waits gets exactly one
// response with its request number. A client that does not wait gets none.
func TestProxy_WaitingClientGetsOneResponse(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		b := newFixture(t, twoNodes)
		var inFlight []Submit
		waiting, node := map[string]bool{}, map[string]string{}
		record := func(effects []Effect) {
			for _, e := range effects {
				switch e := e.(type) {
				case Submit:
					inFlight = append(inFlight, e)
				case Answer:
					number := wire.Attr(e.Message, wire.ProxyNumber)
					if wire.Attr(e.Message, wire.ProxyOp) != wire.Response {
						continue
					}
					if !waiting[number] || node[number] != e.Node+wire.Attr(e.Message, wire.ProxySession) {
						t.Fatalf("seed %d: unexpected response %s", seed, formatMessages([]*cib.Element{e.Message}))
					}
					delete(waiting, number)
				}
			}
		}
		answer := func() {
			i := random.IntN(len(inFlight))
			s := inFlight[i]
			inFlight = slices.Delete(inFlight, i, i+1)
			next, err := txn.Apply(b.f.Doc, s.Request, "")
			if random.IntN(4) == 0 {
				err = errors.New("the DC has changed")
			}
			if err == nil {
				b.f.Doc = next
			}
			record(b.p.Submitted(s.ID, b.f, err))
			record(b.p.Changed(b.f.Doc))
		}
		for number := range 60 {
			name, session, id := "r"+strconv.Itoa(1+random.IntN(2)), strconv.Itoa(random.IntN(4)), strconv.Itoa(number)
			if random.IntN(3) == 0 && !slices.Contains(slices.Collect(maps.Values(node)), name+session) {
				server := []string{"crmd", "attrd", "cib_rw", "cib_ro", "stonith-ng", "dance"}[random.IntN(6)]
				record(b.p.HandleMessage(time.Unix(1, 0), b.f, name, wire.ToCluster(wire.Connect, session, wire.ProxyServer, server)))
			}
			flags := wire.Proxied | wire.Waits*random.IntN(2)
			waiting[id], node[id] = flags&wire.Waits != 0, name+session
			m := wire.ToCluster(wire.Request, session, wire.ProxyNumber, id, wire.ProxyFlags, strconv.Itoa(flags))
			if text := sampleRequests[random.IntN(len(sampleRequests))]; text != "" {
				msg, err := cib.ParseElement([]byte(text))
				if err != nil {
					t.Fatal(err)
				}
				for range random.IntN(3) { // add attributes that no real client sends
					msg.CreateAttr(attributes[random.IntN(len(attributes))], values[random.IntN(len(values))])
				}
				m.AddChild(cib.NewElement(wire.ProxyMessage))
				m.ChildElements()[0].AddChild(msg)
			}
			record(b.p.HandleMessage(time.Unix(1, 0), b.f, name, m))
			for len(inFlight) > 0 && random.IntN(2) == 0 {
				answer()
			}
		}
		for len(inFlight) > 0 {
			answer()
		}
		maps.DeleteFunc(waiting, func(_ string, waits bool) bool { return !waits })
		if len(waiting) > 0 || len(b.p.changes) > 0 {
			t.Fatalf("seed %d: requests without a response: %v", seed, waiting)
		}
	}
}

// Changes from one node are applied in the order of their requests, even if the client has disconnected.
func TestProxy_AppliesChangesInOrder(t *testing.T) {
	b := newFixture(t, twoNodes)
	update := func(session, value string) []Effect {
		m := wire.ToCluster(wire.Request, session, wire.ProxyNumber, "1", wire.ProxyFlags, "256")
		m.AddChild(cib.NewElement(wire.ProxyMessage))
		m.ChildElements()[0].AddChild(cib.NewElement("m", "task", "update", "attr_name", "a", "attr_value", value))
		return slices.Concat(b.p.HandleMessage(time.Unix(1, 0), b.f, "r1", wire.ToCluster(wire.Connect, session, wire.ProxyServer, "attrd")),
			b.p.HandleMessage(time.Unix(1, 0), b.f, "r1", m))
	}
	first := update("x", "1")
	if later := update("y", "2"); len(first) != 1 || len(later) != 0 {
		t.Fatalf("effects = %v and %v, want only the first change to be submitted", first, later)
	}
	b.p.CloseSessions("r1")
	b.execute(first)
	if got := wire.Attr(b.f.Doc.Find("status").FindElement("//nvpair[@name='a']"), "value"); got != "2" {
		t.Errorf("attribute value = %q, want 2", got)
	}
}

// A shutdown request is acknowledged, unless the cluster would not move the node's resources away.
func TestProxy_ShutdownRequest(t *testing.T) {
	const attribute = `<cluster_property_set id="o"><nvpair id="o-m" name="maintenance-mode" value="true"/></cluster_property_set>`
	for name, c := range map[string]struct{ old, new, want string }{
		"managed":        {"", "", wire.ShutdownAck},
		"in maintenance": {"<crm_config/>", "<crm_config>" + attribute + "</crm_config>", wire.ShutdownNack},
		"unmanaged": {`type="remote"/>`, `type="remote"><meta_attributes id="m"><nvpair id="m-m" name="is-managed" value="false"/></meta_attributes></primitive>`,
			wire.ShutdownNack},
	} {
		b := newFixture(t, strings.Replace(twoNodes, c.old, c.new, 1))
		got := formatMessages(b.execute(b.p.HandleMessage(time.Unix(100, 0), b.f, "r1", wire.ToCluster(wire.ShutdownReq, "0"))))
		set := b.f.Doc.Find("status").FindElement("node_state[@id='r1']//nvpair[@name='shutdown'][@value='100']")
		if got != c.want || (set != nil) != (c.want == wire.ShutdownAck) {
			t.Errorf("%s: response = %s with shutdown attribute %v, want %s", name, got, set, c.want)
		}
	}
}

// With ACLs enabled, a remote node has the permissions that are granted to its node name.
func TestProxy_ACLsUseNodeName(t *testing.T) {
	const on = `<crm_config><cluster_property_set id="o"><nvpair id="o-a" name="enable-acl" value="true"/></cluster_property_set></crm_config>`
	const acls = `</constraints><acls><acl_target id="%s"><role id="all"/></acl_target><acl_role id="all"><acl_permission ` +
		`id="p" kind="write" xpath="/cib"/></acl_role></acls>`
	for who, rc := range map[string]string{"r1": "0", "pacemaker-remote": "-13"} {
		b := newFixture(t, strings.NewReplacer("<crm_config/>", on, "<constraints/>", "<constraints>"+fmt.Sprintf(acls, who)).Replace(twoNodes))
		for _, msg := range []string{`<m cib_op="cib_query" cib_section="nodes"/>`, `<m cib_op="cib_delete" cib_section="//primitive[@id='app']" cib_callopt="2"/>`} {
			if got := formatMessages(b.request("cib_rw", "768", msg)); !strings.Contains(got, `cib_rc="`+rc+`"`) {
				t.Errorf("ACL for %s: response to %s = %s, want cib_rc %s", who, msg, got, rc)
			}
		}
		if got := formatMessages(b.request("attrd", "768", `<m task="update" attr_name="a" attr_value="1"/>`)); strings.Contains(got, `cib_rc="-13"`) != (rc != "0") {
			t.Errorf("ACL for %s: response to an attribute update = %s, want result %s", who, got, rc)
		}
	}
}

// A subscribed client is notified of changes. An oversized notification closes its session, and an oversized reply is
// replaced by an error.
func TestProxy_NotificationsAndOversizedMessages(t *testing.T) {
	b := newFixture(t, twoNodes)
	b.request("cib_ro", "768", `<m cib_op="cib_notify" cib_notify_type="cib_diff_notify" cib_notify_activate="1"/>`)
	change := func(xml string) string {
		next, err := txn.Apply(b.f.Doc, txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: xml}}}, "")
		if err != nil {
			t.Fatal(err)
		}
		b.f.Doc = next
		return formatMessages(b.execute(b.p.Changed(b.f.Doc)))
	}
	if got := change(`<nodes><node id="1" description="x"/></nodes>`); !strings.HasPrefix(got, `event <notify t="cib_notify" subt="cib_diff_notify"`) ||
		!strings.Contains(got, `<change-attr name="description" operation="set" value="x"/>`) {
		t.Errorf("notification = %s, want a diff that sets the description", got)
	}
	if got := formatMessages(b.execute(b.p.Changed(b.f.Doc))); got != "" {
		t.Errorf("notification without a change = %s, want none", got)
	}
	long := strings.Repeat("x", 100<<10)
	var many strings.Builder
	for i := range 210 {
		fmt.Fprintf(&many, `<primitive id="d%d" description="%s"/>`, i, long)
	}
	if got := change("<resources>" + many.String() + "</resources>"); got != wire.Destroy {
		t.Errorf("oversized notification = %.200s, want the session to be destroyed", got)
	}
	if got := formatMessages(b.request("cib_ro", "768", `<m cib_op="cib_query"/>`)); !strings.HasSuffix(got, `cib_rc="-90"/>`) {
		t.Errorf("reply to an oversized query = %.200s, want cib_rc -90", got)
	}
	if got := formatMessages(b.request("cib_ro", "768", `<m cib_op="cib_query" cib_section="nodes"/>`)); !strings.Contains(got, `cib_rc="0"`) {
		t.Errorf("reply to a query for one section = %.200s, want cib_rc 0", got)
	}
}

// A CIB change waits for the end of an outage. An agent's attribute update must not wait behind it.
func TestProxy_AttributeUpdateOvertakesWaitingChange(t *testing.T) {
	b := newFixture(t, twoNodes)
	send := func(server string, msg *cib.Element) []Effect {
		m := wire.ToCluster(wire.Request, server, wire.ProxyNumber, "1", wire.ProxyFlags, "256")
		m.AddChild(cib.NewElement(wire.ProxyMessage))
		m.ChildElements()[0].AddChild(msg)
		b.p.HandleMessage(time.Unix(1, 0), b.f, "r1", wire.ToCluster(wire.Connect, server, wire.ProxyServer, server))
		return b.p.HandleMessage(time.Unix(1, 0), b.f, "r1", m)
	}
	change := send("cib_rw", cib.NewElement("m", "cib_op", "cib_bump"))
	update := send("attrd", cib.NewElement("m", "task", "update", "attr_name", "a", "attr_value", "1"))
	if len(change) != 1 || len(update) != 1 {
		t.Errorf("effects = %v and %v, want both requests to be submitted", change, update)
	}
}
