package server

import (
	"context"
	"crypto/tls"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/go-chi/chi/v5"

	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/server/core"
)

// snapshotFiles returns the names, types and contents of all files under the node's root directory.
func (n *node) snapshotFiles() string {
	n.t.Helper()
	var b strings.Builder
	err := filepath.WalkDir(string(n.root), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		b.WriteString(path + " " + d.Type().String() + " " + string(data) + "\n")
		return err
	})
	if err != nil {
		n.t.Fatal(err)
	}
	return b.String()
}

// everyPath returns the pattern of every route except /remote/auth and /remote/{command}.
func everyPath(t *testing.T) []string {
	t.Helper()
	var paths []string
	for _, name := range remoteCommands() {
		paths = append(paths, "/remote/"+name)
	}
	routes := New(Options{Root: "/nowhere"}).Handler().(chi.Routes)
	err := chi.Walk(routes, func(_, route string, _ http.Handler, _ ...func(http.Handler) http.Handler) error {
		if !strings.HasPrefix(route, "/remote/") {
			paths = append(paths, route)
		}
		return nil
	})
	if err != nil || len(paths) < len(remoteCommands())+6 {
		t.Fatalf("walk routes = %q, %v, want the /remote commands and at least 6 more", paths, err)
	}
	return paths
}

// publicRoutes maps each route that needs no authentication to its expected status for a request with a form body.
// These routes serve the web UI's files and its login, which reveals the node and cluster names.
var publicRoutes = map[string]int{
	"GET /": http.StatusFound, "GET /gpcs": http.StatusFound, "GET /gpcs/*": http.StatusNotFound, "GET /gpcs/": http.StatusOK,
	"GET /ui": http.StatusFound, "GET /ui/*": http.StatusFound, "GET /ui/login": http.StatusFound, "GET /ui/logout": http.StatusOK,
	"GET " + api.PathSession: http.StatusOK, "POST " + api.PathSession: http.StatusBadRequest,
}

// mutatingForm returns a form that would change something at every endpoint that accepted it.
func mutatingForm() url.Values {
	return url.Values{
		"data_json": {`{"x": {"type": "corosync_conf", "data": "totem {\n}\n", "rewrite_existing": true},` +
			`"known_hosts_add": {"evil": {"token": "t"}}, "known_hosts_remove": []}`},
		"corosync_conf": {"totem {\n}\n"},
		"configs":       {`{"cluster_name":"c","force":true,"configs":{"known-hosts":{"type":"file","text":"{}"}}}`},
		"username":      {auth.Superuser}, "token": {"x"}, "component": {"pacemaker"},
	}
}

// An unauthenticated caller can neither change nor read anything, whatever the endpoint, method or invalid token.
func TestRoutes_UnauthenticatedCallersChangeNothing(t *testing.T) {
	n := start(t, nil)
	write(t, n.root.CorosyncConf(), "totem {\ncluster_name: c\n}\n")
	write(t, n.root.PacemakerAuthkey(), "key")
	revoked := n.login("amy")
	if missing, err := auth.NewTokens(n.root.PcsUsers()).Remove(revoked); err != nil || len(missing) > 0 {
		t.Fatalf("remove token: missing %v, error %v", missing, err)
	}
	before := n.snapshotFiles()
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}} // reuse one connection for all requests
	defer transport.CloseIdleConnections()
	for _, path := range append(everyPath(t), "/gpcs/") {
		for _, method := range []string{"GET", "POST"} {
			want := http.StatusUnauthorized
			if code, open := publicRoutes[method+" "+path]; open {
				want = code
			}
			for _, token := range []string{"", "11111111-2222-3333-4444-555555555555", revoked, strings.Repeat("a", auth.MaxToken+1), "[]", `"`} {
				r, err := http.NewRequest(method, n.url+path, strings.NewReader(mutatingForm().Encode()))
				if err != nil {
					t.Fatal(err)
				}
				r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
				r.Header.Set("Cookie", "token="+token)
				code, body := roundTrip(t, transport, r)
				if code != want && code != http.StatusMethodNotAllowed {
					t.Errorf("%s %s with token %q = %d %s, want %d or 405", method, path, token, code, body, want)
				}
				if strings.Contains(body, "totem") {
					t.Errorf("%s %s shows the configuration: %s", method, path, body)
				}
			}
		}
	}
	if after := n.snapshotFiles(); after != before {
		t.Errorf("files changed from\n%s\nto\n%s", before, after)
	}
	if len(n.cluster.commands)+len(n.cluster.requests) > 0 {
		t.Errorf("cluster commands = %v, CIB requests = %v, want none", n.cluster.commands, n.cluster.requests)
	}
}

// A request to write a file can select only from a fixed list of paths, and cannot supply its own path.
func TestPutFile_RejectsArbitraryPaths(t *testing.T) {
	n := start(t, nil)
	n.token = n.login("hacluster")
	write(t, n.root.CorosyncAuthkey(), "key")
	before := n.snapshotFiles()
	for _, kind := range []string{"../../etc/shadow", "/etc/shadow", "corosync_conf/../../shadow", "corosync_conf\\u0000", "", "pcsd_settings"} {
		form := formOf("data_json", `{"../../../etc/shadow": {"type": "`+kind+`", "data": "AAAA", "rewrite_existing": true}}`)
		if code, body := n.request("POST", "/remote/put_file", form, n.token); code != 400 {
			t.Errorf("put_file with type %q = %d %s, want 400", kind, code, body)
		}
	}
	for _, kind := range []string{"../../etc/shadow", "corosync_authkey", "corosync_conf", "known_hosts", ""} {
		form := formOf("data_json", `{"x": {"type": "`+kind+`"}}`)
		if code, body := n.request("POST", "/remote/remove_file", form, n.token); code != 400 {
			t.Errorf("remove_file with type %q = %d %s, want 400", kind, code, body)
		}
	}
	for _, path := range []string{"/remote/../etc/shadow", "/remote/..%2f..%2fetc%2fshadow", "/remote//etc/shadow", "/etc/shadow", "/"} {
		if code, body := n.request("GET", path, nil, n.token); code < 300 || strings.Contains(body, "$2b$") {
			t.Errorf("GET %s = %d %s, want a redirect or an error without password hashes", path, code, body)
		}
	}
	if after := n.snapshotFiles(); after != before {
		t.Errorf("files changed from\n%s\nto\n%s", before, after)
	}
}

// Request sizes are limited both before and after login, so a client cannot exhaust memory.
func TestLimits_OversizedRequestsAreRejected(t *testing.T) {
	n := start(t, nil)
	if code, _ := n.request("POST", "/remote/auth", formOf("password", strings.Repeat("x", 64<<10)), ""); code != 400 {
		t.Errorf("login with a 64 KiB password = %d, want 400", code)
	}
	if code, _ := n.request("GET", "/remote/"+strings.Repeat("x", 128<<10), nil, ""); code != http.StatusRequestHeaderFieldsTooLarge {
		t.Errorf("GET with a 128 KiB path = %d, want 431", code)
	}
	n.token = n.login("hacluster")
	for path, limit := range map[string]int{api.PathCluster: core.BodyLimit, api.PathRefresh: core.BodyLimit, api.PathChange: core.ChangeLimit} {
		code, _ := n.raw("POST", path, strings.NewReader(`{"x": "`+strings.Repeat("x", limit)+`"}`), "application/json", n.token)
		if code != 400 {
			t.Errorf("POST %s with an oversized body = %d, want 400", path, code)
		}
	}
	if len(n.cluster.commands)+len(n.cluster.requests) > 0 {
		t.Errorf("cluster commands = %v, CIB requests = %v, want none", n.cluster.commands, n.cluster.requests)
	}
}

// The local socket identifies callers by their peer credentials. It accepts root and members of haclient, and treats
// other users as unauthenticated.
func TestLocalSocket_RejectsUsersOutsideHaclient(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: requires root to connect as other users")
	}
	socket := start(t, nil).publicSocket()
	for uid, want := range map[int]int{0: 200, 1001: 200, 1002: 401, 65534: 401} {
		transport := &http.Transport{DisableKeepAlives: true,
			DialContext: func(context.Context, string, string) (net.Conn, error) { return dialAs(uid, socket) }}
		r, err := http.NewRequest("GET", "http://local"+api.PathState, nil)
		if err != nil {
			t.Fatal(err)
		}
		// The user name that an unauthenticated caller claims must be ignored.
		r.AddCookie(&http.Cookie{Name: "CIB_user", Value: auth.Superuser})
		if code, body := roundTrip(t, transport, r); code != want {
			t.Errorf("user id %d: %d %s, want %d", uid, code, body, want)
		}
	}
}

// publicSocket moves the local socket into a directory that every user can enter, and returns its new path.
func (n *node) publicSocket() string {
	n.t.Helper()
	open, err := os.MkdirTemp("", "gpcs")
	if err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { _ = os.RemoveAll(open) })
	socket := filepath.Join(open, "s")
	if err := errors.Join(os.Chmod(open, 0o755), os.Rename(n.unix, socket)); err != nil {
		n.t.Fatal(err)
	}
	return socket
}

// dialAs connects to socket as the user uid. It changes the effective user ID of one thread, which exits with its
// goroutine.
func dialAs(uid int, socket string) (net.Conn, error) {
	type result struct {
		conn net.Conn
		err  error
	}
	done := make(chan result)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread must not be used again
		const keep = ^uintptr(0)
		if _, _, errno := syscall.RawSyscall(syscall.SYS_SETRESUID, keep, uintptr(uid), keep); errno != 0 {
			done <- result{nil, errno}
			return
		}
		conn, err := net.Dial("unix", socket)
		done <- result{conn, err}
	}()
	r := <-done
	return r.conn, r.err
}
