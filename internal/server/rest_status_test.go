package server

import (
	"compress/gzip"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/status"
)

// sampleCIB describes a cluster of two nodes. The resource ip runs on n1, and web has failed on n1 and is stopped. If
// ACLs are enabled, they hide the resource "hidden" from members of haclient.
const sampleCIB = `<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="5" num_updates="3" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/>ACL</cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes>
<resources><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/><primitive id="web" class="ocf" provider="heartbeat" type="apache"/>
<primitive id="hidden" class="ocf" provider="heartbeat" type="apache"><instance_attributes id="hidden-i"><nvpair id="hidden-p" name="password" value="hunter2!"/></instance_attributes></primitive></resources>
<constraints><rsc_location id="loc-web" rsc="web" node="n2" score="-INFINITY"/></constraints>
<acls><acl_group id="haclient"><role id="r"/></acl_group><acl_role id="r"><acl_permission id="p1" kind="read" xpath="/cib"/><acl_permission id="p2" kind="deny" xpath="//*[@id='hidden']"/>
<acl_permission id="p3" kind="deny" object-type="acls"/></acl_role></acls>
</configuration><status>
<node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
<transient_attributes id="1"><instance_attributes id="s1"><nvpair id="f1" name="fail-count-web#start_0" value="INFINITY"/></instance_attributes></transient_attributes>
<lrm id="1"><lrm_resources><lrm_resource id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><lrm_rsc_op id="ip_last_0" operation_key="ip_start_0" operation="start" transition-key="3:1:0:a" transition-magic="0:0;3:1:0:a" call-id="9" rc-code="0" op-status="0" interval="0"/></lrm_resource>
<lrm_resource id="web" class="ocf" provider="heartbeat" type="apache"><lrm_rsc_op id="web_last_0" operation_key="web_stop_0" operation="stop" transition-key="3:1:0:a" transition-magic="0:0;3:1:0:a" call-id="9" rc-code="0" op-status="0" interval="0"/>
<lrm_rsc_op id="web_last_failure_0" operation_key="web_start_0" operation="start" transition-key="2:1:0:a" transition-magic="0:1;2:1:0:a" call-id="8" rc-code="1" op-status="0" interval="0" last-rc-change="1699999000" exit-reason="port in use"/></lrm_resource>
</lrm_resources></lrm></node_state>
<node_state id="2" uname="n2" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

// startSampleNode starts a node with sampleCIB and logs in as hacluster. enableACLs sets the property enable-acl.
func startSampleNode(t *testing.T, enableACLs bool) *node {
	t.Helper()
	n := start(t, nil)
	n.reuseConnections()
	n.cluster.doc = parseSampleCIB(t, enableACLs)
	n.cluster.state = api.State{Node: "n1", NodeID: 1, Running: true, Warnings: []string{"the disk is full"}}
	n.token = n.login("hacluster")
	return n
}

func parseSampleCIB(t *testing.T, enableACLs bool) *cib.Document {
	t.Helper()
	acl := ""
	if enableACLs {
		acl = `<nvpair id="o2" name="enable-acl" value="true"/>`
	}
	doc, err := cib.Parse([]byte(strings.Replace(sampleCIB, "ACL", acl, 1)))
	if err != nil {
		t.Fatal(err)
	}
	return doc
}

// getJSON sends a GET request and returns the decoded JSON response.
func getJSON[T any](n *node, path, token string) T {
	n.t.Helper()
	code, text := n.request("GET", path, nil, token)
	var v T
	if err := json.Unmarshal([]byte(text), &v); err != nil || code != http.StatusOK {
		n.t.Fatalf("GET %s = %d %s, want 200 and valid JSON", path, code, text)
	}
	return v
}

func TestGetStatus_GridAndProblems(t *testing.T) {
	n := startSampleNode(t, false)
	g := getJSON[api.StatusResponse](n, api.PathStatus, n.token)
	if g.Version != "0.5.3" || g.State.Node != "n1" {
		t.Errorf("version = %s, state = %+v, want 0.5.3 on n1", g.Version, g.State)
	}
	for _, want := range []struct{ resource, node, state, why string }{
		{"ip", "n1", "started", ""}, {"ip", "n2", "allowed", ""}, {"web", "n1", "failed", "port in use"},
		{"web", "n2", "not-allowed", "constraint 'loc-web' bans it"},
	} {
		if c := g.Grid[want.resource][want.node]; c.State != want.state || !strings.Contains(c.Why, want.why) {
			t.Errorf("%s on %s = %+v, want %s with the reason %q", want.resource, want.node, c, want.state, want.why)
		}
	}
	texts := ""
	for _, p := range g.Problems {
		texts += p.Text + " => " + strings.Join(p.Fix, "; ") + "\n"
	}
	if !strings.Contains(texts, "web is stopped: on n1, its start failed") ||
		!strings.Contains(texts, "then run: pcs resource cleanup web") || !strings.Contains(texts, "the disk is full") {
		t.Errorf("problems lack the failure of web, its fix or the warning:\n%s", texts)
	}
	view, err := status.New(n.cluster.doc, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var shown, want any
	if json.Unmarshal(g.Status, &shown) != nil || json.Unmarshal(view.JSON(), &want) != nil {
		t.Fatal("the status is not valid JSON")
	}
	shown.(map[string]any)["at"] = want.(map[string]any)["at"]
	if diff := cmp.Diff(want, shown); diff != "" {
		t.Errorf("the status differs from that of pcs status (-want +got):\n%s", diff)
	}
}

// An unchanged status is neither rebuilt nor sent again.
func TestGetStatus_CachedPerVersion(t *testing.T) {
	n := startSampleNode(t, false)
	get := func(tag string) (code int, newTag string) {
		r, err := http.NewRequest(http.MethodGet, n.url+api.PathStatus, nil)
		if err != nil {
			t.Fatal(err)
		}
		r.AddCookie(&http.Cookie{Name: "token", Value: n.token})
		r.Header.Set("If-None-Match", tag)
		r.Header.Set("Accept-Encoding", "gzip") // setting it explicitly disables transparent decompression
		resp, err := n.transport.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			var g api.StatusResponse
			if z, err := gzip.NewReader(resp.Body); err != nil || json.NewDecoder(z).Decode(&g) != nil || g.Version == "" {
				t.Errorf("decode gzip response: error %v, status %+v, want a status with a version", err, g)
			}
		}
		return resp.StatusCode, resp.Header.Get("ETag")
	}
	n.cluster.state.Links = []api.Link{{Number: 1, RTTus: 180}}
	_, first := get("")
	n.cluster.doc = cib.New("pacemaker-3.9", "3.19.0") // a rebuilt response would differ
	n.cluster.doc.SetVersion(cib.Version{Epoch: 5, NumUpdates: 3})
	n.cluster.state.Links = []api.Link{{Number: 1, RTTus: 190}}
	if code, tag := get(first); code != http.StatusNotModified || tag != first {
		t.Errorf("unchanged status = %d with ETag %s, want 304 and the same ETag", code, tag)
	}
	n.cluster.doc.SetVersion(cib.Version{Epoch: 5, NumUpdates: 4})
	code, second := get(first)
	if code != http.StatusOK || second == first {
		t.Errorf("status after a CIB change = %d with ETag %s, want 200 and a new ETag", code, second)
	}
	n.cluster.state.Warnings = nil
	code, third := get(second)
	if code != http.StatusOK || third == second {
		t.Errorf("status after a state change = %d with ETag %s, want 200 and a new ETag", code, third)
	}
	n.cluster.state.Fencing = []api.FenceTest{{Device: "web", Node: "n1", GoodMS: 1, TriedMS: 1}}
	_, tested := get(third)
	n.cluster.state.Fencing = []api.FenceTest{{Device: "web", Node: "n1", GoodMS: 2, TriedMS: 2}}
	if code, again := get(tested); code != http.StatusOK || again == tested {
		t.Errorf("status after a new fence test = %d with ETag %s, want 200 and a new ETag", code, again)
	}
}

// The status contains only what the ACLs let the user read.
func TestGetStatus_AppliesACLs(t *testing.T) {
	n := startSampleNode(t, true)
	n.cluster.state.Fencing = []api.FenceTest{{Device: "hidden", Node: "n1"}, {Device: "web", Node: "n1"}}
	amy := n.login("amy")
	_, all := n.request("GET", api.PathStatus, nil, n.token)
	_, text := n.request("GET", api.PathStatus, nil, amy)
	if !strings.Contains(all, "hidden") || strings.Contains(text, "hidden") || !strings.Contains(text, `"web"`) {
		t.Errorf("status for amy = %s, want web but not hidden, which hacluster must see", text)
	}
}

func TestGetStatus_ClusterStopped(t *testing.T) {
	n := startSampleNode(t, false)
	n.cluster.doc, n.cluster.err = nil, &api.Error{Code: api.CodeNotRunning, Message: "cluster services are not running"}
	g := getJSON[api.StatusResponse](n, api.PathStatus, n.token)
	if string(g.Status) != "null" || g.State.Node != "n1" || len(g.Problems) != 1 || g.Problems[0].Summary != "the disk is full" {
		t.Errorf("status = %+v, want only the node's state and its warning", g)
	}
}
