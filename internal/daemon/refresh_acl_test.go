package daemon

import (
	"errors"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
)

func TestRefresh_AppliesACLs(t *testing.T) {
	n := newNode(t, true)
	n.mustDo("start")
	// Only the node "away" has an operation history. It is not a member, so nothing probes the resource again.
	_, err := n.Submit(n.context(), txn.Request{Ops: []cib.Op{{Kind: cib.Modify, XML: `<cib><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o-s" name="stonith-enabled" value="false"/>
<nvpair id="o-p" name="enable-startup-probes" value="false"/><nvpair id="o-a" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<nodes><node id="7" uname="away"/></nodes>
<resources><primitive id="app" class="ocf" provider="x" type="y">
<meta_attributes id="m"><nvpair id="m-r" name="target-role" value="Stopped"/></meta_attributes></primitive></resources>
<acls><acl_role id="read"><acl_permission id="p1" kind="read" xpath="/cib"/></acl_role>
<acl_role id="operate"><acl_permission id="p2" kind="write" xpath="/cib/status"/></acl_role>
<acl_role id="hide"><acl_permission id="p3" kind="deny" xpath="//primitive[@id='app']"/></acl_role>
<acl_target id="reader"><role id="read"/></acl_target>
<acl_target id="operator"><role id="read"/><role id="operate"/></acl_target>
<acl_target id="outsider"><role id="read"/><role id="operate"/><role id="hide"/></acl_target></acls></configuration>
<status><node_state id="7" uname="away"><lrm id="7"><lrm_resources><lrm_resource id="app" class="ocf" provider="x" type="y">
<lrm_rsc_op id="app_last_0" operation="stop" interval="0" call-id="1" rc-code="0" op-status="0"/>
</lrm_resource></lrm_resources></lrm></node_state></status></cib>`}}})
	must(t, err)
	for _, c := range []struct {
		user, resource string
		want           error
	}{
		{"stranger", "app", cibacl.ErrDenied}, {"reader", "app", cibacl.ErrDenied}, {"reader", "", cibacl.ErrDenied},
		{"outsider", "app", cibacl.ErrDenied}, {"outsider", "", cibacl.ErrDenied}, {"operator", "app", nil},
	} {
		got := n.Refresh(n.context(), api.RefreshRequest{Resource: c.resource, Node: "away", User: c.user, As: &cibacl.Caller{User: c.user}})
		doc, err := n.Document(n.context(), false)
		must(t, err)
		if kept := cib.History(doc, "7", "app") != nil; !errors.Is(got, c.want) || kept != (c.want != nil) {
			t.Errorf("Refresh(%q) as %s = %v, history kept = %t, want %v", c.resource, c.user, got, kept, c.want)
		}
	}
}
