package server_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/server/core"
	"gpcs/test/testutil/testnode"
)

// task is the status of a task as API v2 reports it.
type task struct {
	Ident   string `json:"task_ident"`
	State   string `json:"state"`
	Finish  string `json:"task_finish_type"`
	Reports []struct {
		Severity struct {
			Level string  `json:"level"`
			Force *string `json:"force_code"`
		} `json:"severity"`
		Message struct {
			Code string `json:"code"`
			Text string `json:"message"`
		} `json:"message"`
	} `json:"reports"`
}

func (k task) has(code string) bool {
	for _, r := range k.Reports {
		if r.Message.Code == code {
			return true
		}
	}
	return false
}

// An API client can create a cluster, add and remove nodes, and follow the progress.
func TestAPIv2_SetsUpClusterAndChangesNodes(t *testing.T) {
	known := auth.KnownHosts{Hosts: map[string]auth.Host{}}
	var nodes []*testnode.Node
	for i := range 3 {
		n := &testnode.Node{Name: fmt.Sprintf("node%d", i+1), IP: fmt.Sprintf("127.0.0.%d", i+1), Root: paths.Root(t.TempDir())}
		n.Program = func(context.Context, core.Invocation) (core.Output, error) {
			return core.Output{Stdout: "{}"}, nil // the check before a removal finds no resources
		}
		for _, err := range []error{n.Prepare(), auth.NewTokens(n.Root.PcsUsers()).Add(auth.Superuser, "token", time.Now()), n.Start(0)} {
			if err != nil {
				t.Fatal(err)
			}
		}
		t.Cleanup(func() { _ = n.Stop() })
		known.Hosts[n.Name] = auth.Host{Dests: []auth.Dest{{Addr: n.IP, Port: n.Port}}, Token: "token"}
		nodes = append(nodes, n)
	}
	if err := known.Save(nodes[0].Root.KnownHosts()); err != nil {
		t.Fatal(err)
	}
	web := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} // the node runs in this process
	defer web.CloseIdleConnections()
	send := func(method, path, body string) (k task) {
		t.Helper()
		r, err := http.NewRequest(method, fmt.Sprintf("https://%s:%d/api/v2/task/%s", nodes[0].IP, nodes[0].Port, path), strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		if body != "" {
			r.Header.Set("Content-Type", "application/json")
		}
		r.Header.Set("Cookie", "token=token")
		resp, err := web.RoundTrip(r)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		if err := json.NewDecoder(resp.Body).Decode(&k); err != nil || resp.StatusCode != 200 {
			t.Fatalf("%s = %d, %v, want 200 and a task", path, resp.StatusCode, err)
		}
		return k
	}
	run := func(command, params string) task {
		t.Helper()
		return send("POST", "run", fmt.Sprintf(`{"command_name":%q,"params":%s,"options":{}}`, command, params))
	}
	members := func() (names []string) {
		for _, n := range nodes {
			if _, err := os.Stat(n.Root.CorosyncConf()); err == nil {
				names = append(names, n.Name)
			}
		}
		return names
	}

	// Block node2 until the test has seen a progress report of the running task.
	seen := make(chan struct{})
	nodes[1].Intercept(func(command string, w http.ResponseWriter, r *http.Request, next http.Handler) {
		if command == "put_file" {
			<-seen
		}
		next.ServeHTTP(w, r)
	})
	id := send("POST", "create", `{"command_name":"cluster.setup","params":{"cluster_name":"c","nodes":[{"name":"node1"},{"name":"node2"}],
		"totem_options":{"token":"2000"},"link_list":[{"linknumber":"0","link_priority":"3"}]},"options":{}}`).Ident
	for {
		k := send("GET", "result?task_ident="+id, "")
		if k.State != "EXECUTED" {
			t.Fatalf("task = %+v, want it to be running while node2 is blocked", k)
		}
		if k.has("USING_DEFAULT_ADDRESS_FOR_HOST") {
			break
		}
	}
	close(seen)
	k := send("GET", "result?task_ident="+id, "")
	for ; k.State != "FINISHED"; k = send("GET", "result?task_ident="+id, "") {
	}
	if k.Finish != "SUCCESS" || !k.has("CLUSTER_SETUP_SUCCESS") || !slices.Equal(members(), []string{"node1", "node2"}) {
		t.Fatalf("after setup: members %v, task %+v, want success with node1 and node2", members(), k)
	}
	if data, err := os.ReadFile(nodes[1].Root.CorosyncConf()); err != nil || !strings.Contains(string(data), "token: 2000") ||
		!strings.Contains(string(data), "knet_link_priority: 3") || !strings.Contains(string(data), "cluster_uuid: ") {
		t.Errorf("corosync.conf lacks the requested options or the UUID (error %v):\n%s", err, data)
	}

	if k := run("cluster.add_nodes", `{"nodes":[{"name":"node3"}],"force_flags":["FORCE"],"enable":true}`); k.Finish != "SUCCESS" || len(members()) != 3 {
		t.Errorf("after add_nodes: members %v, task %+v, want success with three members", members(), k)
	}
	if k := run("cluster.add_nodes", `{"nodes":[{"name":"node3"},{"name":"node4"}]}`); k.Finish != "FAIL" || !k.has("COMMAND_INVALID_PAYLOAD") {
		t.Errorf("add_nodes with two nodes = %+v, want COMMAND_INVALID_PAYLOAD", k)
	}
	if k := run("cluster.remove_nodes", `{"node_list":["node9"]}`); k.Finish != "FAIL" || !k.has("NODE_NOT_FOUND") || len(members()) != 3 {
		t.Errorf("remove_nodes with an unknown node = %+v, want NODE_NOT_FOUND and no change", k)
	}
	if k := run("cluster.remove_nodes", `{"node_list":["node3"],"force_flags":["FORCE"]}`); k.Finish != "SUCCESS" ||
		!slices.Equal(members(), []string{"node1", "node2"}) {
		t.Errorf("after remove_nodes: members %v, task %+v, want success with node1 and node2", members(), k)
	}
}
