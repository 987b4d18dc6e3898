package viewmodel

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// clusterFacts returns the facts for a cluster with one online node and the given resources. Each element of done is a
// completed operation in the form "ID TASK RC".
func clusterFacts(t *testing.T, resources string, done ...string) Facts {
	t.Helper()
	histories, history := map[string]string{}, ""
	for call, d := range done {
		var id, task string
		var rc int
		if _, err := fmt.Sscan(d, &id, &task, &rc); err != nil {
			t.Fatal(err)
		}
		histories[id] += fmt.Sprintf(`<lrm_rsc_op id="%[1]s_%[2]s" operation="%[2]s" operation_key="%[1]s_%[2]s_0" call-id="%[4]d" rc-code="%[3]d"
op-status="0" interval="0" exit-reason="no disk" last-rc-change="1600000000" transition-key="1:1:0:x" transition-magic="0:%[3]d;1:1:0:x"/>`, id, task, rc, call)
	}
	for id, operations := range histories {
		history += `<lrm_resource id="` + id + `" class="ocf" provider="pacemaker" type="Dummy">` + operations + `</lrm_resource>`
	}
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" have-quorum="1"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="s" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes><node id="1" uname="n1"/></nodes>
<resources>` + resources + `</resources><constraints/></configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources>` + history +
		`</lrm_resources></lrm></node_state></status></cib>`))
	if err != nil {
		t.Fatal(err)
	}
	return Facts{Doc: doc, Now: time.Unix(1700000000, 0).UTC(), Nodes: []string{"n1"}, Hosts: map[string]Host{"n1": host},
		State: api.State{Running: true, View: api.View{Quorate: true, Members: []api.Member{{Name: "n1", Online: true}}}}}
}

func dummy(id, role string) string {
	meta := ""
	if role != "" {
		meta = fmt.Sprintf(`<meta_attributes id="%[1]s-m"><nvpair id="%[1]s-r" name="target-role" value="%[2]s"/></meta_attributes>`, id, role)
	}
	return `<primitive id="` + id + `" class="ocf" provider="pacemaker" type="Dummy">` + meta + `</primitive>`
}

func TestNew_ResourceAndClusterStatus(t *testing.T) {
	promotable := `<clone id="c">` + `<meta_attributes id="m"><nvpair id="p" name="promotable" value="true"/></meta_attributes>` + dummy("a", "") + `</clone>`
	for _, c := range []struct {
		what, resources string
		done            []string
		resource, whole string
	}{
		{"running", dummy("a", ""), []string{"a start 0"}, running, statusOK},
		{"not running", dummy("a", ""), nil, blocked, statusError},
		{"disabled", dummy("a", "Stopped"), []string{"a stop 0"}, disabled, statusOK},
		{"all group members running", `<group id="g">` + dummy("a", "") + dummy("b", "") + `</group>`, []string{"a start 0", "b start 0"}, running, statusOK},
		{"second group member not running", `<group id="g">` + dummy("a", "") + dummy("b", "") + `</group>`, []string{"a start 0"}, partiallyRunning, statusWarning},
		{"first group member not running", `<group id="g">` + dummy("a", "") + dummy("b", "") + `</group>`, nil, blocked, statusError},
		{"not promoted", promotable, []string{"a start 0"}, partiallyRunning, statusWarning},
		{"promoted", promotable, []string{"a promote 0"}, running, statusOK},
	} {
		s, violation := buildAndValidate(t, clusterFacts(t, c.resources, c.done...))
		if violation != "" {
			t.Errorf("%s: %s", c.what, violation)
		}
		if s.Resources[0].Status != c.resource || s.Status != c.whole {
			t.Errorf("%s: resource and cluster status = %s, %s, want %s, %s", c.what, s.Resources[0].Status, s.Status, c.resource, c.whole)
		}
	}
}

func resourceOf(t *testing.T, f Facts) Resource {
	t.Helper()
	s, _ := buildAndValidate(t, f)
	return s.Resources[0]
}

// A failed operation is an error while the resource is not running, and a warning otherwise.
func TestNew_FailureIsErrorUnlessRunning(t *testing.T) {
	const message = "start failed on n1: error (no disk), 2020-09-13 12:26:40"
	f := clusterFacts(t, dummy("a", ""), "a start 1")
	if r := resourceOf(t, f); r.Status != running || len(r.Errors) != 0 || len(r.Warnings) != 1 || r.Warnings[0].Message != message {
		t.Errorf("active resource: status %s, errors %+v, warnings %+v, want running with one warning", r.Status, r.Errors, r.Warnings)
	}
	f = clusterFacts(t, dummy("a", ""), "a start 1", "a stop 0")
	if r := resourceOf(t, f); r.Status != failed || len(r.Errors) != 1 || len(r.Warnings) != 0 {
		t.Errorf("stopped resource: status %s, errors %+v, warnings %+v, want failed with one error", r.Status, r.Errors, r.Warnings)
	}
	delete(f.Hosts, "n1")
	if s, _ := buildAndValidate(t, f); s.Nodes[0].Status != unknown || s.Status != statusError {
		t.Errorf("unresponsive node = %+v with cluster status %s, want unknown and error", s.Nodes[0], s.Status)
	}
}

func TestNew_MasksSecrets(t *testing.T) {
	f := clusterFacts(t, `<primitive id="f" class="stonith" type="fence_ipmilan"><instance_attributes id="i"><nvpair id="p" name="password" value="hush"/>
<nvpair id="u" name="username" value="admin"/></instance_attributes></primitive>`)
	s, _ := buildAndValidate(t, f)
	data, err := json.Marshal(s)
	if err != nil || strings.Contains(string(data), "hush") || !strings.Contains(string(data), `"name":"password","value":"`+redact.Mark+`"`) ||
		!strings.Contains(string(data), `"value":"admin"`) {
		t.Errorf("status = %s, %v, want only the password masked", data, err)
	}
}

func TestNew_WithoutCluster(t *testing.T) {
	if s, violation := buildAndValidate(t, Facts{Now: time.Unix(0, 0)}); violation != "" || s.Quorate != nil || s.Status != statusError {
		t.Errorf("schema violation %q in status %+v, want none, a null quorum and the status error", violation, s)
	}
}
