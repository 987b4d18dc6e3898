package controller

import (
	"fmt"
	"slices"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/txn"
)

// remoteCIB is a cluster without fencing, in which n1 is connected to the remote node far. The promotable resource db
// has one history entry there, and its failures expire after a minute.
type remoteCIB struct {
	t   *testing.T
	doc *cib.Document
}

const remoteNow = 1000

func newRemoteCIB(t *testing.T, task string, rc, expected int) *remoteCIB {
	doc, err := cib.Parse(fmt.Appendf(nil, `<cib epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
		<crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
		<nodes><node id="1" uname="n1"/><node id="far" uname="far" type="remote"/></nodes>
		<resources><primitive id="far" class="ocf" provider="pacemaker" type="remote"/><clone id="c"><meta_attributes id="m">
		<nvpair id="m1" name="promotable" value="true"/><nvpair id="m2" name="failure-timeout" value="60s"/></meta_attributes>
		<primitive id="db" class="ocf" provider="sim" type="db"/></clone></resources><constraints/></configuration><status>
		<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>
		<lrm_resource id="far" class="ocf" provider="pacemaker" type="remote"><lrm_rsc_op id="far_last_0" operation="start"
		transition-key="1:1:0:u" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource></lrm_resources></lrm></node_state>
		<node_state id="far" uname="far" remote_node="true" in_ccm="true" node_fenced="0" incarnation="1"><lrm id="far"><lrm_resources>
		<lrm_resource id="db" class="ocf" provider="sim" type="db"><lrm_rsc_op id="db_last_0" operation="%s" rc-code="%d"
		transition-key="2:1:%d:u" call-id="1" op-status="0" interval="0" last-rc-change="1"/></lrm_resource>
		</lrm_resources></lrm></node_state></status></cib>`, task, rc, expected))
	if err != nil {
		t.Fatal(err)
	}
	return &remoteCIB{t, doc}
}

func (c *remoteCIB) apply(ops ...cib.Op) {
	c.t.Helper()
	var err error
	if c.doc, err = txn.Apply(c.doc, txn.Request{Ops: ops}, ""); err != nil {
		c.t.Fatal(err)
	}
}

func (c *remoteCIB) refreshOps() []cib.Op {
	c.t.Helper()
	_, ops, err := Forget(c.doc, remoteNow, Refresh{Resource: "db"})
	if err != nil {
		c.t.Fatal(err)
	}
	return ops
}

func (c *remoteCIB) record(r ophistory.Result) {
	c.t.Helper()
	r.Op.TransitionKey, r.CallID, r.RunAt = fmt.Sprintf("3:2:%d:u", r.RC), 2, remoteNow
	c.apply(ophistory.Changes(c.doc, ophistory.Node{ID: "1", Name: "n1"}, r, ophistory.Agent{}, remoteNow)...)
}

func (c *remoteCIB) recordOnRemote(task string, rc int) {
	var r ophistory.Result
	r.Op.Rsc.ID, r.Op.Node, r.Op.Operation, r.RC = "db", "far", task, rc
	c.record(r)
}

func (c *remoteCIB) recordConnection(task string, change ophistory.ConnectionChange) {
	var r ophistory.Result
	r.Op.Rsc.ID, r.Op.Operation, r.ConnectionChange = "far", task, change
	c.record(r)
}

// role returns the role of db on far. It is RoleUnknown if db needs a probe there.
func (c *remoteCIB) role() model.Role {
	c.t.Helper()
	cluster, err := model.UnpackForExecution(c.doc, remoteNow)
	if err != nil {
		c.t.Fatal(err)
	}
	far := cluster.Node("far")
	if len(far.Active) > 0 {
		return far.Active[0].Role
	}
	if slices.ContainsFunc(cluster.All, func(r *model.Resource) bool { return r.Known[far.Index] }) {
		return model.RoleStopped
	}
	return model.RoleUnknown
}

func TestErasedHistory_CountsOnDisconnectedRemoteNode(t *testing.T) {
	erasures := map[string]func(*remoteCIB){
		"refresh":       func(c *remoteCIB) { c.apply(c.refreshOps()...) },
		"two refreshes": func(c *remoteCIB) { c.apply(c.refreshOps()...); c.apply(c.refreshOps()...) },
		"reconnection":  func(c *remoteCIB) { c.recordConnection(ophistory.Start, ophistory.Rejoined) },
	}
	for name, erase := range erasures {
		for _, tc := range []struct {
			task         string
			rc, expected int
			want         model.Role
		}{
			{ophistory.Start, 0, 0, model.RoleUnpromoted},
			{ophistory.Promote, 0, 0, model.RolePromoted},
			{ophistory.Monitor, 8, 7, model.RolePromoted},
			{ophistory.Stop, 1, 0, model.RoleUnpromoted},
			{ophistory.Stop, 0, 0, model.RoleUnknown},
			{ophistory.Monitor, 5, 7, model.RoleUnknown},
		} {
			c := newRemoteCIB(t, tc.task, tc.rc, tc.expected)
			if erase(c); c.role() != model.RoleUnknown {
				t.Errorf("%s after %+v: role while connected = %v, want unknown", name, tc, c.role())
			}
			if c.recordConnection(ophistory.Stop, ophistory.Left); c.role() != tc.want {
				t.Errorf("%s after %+v: role while disconnected = %v, want %v", name, tc, c.role(), tc.want)
			}
		}
	}
}

func TestErasedHistory_EndsWithProbeOrFencing(t *testing.T) {
	for name, end := range map[string]func(*remoteCIB){
		"probe": func(c *remoteCIB) { c.recordOnRemote(ophistory.Monitor, ophistory.RCNotRunning) },
		"probe and refresh": func(c *remoteCIB) {
			c.recordOnRemote(ophistory.Monitor, ophistory.RCNotRunning)
			c.apply(c.refreshOps()...)
		},
		"fencing": func(c *remoteCIB) { c.apply(remotenode.Fenced("far", remoteNow)...) },
	} {
		c := newRemoteCIB(t, ophistory.Promote, 0, 0)
		c.apply(c.refreshOps()...)
		end(c)
		if c.recordConnection(ophistory.Stop, ophistory.Left); c.role() > model.RoleStopped {
			t.Errorf("role after a %s = %v, want inactive", name, c.role())
		}
	}
}

func TestForget_KeepsConcurrentStartOnRemoteNode(t *testing.T) {
	c := newRemoteCIB(t, ophistory.Stop, 0, 0)
	ops := c.refreshOps()
	c.recordOnRemote(ophistory.Start, ophistory.RCOK)
	if c.apply(ops...); c.role() <= model.RoleStopped {
		t.Errorf("role = %v, want active", c.role())
	}
}

func TestExpiredFailure_CountsOnDisconnectedRemoteNode(t *testing.T) {
	c := newRemoteCIB(t, ophistory.Start, 1, 0)
	if c.role() != model.RoleUnknown {
		t.Errorf("role while connected = %v, want unknown", c.role())
	}
	if c.recordConnection(ophistory.Stop, ophistory.Left); c.role() != model.RoleUnpromoted {
		t.Errorf("role while disconnected = %v, want unpromoted", c.role())
	}
}
