package server

import (
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
)

// syncNode is a server whose periodic work is run by the test.
type syncNode struct {
	*Server
	name     string
	down     atomic.Bool
	later    atomic.Int64 // offset that is added to the node's clock
	warnings sync.Map
	// onRequest is called with the path of each request from another node, before the request is handled.
	onRequest atomic.Pointer[func(path string)]
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startSyncCluster starts nodes that share corosync.conf and known-hosts.
func startSyncCluster(t *testing.T, count int) []*syncNode {
	t.Helper()
	var nodes []*syncNode
	hosts := map[string]auth.Host{}
	for i := range count {
		n := &syncNode{name: fmt.Sprintf("node%d", i+1)}
		root := paths.Root(t.TempDir())
		write(t, root.Join("/etc/passwd"), "hacluster:x:189:189::/:/bin/false\n")
		write(t, root.Join("/etc/group"), "haclient:x:189:\n")
		n.Server = New(Options{Root: root, Cluster: &fakeCluster{state: api.State{Node: n.name}}, Log: slog.New(slog.DiscardHandler),
			Now:  func() time.Time { return time.Now().Add(time.Duration(n.later.Load())) },
			Warn: func(topic, text string) { n.warnings.Store(topic, text) }})
		listener := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if n.down.Load() {
				panic(http.ErrAbortHandler)
			}
			if hook := n.onRequest.Load(); hook != nil {
				(*hook)(r.URL.Path)
			}
			n.Handler().ServeHTTP(w, r)
		}))
		t.Cleanup(listener.Close)
		token, err := n.backend.Authn.Tokens.Create(auth.Superuser, time.Now())
		check(t, err)
		addr := netip.MustParseAddrPort(listener.Listener.Addr().String())
		hosts[n.name] = auth.Host{Dests: []auth.Dest{{Addr: addr.Addr().String(), Port: int(addr.Port())}}, Token: token}
		nodes = append(nodes, n)
	}
	for _, n := range nodes {
		n.setMembers(t, nodes)
		check(t, auth.KnownHosts{FormatVersion: 1, DataVersion: 1, Hosts: hosts}.Save(n.Root.KnownHosts()))
	}
	return nodes
}

func (n *syncNode) setMembers(t *testing.T, members []*syncNode) {
	text := "totem {\nversion: 2\ncluster_name: c\n}\nnodelist {\n"
	for i, m := range members {
		text += fmt.Sprintf("node {\nname: %s\nnodeid: %d\nring0_addr: 127.0.0.%[2]d\n}\n", m.name, i+1)
	}
	write(t, n.Root.CorosyncConf(), text+"}\n")
}

func (n *syncNode) knownHosts(t *testing.T) auth.KnownHosts {
	known, err := auth.LoadKnownHosts(n.Root.KnownHosts())
	check(t, err)
	return known
}

// hasTokenFor reports whether other accepts the token that n has for it.
func (n *syncNode) hasTokenFor(t *testing.T, other *syncNode) bool {
	_, err := other.backend.Authn.Authenticate(t.Context(), n.knownHosts(t).Hosts[other.name].Token, "")
	return err == nil
}

// post sends a form on behalf of a member of haclient, and returns the body of the response.
func (n *syncNode) post(t *testing.T, user, path string, form url.Values) string {
	token, err := n.backend.Authn.Tokens.Create(auth.Superuser, time.Now())
	check(t, err)
	r := httptest.NewRequestWithContext(t.Context(), "POST", path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Cookie", "token="+token+";gpcs_caller=group=haclient&user="+user)
	w := httptest.NewRecorder()
	n.Handler().ServeHTTP(w, r)
	return w.Body.String()
}

func permissionsForm(user, level string) url.Values {
	return formOf("json_data", fmt.Sprintf(`{"permissions":{"0":{"type":"user","name":%q,"allow":{%q:"1"}}}}`, user, level))
}

func (n *syncNode) permit(t *testing.T, user string) {
	t.Helper()
	if got := n.post(t, auth.Superuser, "/remote/set_permissions", permissionsForm(user, "read")); got != "Permissions saved" {
		t.Fatalf("set_permissions = %q", got)
	}
}

func (n *syncNode) wantPermitted(t *testing.T, user string) {
	t.Helper()
	if list, err := auth.Permissions(n.Root); err != nil || len(list) != 1 || list[0].Name != user {
		t.Errorf("permissions on %s = %v, %v, want only %s", n.name, list, err, user)
	}
}

func (n *syncNode) warning(topic string) string {
	text, _ := n.warnings.LoadOrStore(topic, "")
	return text.(string)
}

func TestSync_OfflineNodeCatchesUp(t *testing.T) {
	nodes := startSyncCluster(t, 2)
	a, b := nodes[0], nodes[1]
	changeHosts := func(add map[string]auth.Host, remove ...string) {
		check(t, a.knownHosts(t).Change(add, remove).Save(a.Root.KnownHosts()))
	}
	a.permit(t, "kim")
	b.wantPermitted(t, "kim")
	changeHosts(map[string]auth.Host{"old": {Token: "t"}})
	check(t, a.backend.Syncer.Sync(t.Context()))

	b.down.Store(true)
	a.permit(t, "lee")
	changeHosts(map[string]auth.Host{"new": {Token: "t"}}, "old")
	b.down.Store(false)
	check(t, b.backend.Syncer.Sync(t.Context()))
	b.wantPermitted(t, "lee")
	if got, want := b.knownHosts(t).Names(), []string{"new", "node1", "node2"}; !slices.Equal(got, want) {
		t.Errorf("known hosts on node2 = %q, want %q", got, want)
	}

	// A new change takes precedence even if it is made on a node that has missed earlier changes.
	b.down.Store(true)
	a.permit(t, "ann")
	a.permit(t, "bob")
	b.down.Store(false)
	b.permit(t, "eve")
	a.wantPermitted(t, "eve")
}

func TestSync_ConflictingPermissionsAreReportedAndKept(t *testing.T) {
	nodes := startSyncCluster(t, 2)
	a, b := nodes[0], nodes[1]
	a.down.Store(true)
	b.down.Store(true)
	a.permit(t, "kim")
	b.permit(t, "lee")
	b.down.Store(false)
	check(t, a.backend.Syncer.Sync(t.Context()))
	a.wantPermitted(t, "kim")
	b.wantPermitted(t, "lee")
	if got := a.warning("permissions"); !strings.Contains(got, "node2") {
		t.Errorf("warning = %q, want one that names node2", got)
	}
	write(t, a.Root.PcsSettings(), "{")
	if err := a.backend.Syncer.Sync(t.Context()); err == nil || !strings.Contains(a.warning("permissions"), "cannot be read") {
		t.Errorf("Sync with a damaged file = %v with warning %q, want an error and a warning", err, a.warning("permissions"))
	}
}

func TestSync_RemovedNodeLosesAccess(t *testing.T) {
	nodes := startSyncCluster(t, 4)
	staying, offline, removed := nodes[:3], nodes[2], nodes[3]
	check(t, offline.backend.Syncer.Sync(t.Context()))
	offline.down.Store(true)
	var removal sync.WaitGroup
	for _, n := range staying[:2] {
		n.setMembers(t, staying)
	}
	for _, n := range staying[:2] {
		removal.Go(func() {
			if err := n.backend.Syncer.NodesRemoved(t.Context(), []string{removed.name}); err != nil {
				t.Error(err)
			}
		})
	}
	removal.Wait()

	// The offline node returns, gets corosync.conf and the new tokens, and then rotates its own.
	offline.down.Store(false)
	offline.setMembers(t, staying)
	check(t, nodes[0].backend.Syncer.Sync(t.Context()))
	if err := removed.backend.Syncer.Sync(t.Context()); err == nil {
		t.Error("the removed node could synchronize")
	}
	_ = offline.backend.Syncer.Sync(t.Context()) // starts the grace period
	offline.later.Store(int64(time.Hour))
	check(t, offline.backend.Syncer.Sync(t.Context()))
	for _, n := range staying {
		if removed.hasTokenFor(t, n) {
			t.Errorf("the removed node still has a token for %s", n.name)
		}
		for _, other := range staying {
			if !n.hasTokenFor(t, other) {
				t.Errorf("%s has no token for %s", n.name, other.name)
			}
		}
	}

	// A stale file with a high version does not permanently restore a revoked token.
	stale := nodes[1].knownHosts(t).Change(map[string]auth.Host{"node1": removed.knownHosts(t).Hosts["node1"]}, nil)
	stale.DataVersion += 10
	check(t, stale.Save(nodes[1].Root.KnownHosts()))
	check(t, nodes[0].backend.Syncer.Sync(t.Context()))
	if !nodes[1].hasTokenFor(t, nodes[0]) {
		t.Error("node2 has no token for node1 after a stale file won the merge")
	}
}

func TestRemoveNodesFromCIB_RotatesTokenOnlyForFullPermission(t *testing.T) {
	for user, want := range map[string]bool{"writer": false, auth.Superuser: true} {
		n := startSyncCluster(t, 1)[0]
		before := n.knownHosts(t).Hosts[n.name].Token
		if got := n.post(t, user, "/remote/remove_nodes_from_cib", formOf("data_json", `{"node_list":["stranger"]}`)); !strings.Contains(got, "success") {
			t.Errorf("remove_nodes_from_cib by %s = %s, want success", user, got)
		}
		if got := n.knownHosts(t).Hosts[n.name].Token != before; got != want {
			t.Errorf("token rotated for %s = %v, want %v", user, got, want)
		}
	}
}

func TestRenewCertificate_PinnedClientsKeepWorking(t *testing.T) {
	n := startSyncCluster(t, 1)[0]
	pair, err := certificate()
	check(t, err)
	write(t, n.Root.Certificate(), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: pair.Leaf.Raw})))
	n.StartAPI(pair)
	config, err := n.tlsConfig()
	check(t, err)
	listener := httptest.NewUnstartedServer(n.Handler())
	listener.Listener = tls.NewListener(listener.Listener, config)
	listener.Start()
	defer listener.Close()
	host := n.knownHosts(t).Hosts[n.name]
	host.Pin, host.Dests[0].Port = auth.Pin(pair.Leaf.Raw), listener.Listener.Addr().(*net.TCPAddr).Port
	check(t, n.knownHosts(t).Change(map[string]auth.Host{n.name: host}, nil).Save(n.Root.KnownHosts()))

	n.later.Store(int64(time.Until(pair.Leaf.NotAfter) - time.Hour))
	n.renewCertificate()
	peers := client.New(client.Options{})
	defer peers.Close()
	target := peers.Host(n.name, host)
	if _, err := target.Remote(t.Context(), "check_auth", nil); err != nil || target.SeenPin() == host.Pin {
		t.Errorf("request with the old pin = %v, saw pin %s, want success with a new certificate", err, target.SeenPin())
	}
	check(t, n.backend.Syncer.Sync(t.Context()))
	if got := n.knownHosts(t).Hosts[n.name].Pin; got != target.SeenPin() {
		t.Errorf("pin in known-hosts = %s, want %s", got, target.SeenPin())
	}
}

func TestTokens_UsersManageOnlyTheirOwn(t *testing.T) {
	n := start(t, nil)
	n.reuseConnections()
	root, amy := n.login("hacluster"), n.login("amy")
	post := func(token, path, body string, want int) string {
		t.Helper()
		code, text := n.raw("POST", path, strings.NewReader(body), "application/json", token)
		if code != want {
			t.Errorf("POST %s %s = %d %s, want %d", path, body, code, text, want)
		}
		return text
	}
	var created api.CreatedToken
	check(t, json.Unmarshal([]byte(post(root, api.PathTokens, `{"name":"prometheus","scope":"metrics"}`, 200)), &created))
	post(root, api.PathTokens, `{"name":"x","scope":"all","lifetime_seconds":18446744074}`, 400)
	for path, want := range map[string]bool{api.PathMetrics: true, api.PathCIB: false, api.PathTokens: false, "/remote/check_auth": false} {
		if code, _ := n.request("GET", path, nil, created.Secret); (code == 200) != want {
			t.Errorf("GET %s with a metrics token = %d, want success = %t", path, code, want)
		}
	}
	if _, list := n.request("GET", api.PathTokens, nil, amy); strings.Count(list, `"id"`) != 1 || strings.Contains(list, amy) {
		t.Errorf("amy's list = %s, want one token without its value", list)
	}
	post(amy, api.PathRevokeTokens, `{"tokens":["prometheus"]}`, 404)
	post(amy, api.PathRevokeTokens, `{"user":"hacluster"}`, 403)
	post(root, api.PathRevokeTokens, `{}`, 400)
	b := n.browser()
	b.login("amy")
	post(root, api.PathRevokeTokens, `{"user":"amy"}`, 200)
	if code, _ := n.request("GET", api.PathTokens, nil, amy); code != 401 || b.session().User != "" {
		t.Errorf("after the revocation, amy's token gets %d and her session is %+v, want 401 and no user", code, b.session())
	}
	if log := n.log.String(); strings.Contains(log, created.Secret) {
		t.Errorf("the log contains a token:\n%s", log)
	}
}

// A peer's periodic round can fetch new permissions just before they are sent to it. That is not a conflict.
func TestSetPermissions_PeerFetchesTheFileFirst(t *testing.T) {
	nodes := startSyncCluster(t, 2)
	a, b := nodes[0], nodes[1]
	b.down.Store(true)
	a.post(t, auth.Superuser, "/remote/set_permissions", permissionsForm("eve", "grant"))
	b.down.Store(false)

	b.onRequest.Store(new(func(path string) {
		if path == "/remote/set_configs" {
			if err := b.backend.Syncer.Sync(t.Context()); err != nil {
				t.Error(err)
			}
		}
	}))
	if got := a.post(t, "eve", "/remote/set_permissions", permissionsForm("kim", "read")); got != "Permissions saved" {
		t.Errorf("set_permissions = %q, want success", got)
	}
	b.wantPermitted(t, "kim")
}

func TestSetPermissions_RevokedGrantCannotBeRestoredOnAStaleNode(t *testing.T) {
	nodes := startSyncCluster(t, 2)
	a, stale := nodes[0], nodes[1]
	saveGrant := func(as string) string {
		return stale.post(t, as, "/remote/set_permissions", permissionsForm("eve", "grant"))
	}
	for _, user := range []string{auth.Superuser, "eve"} {
		if got := saveGrant(user); got != "Permissions saved" {
			t.Fatalf("set_permissions by %s = %q, want success", user, got)
		}
	}
	stale.down.Store(true)
	a.permit(t, "kim")
	stale.down.Store(false)

	a.down.Store(true)
	if got := saveGrant("eve"); !strings.Contains(got, "cannot verify") || !strings.Contains(got, a.name) {
		t.Errorf("set_permissions while %s is down = %q, want a refusal that names the node", a.name, got)
	}
	a.down.Store(false)
	if got := saveGrant("eve"); !strings.HasPrefix(got, "Permission denied") {
		t.Errorf("set_permissions after the revocation = %q, want a denial", got)
	}
	a.wantPermitted(t, "kim")
	stale.wantPermitted(t, "kim")
}
