package server

import (
	"cmp"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/admin/files/runner"
	"gpcs/internal/admin/files/worker"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/txn"
	"gpcs/internal/server/library"
)

// wantAccess specifies which callers may use each route. A line has the methods ("*" for all), the required permission,
// the credentials that are accepted in addition to an unscoped token ("-" for none), and the patterns. An indented line
// has more patterns. A pattern that does not start with a slash is relative to the preceding one.
const wantAccess = `
GET      read  -       /api/gpcs/v1/cib
POST     write -       /api/gpcs/v1/cib/change
POST     write -       /api/gpcs/v1/cib/check
GET      read  metrics /metrics
GET      read  session /api/gpcs/v1/state idle events status config blame history timeline agents
	/api/gpcs/v1/history/{id} /api/gpcs/v1/why/{id} /api/gpcs/v1/agents/{agent}
POST     read  session /api/gpcs/v1/plan whatif do flush command-lines
POST     write session /api/gpcs/v1/cluster /api/gpcs/v1/lrm/refresh /api/gpcs/v1/record /api/gpcs/v1/fence/device
POST     write session /api/gpcs/v1/acknowledge alert-test
POST     full  session /api/gpcs/v1/fence
GET      full  session /api/gpcs/v1/report
GET      full  -       /api/gpcs/v1/doctor/facts
POST     full  -       /api/gpcs/v1/doctor/probe readiness repair
POST     write -       /api/gpcs/v1/postgresql/inspect checkpoint prepare release
POST     full  -       /api/gpcs/v1/files/read change
GET      read  -       /api/gpcs/v1/reboot/hosts
GET      full  -       /api/gpcs/v1/reboot/output
POST     full  -       /api/gpcs/v1/reboot
GET      read  -       /api/gpcs/v1/watchdog
POST     full  -       /api/gpcs/v1/watchdog /api/gpcs/v1/witness /api/gpcs/v1/witness/test
POST     full  -       /api/gpcs/v1/drill /api/gpcs/v1/drill/plan
POST     full  -       /api/gpcs/v1/timer-run
GET      read  session /api/gpcs/v1/drill-report
GET      login -       /api/gpcs/v1/tokens
POST     super -       /api/gpcs/v1/tokens
POST     login -       /api/gpcs/v1/tokens/revoke
POST     full  -       /api/gpcs/v1/tokens/rotate
GET      grant session /api/gpcs/v1/permissions
POST     grant -       /api/gpcs/v1/permissions
GET      login session /api/gpcs/v1/openapi.json
GET,POST open  -       /api/gpcs/v1/session
DELETE   login session /api/gpcs/v1/session

GET      open  -       / /gpcs /ui /ui/* /ui/logout
POST     open  -       /ui/login
*        open  -       /gpcs/* /remote/auth
*        login -       /run_pcs /api/v1/* /api/v2/task/{verb} /remote/{command}

GET,POST login -       /remote/check_auth capabilities
GET,POST read  -       /remote/booth_get_config check_host check_sbd get_corosync_conf get_quorum_info get_sbd_config status
	pacemaker_node_status cluster_status_plaintext qdevice_net_get_ca_certificate qdevice_net_sign_node_certificate
	cluster_status get_cluster_properties_definition
GET,POST write -       /remote/booth_save_files booth_set_config cluster_disable cluster_enable cluster_start cluster_stop
	manage_services reload_corosync_conf remove_file remove_nodes_from_cib
	qdevice_client_disable qdevice_client_enable qdevice_client_start qdevice_client_stop
	sbd_disable sbd_enable set_sbd_config remove_stonith_watchdog_timeout set_stonith_watchdog_timeout_to_zero
	update_resource update_fence_device remove_resource resource_cleanup resource_refresh resource_clone resource_unclone
	resource_change_group add_meta_attr_remote add_node_attr_remote set_node_utilization set_resource_utilization
	add_constraint_remote add_constraint_rule_remote remove_constraint_remote remove_constraint_rule_remote update_cluster_settings
GET,POST grant -       /remote/get_permissions set_permissions add_acl add_acl_role remove_acl remove_acl_roles
GET,POST full  -       /remote/cluster_add_nodes cluster_destroy config_restore get_cluster_known_hosts get_configs put_file
	known_hosts_change set_certs set_configs set_corosync_conf set_sync_options
	qdevice_net_client_destroy qdevice_net_client_import_certificate qdevice_net_client_init_certificate_storage

GET      login session /imported-cluster-list /manage/check_auth_against_nodes
GET      super session /manage/can-add-cluster-or-nodes
POST     full  session /manage/auth_gui_against_nodes
POST     super session /manage/send-known-hosts-to-node existingcluster remember-cluster removecluster
	/manage/api/v1/cluster-setup /manage/api/v1/cluster-setup/v1
*        login session /managec/{cluster}/{command}
POST     login session /managec/{cluster}/api/v1/{command} /managec/{cluster}/api/v1/{command}/v1
GET,POST read  session /managec/{cluster}/cluster_status get_cluster_properties_definition
GET,POST grant session /managec/{cluster}/get_permissions
POST     grant session /managec/{cluster}/permissions_save
POST     full  session /managec/{cluster}/cluster_destroy fix_auth_of_cluster send-known-hosts
POST     write session /managec/{cluster}/cluster_start cluster_stop
	update_resource update_fence_device remove_resource resource_cleanup resource_refresh resource_clone resource_unclone
	resource_change_group add_meta_attr_remote add_node_attr_remote set_node_utilization set_resource_utilization
	add_constraint_remote add_constraint_rule_remote remove_constraint_remote remove_constraint_rule_remote update_cluster_settings
`

type accessRow struct{ need, accepts string }

// accessRows returns the rows of wantAccess by "METHOD PATTERN".
func accessRows(t *testing.T) map[string]accessRow {
	rows := map[string]accessRow{}
	for line := range strings.Lines(strings.ReplaceAll(wantAccess, "\n\t", " ")) {
		fields := strings.Fields(line)
		if len(fields) == 0 {
			continue
		}
		dir := ""
		for _, pattern := range fields[3:] {
			if !strings.HasPrefix(pattern, "/") {
				pattern = dir + pattern
			}
			dir = pattern[:strings.LastIndex(pattern, "/")+1]
			for method := range strings.SplitSeq(strings.Replace(fields[0], "*", "GET,POST,PUT,DELETE", 1), ",") {
				if _, repeated := rows[method+" "+pattern]; repeated {
					t.Fatalf("wantAccess has %s %s twice", method, pattern)
				}
				rows[method+" "+pattern] = accessRow{fields[1], fields[2]}
			}
		}
	}
	return rows
}

// testCaller describes an API client by its credentials and permissions.
type testCaller struct {
	name string
	// may lists the permissions that the caller has. It is empty if the caller is not authenticated, and "-" if the
	// caller is authenticated but refused everywhere.
	may    string
	cookie string
	login  string // the user whose new session is used instead of cookie
	scoped bool   // cookie has a token with the metrics scope
}

// accessNode is a server with users of every kind. It handles requests without a network.
type accessNode struct {
	*node
	options Options
	handler http.Handler
	tokens  map[string]string // by user
	actors  []string          // the ACL subject of each change that reached the cluster; "" for none

	submitted []txn.Request
}

// recordingCluster records the user on whose behalf the server changes the cluster.
type recordingCluster struct {
	Cluster
	n *accessNode
}

func (c recordingCluster) record(as *cibacl.Caller) {
	c.n.actors = append(c.n.actors, cmp.Or(as, &cibacl.Caller{}).User)
}

func (c recordingCluster) Submit(_ context.Context, r txn.Request) (cib.Version, error) {
	c.record(r.As)
	c.n.submitted = append(c.n.submitted, r)
	return cib.Version{}, nil
}

func (c recordingCluster) Do(_ context.Context, r api.ClusterCommand) error {
	c.record(r.As)
	return nil
}

func (c recordingCluster) Refresh(_ context.Context, r api.RefreshRequest) error {
	c.record(r.As)
	return nil
}

func (c recordingCluster) Fence(_ context.Context, r api.FenceRequest) error {
	c.record(r.As)
	return nil
}

func newAccessNode(t *testing.T) *accessNode {
	n := &accessNode{tokens: map[string]string{}}
	var options Options
	n.node = start(t, nil, func(o *Options) { options = *o })
	options.Cluster = recordingCluster{n.cluster, n}
	options.FenceDevice = func(context.Context, api.FenceDeviceRequest) (api.FenceDeviceResult, error) {
		return api.FenceDeviceResult{Targets: []string{"plug1"}}, nil
	}
	options.FileWorker = func(ctx context.Context, job runner.Job) (runner.Result, error) {
		return worker.Run(ctx, n.root, job, io.Discard), nil
	}
	n.options, n.handler = options, New(options).Handler()
	n.cluster.state = api.State{Node: "n1", NodeID: 1, ClusterName: "c", Running: true}

	users := []string{"hacluster", "nobody", "reader", "writer", "granter", "admin", `CORP\anna`, "jürgen", "Anna Smith"}
	var passwd, shadows strings.Builder
	for i, user := range users {
		fmt.Fprintf(&passwd, "%s:x:%d:%d::/:/bin/sh\n", user, 1000+i, 1000+i)
		fmt.Fprintf(&shadows, "%s:%s:20000::::::\n", user, strings.Split(shadow, ":")[1])
	}
	write(t, n.root.Join("/etc/passwd"), passwd.String())
	write(t, n.root.Join("/etc/shadow"), shadows.String())
	write(t, n.root.Join("/etc/group"), "haclient:x:189:"+strings.Join(users, ",")+"\nreaders:x:3001:reader\ndomain admins:x:3002:Anna Smith\n")
	permit := func(kind, name, level string) auth.Permission {
		return auth.Permission{Type: kind, Name: name, Allow: []string{level}}
	}
	err := (auth.Settings{}).WithPermissions([]auth.Permission{
		permit("group", "readers", "read"), permit("user", "writer", "write"), permit("user", "granter", "grant"),
		permit("user", "admin", "full"), permit("user", `CORP\anna`, "read"), permit("group", "domain admins", "write"),
		permit("group", "admins", "full"),
	}).Save(n.root)
	if err != nil {
		t.Fatal(err)
	}
	for _, user := range users {
		n.tokens[user] = "token=" + n.do(testCaller{}, "POST", "/remote/auth",
			url.Values{"username": {user}, "password": {"Secret.123"}}.Encode()).Body.String()
	}
	return n
}

func (n *accessNode) callers() []testCaller {
	const all = "login read write grant full super"
	scoped, _, err := auth.NewAuthenticator(n.root, time.Now).IssueNamedToken(auth.TokenSpec{
		Name: "prometheus", User: "hacluster", Scope: auth.ScopeMetrics, Lifetime: time.Hour})
	if err != nil {
		n.t.Fatal(err)
	}
	peer := n.tokens["hacluster"] + ";"
	groups := ";CIB_user_groups=" + base64.StdEncoding.EncodeToString([]byte("haclient readers"))
	return []testCaller{
		{name: "anonymous"},
		{name: "unknown token", cookie: "token=11111111-2222-3333-4444-555555555555;CIB_user=hacluster"},
		{name: "no permission", may: "login", cookie: n.tokens["nobody"]},
		{name: "reader", may: "login read", cookie: n.tokens["reader"]},
		{name: "writer", may: "login read write", cookie: n.tokens["writer"]},
		{name: "grant only", may: "login grant", cookie: n.tokens["granter"]},
		{name: "full", may: "login read write grant full", cookie: n.tokens["admin"]},
		{name: "superuser", may: all, cookie: n.tokens["hacluster"]},
		{name: "reader with a backslash", may: "login read", cookie: n.tokens[`CORP\anna`]},
		{name: "non-ASCII name without permission", may: "login", cookie: n.tokens["jürgen"]},
		{name: "writer by a group with a space", may: "login read write", cookie: n.tokens["Anna Smith"]},
		{name: "reader who claims to be hacluster", may: "login read", cookie: n.tokens["reader"] + ";CIB_user=hacluster"},
		{name: "writer's token used for another user", may: "-", cookie: n.tokens["writer"] + ";CIB_user=nobody"},
		{name: "peer node as hacluster", may: all, cookie: peer + "CIB_user=hacluster;CIB_user_groups="},
		{name: "peer node for a reader", may: "login read", cookie: peer + "CIB_user=joe" + groups},
		{name: "pcs for a name with a backslash", may: "login read", cookie: peer + `CIB_user=CORP\anna`},
		{name: "earlier release for a non-ASCII name", may: "login", cookie: peer + "CIB_user=jürgen"},
		{name: "peer node for a group with a space", may: "login read write",
			cookie: peer + "CIB_user=gpcs:unsupported-name;gpcs_caller=group=domain+admins&user=Anna+Smith"},
		{name: "peer node with an empty name", may: "-", cookie: peer + "CIB_user="},
		{name: "peer node with unreadable groups", may: "-", cookie: peer + "CIB_user=reader;CIB_user_groups=%"},
		{name: "reader's session", may: "login read", login: "reader"},
		{name: "superuser's session", may: all, login: "hacluster"},
		{name: "metrics token", may: all, cookie: "token=" + scoped, scoped: true},
	}
}

// streamRecorder ends a request when its handler starts to stream.
type streamRecorder struct {
	*httptest.ResponseRecorder
	cancel context.CancelFunc
}

func (r streamRecorder) Flush() { r.cancel() }

// do sends a request. A body that starts with "{" is sent as JSON, and any other body as a form.
func (n *accessNode) do(c testCaller, method, path, body string) *httptest.ResponseRecorder {
	if c.login != "" {
		login := n.do(testCaller{}, "POST", api.PathSession, `{"user":"`+c.login+`","password":"Secret.123"}`)
		c.cookie, _, _ = strings.Cut(login.Header().Get("Set-Cookie"), ";")
	}
	ctx, cancel := context.WithCancel(n.t.Context())
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, method, path, strings.NewReader(body))
	r.Header.Set("Cookie", c.cookie)
	r.Header.Set("X-Requested-With", "XMLHttpRequest")
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if strings.HasPrefix(body, "{") {
		r.Header.Set("Content-Type", "application/json")
	}
	w := streamRecorder{httptest.NewRecorder(), cancel}
	n.handler.ServeHTTP(w, r)
	return w.ResponseRecorder
}

// verdict classifies a response as "admitted", "denied" or "unauthenticated". Each API reports a refusal differently.
func verdict(w *httptest.ResponseRecorder) string {
	refusals := []string{`"status":"permission_denied"`, `"status":"access_denied"`, `{"notauthorized": "true"}`, `"NOT_AUTHORIZED"`}
	switch {
	case w.Code == http.StatusUnauthorized:
		return "unauthenticated"
	case w.Code == http.StatusForbidden, slices.ContainsFunc(refusals, func(s string) bool { return strings.Contains(w.Body.String(), s) }):
		return "denied"
	}
	return "admitted"
}

func (c testCaller) want(row accessRow) string {
	switch {
	case row.need == "open":
		return "admitted"
	case c.may == "", c.login != "" && row.accepts != "session":
		return "unauthenticated"
	case c.scoped && row.accepts != "metrics", !slices.Contains(strings.Fields(c.may), row.need):
		return "denied"
	}
	return "admitted"
}

func examplePath(pattern string) string {
	return strings.NewReplacer("{cluster}", "c", "{command}", "x", "{id}", "ip", "{agent}", "x", "{verb}", "run", "*", "x").Replace(pattern)
}

func TestRoutes_EveryRouteHasARow(t *testing.T) {
	rows := accessRows(t)
	router := New(Options{Root: "/nowhere"}).Handler().(chi.Routes)
	methods := map[string][]string{}
	err := chi.Walk(router, func(method, pattern string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		methods[pattern] = append(methods[pattern], method)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for pattern, list := range methods {
		if slices.Contains(list, http.MethodTrace) { // the route accepts every method
			list = []string{"GET", "POST", "PUT", "DELETE"}
		}
		for _, method := range list {
			if _, ok := rows[method+" "+pattern]; !ok {
				t.Errorf("wantAccess has no row for %s %s", method, pattern)
			}
			delete(rows, method+" "+pattern)
		}
	}
	for route := range rows {
		t.Errorf("wantAccess has a row for %s, which is not a route", route)
	}
}

func TestRoutes_EveryCaller(t *testing.T) {
	n := newAccessNode(t)
	callers := n.callers()
	for route, row := range accessRows(t) {
		method, pattern, _ := strings.Cut(route, " ")
		for _, c := range callers {
			// The body is invalid for every route, so that admitted requests change no files.
			w := n.do(c, method, examplePath(pattern), "%")
			if got, want := verdict(w), c.want(row); got != want {
				t.Errorf("%s by %s: %s (%d %.80s), want %s", route, c.name, got, w.Code, w.Body, want)
			}
		}
	}
}

// restrictedNode returns a node whose ACLs let every user read the CIB, except for the resource "hidden".
func restrictedNode(t *testing.T) (n *accessNode, admin testCaller) {
	n = newAccessNode(t)
	n.cluster.doc = parseSampleCIB(t, true)
	n.recordHistory()
	n.cluster.state.Fencing = []api.FenceTest{{Device: "hidden", Node: "n1", GoodMS: 1, TriedMS: 1}}
	n.cluster.state.Warnings = []string{"hidden cannot be monitored"}
	n.cluster.state.Private = map[string]map[string]string{"1": {"public": "1"}}
	return n, testCaller{name: "ACL-restricted user with full permission", cookie: n.tokens["admin"]}
}

func TestRoutes_ACLsHideResourceFromEveryResponse(t *testing.T) {
	n, restricted := restrictedNode(t)
	var revealing []string
	for route := range accessRows(t) {
		if pattern, ok := strings.CutPrefix(route, "GET "); ok {
			path := examplePath(pattern) + "?from=0&to=1"
			if body := n.do(restricted, "GET", path, "").Body.String(); strings.Contains(body, "hidden") {
				t.Errorf("%s shows the hidden resource: %.300s", route, body)
			}
			if strings.Contains(n.do(testCaller{cookie: n.tokens["hacluster"]}, "GET", path, "").Body.String(), "hidden") {
				revealing = append(revealing, pattern)
			}
		}
	}
	for _, pattern := range []string{api.PathCIB, api.PathState, api.PathStatus, api.PathConfig, api.PathHistory, api.PathBlame,
		api.PathMetrics, api.PathReport, "/remote/cluster_status"} {
		if !slices.Contains(revealing, pattern) {
			t.Errorf("GET %s does not show the resource to hacluster either, so it was not tested", pattern)
		}
	}
}

func TestRoutes_NodeStatusShowsOnlyMembershipIfACLsHideIt(t *testing.T) {
	n, _ := restrictedNode(t)
	n.cluster.doc = cib.New("pacemaker-3.9", "3.19.0")
	properties := cib.NewElement(cib.PropertySet, "id", "p")
	properties.AddChild(cib.NewElement("nvpair", "id", "acl", "name", "enable-acl", "value", "true"))
	n.cluster.doc.Section("crm_config").AddChild(properties)
	n.cluster.doc.Section("status").AddChild(cib.NewElement("node_state", "id", "1", "uname", "n1", "in_ccm", "true",
		"crmd", "online", "join", "pending", "expected", "member"))
	for _, isMember := range []bool{false, true} {
		n.cluster.state.View = api.View{DC: 1, Members: []api.Member{{ID: 1, Name: "n1", Online: isMember}}}
		body := n.do(testCaller{cookie: n.tokens["reader"]}, "GET", "/remote/pacemaker_node_status", "").Body.String()
		if online := fmt.Sprintf(`"online":%t`, isMember); !strings.Contains(body, online) ||
			strings.Contains(strings.Replace(body, online, "", 1), "true") {
			t.Errorf("status = %s, want %s and no other flag", body, online)
		}
	}
}

func TestCommands_NeedsWholeCIBRefusesRestrictedUser(t *testing.T) {
	n, restricted := restrictedNode(t)
	for _, name := range []string{"cluster.config_update", "cluster.replace_authkey", "quorum.remove_device_heuristics"} {
		for _, path := range []string{api.PathDo, api.PathPlan} {
			body := n.do(restricted, "POST", path, `{"command":"`+name+`"}`).Body.String()
			if !strings.Contains(body, "CIB ACLs apply to user admin") {
				t.Errorf("%s at %s = %s, want a refusal because of ACLs", name, path, body)
			}
		}
	}
}

func TestRoutes_ChangesAreSubmittedAsTheCaller(t *testing.T) {
	n, restricted := restrictedNode(t)
	for _, c := range []struct{ path, body string }{
		{api.PathChange, `{"id":"1","as":{"user":"root"},"ops":[]}`},
		{api.PathRefresh, `{"resource":"web","user":"root"}`},
		{api.PathFence, `{"do":"forget"}`},
		{api.PathCluster, `{"do":"forget","nodes":["n2"]}`},
		{api.PathCluster, `{"do":"unblock","nodes":["n2"]}`},
		{"/remote/remove_nodes_from_cib", `data_json={"node_list":["n2"]}`},
		{"/remote/set_stonith_watchdog_timeout_to_zero", ""},
		{"/remote/remove_stonith_watchdog_timeout", ""},
	} {
		n.actors = nil
		n.do(restricted, "POST", c.path, c.body)
		n.do(testCaller{cookie: n.tokens["hacluster"] + ";gpcs_caller=group=admins&user=CORP%5Cbob"}, "POST", c.path, c.body)
		if want := []string{"admin", `CORP\bob`}; !slices.Equal(n.actors, want) {
			t.Errorf("POST %s %s was submitted as %q, want %q", c.path, c.body, n.actors, want)
		}
	}
}

func TestRoutes_KillingANodeNeedsFullPermission(t *testing.T) {
	n := newAccessNode(t)
	for user, want := range map[string]string{"writer": "denied", "admin": "admitted"} {
		w := n.do(testCaller{cookie: n.tokens[user]}, "POST", api.PathCluster, `{"do":"`+api.KillNode+`","node":2}`)
		if got := verdict(w); got != want {
			t.Errorf("kill-node as %s: %s, want %s", user, got, want)
		}
	}
}

func TestRoutes_FilesOfTheConfigurationNeedWriteAccess(t *testing.T) {
	n, restricted := restrictedNode(t)
	writer := testCaller{cookie: n.tokens["writer"]}
	const secret = `data_json={"a":{"type":"pacemaker_secret","name":"web/password","data":"eA==","rewrite_existing":true}}`
	requests := [][2]string{{"/remote/remove_file", secret}, {"/remote/put_file", secret},
		{"/remote/remove_file", `data_json={"a":{"type":"pcmk_remote_authkey"}}`}}
	check := func(when string, c testCaller, want string, requests ...[2]string) {
		t.Helper()
		for _, r := range requests {
			if w := n.do(c, "POST", r[0], r[1]); verdict(w) != want {
				t.Errorf("%s: POST %s %s: %d %s, want %s", when, r[0], r[1], w.Code, w.Body, want)
			}
		}
	}
	check("read-only role", restricted, "denied", requests...)

	write(t, n.root.CIBDir()+"/cib.xml", string(n.cluster.doc.Bytes()))
	n.cluster.state.Running, n.cluster.err = false, &api.Error{Code: api.CodeNotRunning}
	check("read-only role, cluster stopped", restricted, "denied", append(requests, [2]string{"/remote/config_restore", ""})...)

	n.cluster.doc, n.cluster.err = parseSampleCIB(t, false), nil
	check("ACLs disabled", restricted, "admitted", requests...)
	check("write permission", writer, "denied", [2]string{"/remote/remove_file", `data_json={"a":{"type":"pcsd_settings"}}`})
}

func TestRoutes_UnreadablePermissionsAreExplained(t *testing.T) {
	n := newAccessNode(t)
	write(t, n.root.PcsSettings(), `{"permissions": ,}`)
	for _, path := range []string{api.PathDo, "/remote/status", "/api/v1/x", "/api/v2/task/run", "/run_pcs", "/managec/c/cluster_status"} {
		w := n.do(testCaller{cookie: n.tokens["admin"]}, "POST", path, "")
		if verdict(w) != "denied" || !strings.Contains(w.Body.String(), "pcs_settings.conf is corrected") {
			t.Errorf("POST %s = %d %s, want a refusal that names pcs_settings.conf", path, w.Code, w.Body)
		}
		if w := n.do(testCaller{cookie: n.tokens["hacluster"]}, "POST", path, ""); verdict(w) != "admitted" {
			t.Errorf("POST %s by hacluster = %d %s, want it to be admitted", path, w.Code, w.Body)
		}
	}
}

// wantCommandAccess lists the commands of API v1, API v2 and the native API by the permission that they require.
// A name without a dot belongs to the same group as the name before it.
var wantCommandAccess = map[string]string{
	"read": `alert.get_config_dto cluster.get_corosync_conf_struct cluster_property.get_properties constraint.get_config
		fencing_topology.get_config_dto node.get_config_dto resource.get_configured_resources get_failures relations tag.get_config_dto
		sbd.get_config
		status.full_cluster_status_plaintext quorum.device_net_certificate_check_local stonith_agent.list_agents describe_agent
		resource_agent.get_agents_list get_agent_metadata list_agents describe_agent list_standards list_ocf_providers
		list_agents_for_standard_and_provider cib_options.resource_defaults_config operation_defaults_config`,
	"write": `batch alert.create_alert update_alert remove_alert add_recipient update_recipient remove_recipient
		booth.ticket_cleanup ticket_cleanup_auto ticket_standby ticket_unstandby
		cluster.kill reload_corosync_conf quorum.set_expected_votes_live
		cluster.node_clear start stop enable disable cluster_property.set_properties history.undo confirm config.export diff apply
		constraint.colocation.create constraint.colocation.create_with_set constraint.order.create constraint.order.create_with_set
		cib_options.resource_defaults_create resource_defaults_update resource_defaults_remove operation_defaults_create
		operation_defaults_update operation_defaults_remove resource.add_operation update_operation stonith.add_operation update_operation
		constraint.location.create constraint.location.create_with_rule constraint.delete constraint.order.remove_resources
		constraint.ticket.create constraint.ticket.create_with_set constraint.ticket.remove
		fencing_topology.add_level remove_all_levels remove_levels_by_params verify sbd.enable_sbd disable_sbd
		node.maintenance_unmaintenance_all maintenance_unmaintenance_list standby_unstandby_all standby_unstandby_list attribute utilization
		qdevice.qdevice_net_sign_certificate_request quorum.device_net_certificate_setup_local tag.create remove update
		resource.create create_in_group create_as_clone ban move unmove_unban move_autoclean disable enable disable_safe group_add
		manage unmanage cleanup refresh restart update meta delete remove_operation utilization group_remove clone unclone switchover
		application.create resource.follow postgresql.adopt create restart rebuild promote incident.acknowledge acknowledge_all alert.test_alert
		stonith.create create_in_group update delete enable disable cleanup refresh scsi.unfence_node unfence_node_mpath`,
	"grant": `acl.add_permission remove_permission create_role remove_role create_target remove_target create_group remove_group
		assign_role_to_target assign_role_to_group unassign_role_from_target unassign_role_from_group permissions.set`,
	"full": `cluster.add_nodes remove_nodes node_add node_remove node_add_remote node_remove_remote
		cluster.add_link update_link remove_links quorum.add_device update_device remove_device
		cluster.config_update sync_corosync_conf rename rename_node_corosync replace_authkey
		resource.files_add files_exclude files_remove files_show files_diff files_sync files_restore
		quorum.set_options unblock remove_device_heuristics booth.config_sync host.deauth
		cluster.reboot_start reboot_resume reboot_abort drill_start drill_abort protect get_report node.get_log
		doctor.check repair accept unaccept qdevice.client_net_import_certificate stonith.fence confirm history_cleanup host.auth`,
	"super": `cluster.setup generate_cluster_uuid dr.set_recovery_site destroy booth.ticket_grant ticket_revoke`,
}

func TestCommands_EveryCaller(t *testing.T) {
	needs := map[string]string{}
	for need, list := range wantCommandAccess {
		group := ""
		for _, name := range strings.Fields(list) {
			if i := strings.Index(name, "."); i >= 0 {
				group, name = name[:i+1], name[i+1:]
			}
			needs[group+name] = need
		}
	}
	n := newAccessNode(t)
	callers := n.callers()
	for _, command := range library.Commands() {
		need, ok := needs[command.Name]
		if !ok {
			t.Errorf("wantCommandAccess does not list %s", command.Name)
			continue
		}
		delete(needs, command.Name)
		// The parameters are invalid, so that an admitted command does not run.
		const params = `{"nonesuch":1}`
		for _, c := range callers {
			check := func(path, body string, row accessRow) {
				w := n.do(c, "POST", path, body)
				if got, want := verdict(w), c.want(row); got != want {
					t.Errorf("%s at %s by %s: %s (%d %.80s), want %s", command.Name, path, c.name, got, w.Code, w.Body, want)
				}
			}
			if command.PathV1 != "" {
				check("/api/v1/"+command.PathV1, params, accessRow{need, "-"})
			}
			if strings.HasSuffix(command.PathV1, "/v1") { // pcs-web-ui's route has no other version
				check("/managec/c/api/v1/"+command.PathV1, params, accessRow{need, "session"})
			}
			if !command.OnlyV1 {
				check("/api/v2/task/run", `{"command_name":"`+command.Name+`","params":`+params+`,"options":{}}`, accessRow{need, "-"})
				if !strings.Contains(c.may, "read") { // the route itself needs this permission
					check(api.PathDo, `{"command":"`+command.Name+`"}`, accessRow{"read", "session"})
					continue
				}
				check(api.PathDo, `{"command":"`+command.Name+`","params":`+params+`}`, accessRow{need, "session"})
			}
		}
	}
	for name := range needs {
		t.Errorf("wantCommandAccess lists %s, which is not a command", name)
	}
}
