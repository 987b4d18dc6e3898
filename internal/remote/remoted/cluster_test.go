package remoted

import (
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/remote/wire"
)

const twoNodes = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="3"><configuration><crm_config/><nodes><node id="1" uname="node1"/></nodes>
<resources/><constraints/></configuration><status><node_state id="1" uname="node1"/><node_state id="r1" uname="r1" remote_node="true">
<transient_attributes id="r1"><instance_attributes id="status-r1"><nvpair id="status-r1-a" name="a" value="1"/></instance_attributes></transient_attributes>
</node_state></status></cib>`

// A tool's change is either translated into requests for the cluster's daemons or rejected.
func TestPlanChange(t *testing.T) {
	doc, err := cib.Parse([]byte(twoNodes))
	if err != nil {
		t.Fatal(err)
	}
	modify := func(xml string) txn.Request {
		return txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: "<cib>" + xml + "</cib>"}}}
	}
	remove := func(path string) txn.Request { return txn.Request{Ops: []cib.Op{{Kind: cib.Delete, Path: path}}} }
	status := func(xml string) txn.Request {
		return modify(`<status><node_state id="r1" uname="r1">` + xml + `</node_state></status>`)
	}
	five := "5"
	for name, c := range map[string]struct {
		request txn.Request
		want    string // "" if the change is rejected
	}{
		"transient attribute": {status(`<transient_attributes id="r1"><instance_attributes id="s"><nvpair id="x" name="a" ` +
			`value="5"/></instance_attributes></transient_attributes>`),
			`task="update" attr_name="a" attr_host="r1" attr_is_remote="1" attr_is_private="0" attr_value="5"`},
		"dampened attribute": {txn.Request{Dampen: &txn.Dampen{Attribute: "a", Node: "1", Value: &five, Milliseconds: 1500}},
			`attr_host="node1" attr_is_remote="0" attr_is_private="0" attr_value="5" attr_dampening="1500ms"`},
		"deleted attribute":         {remove("//nvpair[@name='a']"), `attr_name="a" attr_host="r1" attr_is_remote="1" attr_is_private="0"/>`},
		"deleted missing attribute": {remove("//nvpair[@name='b']"), "nothing"},
		"permanent attribute": {modify(`<configuration><nodes><node id="r1" uname="r1" type="remote"><instance_attributes id="n"/></node></nodes></configuration>`),
			`cib_op="cib_modify" cib_callid="2" cib_callopt="4096" cib_section="configuration"><cib_calldata><configuration>` +
				`<nodes><node id="r1" uname="r1" type="remote">`},
		"deleted element": {remove("//node[@id='1']"),
			`cib_op="cib_delete" cib_callid="2" cib_callopt="4098" cib_section="/cib/configuration/nodes/node[@id=&apos;1&apos;]"`},
		"an unknown node": {txn.Request{Dampen: &txn.Dampen{Attribute: "a", Node: "7"}}, ""},
		"the history":     {status(`<lrm id="r1"/>`), ""},
		"a node's state":  {remove("//node_state[@id='r1']"), ""},
		"no difference":   {txn.Request{Ops: []cib.Op{{Kind: cib.Patch, XML: "<diff/>"}}}, "nothing"},
		"replaced section": {txn.Request{Ops: []cib.Op{{Kind: cib.Replace, XML: "<resources><primitive id='d'/></resources>"}}},
			`cib_op="cib_apply_diff" cib_callid="2" cib_callopt="4096"><cib_calldata><diff format="2"><version><source ` +
				`admin_epoch="0" epoch="5" num_updates="3"/><target admin_epoch="0" epoch="6" num_updates="0"/>`},
		"created existing element": {txn.Request{Ops: []cib.Op{{Kind: cib.Create, Path: "//nodes", XML: "<node id='1'/>"}}}, ""},
	} {
		p, err := planChange(doc, c.request)
		got := "nothing"
		for _, a := range p.attributes {
			got = string(cib.Line(a.Update()))
		}
		for _, e := range p.operations {
			got = string(cib.Line(e))
		}
		if (err == nil) != (c.want != "") || err == nil && !strings.Contains(strings.ReplaceAll(got, "'", "&apos;"), c.want) {
			t.Errorf("%s: request = %s, error %v, want %q", name, got, err, c.want)
		}
	}
}

// answer simulates a cluster that responds to every proxied request with an event, followed by the given response.
func (n *node) answer(with string) { n.answerAfter(`<news/>`, with) }

func (n *node) answerAfter(event, with string) {
	for m := range n.incoming {
		if wire.Attr(m, wire.ProxyOp) != wire.Request {
			continue
		}
		for _, reply := range []struct{ op, got string }{{wire.Event, event}, {wire.Response, with}} {
			e, _ := cib.ParseElement([]byte(reply.got))
			p := cib.NewElement(wire.Proxy, wire.Op, wire.Forward, wire.ProxyOp, reply.op, wire.ProxySession, wire.Attr(m, wire.ProxySession),
				wire.ProxyNumber, wire.Attr(m, wire.ProxyNumber))
			p.AddChild(cib.NewElement(wire.ProxyMessage))
			p.ChildElements()[0].AddChild(e)
			_ = wire.Write(n.conn, 1, p)
		}
	}
}

func TestCluster_Document(t *testing.T) {
	withHost(t, func(b *fixture) {
		if _, err := b.host.Cluster().Document(b.t.Context(), true); err == nil || b.host.Cluster().State().Running {
			t.Errorf("Document() without a cluster = %v, want an error and a state that is not running", err)
		}
		n := b.connect()
		go n.answer(`<cib-reply cib_rc="0"><cib_calldata>` + twoNodes + `</cib_calldata></cib-reply>`)
		doc, err := b.host.Cluster().Document(b.t.Context(), true)
		if err != nil || doc.Version() != (cib.Version{Epoch: 5, NumUpdates: 3}) {
			t.Errorf("Document() error = %v, want the CIB with version 0.5.3", err)
		}
		_ = n.conn.Close()
		silent := b.connect()
		done := make(chan error)
		go func() { _, err := b.host.Cluster().Document(b.t.Context(), true); done <- err }()
		silent.expect(wire.Connect)
		silent.expect(wire.Request)
		_ = silent.conn.Close()
		if err := <-done; err == nil {
			t.Error("Document() succeeded although the cluster disconnected without a response")
		}
	})
}

// The simulated cluster has no element for any query, so a request for the whole CIB would be an error.
func TestCluster_OwnersDoesNotReadCIBWithoutOwner(t *testing.T) {
	withHost(t, func(b *fixture) {
		if _, err := b.host.Cluster().Owners(b.t.Context()); err == nil {
			t.Error("Owners() succeeded without a cluster")
		}
		go b.connect().answer(`<cib-reply cib_rc="-6"/>`)
		if owners, err := b.host.Cluster().Owners(b.t.Context()); err != nil || len(owners) != 0 {
			t.Errorf("Owners() = %v, %v, want no owner and no error", owners, err)
		}
	})
}
