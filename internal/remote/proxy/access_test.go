package proxy

import (
	"errors"
	"strings"
	"testing"

	"gpcs/internal/admin/crmtools"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/remote/wire"
)

// ACLs apply to a remote node under the node's name.
func TestProxy_ACLsApplyToRemoteNode(t *testing.T) {
	const (
		update   = `<m task="update" attr_name="a" attr_value="1"/>`
		private  = `<m task="update" attr_name="b" attr_value="1" attr_is_private="1"/>`
		dampened = `<m task="update" attr_name="a" attr_value="1" attr_dampening="5s"/>`
		clear    = `<m task="clear-failure" attr_resource="app"/>`
		refresh  = `<m crm_task="lrm_delete"><crm_xml><rsc_op on_node="node1"><primitive id="app"/></rsc_op></crm_xml></m>`
	)
	for _, role := range []struct {
		kind        string
		read, write bool
	}{{"deny", false, false}, {"read", true, false}, {"write", true, true}} {
		document := strings.NewReplacer(`<constraints/>`, `<constraints/><acls><acl_target id="t" name="r1"><role id="r"/></acl_target>
<acl_role id="r"><acl_permission id="p" kind="`+role.kind+`" xpath="/cib"/></acl_role></acls>`,
			`expected="member"/>`, `expected="member"><transient_attributes id="1"><instance_attributes id="status-1">
<nvpair id="f" name="fail-count-app#start_0" value="1"/></instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="app" class="ocf" provider="pacemaker" type="Dummy"/></lrm_resources></lrm></node_state>`,
		).Replace(twoNodes)
		newRestricted := func() *fixture {
			b := newFixture(t, document)
			options := cib.NewElement("cluster_property_set", "id", "acl")
			options.AddChild(cib.NewElement("nvpair", "id", "acl-on", "name", "enable-acl", "value", "true"))
			b.f.Doc.Section("crm_config").AddChild(options)
			b.f.Private = crmtools.PrivateAttributes{"r1": {"b": "private value"}}
			return b
		}
		for _, c := range [][3]string{{"attrd", "768", update}, {"attrd", "768", private}, {"attrd", "768", dampened},
			{"attrd", "768", clear}, {"crmd", "256", refresh}} {
			_, err := wire.ParseCIBReply(wire.Payload(newRestricted().request(c[0], c[1], c[2])[0]))
			if role.write && err != nil || !role.write && !errors.Is(err, cibacl.ErrDenied) {
				t.Errorf("role %s: result of %s = %v, want success: %t", role.kind, c[2], err, role.write)
			}
		}
		reply := formatMessages(newRestricted().request("attrd", "768", `<m task="query" attr_name="b"/>`))
		if strings.Contains(reply, "private value") != role.read {
			t.Errorf("role %s: reply to a query = %s, want the value: %t", role.kind, reply, role.read)
		}
	}
}
