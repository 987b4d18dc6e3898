package server

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/redact"
)

// joinCluster configures n as a member of a running cluster with one resource and one property, and logs in as
// hacluster.
func (n *node) joinCluster() {
	n.t.Helper()
	write(n.t, n.root.CorosyncConf(),
		"totem {\ncluster_name: c\n}\nnodelist {\nnode {\nname: node1\nring0_addr: a\nnodeid: 1\n}\nnode {\nname: "+
			"node2\nring0_addr: b\nnodeid: 2\n}\n}\n")
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9"><configuration><crm_config><cluster_property_set id="o">
<nvpair id="n" name="no-quorum-policy" value="stop"/></cluster_property_set></crm_config><nodes><node id="1" uname="node1"/></nodes>
<resources><primitive id="db" class="ocf" provider="heartbeat" type="pgsql"/></resources><constraints/></configuration><status/></cib>`))
	if err != nil {
		n.t.Fatal(err)
	}
	n.cluster.doc, n.cluster.state.ClusterName, n.cluster.state.Running = doc, "c", true
	n.token = n.login("hacluster")
}

func TestPcsWebUI_ClusterStatus(t *testing.T) {
	n := start(t, nil)
	n.want("GET", "/imported-cluster-list", nil, 401, `{"notauthorized":"true"}`)
	n.token = n.login("hacluster")
	n.want("GET", "/imported-cluster-list", nil, 200, `{"cluster_list":[]}`)
	n.joinCluster()
	n.want("GET", "/imported-cluster-list", nil, 200, `{"cluster_list":[{"name":"c"}]}`)
	for _, path := range []string{"/managec/c/cluster_status", "/remote/cluster_status"} {
		code, body := n.request("GET", path, nil, n.token)
		var got struct {
			Name      string                                  `json:"cluster_name"`
			User      string                                  `json:"username"`
			Nodes     []struct{ Name, Status, Uptime string } `json:"node_list"`
			Resources []struct{ ID, Status string }           `json:"resource_list"`
			Warnings  []struct{ Type string }                 `json:"warning_list"`
		}
		if err := json.Unmarshal([]byte(body), &got); err != nil || code != 200 || got.Name != "c" || got.User != "hacluster" || len(got.Nodes) != 2 ||
			got.Nodes[0].Status != "offline" || !strings.Contains(got.Nodes[0].Uptime, " days, ") || got.Nodes[1].Status != "unknown" ||
			len(got.Resources) != 1 || got.Resources[0].ID != "db" {
			t.Errorf("GET %s = %d %s, %v, want cluster c with node1 offline, node2 unknown and resource db", path, code, body, err)
		}
		if !strings.Contains(body, `"type":"nodes_not_authorized","node_list":["node2"]`) {
			t.Errorf("status = %s, want a warning that there is no token for node2", body)
		}
	}
	n.want("GET", "/managec/other/cluster_status", nil, 404, "Unknown cluster")
	n.want("GET", "/managec/c/nope", nil, 404, "Unknown Request")
	// Commands that change something reject GET, and commands that only pcs uses are not served below /managec.
	n.want("GET", "/managec/c/cluster_destroy", nil, 405, "<html><title>405: Method Not Allowed</title><body>405: Method Not Allowed</body></html>")
	n.want("POST", "/managec/c/get_configs", url.Values{}, 404, "Unknown Request")
	if code, body := n.request("GET", "/managec/c/get_cluster_properties_definition", nil, n.token); code != 200 ||
		!strings.Contains(body, `"no-quorum-policy":{"name":"no-quorum-policy"`) {
		t.Errorf("property definitions = %d %.200s, want 200 and no-quorum-policy", code, body)
	}
	if code, body := n.raw("POST", "/managec/c/api/v1/resource-disable",
		strings.NewReader(`{"resource_or_tag_ids":["db"]}`), "application/json", n.token); code != 200 ||
		!strings.HasPrefix(body, `{"status":"success"`) || n.program.lastLine() != "-- resource disable db" {
		t.Errorf("resource-disable = %d %s and ran %v, want db to be disabled", code, body, n.program.last())
	}
}

// Each pcs-web-ui form is converted to a request. The test checks the description of that request.
func TestPcsWebUI_Forms(t *testing.T) {
	n := start(t, nil)
	n.reuseConnections()
	n.joinCluster()
	for _, c := range []struct{ path, form, want string }{
		{"update_resource", "resource_id=db&_res_paramne_b=1+2&_res_paramne_a=", "-- resource update db a= b=1 2"},
		{"update_fence_device", "resource_id=f&_res_paramne_ip=x&_res_paramne_password=" + redact.Mark, "-- stonith update f ip=x"},
		{"update_resource", "resource_id=db&_res_paramne_password=" + redact.Mark, ""},
		{"remove_resource", "resid-b=true&resid-a=true&force=1", "--force -- resource delete a b"},
		{"remove_resource", "resid-f=true&is-stonith=true", "-- stonith delete f"},
		{"remove_resource", "resid-db=true&resid-gone=true&no_error_if_not_exists=true", "-- resource delete db"},
		{"remove_resource", "resid-gone=true&no_error_if_not_exists=true", ""},
		{"resource_cleanup", "resource=db", "-- resource cleanup db"},
		{"resource_refresh", "resource=db&strict=1", "--strict -- resource refresh db"},
		{"resource_clone", "resource_id=db", "-- resource clone db"},
		{"resource_unclone", "resource_id=db", "-- resource unclone db"},
		{"resource_change_group", "resource_id=db&group_id=g&old_group_id=", "-- resource group add g db"},
		{"resource_change_group", "resource_id=db&group_id=g&in_group_position=before&in_group_reference_resource_id=x", "--before=x -- resource group add g db"},
		{"resource_change_group", "resource_id=db&group_id=&old_group_id=g", "-- resource group remove g db"},
		{"add_meta_attr_remote", "res_id=db&key=target-role&value=Stopped", "-- resource meta db target-role=Stopped"},
		{"add_meta_attr_remote", "res_id=f&key=a&value=&is-stonith=true", "-- stonith meta f a="},
		{"add_node_attr_remote", "node=node1&key=a&value=", "-- node attribute node1 a="},
		{"set_node_utilization", "node=node1&name=cpu&value=2", "-- node utilization node1 cpu=2"},
		{"set_resource_utilization", "resource_id=db&name=cpu&value=2", "-- resource utilization db cpu=2"},
		{"add_constraint_remote", "c_type=loc&res_id=regexp%25d.*&node_id=node1&score=-INFINITY", "-- constraint location regexp%d.* prefers node1=-INFINITY"},
		{"add_constraint_remote", "c_type=col&res_id=db&target_res_id=ip&score=&colocation_type=&force=true",
			"--force -- constraint colocation add db with ip score=INFINITY"},
		{"add_constraint_remote", "c_type=ord&res_id=db&res_action=promote&target_res_id=ip&target_action=start&score=&order=after",
			"-- constraint order promote db then start ip"},
		{"add_constraint_remote", "c_type=ord&res_id=db&target_res_id=ip&score=5&order=before", "-- constraint order ip then db score=5"},
		{"add_constraint_rule_remote", "c_type=loc&res_id=db&rule=%23uname+eq+node1&score=5", "-- constraint location db rule score=5 #uname eq node1"},
		{"remove_constraint_remote", "constraint_id=x", "-- constraint delete x"},
		{"remove_constraint_rule_remote", "rule_id=x", "-- constraint delete x"},
		{"update_cluster_settings", "config[no-quorum-policy]=stop&config[batch-limit]=3&config[enable-acl]=&hidden[hidden_input]=", "-- property set batch-limit=3"},
		{"update_cluster_settings", "config[no-quorum-policy]=stop&force=true", ""},
		{"cluster_start", "name=node2", "-- cluster start node2"},
		{"cluster_start", "", ""},
		{"cluster_start", "all=1", "--all -- cluster start"},
		{"cluster_stop", "name=node2&force=1", "--force -- cluster stop node2"},
		{"cluster_stop", "", ""},
		{"cluster_destroy", "all=1", "--all -- cluster destroy"},
	} {
		form, err := url.ParseQuery(c.form)
		if err != nil {
			t.Fatal(err)
		}
		n.program.runs = nil
		code, body := n.request("POST", "/managec/c/"+c.path, form, n.token)
		if got := n.program.lastLine(); code != 200 || got != c.want {
			t.Errorf("%s %s: %d %s\n%s, want\n%s", c.path, c.form, code, body, got, c.want)
		}
	}
	if got := strings.Join(n.cluster.commands, " "); got != "start stop" {
		t.Errorf("local cluster commands = %q, want start and stop", got)
	}
	for _, name := range []string{"update_resource", "remove_resource", "resource_cleanup", "add_constraint_remote", "resource_change_group"} {
		n.program.runs = nil
		if code, body := n.request("POST", "/managec/c/"+name, url.Values{}, n.token); code != 400 ||
			!strings.HasSuffix(body, "' is missing") || len(n.program.runs) > 0 {
			t.Errorf("%s without parameters = %d %s and ran %v, want 400 and nothing run", name, code, body, n.program.runs)
		}
	}
	n.want("POST", "/managec/c/update_resource", url.Values{"resource_id": {"db"}, "_res_paramne_url": {"db://u:" + redact.Mark + "@h"}}, 400,
		"Parameter 'url' is partly masked: enter the whole value, including the password")
	// Errors are returned as text. The text contains "--force", which makes pcs-web-ui offer to force the request.
	n.program.result = command.Result{Reports: report.List{report.NewOverridable("X", "in use", report.Force, false)}}
	n.want("POST", "/managec/c/remove_resource", formOf("resid-db", "true"), 400, "Error: in use, use --force to override\n")
	n.want("POST", "/managec/c/update_resource", url.Values{"resource_id": {"db"}, "_res_paramne_a": {"1"}}, 200,
		`{"error":"true","stderr":"Error: in use, use --force to override\n","stdout":""}`)
	n.want("POST", "/managec/c/resource_cleanup", formOf("resource", "db"), 200,
		`{"error":"true","stderror":"Error: in use, use --force to override\n","stdout":""}`)
}

// The static files of pcs-web-ui are public. All other routes require a session.
func TestPcsWebUI_FilesAndLogin(t *testing.T) {
	n := start(t, nil)
	n.joinCluster()
	n.token = ""
	b := n.browser()
	if a := b.request("GET", "/ui/", ""); a.StatusCode != 302 || a.Header.Get("Location") != "/gpcs/" {
		t.Errorf("GET /ui/ without pcs-web-ui installed = %d %v, want a redirect to /gpcs/", a.StatusCode, a.Header)
	}
	write(t, n.root.Join("/usr/share/pcsd/public/ui/index.html"), "the page")
	write(t, n.root.Join("/usr/share/pcsd/public/ui/static/js/main.js"), "its script")
	write(t, n.root.Join("/usr/share/pcsd/public/secret"), "beside it")
	for path, want := range map[string]string{"/ui/": "the page", "/ui/cluster/c/resources": "the page",
		"/ui/static/js/main.js": "its script", "/ui/static": "the page"} {
		if code, body := b.fetch("GET", path, ""); code != 200 || body != want {
			t.Errorf("GET %s = %d %q, want 200 %q", path, code, body, want)
		}
	}
	for _, path := range []string{"/ui/../secret", "/ui/%2e%2e/secret", "/ui/static/..%2f..%2f..%2fsecret"} {
		if code, body := b.fetch("GET", path, ""); code != 400 {
			t.Errorf("GET %s = %d %s, want 400", path, code, body)
		}
	}
	form := "Content-Type: application/x-www-form-urlencoded"
	if code, body := b.fetch("POST", "/ui/login", "username=amy&password=wrong", form); code != 401 || body != `{"notauthorized":"true"}` {
		t.Errorf("login with a wrong password = %d %s, want 401", code, body)
	}
	if code, body := b.fetch("GET", "/managec/c/cluster_status", ""); code != 401 {
		t.Errorf("cluster_status before login = %d %s, want 401", code, body)
	}
	if code, body := b.fetch("POST", "/ui/login", "username=amy&password=Secret.123", form); code != 200 || body != "" || b.cookie == nil {
		t.Fatalf("login = %d %s, want 200, an empty body and a cookie", code, body)
	}
	if code, body := b.fetch("GET", "/managec/c/cluster_status", ""); code != 200 || !strings.Contains(body, `"username":"amy"`) {
		t.Errorf("cluster_status after login = %d %s, want 200 for amy", code, body)
	}
	if code, body := b.fetch("GET", "/managec/c/cluster_status", "", "X-Requested-With: "); code != 401 {
		t.Errorf("cluster_status without X-Requested-With = %d %s, want 401", code, body)
	}
	if code, body := b.fetch("GET", "/remote/cluster_status", ""); code != 401 {
		t.Errorf("GET /remote/cluster_status with a session = %d %s, want 401", code, body)
	}
	if code, body := b.fetch("POST", "/managec/c/cluster_destroy", "", form); code != 403 || len(n.cluster.commands) > 0 {
		t.Errorf("cluster_destroy by amy = %d %s, want 403 and no command", code, body)
	}
	if code, body := b.fetch("GET", "/ui/logout", ""); code != 200 || body != "OK" || b.cookie != nil {
		t.Errorf("logout = %d %s, want 200 OK and a deleted cookie", code, body)
	}
}

func TestPcsWebUI_Agents(t *testing.T) {
	n := start(t, nil)
	n.joinCluster()
	for _, path := range []string{"/usr/lib/ocf/resource.d/own/fake", "/usr/sbin/fence_fake"} {
		write(t, n.root.Join(path), strings.Replace(fakeAgent, "[ \"$1\" = meta-data ] || exit 3", "", 1))
		if err := os.Chmod(n.root.Join(path), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	post := func(command, body string) string {
		t.Helper()
		code, resp := n.raw("POST", "/managec/c/api/v1/"+command, strings.NewReader(body), "application/json", n.token)
		if code != 200 {
			t.Errorf("%s %s = %d %s, want 200", command, body, code, resp)
		}
		return resp
	}
	const bare = `{"actions":[],"default_actions":[],"longdesc":null,"name":"%s","parameters":[],"provider":%s,"shortdesc":null,"standard":"%s","type":"%s"}`
	if got := post("resource-agent-list-agents", `{"describe":false,"search":"own"}`); !strings.Contains(got,
		`"data":[`+fmt.Sprintf(bare, "ocf:own:fake", `"own"`, "ocf", "fake")+`]`) {
		t.Errorf("resource agents = %s, want ocf:own:fake without metadata", got)
	}
	if got := post("stonith-agent-list-agents", `{"describe":false}`); !strings.Contains(got,
		fmt.Sprintf(bare, "stonith:fence_fake", "null", "stonith", "fence_fake")) {
		t.Errorf("fence agents = %s, want fence_fake without metadata", got)
	}
	for command, name := range map[string]string{"resource-agent-describe-agent": "ocf:own:fake", "stonith-agent-describe-agent": "fence_fake"} {
		got := post(command, `{"agent_name":"`+name+`"}`)
		var resp struct {
			Data struct {
				Name       string
				Parameters []struct{ Name, Type, Shortdesc, Longdesc *string }
				Operations []struct{ Name, Interval string } `json:"default_actions"`
			}
		}
		if err := json.Unmarshal([]byte(got), &resp); err != nil || !strings.HasSuffix(resp.Data.Name, name) || len(resp.Data.Operations) != 1 ||
			resp.Data.Operations[0].Interval != "10s" || len(resp.Data.Parameters) < 2 {
			t.Errorf("%s = %s, %v, want the agent with its parameters and one default operation", command, got, err)
		}
		for _, p := range resp.Data.Parameters {
			if p.Name == nil || p.Type == nil || p.Shortdesc == nil || p.Longdesc == nil {
				t.Errorf("%s = %s, want no null in a parameter's name, type or descriptions", command, got)
			}
		}
	}
	for _, name := range []string{"nope", "ocf:own:nope"} {
		if got := post("resource-agent-describe-agent", `{"agent_name":"`+name+`"}`); !strings.HasPrefix(got, `{"status":"error"`) {
			t.Errorf("description of the unknown agent %s = %s, want an error", name, got)
		}
	}
}
