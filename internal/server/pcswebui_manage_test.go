package server

import (
	"net/url"
	"os"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/command/clustercmd"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/report"
)

// addKnownHost stores the address of other and a token for it in n's known-hosts, under name.
func (n *node) addKnownHost(name string, other *node) {
	n.t.Helper()
	host, port, _ := strings.Cut(strings.TrimPrefix(other.url, "https://"), ":")
	number, err := strconv.Atoi(port)
	if err != nil {
		n.t.Fatal(err)
	}
	known, err := auth.LoadKnownHosts(n.root.KnownHosts())
	if err != nil && !os.IsNotExist(err) {
		n.t.Fatal(err)
	}
	known = known.Change(map[string]auth.Host{name: {Dests: []auth.Dest{{Addr: host, Port: number}}, Token: other.login("hacluster")}}, nil)
	if err := known.Save(n.root.KnownHosts()); err != nil {
		n.t.Fatal(err)
	}
}

// tokenFor returns the token that n has stored for the named node.
func (n *node) tokenFor(name string) string {
	n.t.Helper()
	known, err := auth.LoadKnownHosts(n.root.KnownHosts())
	if err != nil {
		n.t.Fatal(err)
	}
	return known.Hosts[name].Token
}

// cluster_status includes the status of the other nodes. If cluster services are stopped on this node, the whole
// response comes from a node on which they run.
func TestPcsWebUI_StatusOfOtherNodes(t *testing.T) {
	n, other := start(t, nil), start(t, nil)
	n.joinCluster()
	other.joinCluster()
	other.cluster.state.Node = "node2"
	n.addKnownHost("node2", other)
	code, body := n.request("GET", "/managec/c/cluster_status", nil, n.token)
	if code != 200 || strings.Contains(body, `"status":"unknown"`) || strings.Contains(body, "nodes_not_authorized") {
		t.Errorf("cluster_status = %d %s, want node2 to be reachable and authorized", code, body)
	}
	if _, err := auth.NewTokens(other.root.PcsUsers()).Remove(n.tokenFor("node2")); err != nil {
		t.Fatal(err)
	}
	if _, body := n.request("GET", "/managec/c/cluster_status", nil, n.token); !strings.Contains(body, `"type":"nodes_not_authorized","node_list":["node2"]`) {
		t.Errorf("cluster_status = %s, want a warning that node2 rejects the token", body)
	}
	n.addKnownHost("node2", other)
	n.cluster.err = &api.Error{Code: api.CodeNotRunning, Message: "stopped"}
	n.cluster.state.Running = false
	if code, body := n.request("GET", "/managec/c/cluster_status", nil, n.token); code != 200 || !strings.Contains(body, `"id":"db"`) {
		t.Errorf("cluster_status from the stopped node1 = %d %s, want the resources from node2", code, body)
	}
	// If all nodes are stopped, the request is not forwarded in a loop.
	other.cluster.err, other.cluster.state.Running = n.cluster.err, false
	if code, body := n.request("GET", "/managec/c/cluster_status", nil, n.token); code != 200 || !strings.Contains(body, `"resource_list":[]`) ||
		!strings.Contains(body, `"quorate":null`) {
		t.Errorf("cluster_status with all nodes stopped = %d %s, want no resources and a null quorum", code, body)
	}
}

func TestPcsWebUI_ManageCommands(t *testing.T) {
	n, other := start(t, nil), start(t, nil)
	n.addKnownHost("node2", other)
	n.token = n.login("hacluster")
	n.program.result = command.Result{Data: []byte(`{"node1":"Online","node2":"Unable to authenticate"}`)}
	n.want("GET", "/manage/check_auth_against_nodes?node_list[]=node1&node_list[]=node2&node_list[]=node3", nil, 200,
		`{"node1":"Online","node2":"Unable to authenticate","node3":"Offline"}`)
	n.program.result = command.Result{}
	n.want("POST", "/manage/auth_gui_against_nodes", formOf("data_json", `{"nodes":{"node1":{"password":"a","dest_list":[{"addr":"","port":""}]},
		"node2":{"password":"b","dest_list":[{"addr":"fe80::1","port":"2225"}]}}}`), 200, `{"node_auth_error":{"node1":0,"node2":0},"plaintext_error":""}`)
	want := clustercmd.AuthenticateHosts{Hosts: []clustercmd.Host{clustercmd.NewHost("node2", "[fe80::1]:2225")},
		User: "hacluster", Password: "b"}
	if got := n.program.lastJob().Request; !reflect.DeepEqual(got, want) {
		t.Errorf("request = %+v, want %+v", got, want)
	}
	n.program.result = command.Result{Reports: report.List{report.NewError("X", "node1: Username and/or password is incorrect")}}
	n.want("POST", "/manage/auth_gui_against_nodes", formOf("data_json", `{"nodes":{"node1":{"password":"a"}}}`), 200,
		`{"node_auth_error":{"node1":1},"plaintext_error":"Error: node1: Username and/or password is incorrect"}`)

	// A new cluster must include this node.
	n.want("GET", "/manage/can-add-cluster-or-nodes?cluster=new&node_names[]=node1&node_names[]=node2", nil, 200, "")
	n.want("GET", "/manage/can-add-cluster-or-nodes?cluster=new&node_names[]=node2", nil, 400,
		"The new cluster does not include this node, node1, and the web UI manages only its own node's cluster. Use the web UI on one of: node2")
	n.want("POST", "/manage/send-known-hosts-to-node", url.Values{"target_node": {"node2"}, "node_names[]": {"node2"}}, 200, "success")
	if known, err := auth.LoadKnownHosts(other.root.KnownHosts()); err != nil || known.Hosts["node2"].Token == "" {
		t.Errorf("known hosts on node2 = %+v, %v, want a token for node2", known, err)
	}
	n.want("POST", "/manage/send-known-hosts-to-node", url.Values{"target_node": {"node9"}}, 400, "This node has no token for 'node9'. Run 'pcs host auth node9'")
	if code, body := n.request("POST", "/manage/api/v1/cluster-setup", url.Values{"target_node": {"node1"},
		"setup_data": {`{"nodes":[]}`}}, n.token); code != 200 ||
		!strings.HasPrefix(body, `{"status":"error","status_msg":null,"report_list":[{`) {
		t.Errorf("cluster-setup without nodes = %d %s, want 200 and an error report", code, body)
	}
	other.joinCluster()
	n.want("GET", "/manage/can-add-cluster-or-nodes?node_names[]=node2", nil, 400, "These nodes are already in a cluster: 'node2'")
	n.want("POST", "/manage/existingcluster", formOf("node-name", "node2"), 400,
		"The web UI manages only its own node's cluster. Use the web UI on a node of the other cluster")
	n.joinCluster()
	n.want("POST", "/manage/remember-cluster", url.Values{"cluster_name": {"c"}, "nodes[]": {"node1"}}, 200, "")
	n.want("GET", "/manage/can-add-cluster-or-nodes?cluster=new&node_names[]=node1", nil, 400,
		"This node is already in cluster 'c', and the web UI manages only that cluster. Use the web UI on a node that is not in a cluster")
	n.want("POST", "/manage/removecluster", formOf("clusterid-c", "true"), 400,
		"The cluster cannot be removed from the list, because the web UI always shows its own node's cluster")

	n.token = n.login("amy") // has the write permission, but not full
	for _, path := range []string{"auth_gui_against_nodes", "send-known-hosts-to-node", "api/v1/cluster-setup", "remember-cluster"} {
		n.want("POST", "/manage/"+path, url.Values{}, 403, "Permission denied")
	}
}

// The entries of known-hosts are distributed to all nodes of the cluster.
func TestPcsWebUI_SharesKnownHosts(t *testing.T) {
	n, other := start(t, nil), start(t, nil)
	n.joinCluster()
	other.joinCluster()
	n.addKnownHost("node1", n)
	n.want("POST", "/managec/c/fix_auth_of_cluster", url.Values{}, 400,
		"Error: Unable to synchronize and save known-hosts on nodes: node2. Run 'pcs host auth node2' to make sure the nodes are authorized.")
	n.addKnownHost("node2", other)
	n.want("POST", "/managec/c/send-known-hosts", formOf("node_names[]", "node1"), 200, "success")
	if known, err := auth.LoadKnownHosts(other.root.KnownHosts()); err != nil || len(known.Hosts) != 2 {
		t.Errorf("known hosts on node2 = %+v, %v, want two hosts", known, err)
	}
}

func TestPcsWebUI_SavesPermissions(t *testing.T) {
	n := start(t, nil)
	n.joinCluster()
	n.want("POST", "/managec/c/permissions_save", url.Values{"permissions[0][name]": {"amy"}, "permissions[0][type]": {"user"},
		"permissions[0][allow][read]": {"1"}, "permissions[0][allow][write]": {"0"}, "other": {"x"}}, 200, "Permissions saved")
	if list, err := auth.Permissions(n.root); err != nil || len(list) != 1 || list[0].Name != "amy" || strings.Join(list[0].Allow, " ") != "read" {
		t.Errorf("permissions = %+v, %v, want only read for amy", list, err)
	}
}
