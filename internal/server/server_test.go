package server

import (
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
	"gpcs/internal/server/core"
)

func TestRemote_Authentication(t *testing.T) {
	n := start(t, nil)
	n.want("POST", "/remote/auth", url.Values{"username": {"hacluster"}, "password": {"wrong"}}, 200, "")
	n.want("POST", "/remote/auth", url.Values{"username": {"nosuchuser"}, "password": {"wrong"}}, 200, "")
	n.want("GET", "/remote/check_auth", nil, 401, `{"notauthorized":"true"}`)
	n.token = "11111111-2222-3333-4444-555555555555"
	n.want("GET", "/remote/check_auth", nil, 401, `{"notauthorized":"true"}`)
	n.want("GET", api.PathState, nil, 401, `{"notauthorized":"true"}`)
	n.token = n.login("hacluster")
	n.want("GET", "/remote/check_auth", nil, 200, `{"success":true}`)
	n.want("POST", "/remote/check_auth", formOf("check_auth_only", "1"), 200, `{"success":true}`)
	n.want("GET", "/remote/no_such_command", nil, 404, "Unknown Request")
	if log := n.log.String(); strings.Contains(log, "Secret.123") || strings.Contains(log, n.token) {
		t.Errorf("the log contains a password or token:\n%s", log)
	}
}

func TestRemote_ChecksPermissions(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("amy") // amy is in haclient, which has read, write and grant by default
	n.want("GET", "/remote/cluster_start", nil, 200, "Starting Cluster...\n")
	n.want("GET", "/remote/cluster_destroy", nil, 403, "Permission denied")
	code, body := n.raw("POST", api.PathCluster, strings.NewReader(`{"do":"destroy"}`), "application/json", n.token)
	if code != 403 || !strings.Contains(body, `"DENIED"`) {
		t.Errorf("destroy without the full permission = %d %s, want 403 DENIED", code, body)
	}
	if len(n.cluster.commands) != 1 {
		t.Errorf("cluster commands = %v, want only start", n.cluster.commands)
	}
}

func TestRemote_ClusterCommands(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	n.want("GET", "/remote/cluster_start", nil, 200, "Starting Cluster...\n")
	n.want("POST", "/remote/cluster_stop", url.Values{"component": {"pacemaker"}, "force": {"1"}}, 200, "Stopping Cluster (pacemaker)...\n")
	n.want("POST", "/remote/cluster_stop", formOf("component", "corosync"), 200, "Stopping Cluster (corosync)...\n")
	n.want("POST", "/remote/cluster_stop", formOf("component", "x"), 400, "unknown component")
	n.want("GET", "/remote/cluster_enable", nil, 200, "Cluster Enabled")
	n.want("GET", "/remote/cluster_disable", nil, 200, "Cluster Disabled")
	n.want("GET", "/remote/cluster_destroy", nil, 200, "Successfully destroyed cluster")
	n.want("GET", "/remote/reload_corosync_conf", nil, 200, `{"code":"not_running","message":""}`)
	want := "start,stop pacemaker,stop corosync,enable,disable,destroy"
	if got := strings.Join(n.cluster.commands, ","); got != want {
		t.Errorf("cluster commands = %s, want %s", got, want)
	}
	n.cluster.err = errors.New("cluster is not currently configured on this node")
	n.want("GET", "/remote/cluster_start", nil, 400, "Error: cluster is not currently configured on this node\n")
}

func TestRemote_SetupFiles(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	code, host := n.request("GET", "/remote/check_host", nil, n.token)
	if code != 200 || !strings.Contains(host, `"cluster_configuration_exists":false`) {
		t.Errorf("check_host = %d %s, want 200 and no cluster configuration", code, host)
	}
	n.want("POST", "/remote/remove_file", formOf("data_json", `{"pcsd settings": {"type": "pcsd_settings"}}`), 200,
		`{"files":{"pcsd settings":{"code":"not_found","message":""}}}`)
	n.want("POST", "/remote/put_file", formOf("data_json", `{"corosync authkey": {"type": "corosync_authkey", "data": "AAEC", "rewrite_existing": true}}`), 200,
		`{"files":{"corosync authkey":{"code":"written","message":""}}}`)
	info, err := os.Stat(n.root.CorosyncAuthkey())
	if err != nil || info.Mode().Perm() != 0o400 || info.Size() != 3 {
		t.Errorf("Stat(authkey) = %v, %v, want 3 bytes with mode 0400", info, err)
	}
	put := func(data string) url.Values {
		text, _ := json.Marshal(map[string]api.File{"corosync.conf": {Type: "corosync_conf", Data: data}})
		return formOf("data_json", string(text))
	}
	n.want("POST", "/remote/put_file", put("totem {\ncluster_name: c\n}\n"), 200, `{"files":{"corosync.conf":{"code":"written","message":""}}}`)
	n.want("POST", "/remote/put_file", put("totem {\ncluster_name: c\n}\n"), 200, `{"files":{"corosync.conf":{"code":"same_content","message":""}}}`)
	n.want("POST", "/remote/put_file", put("other"), 200, `{"files":{"corosync.conf":{"code":"conflict","message":""}}}`)
	n.want("GET", "/remote/get_corosync_conf", nil, 200, "totem {\ncluster_name: c\n}\n")
	n.want("POST", "/remote/set_corosync_conf", formOf("corosync_conf", ""), 400, "Failed")
	n.want("POST", "/remote/set_corosync_conf", formOf("corosync_conf", "totem {\n"), 400, "Failed: missing closing brace (line 1: 'totem {')")
	n.want("POST", "/remote/set_corosync_conf", formOf("corosync_conf", "totem {\ncluster_name: d\n}\n"), 200, "Succeeded")
	// Of two strict changes that are based on the same file, only the first is accepted. A delayed change does not
	// overwrite a newer one.
	file := func(name string) string { return "totem {\ncluster_name: " + name + "\n}\n" }
	change := func(from, to string, strict bool) url.Values {
		form := formOf("corosync_conf", file(to))
		api.Replace{Digest: api.Digest([]byte(file(from))), Strict: strict}.Put(form)
		return form
	}
	n.want("POST", "/remote/set_corosync_conf", change("d", "e", true), 200, "Succeeded")
	n.want("POST", "/remote/set_corosync_conf", change("d", "f", true), 400, "Failed: "+api.ConfConflict)
	n.want("POST", "/remote/set_corosync_conf", change("e2", "e3", false), 200, "Succeeded")
	n.want("POST", "/remote/set_corosync_conf", change("e", "e2", false), 200, "Succeeded")
	n.want("GET", "/remote/get_corosync_conf", nil, 200, file("e3"))
	n.want("POST", "/remote/set_corosync_conf", change("e3", "e2", false), 200, "Succeeded")
	n.want("GET", "/remote/get_corosync_conf", nil, 200, file("e2"))
	n.want("POST", "/remote/set_corosync_conf", change("e2", "d", false), 200, "Succeeded")
	code, text := n.request("POST", "/remote/put_file", formOf("data_json", `{"x": {"type": "../../etc/shadow"}}`), n.token)
	if code != 400 || !strings.Contains(text, "unsupported 'type'") {
		t.Errorf("put_file with an unknown type = %d %s, want 400", code, text)
	}
}

func TestRemote_ExchangesKnownHosts(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	n.want("POST", "/remote/get_configs", formOf("cluster_name", "c"), 200, `{"status":"not_in_cluster"}`)
	n.want("POST", "/remote/known_hosts_change", formOf("data_json",
		`{"known_hosts_add": {"n2": {"token": "t", "dest_list": [{"addr": "n2", "port": 2224}], "gpcs_certificate_sha256": `+
			`"ab"}}, "known_hosts_remove": {}}`), 200, "")
	conf := conf.Setup{Name: "c", Nodes: []conf.NewNode{{Name: "n2", Addrs: []string{"n2"}}}}.Create()
	write(t, n.root.CorosyncConf(), string(conf.Bytes()))
	n.want("POST", "/remote/get_configs", formOf("cluster_name", "other"), 200, `{"status":"wrong_cluster_name"}`)
	n.want("GET", "/remote/get_cluster_known_hosts", nil, 200,
		`{"n2":{"dest_list":[{"addr":"n2","port":2224}],"token":"t","gpcs_certificate_sha256":"ab"}}`)
	set := func(version, token string) url.Values {
		text := `{"format_version":1,"data_version":` + version + `,"known_hosts":{"n2":{"token":"` + token + `","dest_list":[]}}}`
		quoted, _ := json.Marshal(text)
		return formOf("configs", `{"cluster_name":"c","force":false,"configs":{"known-hosts":{"type":"file","text":`+string(quoted)+
			`},"bogus":{"type":"file","text":""}}}`)
	}
	n.want("POST", "/remote/set_configs", set("1", "x"), 200, `{"result":{"bogus":"not_supported","known-hosts":"rejected"},"status":"ok"}`)
	n.want("POST", "/remote/set_configs", set("2", "t"), 200, `{"result":{"bogus":"not_supported","known-hosts":"accepted"},"status":"ok"}`)
	known, err := auth.LoadKnownHosts(n.root.KnownHosts())
	if err != nil || known.Hosts["n2"].Pin != "ab" {
		t.Errorf("known hosts = %+v, %v, want the pin of n2 to be kept", known, err)
	}
	n.want("POST", "/remote/set_configs", formOf("configs", "{"), 200, `{"status":"bad_json"}`)
}

func TestRemote_NodeStatus(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	n.want("GET", "/remote/pacemaker_node_status", nil, 200, `{"pacemaker_not_running":true}`)
	n.want("GET", "/remote/get_quorum_info", nil, 200, "Cannot initialize CMAP service\n")
	n.cluster.state.Running = true
	n.cluster.state.View = api.View{Quorate: true, Members: []api.Member{{ID: 1, Name: "node1", Online: true, Votes: 1}}}
	if _, text := n.request("GET", "/remote/get_quorum_info", nil, n.token); !strings.Contains(text, "Quorate:          Yes\n") ||
		!strings.Contains(text, "         1          1         NR node1 (local)\n") {
		t.Errorf("get_quorum_info = %q, want a quorate cluster with node1 as the local node", text)
	}
	for _, tc := range []struct {
		attributes      []string
		online, pending bool
	}{
		{nil, false, false},
		{[]string{"in_ccm", "true", "crmd", "online", "join", "down"}, true, true},
		{[]string{"in_ccm", "true", "crmd", "online", "join", "member"}, true, false},
		{[]string{"in_ccm", "1795410197", "crmd", "1795410198", "join", "member"}, true, false},
		{[]string{"in_ccm", "0", "crmd", "0", "join", "down"}, false, false},
	} {
		status := n.cluster.doc.Section("status")
		for _, c := range status.ChildElements() {
			status.RemoveChild(c)
		}
		status.AddChild(cib.NewElement("node_state", append([]string{"id", "1", "uname", "node1"}, tc.attributes...)...))
		_, text := n.request("GET", "/remote/pacemaker_node_status", nil, n.token)
		var got struct{ Online, Pending bool }
		if err := json.Unmarshal([]byte(text), &got); err != nil || got.Online != tc.online || got.Pending != tc.pending {
			t.Errorf("status with node_state %v = %s, %v, want online %t, pending %t", tc.attributes, text, err, tc.online, tc.pending)
		}
	}
}

func TestRemote_RejectsLargeBody(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	code, _ := n.request("POST", "/remote/put_file", formOf("data_json", strings.Repeat("x", core.BodyLimit)), n.token)
	if code != 413 {
		t.Errorf("status = %d, want 413", code)
	}
}

func TestLocalSocket_AuthenticatesRoot(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: requires root, the only user that the local socket accepts without an account")
	}
	n := start(t, nil)
	transport := &http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "unix", n.unix)
		}}
	r, err := http.NewRequest("GET", "http://local"+api.PathState, nil)
	if err != nil {
		t.Fatal(err)
	}
	if code, body := roundTrip(t, transport, r); code != 200 || !strings.Contains(body, `"node":"node1"`) {
		t.Errorf("GET state on the local socket = %d %s, want 200 and node1", code, body)
	}
	if _, err := ListenLocal(machine.Local, n.unix); err == nil || !strings.Contains(err.Error(), "in use") {
		t.Errorf("second ListenLocal = %v, want an error that the socket is in use", err)
	}
}

func TestServe_PassesClusterStreamsToDaemon(t *testing.T) {
	n := start(t, func(c net.Conn) {
		go func() { // the callback returns while the connection is still in use
			defer c.Close()
			b := make([]byte, 4)
			if _, err := io.ReadFull(c, b); err == nil {
				_, _ = c.Write(b)
			}
		}()
	})
	c, err := tls.Dial("tcp", strings.TrimPrefix(n.url, "https://"),
		&tls.Config{InsecureSkipVerify: true, NextProtos: []string{StreamProtocol}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, isECDSA := c.ConnectionState().PeerCertificates[0].PublicKey.(*ecdsa.PublicKey); !isECDSA {
		t.Error("the stream uses the node's certificate, want the ECDSA stream certificate")
	}
	if _, err := c.Write([]byte("ping")); err != nil {
		t.Fatal(err)
	}
	if b, err := io.ReadAll(c); err != nil || string(b) != "ping" {
		t.Errorf("echo = %q, %v, want ping", b, err)
	}
}

func TestServe_RejectsTLS12(t *testing.T) {
	n := start(t, nil)
	_, err := tls.Dial("tcp", strings.TrimPrefix(n.url, "https://"), &tls.Config{InsecureSkipVerify: true, MaxVersion: tls.VersionTLS12})
	if err == nil {
		t.Error("TLS 1.2 was accepted")
	}
}

func TestRemoveClusterFiles_KeepsKnownHosts(t *testing.T) {
	root := paths.Root(t.TempDir())
	for _, f := range []string{root.CorosyncConf(), root.CorosyncConf() + ".bak", root.CorosyncAuthkey(), root.CIB(),
		root.CIB() + ".sig", filepath.Join(root.CIBDir(), "cib-1.raw")} {
		write(t, f, "x")
	}
	write(t, root.KnownHosts(), "kept")
	for range 2 {
		if err := RemoveClusterFiles(root); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := os.Stat(root.CorosyncConf()); err == nil {
		t.Error("corosync.conf was not removed")
	}
	if left, _ := os.ReadDir(filepath.Dir(root.CorosyncConf())); len(left) != 0 {
		t.Errorf("files left in the corosync directory: %v", left)
	}
	if left, _ := os.ReadDir(root.CIBDir()); len(left) != 0 {
		t.Errorf("files left in the CIB directory: %v", left)
	}
	if _, err := os.Stat(root.KnownHosts()); err != nil {
		t.Error("known-hosts was removed, want it to be kept")
	}
}

func TestRemoveClusterFiles_DisablesSBD(t *testing.T) {
	root := paths.Root(t.TempDir())
	write(t, root.Join("/lib/systemd/system/sbd.service"), "[Install]\nRequiredBy=corosync.service pacemaker.service\n")
	links := func() []string {
		found, _ := filepath.Glob(root.Join("/etc/systemd/system/*/sbd.service"))
		return found
	}
	if err := watchdog.Enable(root, true); err != nil || len(links()) != 2 {
		t.Fatalf("Enable() = %v and created %v, want two links", err, links())
	}
	if err := RemoveClusterFiles(root); err != nil || len(links()) != 0 {
		t.Errorf("RemoveClusterFiles() = %v and left %v, want no link that enables SBD", err, links())
	}
}
