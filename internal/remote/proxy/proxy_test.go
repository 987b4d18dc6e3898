package proxy

import (
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
	"gpcs/internal/remote/wire"
)

const twoNodes = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="3"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/></nodes><resources>
<primitive id="r1" class="ocf" provider="pacemaker" type="remote"/>
<primitive id="app" class="ocf" provider="pacemaker" type="Dummy"/></resources><constraints/></configuration>
<status><node_state id="1" uname="node1" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="r1" uname="r1" remote_node="true" in_ccm="true"/></status></cib>`

// fixture is a router with the remote node r1, in a cluster that applies changes immediately.
type fixture struct {
	t *testing.T
	p *Proxy
	f Facts
}

func newFixture(t *testing.T, document string) *fixture {
	doc, err := cib.Parse([]byte(document))
	if err != nil {
		t.Fatal(err)
	}
	return &fixture{t, New(), Facts{Doc: doc, Node: "node1", DC: "node1", Quorate: true, Private: crmtools.PrivateAttributes{},
		Members: []Member{{"1", "node1", true}, {"2", "node2", false}}}}
}

// execute runs effects until none are left, and returns the messages sent to the remote node.
func (b *fixture) execute(effects []Effect) (sent []*cib.Element) {
	for len(effects) > 0 {
		switch e := effects[0].(type) {
		case Answer:
			sent = append(sent, e.Message)
			effects = effects[1:]
		case Submit:
			e.Request.As = option.Restricted(b.f.Doc, e.Request.As)
			next, err := txn.Apply(b.f.Doc, e.Request, "")
			if d := e.Request.Dampen; d != nil && err == nil { // as attrd does
				err = attr.CheckWrite(b.f.Doc, d, e.Request.As)
			}
			if err == nil {
				b.f.Doc = next
			}
			effects = append(effects[1:], b.p.Submitted(e.ID, b.f, err)...)
		}
	}
	return sent
}

// request sends a client's request to a daemon and returns the messages that the client receives.
func (b *fixture) request(daemon, flags, msg string) []*cib.Element {
	b.t.Helper()
	b.p.HandleMessage(time.Unix(100, 0), b.f, "r1", wire.ToCluster(wire.Connect, "s", wire.ProxyServer, daemon))
	e, err := cib.ParseElement([]byte(msg))
	if err != nil {
		b.t.Fatal(err)
	}
	m := wire.ToCluster(wire.Request, "s", wire.ProxyNumber, "4", wire.ProxyFlags, flags)
	m.AddChild(cib.NewElement(wire.ProxyMessage))
	m.ChildElements()[0].AddChild(e)
	return b.execute(b.p.HandleMessage(time.Unix(100, 0), b.f, "r1", m))
}

// formatMessages formats the messages to a client, without their envelopes.
func formatMessages(sent []*cib.Element) string {
	var all []string
	for _, e := range sent {
		msg := ""
		if m := wire.Payload(e); m != nil {
			msg = " " + string(cib.Line(m))
		}
		all = append(all, wire.Attr(e, wire.ProxyOp)+msg)
	}
	return strings.Join(all, "\n")
}

// The requests are those of the Pacemaker 2.1.5 tools. The expected replies are those of a Pacemaker cluster, without
// its source function names and line numbers.
func TestProxy_RespondsLikePacemaker(t *testing.T) {
	const waits, alone = "768", "256"
	event := func(task, from, data string) string {
		return `event <message t="crmd" subt="response" reference="R" crm_task="` + task + `" crm_sys_to="s" crm_sys_from="` + from + `" src="node1">` +
			`<crm_xml>` + data + `</crm_xml></message>`
	}
	found := func(rc, data string) string {
		return `<cib-reply t="cib" cib_op="OP" cib_callid="2" cib_clientid="s" cib_callopt="OPT" cib_rc="` + rc + `"` + data
	}
	const set = `response <ack status="112" ipc-protocol-version="4"/>`
	const r1 = `<node crm_subsystem="crmd" have-quorum="true" id="r1" uname="r1" crmd="member" remote_node="true"/>`
	b := newFixture(t, twoNodes)
	for _, c := range []struct{ program, daemon, flags, request, response string }{
		{"all that use crmd", "crmd", alone, `<m crm_task="hello" reference="R"/>`, ""},
		{"crm_node -n", "crmd", alone, `<m crm_task="node-info" reference="R"/>`, event("node-info", "crmd", r1)},
		{"crm_attribute", "crmd", waits, `<m crm_task="node-info" reference="R"/>`, event("node-info", "crmd", r1) + "\nresponse <ack/>"},
		{"crm_node -N 1", "crmd", alone, `<m crm_task="node-info" reference="R" id="1"/>`,
			event("node-info", "crmd", `<node crm_subsystem="crmd" have-quorum="true" id="1" uname="node1" crmd="member" remote_node="false"/>`)},
		{"crm_node -N 7", "crmd", alone, `<m crm_task="node-info" reference="R" id="7"/>`,
			event("node-info", "crmd", `<node crm_subsystem="crmd" have-quorum="true"/>`)},
		{"crm_node -l", "crmd", alone, `<m crm_task="list-nodes" reference="R"/>`,
			event("list-nodes", "crmd", `<nodes><node id="1" uname="node1" in_ccm="member"/><node id="2" uname="node2" in_ccm="lost"/></nodes>`)},
		{"crmadmin -D", "crmd", waits, `<m crm_task="ping" reference="R" crm_sys_to="dc"/>`,
			event("ping", "dc", `<ping_response crm_subsystem="dc" crmd_state="S_IDLE" result="ok"/>`) + "\nresponse <ack/>"},
		{"crmadmin -S node2, which is lost", "crmd", waits, `<m crm_task="ping" reference="R" crm_sys_to="crmd" crm_host_to="node2"/>`, "response <ack/>"},
		{"crm_resource -F", "crmd", alone, `<m crm_task="lrm_fail" reference="R"/>`,
			`event <message t="crmd" subt="request" reference="R" crm_task="lrm_invoke" crm_sys_to="s" crm_sys_from="lrmd" src="node1"/>`},
		{"a request of a later release", "crmd", waits, `<m crm_task="dance" reference="R"/>`, "response <ack/>"},
		{"attrd_updater -U", "attrd", waits, `<m task="update" attr_name="a" attr_value="5"/>`, set},
		{"attrd_updater -U -N", "attrd", waits, `<m task="update" attr_name="a" attr_value="6" attr_host="node1"/>`, set},
		{"attrd_updater -Q", "attrd", waits, `<m task="query" attr_name="a"/>`,
			`response <message t="attrd" subt="query" attr_version="4" attr_name="a"><node attr_host="node1" attr_value="6"/>` +
				`<node attr_host="r1" attr_value="5"/></message>`},
		{"attrd_updater -Q -N r1", "attrd", waits, `<m task="query" attr_name="a" attr_host="r1"/>`,
			`response <message t="attrd" subt="query" attr_version="4" attr_name="a"><node attr_host="r1" attr_value="5"/></message>`},
		{"attrd_updater -D -N localhost", "attrd", waits, `<m task="update" attr_name="a" attr_host="localhost"/>`, set},
		{"attrd_updater -Q -N r1, gone", "attrd", waits, `<m task="query" attr_name="a" attr_host="r1"/>`,
			`response <message t="attrd" subt="query" attr_version="4" attr_name="a"><node attr_host="r1"/></message>`},
		{"attrd_updater -Q of none", "attrd", waits, `<m task="query" attr_name="b"/>`, `response <message t="attrd" subt="query" attr_version="4"/>`},
		{"attrd_updater -Y", "attrd", waits, `<m task="update-delay" attr_name="a" attr_dampening="5s"/>`, set},
		{"crm_attribute -P", "attrd", waits, `<m task="update" attr_regex="^a$" attr_value="7" attr_host="node1"/>`, set},
		{"all that use the CIB", "cib_rw", waits, `<m cib_op="register" cib_clientname="x"/>`, `response <message cib_op="register" cib_clientid="s"/>`},
		{"cibadmin -Q -A", "cib_ro", alone, `<m cib_op="cib_query" cib_section="//node" cib_callid="2" cib_callopt="2"/>`,
			"event " + found("0", `><cib_calldata><node id="1" uname="node1"/></cib_calldata></cib-reply>`)},
		{"cibadmin -Q -A -e", "cib_ro", alone, `<m cib_op="cib_query" cib_section="//node" cib_callid="2" cib_callopt="66"/>`,
			"event " + found("0", `><cib_calldata><xpath-query><xpath-query-path id="/cib/configuration/nodes/node[@id='1']"/>`+
				`</xpath-query></cib_calldata></cib-reply>`)},
		{"crm_attribute -G of none", "cib_rw", waits, `<m cib_op="cib_query" cib_section="//nvpair[@name='none']" cib_callid="2" cib_callopt="4354"/>`,
			"response " + found("-6", "/>")},
		{"crm_attribute -v", "cib_rw", waits, `<m cib_op="cib_modify" cib_section="nodes" cib_callid="2" cib_callopt="4096"><cib_calldata>
			<nodes><node type="remote" id="r1" uname="r1"><instance_attributes id="nodes-r1"><nvpair id="nodes-r1-x" name="x" value="1"/></instance_attributes></node></nodes></cib_calldata></m>`,
			"response " + found("0", "/>")},
		{"cibadmin -Q -n, several", "cib_rw", waits, `<m cib_op="cib_query" cib_section="//node" cib_callid="2" cib_callopt="34"/>`,
			"response " + found("0", `><cib_calldata><xpath-query><node id="1" uname="node1"/><node type="remote" id="r1" `+
				`uname="r1"/></xpath-query></cib_calldata></cib-reply>`)},
		{"crm_attribute -D", "cib_rw", waits,
			`<m cib_op="cib_delete" cib_section="nodes" cib_callid="2" cib_callopt="4096"><cib_calldata><nvpair id="nodes-r1-x" ` +
				`name="x"/></cib_calldata></m>`,
			"response " + found("0", "/>")},
		{"cibadmin -C of an existing element", "cib_rw", alone,
			`<m cib_op="cib_create" cib_section="resources" cib_callid="2" cib_callopt="0"><cib_calldata><primitive id="app"/>` +
				`</cib_calldata></m>`,
			"event " + found("-17", `><cib_calldata><failed><failed_update id="app" object-type="primitive" `+
				`operation="cib_create" reason="File exists"><primitive id="app"/></failed_update></failed></cib_calldata></cib-reply>`)},
		{"cibadmin -M of a missing element", "cib_rw", alone,
			`<m cib_op="cib_modify" cib_section="resources" cib_callid="2" cib_callopt="0"><cib_calldata><primitive id="d3"/>` +
				`</cib_calldata></m>`,
			"event " + found("-6", "/>")},
		{"cibadmin -M against the schema", "cib_rw", alone,
			`<m cib_op="cib_modify" cib_section="resources" cib_callid="2" cib_callopt="0"><cib_calldata><primitive id="app" ` +
				`bad="1"/></cib_calldata></m>`,
			"event " + found("-203", "/>")},
		{"cibadmin -R with an old CIB", "cib_rw", alone, `<m cib_op="cib_replace" cib_callid="2" cib_callopt="0"><cib_calldata><cib epoch="1"/></cib_calldata></m>`,
			"event " + found("-205", "/>")},
		{"a change on a read-only connection", "cib_ro", waits, `<m cib_op="cib_erase" cib_callid="2" cib_callopt="4096"/>`, "response " + found("-13", "/>")},
		{"an operation of a later release", "cib_rw", waits, `<m cib_op="cib_dance" cib_callid="2" cib_callopt="4096"/>`, "response " + found("-95", "/>")},
		{"crm_mon", "stonith-ng", waits, `<m st_op="register" st_clientname="crm_mon"/>`, `response <message st_op="register" st_clientid="s"/>`},
		{"crm_mon", "stonith-ng", waits, `<m st_op="st_notify" st_notify_activate="st_notify_history"/>`, `response <ack status="0"/>`},
		{"crm_mon", "stonith-ng", waits, `<m st_op="st_fence_history" st_callid="2" st_callopt="4096"/>`,
			`response <st-reply t="stonith-ng" op-status="0" rc-code="0" st_rc="0" st_op="st_fence_history" st_callid="2" ` +
				`st_clientid="s" st_clientname="" st_callopt="4096"/>`},
		{"stonith_admin -F", "stonith-ng", waits, `<m st_op="st_fence" st_callid="2" st_callopt="0"/>`,
			`response <st-reply t="stonith-ng" op-status="3" rc-code="1" st_rc="-95" st_op="st_fence" st_callid="2" st_clientid="s" st_clientname="" st_callopt="0"/>`},
		{"an unknown daemon", "dance", waits, `<m/>`, "response <nack/>\ndestroy"},
	} {
		parsed, err := cib.ParseElement([]byte(c.request))
		if err != nil {
			t.Fatal(err)
		}
		want := strings.NewReplacer("OP\"", wire.Attr(parsed, wire.CIBOp)+"\"", "OPT\"", wire.Attr(parsed, wire.CIBOptions)+"\"").Replace(c.response)
		if got := formatMessages(b.request(c.daemon, c.flags, c.request)); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", c.program, got, want)
		}
	}
}
