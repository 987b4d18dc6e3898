package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/server/library"
)

// remotePermissions lists the /remote endpoints by the permission that pcsd requires for them.
var remotePermissions = map[auth.Level]string{
	auth.None: "check_auth capabilities",
	auth.Read: "booth_get_config check_host check_sbd get_corosync_conf get_quorum_info get_sbd_config pacemaker_node_status status cluster_status_plaintext " +
		"qdevice_net_get_ca_certificate qdevice_net_sign_node_certificate cluster_status get_cluster_properties_definition",
	auth.Write: "booth_save_files booth_set_config cluster_disable cluster_enable cluster_start cluster_stop manage_services reload_corosync_conf remove_file " +
		"qdevice_client_disable qdevice_client_enable qdevice_client_start qdevice_client_stop " +
		"remove_nodes_from_cib remove_stonith_watchdog_timeout sbd_disable sbd_enable set_sbd_config set_stonith_watchdog_timeout_to_zero " +
		"update_resource update_fence_device remove_resource resource_cleanup resource_refresh resource_clone resource_unclone resource_change_group " +
		"add_meta_attr_remote add_node_attr_remote set_node_utilization set_resource_utilization add_constraint_remote add_constraint_rule_remote " +
		"remove_constraint_remote remove_constraint_rule_remote update_cluster_settings",
	auth.Grant: "get_permissions set_permissions add_acl add_acl_role remove_acl remove_acl_roles",
	auth.Full: "cluster_add_nodes cluster_destroy config_restore get_cluster_known_hosts get_configs known_hosts_change put_file set_certs set_configs " +
		"qdevice_net_client_destroy qdevice_net_client_import_certificate qdevice_net_client_init_certificate_storage " +
		"set_corosync_conf set_sync_options",
}

// commandPermission returns the permission that a library command is expected to require.
func commandPermission(command string) auth.Level {
	area, verb, _ := strings.Cut(command, ".")
	switch {
	case area == "acl" || area == "permissions":
		return auth.Grant
	case command == "cluster.setup" || command == "cluster.generate_cluster_uuid",
		area == "dr", command == "booth.ticket_grant", command == "booth.ticket_revoke":
		return auth.Super
	case command == "cluster.add_nodes" || command == "cluster.remove_nodes" || command == "qdevice.client_net_import_certificate",
		command == "stonith.fence", command == "stonith.confirm", command == "stonith.history_cleanup", area == "host", area == "doctor",
		strings.HasPrefix(verb, "node_add"), strings.HasPrefix(verb, "node_remove"), strings.HasPrefix(verb, "reboot_"),
		strings.HasPrefix(verb, "drill_"), command == "cluster.protect", command == "cluster.get_report", command == "node.get_log",
		strings.Contains(verb, "_link"), area == "quorum" && strings.Contains(verb, "_device"),
		strings.HasPrefix(command, "resource.files_"),
		strings.HasPrefix(command, "cluster.rename"), slices.Contains([]string{"cluster.config_update", "cluster.replace_authkey",
			"cluster.sync_corosync_conf", "quorum.set_options", "quorum.unblock", "booth.config_sync"}, command):
		return auth.Full
	case area == "status" || area == "resource_agent" || area == "stonith_agent" || strings.HasPrefix(verb, "get_") || strings.HasSuffix(verb, "_check_local"),
		verb == "relations", strings.HasSuffix(verb, "_defaults_config"):
		return auth.Read
	}
	return auth.Write
}

// impliedLevels maps each permission to all levels that it grants.
var impliedLevels = map[string][]auth.Level{
	"none": {auth.None}, "read": {auth.None, auth.Read}, "write": {auth.None, auth.Read, auth.Write}, "grant": {auth.None, auth.Grant},
	"full":      {auth.None, auth.Read, auth.Write, auth.Grant, auth.Full},
	"hacluster": {auth.None, auth.Read, auth.Write, auth.Grant, auth.Full, auth.Super},
}

// createUserPerLevel creates one user for each permission level, named after the level, and returns their tokens and
// hacluster's. The user "read" gets its permission through a group.
func (n *node) createUserPerLevel() map[string]string {
	n.t.Helper()
	var passwd, settings, tokens = "hacluster:x:189:189::/:/bin/false\n", []auth.Permission{}, map[string]string{}
	for i, name := range []string{"none", "read", "write", "grant", "full"} {
		passwd += fmt.Sprintf("%s:x:%d:%d::/:/bin/sh\n", name, 1001+i, 1001+i)
		p := auth.Permission{Type: "user", Name: name, Allow: []string{name}}
		if name == "read" {
			p.Type, p.Name = "group", "readers"
		}
		if name != "none" {
			settings = append(settings, p)
		}
	}
	write(n.t, n.root.Join("/etc/passwd"), passwd)
	write(n.t, n.root.Join("/etc/shadow"), shadow+"none:$x:::::::\nread:$x:::::::\nwrite:$x:::::::\ngrant:$x:::::::\nfull:$x:::::::\n")
	write(n.t, n.root.Join("/etc/group"), "haclient:x:189:none,read,write,grant,full\nreaders:x:3001:read\n")
	if err := (auth.Settings{}).WithPermissions(settings).Save(n.root); err != nil {
		n.t.Fatal(err)
	}
	for _, name := range slices.Sorted(maps.Keys(impliedLevels)) {
		token, err := auth.NewTokens(n.root.PcsUsers()).Create(name, time.Now())
		if err != nil {
			n.t.Fatal(err)
		}
		tokens[name] = token
	}
	return tokens
}

func TestRemote_PermissionOfEveryEndpoint(t *testing.T) {
	n := start(t, nil)
	n.reuseConnections()
	tokens := n.createUserPerLevel()
	count := 0
	for level, list := range remotePermissions {
		for _, name := range strings.Fields(list) {
			count++
			for user, token := range tokens {
				code, body := n.request("POST", "/remote/"+name, formOf("data_json", "{"), token)
				if denied := code == 403 && body == "Permission denied"; denied == slices.Contains(impliedLevels[user], level) {
					t.Errorf("%s by a user with permission %s = %d %s, want it to require %s", name, user, code, body, level)
				}
				if name == "cluster_destroy" || name == "set_permissions" {
					tokens = n.createUserPerLevel() // restore the users that the endpoint may have removed
				}
			}
		}
	}
	if count != len(remoteCommands()) {
		t.Errorf("tested %d endpoints, want all %d", count, len(remoteCommands()))
	}
}

func TestLibrary_PermissionOfEveryCommand(t *testing.T) {
	n := start(t, nil)
	n.reuseConnections()
	tokens := n.createUserPerLevel()
	for _, c := range library.Commands() {
		for user, token := range tokens {
			n.token = token
			may := slices.Contains(impliedLevels[user], commandPermission(c.Name))
			if !c.OnlyV1 {
				reports := n.v2(c.Name, `{"nonesuch":1}`).Reports
				if denied := reports[0].Message.Code == library.CodeNotAuthorized; denied == may {
					t.Errorf("%s by a user with permission %s = %+v, want allowed = %t", c.Name, user, reports, may)
				}
			}
			if c.PathV1 != "" {
				_, text := n.raw("POST", "/api/v1/"+c.PathV1, strings.NewReader(`{"nonesuch":1}`), "", token)
				if denied := text == `{"notauthorized": "true"}`; denied == may {
					t.Errorf("%s by a user with permission %s = %s, want allowed = %t", c.PathV1, user, text, may)
				}
			}
		}
	}
}

// Malformed requests must not cause a server error, a panic or a dropped connection.
func TestRoutes_MalformedRequestsCauseNoServerError(t *testing.T) {
	n := start(t, nil)
	n.reuseConnections()
	write(t, n.root.CorosyncConf(), "totem {\ncluster_name: c\n}\n")
	n.program.output = Output{Code: 1, Stderr: "Error: no"}
	n.token = n.login("hacluster")
	deep := strings.Repeat("[", 20000)
	bodies := []string{"", "{", "[]", "null", "1", `"x"`, "\x00\xff", "%zz", "data_json=%zz;&;=&&", deep, `{"a":` + deep,
		`{"command_name":null,"params":null,"options":null}`, `{"command_name":"acl.create_role","params":[],"options":{}}`,
		"data_json=null&json_data=null&configs=null&device_list=null&node=&name=&tarball=x&corosync_conf=x&config=x",
		"data_json=[]&json_data=[]&configs=[]&device_list={}&name=../x&command=null&options=null",
		`data_json={"x":null}&json_data={"permissions":{"0":null}}&configs={"configs":{"known-hosts":null}}`,
		`data_json={"x":{"type":"booth_config","name":"../../x.conf","data":""}}&configs={"cluster_name":"c","configs":{"known-hosts":{"text":"{"},"pcs_settings.conf":{"text":"["}}}`,
	}
	for _, path := range everyPath(t) {
		path = strings.Replace(path, "*", "acl-create-role/v1", 1)
		for _, verb := range []string{"create", "run", "kill", "result"} {
			for i, body := range bodies {
				method := []string{"POST", "GET", "PUT", "DELETE", "PATCH", "OPTIONS"}[i%6]
				if i < 3 {
					method = "POST"
				}
				for _, kind := range []string{"application/x-www-form-urlencoded", "application/json"} {
					code, text := n.raw(method, strings.Replace(path, "{verb}", verb, 1), strings.NewReader(body), kind, n.token)
					if code >= 500 && code != http.StatusServiceUnavailable {
						t.Errorf("%s %s %.60q = %d %s, want no server error", method, path, body, code, text)
					}
				}
			}
			if !strings.Contains(path, "{verb}") {
				break
			}
		}
	}
	if strings.Contains(n.log.String(), "panic") {
		t.Errorf("the log contains a panic:\n%s", n.log)
	}
}

// The APIs reject wrong methods and invalid requests with the same responses as pcsd.
func TestAPIs_ErrorResponsesMatchPcsd(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	const bad, v2 = `{"http_code":400,"http_error":"Bad Request","error_message":`, "/api/v2/task/"
	for _, c := range []struct {
		method, path, body string
		code               int
		want               string
	}{
		{"PUT", "/remote/check_auth", "", 405, "<html><title>405: Method Not Allowed</title><body>405: Method Not Allowed</body></html>"},
		{"GET", "/remote/auth", "", 400, "<html><title>400: Bad Request</title><body>400: Bad Request</body></html>"},
		{"GET", "/remote/nope", "", 404, "Unknown Request"},
		{"GET", "/nope", "", 404, "Unknown Request"},
		{"POST", "/api/v1/nope/v1", "{}", 200, `{"status":"unknown_cmd","status_msg":"Unknown command 'nope/v1'","report_list":[],"data":null}`},
		{"POST", "/api/v1/acl-create-role/v1", "{", 200, `{"status":"input_error","status_msg":"Input is not valid JSON object","report_list":[],"data":null}`},
		{"PUT", "/api/v1/acl-create-role/v1", "{}", 405, `{"status":"exception","status_msg":null,"report_list":[],"data":null}`},
		{"GET", v2 + "run", "", 405, `{"http_code":405,"http_error":"Method Not Allowed","error_message":null}`},
		{"POST", v2 + "run", "{", 400, bad + `"Malformed JSON data."}`},
		{"POST", v2 + "run", "{}", 400, bad + `"Required key \"command_name\" is missing in request body."}`},
		{"POST", v2 + "run", `{"command_name":"a","params":{}}`, 400, bad + `"Required key \"options\" is missing in request body."}`},
		{"POST", v2 + "run", `{"command_name":"a","params":{},"options":{},"y":1,"x":2}`, 400, bad + `"Request body contains unexpected keys: x, y."}`},
		{"POST", v2 + "run", `{"command_name":"a","params":{},"options":{"foo":1}}`, 400, bad + `"Request body contains unexpected keys: foo."}`},
		{"POST", v2 + "run", `{"command_name":1,"params":{},"options":{}}`, 400, bad + `"Malformed request body."}`},
		{"POST", v2 + "run?dry_run=1", `{"command_name":"resource.disable","params":{},"options":{}}`, 400,
			bad + `"Request URL contains the unexpected argument \"dry_run\", so nothing was done."}`},
		{"POST", "/api/v1/acl-create-role/v1?dry_run=1", "{}", 200, `{"status":"input_error",` +
			`"status_msg":"Request URL contains the unexpected argument \"dry_run\", so nothing was done.","report_list":[],"data":null}`},
		{"POST", v2 + "kill", `{}`, 400, bad + `"Required key \"task_ident\" is missing in request body."}`},
		{"POST", v2 + "kill", `{"task_ident":"x"}`, 404, `{"http_code":404,"http_error":"Not Found","error_message":"Task with this identifier does not exist."}`},
		{"GET", v2 + "result", "", 400, bad + `"URL argument \"task_ident\" is missing."}`},
		{"GET", v2 + "result?task_ident=x", "", 404, `{"http_code":404,"http_error":"Not Found","error_message":"Task with this identifier does not exist."}`},
	} {
		kind := "application/json"
		if c.body == "" {
			kind = ""
		}
		if code, text := n.raw(c.method, c.path, strings.NewReader(c.body), kind, n.token); code != c.code || text != c.want {
			t.Errorf("%s %s %s = %d %s, want %d %s", c.method, c.path, c.body, code, text, c.code, c.want)
		}
	}
	if code, text := n.raw("POST", v2+"run", strings.NewReader("{}"), "text/plain", n.token); code != 400 || !strings.Contains(text, "Request body is missing") {
		t.Errorf("request with content type text/plain = %d %s, want 400 for a missing body", code, text)
	}
	if dto := n.v2("nope", "{}"); dto.Reports[0].Message.Code != "COMMAND_UNKNOWN" || dto.Finish != library.Fail {
		t.Errorf("unknown command = %+v, want a failure with COMMAND_UNKNOWN", dto)
	}
}

func TestRemote_PermissionsAndSettings(t *testing.T) {
	n := start(t, nil)
	write(t, n.root.CorosyncConf(), "totem {\ncluster_name: c\n}\nnodelist {\nnode {\nname: node1\nring0_addr: a\nnodeid: 1\n}\n}\n")
	n.token = n.login("amy") // does not have the full permission
	set := func(json string, code int, text string) {
		t.Helper()
		n.want("POST", "/remote/set_permissions", formOf("json_data", json), code, text)
	}
	entry := func(name, kind, allow string) string {
		return `{"permissions":{"0":{"name":"` + name + `","type":"` + kind + `","allow":{"` + allow + `":"1","read":"1"}}}}`
	}
	set("{", 400, `{"status":"bad_json"}`)
	set(entry("", "group", "write"), 400, "Missing user name")
	set(entry("a", "x", "write"), 400, "Unknown user type 'x'")
	set(entry("a", "user", "fly"), 400, "Unknown permission 'fly'")
	set(`{"permissions":{"0":{"name":"a","type":"user","allow":{}},"1":{"name":"a","type":"user","allow":{}}}}`, 400, "Duplicate permissions for user a")
	set(entry("amy", "user", "full"), 403, "Permission denied\nOnly hacluster and users with Full permission can grant or revoke Full permission.")
	if code, body := n.request("GET", "/remote/get_permissions", nil, n.token); code != 200 ||
		!strings.HasSuffix(body, `"users_permissions":[{"type":"group","name":"haclient","allow":["grant","read","write"]}]}`) {
		t.Errorf("get_permissions = %d %s, want 200 and the default permissions", code, body)
	}
	set(entry("amy", "user", "grant"), 200, "Permissions saved")
	n.want("GET", "/remote/cluster_start", nil, 403, "Permission denied")
	saved, err := auth.LoadSettings(n.root)
	if err != nil || saved.Version != 1 {
		t.Errorf("saved settings = %+v, %v, want version 1", saved, err)
	}
	// Another node's settings are accepted only if they are newer.
	n.token = n.login("hacluster")
	send := func(version int, want string) {
		t.Helper()
		file := fmt.Sprintf(`{"format_version":2,"data_version":%d,"clusters":[{"name":"c"}],"permissions":{"local_cluster":[{"type":"user","name":"amy","allow":["write"]}]}}`,
			version)
		body, err := json.Marshal(map[string]any{"cluster_name": "c", "force": false,
			"configs": map[string]any{"pcs_settings.conf": map[string]string{"type": "file", "text": file}}})
		if err != nil {
			t.Fatal(err)
		}
		n.want("POST", "/remote/set_configs", formOf("configs", string(body)), 200, `{"result":{"pcs_settings.conf":"`+want+`"},"status":"ok"}`)
	}
	send(1, "rejected")
	send(2, "accepted")
	n.token = n.login("amy")
	n.want("GET", "/remote/cluster_start", nil, 200, "Starting Cluster...\n")
	n.token = n.login("hacluster")
	for _, c := range [][3]string{{"sync_thread_pause", "sync thread paused", "200"}, {"x", "Exactly one option has to be specified", "400"}} {
		if code, text := n.request("POST", "/remote/set_sync_options", formOf(c[0], "1"), n.token); fmt.Sprint(code) != c[2] || text != c[1] {
			t.Errorf("set_sync_options %s = %d %s, want %s %s", c[0], code, text, c[2], c[1])
		}
	}
	n.want("GET", "/remote/set_certs", nil, 200, "success")
	n.want("POST", "/remote/set_certs", formOf("ssl_cert", "x"), 400, "cannot save ssl certificate without ssl key")
	n.want("POST", "/remote/manage_services", formOf("data_json", `{"x":{"type":"service_command","service":"foo","command":"start"}}`), 400,
		`Invalid input data format: action (key: x): unsupported 'service' ('foo') supported are ["pacemaker_remote"]`)
	n.program.result = command.Result{Data: []byte(`"Cluster name: c"`)}
	n.want("POST", "/remote/cluster_status_plaintext", formOf("data_json", "{}"), 200,
		`{"data":"Cluster name: c","report_list":[],"status":"success","status_msg":null}`)
}
