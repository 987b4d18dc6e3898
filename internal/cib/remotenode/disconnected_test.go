package remotenode

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
)

func TestDisconnected(t *testing.T) {
	const connection = `<primitive id="%s" class="ocf" provider="pacemaker" type="remote"><meta_attributes id="%[1]s-m">%[2]s</meta_attributes>` +
		`<instance_attributes id="%[1]s-i">%[3]s</instance_attributes></primitive>`
	pair := func(name, value string) string {
		return fmt.Sprintf(`<nvpair id="%s-%s" name="%[1]s" value="%[2]s"/>`, name, value)
	}
	history := func(id, status string) string {
		return `<node_state id="1" uname="n1"><lrm id="1"><lrm_resources><lrm_resource id="trying"><lrm_rsc_op id="` + id + `" op-status="` + status +
			`"/></lrm_resource></lrm_resources></lrm></node_state>`
	}
	for _, c := range []struct{ id, status, want string }{
		{"trying_last_0", "-1", "[{unseen unseen 3121 false false} {left 192.0.2.4 3121 false false} {moved 192.0.2.5 4000 false false}]"},
		{"trying_last_0", "0", "[{unseen unseen 3121 false false} {left 192.0.2.4 3121 false false} {trying trying 3121 false false} {moved 192.0.2.5 4000 false false}]"},
		{"trying_last_failure_0", "0", "[{unseen unseen 3121 false false} {left 192.0.2.4 3121 false false} {trying trying 3121 true false} {moved 192.0.2.5 4000 false false}]"},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><resources>` + strings.Join([]string{
			fmt.Sprintf(connection, "unseen", "", ""),
			fmt.Sprintf(connection, "here", "", ""),
			fmt.Sprintf(connection, "left", "", pair("server", "192.0.2.4")),
			fmt.Sprintf(connection, "unwanted", pair("target-role", "Stopped"), ""),
			fmt.Sprintf(connection, "trying", "", ""),
			fmt.Sprintf(connection, "moved", "", pair("addr", "192.0.2.5")+pair("port", "4000")),
			`<primitive id="vm" class="ocf" provider="heartbeat" type="Dummy"><meta_attributes id="vm-m">` + pair("remote-node", "guest") +
				`</meta_attributes></primitive>`,
		}, "") + `</resources></configuration><status><node_state id="here" remote_node="true" in_ccm="true"/><node_state ` +
			`id="left" remote_node="true" in_ccm="false"/>` +
			history(c.id, c.status) + `</status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(Disconnected(doc)); got != c.want {
			t.Errorf("%s, status %s: %s, want %s", c.id, c.status, got, c.want)
		}
	}
}

func TestDisconnected_MarksUnmanagedConnections(t *testing.T) {
	const set = `<%s id="s"><nvpair id="p" name="%s" value="%s"/></%[1]s>`
	for name, c := range map[string]struct{ properties, meta string }{
		"maintenance mode": {properties: fmt.Sprintf(set, "cluster_property_set", "maintenance-mode", "true")},
		"unmanaged":        {meta: fmt.Sprintf(set, "meta_attributes", "is-managed", "false")},
	} {
		doc, err := cib.Parse([]byte(`<cib><configuration><crm_config>` + c.properties + `</crm_config><resources>` +
			`<primitive id="far" class="ocf" provider="pacemaker" type="remote">` + c.meta + `</primitive></resources></configuration><status/></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		if got := Disconnected(doc); len(got) != 1 || !got[0].IsUnmanaged {
			t.Errorf("%s: Disconnected() = %+v, want one unmanaged host", name, got)
		}
	}
}
