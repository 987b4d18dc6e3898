package server

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"gpcs/internal/api"
)

// fakeRemoteNode is a pacemaker_remote service that only records its state.
type fakeRemoteNode struct {
	service api.Service
	err     error
}

func (f *fakeRemoteNode) Service(context.Context) (api.Service, error) { return f.service, nil }

func (f *fakeRemoteNode) Do(_ context.Context, command string) error {
	if f.err != nil {
		return f.err
	}
	switch command {
	case "enable", "disable":
		f.service.Enabled = command == "enable"
	default:
		f.service.Running = command == "start"
	}
	return nil
}

// pcs on a Pacemaker cluster uses these requests to set up this host as a remote node and to remove it again.
func TestRemoteNode_SetUpAndRemovedByPcs(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	n.remote.service.Installed = true
	wantService := func(when string, want api.Service) {
		t.Helper()
		code, text := n.request("GET", "/remote/check_host", nil, n.token)
		var host api.Host
		if err := json.Unmarshal([]byte(text), &host); code != 200 || err != nil || host.Services["pacemaker_remote"] != want {
			t.Errorf("%s: %d %s, want %+v", when, code, text, want)
		}
	}
	both := func(one, other string) string {
		return `{"pacemaker_remote ` + one + `":{"type":"service_command","service":"pacemaker_remote","command":"` + one + `"},` +
			`"pacemaker_remote ` + other + `":{"type":"service_command","service":"pacemaker_remote","command":"` + other + `"}}`
	}
	const done = `{"code":"success","message":""}`
	wantService("before", api.Service{Installed: true})
	n.want("POST", "/remote/put_file", formOf("data_json", `{"pacemaker_remote authkey":{"type":"pcmk_remote_authkey","data":"AAEK","rewrite_existing":true}}`),
		200, `{"files":{"pacemaker_remote authkey":{"code":"written","message":""}}}`)
	if key, err := os.ReadFile(n.root.PacemakerAuthkey()); err != nil || string(key) != "\x00\x01\n" {
		t.Errorf("authkey = %q, %v, want the decoded data", key, err)
	}
	if info, err := os.Stat(n.root.PacemakerAuthkey()); err != nil || info.Mode() != 0o400 {
		t.Errorf("Stat(authkey) = %v, %v, want mode 0400", info, err)
	}
	n.want("POST", "/remote/manage_services", formOf("data_json", both("enable", "start")), 200,
		`{"actions":{"pacemaker_remote enable":`+done+`,"pacemaker_remote start":`+done+`}}`)
	wantService("set up", api.Service{Installed: true, Enabled: true, Running: true})
	n.want("POST", "/remote/manage_services", formOf("data_json", both("disable", "stop")), 200,
		`{"actions":{"pacemaker_remote disable":`+done+`,"pacemaker_remote stop":`+done+`}}`)
	wantService("taken down", api.Service{Installed: true})
	n.want("POST", "/remote/remove_file", formOf("data_json", `{"k":{"type":"pcmk_remote_authkey"}}`), 200, `{"files":{"k":{"code":"deleted","message":""}}}`)

	n.want("POST", "/remote/manage_services", formOf("data_json", both("start", "kill")), 400,
		`Invalid input data format: action (key: pacemaker_remote kill): unsupported 'command' ('kill') supported are ["disable", "enable", "start", "stop"]`)
	wantService("after a bad request", api.Service{Installed: true})
	n.remote.err = errors.New("no such unit")
	n.want("POST", "/remote/manage_services", formOf("data_json", `{"x":{"type":"service_command","service":"pacemaker_remote","command":"start"}}`), 200,
		`{"actions":{"x":{"code":"fail","message":"no such unit"}}}`)
}

// A cluster member cannot enable or start pacemaker_remote, whether or not cluster services are running. It can still
// disable and stop the service.
func TestRemoteNode_RefusedOnClusterMember(t *testing.T) {
	for _, running := range []bool{false, true} {
		n := start(t, nil)
		n.token = n.login("hacluster")
		n.cluster.state.Running = running
		if !running {
			write(t, n.root.CorosyncConf(), "totem {\n}\n")
		}
		for command, want := range map[string]string{"enable": `"fail"`, "start": `"fail"`, "disable": `"success"`, "stop": `"success"`} {
			was := api.Service{Installed: true, Enabled: command == "disable", Running: command == "stop"}
			n.remote.service = was
			_, text := n.request("POST", "/remote/manage_services",
				formOf("data_json", `{"x":{"type":"service_command","service":"pacemaker_remote","command":"`+command+`"}}`), n.token)
			if refused := n.remote.service == was; !strings.Contains(text, want) || refused != (want == `"fail"`) {
				t.Errorf("%s with cluster running = %v: got %s, want %s", command, running, text, want)
			}
		}
	}
}

// config_restore is refused while pacemaker_remote is running.
func TestConfigRestore_RefusedOnRunningRemoteNode(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	n.remote.service.Running = true
	if code, text := n.request("POST", "/remote/config_restore", formOf("tarball", "x"), n.token); code != 400 ||
		!strings.Contains(text, "Cluster is currently running") {
		t.Errorf("config_restore = %d %s, want 400 because the cluster is running", code, text)
	}
}
