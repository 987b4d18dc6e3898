package status

import (
	"fmt"
	"strings"
	"testing"

	"gpcs/internal/cib"
	"gpcs/internal/status/finding"
)

// Each problem with a remote node or bundle produces a warning, which disappears when the problem is fixed.
func TestRemoteWarnings(t *testing.T) {
	_, doc := loadView(t, "remote")
	text := string(doc.Bytes())
	for _, c := range []struct {
		name, from, to string
		want           []string
	}{
		{"unchanged", "", "", []string{"No fence device can fence remote nodes 'remote2', 'remote3':",
			"Remote node 'remote2' is not connected, and all nodes have stopped trying"}},
		{"a device for all", `value="node1 node2 remote1"`, `value="node1 node2 remote1 remote2 remote3"`, []string{"Remote node 'remote2' is not connected"}},
		{"no fencing", `name="have-watchdog" value="false"`, `name="stonith-enabled" value="false"`, []string{"Remote node 'remote2' is not connected"}},
		{"one node still tries", `name="fail-count-remote2#start_0" value="INFINITY"`, `name="x" value="1"`, []string{"No fence device"}},
		{"slow connection attempt", `<lrm_rsc_op id="remote1_last_0"`,
			`<lrm_rsc_op id="remote1_last_1" operation="start" operation_key="remote1_start_0" call-id="99" rc-code="193" op-status="-1" ` +
				fmt.Sprintf(`interval="0" last-rc-change="%d"/><lrm_rsc_op id="remote1_last_0"`, testNow.Unix()-9),
			[]string{"No fence device", "Remote node 'remote2'", "Remote node 'remote1' is not accepting connections; the cluster has been trying to connect for 9 s."}},
		{"no container runtime", `<lrm_rsc_op id="twin-podman-0_last_0"`, `<lrm_rsc_op id="twin-podman-0_last_failure_0" operation="monitor" ` +
			`transition-key="1:1:7:a" transition-magic="0:5;1:1:7:a" call-id="1" rc-code="5" op-status="0" interval="0"/><lrm_rsc_op id="twin-podman-0_last_0"`,
			[]string{"No fence device", "Remote node 'remote2'", "Bundle 'twin' cannot run: podman is not installed on any node"}},
		{"unreachable container", `replicas-per-host="2"/>`, `replicas-per-host="2"/><primitive id="within" class="ocf" provider="pacemaker" type="Dummy"/>`,
			[]string{"No fence device", "Remote node 'remote2'", "Bundle 'twin' cannot run: the cluster cannot reach"}},
	} {
		changed := strings.Replace(text, c.from, c.to, 1)
		if c.from != "" && changed == text {
			t.Fatalf("%s: the text to replace is not in the CIB", c.name)
		}
		now, err := cib.Parse([]byte(changed))
		if err != nil {
			t.Fatalf("%s: %v", c.name, err)
		}
		view, err := New(now, testNow)
		if err != nil {
			t.Fatal(err)
		}
		got := finding.Warnings(view.RemoteWarnings(now))
		ok := len(got) == len(c.want)
		for i := range got {
			ok = ok && strings.HasPrefix(got[i], c.want[i])
		}
		if !ok {
			t.Errorf("%s: got warnings\n%s\nwant the prefixes %q", c.name, strings.Join(got, "\n"), c.want)
		}
	}
}

// Without fencing, the resources of an unreachable remote node are not recovered, and a warning names them.
func TestRemoteWarnings_UnreachableWithoutFencing(t *testing.T) {
	active := func(id, agent, op string) string {
		return `<lrm_resource id="` + id + `" class="ocf" provider="pacemaker" type="` + agent + `"><lrm_rsc_op id="` + id + `_last_0" operation="` + op +
			`" transition-key="1:1:0:a" transition-magic="0:0;1:1:0:a" call-id="1" rc-code="0" op-status="0" interval="0"/></lrm_resource>`
	}
	for connection, want := range map[string]string{
		"start": "", "stop": "Remote node 'far' is unreachable and may still be running 'web'. Fencing is disabled, so its resources are not started elsewhere.\n" +
			"If you are sure that the node is powered off, run 'pcs stonith confirm far'",
	} {
		doc, err := cib.Parse([]byte(`<cib have-quorum="1" dc-uuid="1"><configuration><crm_config><cluster_property_set ` +
			`id="o"><nvpair id="o1" name="stonith-enabled" value="false"/>` +
			`</cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes><resources><primitive id="far" ` +
			`class="ocf" provider="pacemaker" type="remote"/>` +
			`<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/></resources></configuration><status>` +
			`<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>` +
			active("far", "remote", connection) +
			`</lrm_resources></lrm></node_state><node_state remote_node="true" id="far" uname="far" in_ccm="false" ` +
			`node_fenced="0" incarnation="1"><lrm id="far"><lrm_resources>` +
			active("web", "Dummy", "start") + `</lrm_resources></lrm></node_state></status></cib>`))
		if err != nil {
			t.Fatal(err)
		}
		view, err := New(doc, testNow)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(finding.Warnings(view.RemoteWarnings(doc)), "\n"); got != want {
			t.Errorf("after a %s of the connection: warnings = %q, want %q", connection, got, want)
		}
	}
}
