package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"gpcs/internal/admin/backup"
	"gpcs/internal/api"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/server"
	"gpcs/internal/server/core"
	"gpcs/test/testutil/filetest"
	"gpcs/test/testutil/testnode"
)

// permissionNode is a real server in front of a fake cluster that only applies CIB changes. It plays the part of every
// node. Commands run as the user "me".
type permissionNode struct {
	*testnode.Node
	t     *testing.T
	hosts auth.KnownHosts

	mu      sync.Mutex
	doc     *cib.Document
	running bool
	result  permissionResult
}

// permissionResult holds the outcome of one command.
type permissionResult struct {
	succeeded bool     // the command exited with status 0
	posted    bool     // the command sent a POST request
	denied    []string // the paths that responded with status 403
	output    string
}

func (n *permissionNode) Document(context.Context, bool) (*cib.Document, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.doc.Copy(), nil
}

func (n *permissionNode) Submit(_ context.Context, r txn.Request) (cib.Version, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r.As = nil
	next, err := txn.Apply(n.doc, r, "now")
	if err == nil {
		n.doc = next
	}
	return n.doc.Version(), err
}

func (*permissionNode) Do(context.Context, api.ClusterCommand) error { return nil }

func (n *permissionNode) State() api.State {
	n.mu.Lock()
	defer n.mu.Unlock()
	return api.State{Node: "node1", NodeID: 1, ClusterName: "c", Running: n.running, View: api.View{Quorate: true, DC: 1}}
}

// denialRecorder records a 403 response before it is sent to the client.
type denialRecorder struct {
	http.ResponseWriter
	n    *permissionNode
	path string
}

func (w denialRecorder) WriteHeader(status int) {
	if status == http.StatusForbidden {
		w.n.mu.Lock()
		w.n.result.denied = append(w.n.result.denied, w.path)
		w.n.mu.Unlock()
	}
	w.ResponseWriter.WriteHeader(status)
}

func startPermissionNode(t *testing.T) *permissionNode {
	dir, err := os.MkdirTemp("", "gpcs") // unlike t.TempDir, this is short enough for a socket path
	n := &permissionNode{Node: &testnode.Node{Name: "node1", Root: paths.Root(dir)}, t: t, running: true}
	n.check(err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	n.check(n.Prepare())
	routes := server.New(server.Options{Root: n.Root, Cluster: n, Log: slog.New(slog.DiscardHandler)}).Handler()
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		n.result.posted = n.result.posted || r.Method == http.MethodPost
		n.mu.Unlock()
		routes.ServeHTTP(denialRecorder{w, n, r.URL.Path}, r)
	})
	socket, err := server.ListenLocal(machine.Local, n.Root.Socket())
	n.check(err)
	local := &httptest.Server{Listener: socket, Config: &http.Server{Handler: handler, ConnContext: core.ConnContext}}
	local.Start()
	t.Cleanup(local.Close)
	remote := httptest.NewTLSServer(handler)
	t.Cleanup(remote.Close)
	token, err := auth.NewTokens(n.Root.PcsUsers()).Create(auth.Superuser, time.Now())
	n.check(err)
	address := remote.Listener.Addr().(*net.TCPAddr)
	host := auth.Host{Token: token, Dests: []auth.Dest{{Addr: address.IP.String(), Port: address.Port}}}
	n.hosts = auth.KnownHosts{FormatVersion: 1, Hosts: map[string]auth.Host{"node1": host, "node2": host, "node3": host}}
	t.Setenv(api.EnvUser, "me")
	t.Setenv("EDITOR", "true")
	t.Chdir(t.TempDir())
	return n
}

func (n *permissionNode) check(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

// run runs a command on a CIB as a user who has the permissions in allow.
func (n *permissionNode) run(doc *cib.Document, allow []string, argv []string) permissionResult {
	settings, err := auth.Settings{}.WithPermissions([]auth.Permission{{Type: "user", Name: "me", Allow: allow}}).Bytes()
	n.check(err)
	corosyncConf := "totem {\nversion: 2\ncluster_name: c\n}\nquorum {\nprovider: corosync_votequorum\n}\nnodelist {\n"
	for id := 1; id <= 3; id++ {
		corosyncConf += fmt.Sprintf("node {\nname: node%d\nnodeid: %[1]d\nring0_addr: 127.0.0.%[1]d\n}\n", id)
	}
	filetest.Write(n.t, n.Root.CorosyncConf(), corosyncConf+"}\n", 0o600)
	filetest.Write(n.t, n.Root.PcsSettings(), string(settings), 0o600)
	filetest.Write(n.t, n.Root.KnownHosts(), string(n.hosts.Bytes()), 0o600)
	n.mu.Lock()
	n.doc, n.result = doc, permissionResult{}
	n.mu.Unlock()
	var output bytes.Buffer
	status := Main(n.t.Context(), console.Env{Stdin: strings.NewReader(""), Stdout: &output, Stderr: &output, Root: n.Root}, argv)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.result.succeeded, n.result.output = status == 0, output.String()
	return n.result
}

// exampleCIBs returns a series of CIBs that contain progressively more of the elements that the examples name. Each
// paragraph of scripts has the pcs commands that create one CIB from the previous one.
func (n *permissionNode) exampleCIBs(scripts string) (docs []*cib.Document) {
	doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/>
<nodes><node id="1" uname="node1"/><node id="2" uname="node2"/><node id="3" uname="node3"/></nodes>
<resources/><constraints/></configuration><status/></cib>`))
	n.check(err)
	docs = append(docs, doc)
	for _, script := range strings.Split(scripts, "\n\n") {
		for line := range strings.Lines(strings.TrimSpace(script)) {
			if r := n.run(doc, []string{"full"}, strings.Fields(line)); !r.succeeded {
				n.t.Fatalf("pcs %s: %s", line, r.output)
			}
			doc = n.doc
		}
		docs = append(docs, doc)
	}
	return docs
}

// TestPermissions_DeclarationsMatchRoutes runs the examples of each command against the real routes. No route may deny
// a user who has the declared permission, and some route must deny a user who has less.
func TestPermissions_DeclarationsMatchRoutes(t *testing.T) {
	permissions := map[auth.Level]struct{ enough, less []string }{
		auth.None:  {},
		auth.Read:  {[]string{"read"}, []string{"grant"}},
		auth.Write: {[]string{"write"}, []string{"read", "grant"}},
		auth.Grant: {[]string{"write", "grant"}, []string{"write"}},
		auth.Full:  {[]string{"full"}, []string{"write", "grant"}},
	}
	scripts, err := os.ReadFile("testdata/example_cibs.txt")
	if err != nil {
		t.Fatal(err)
	}
	n := startPermissionNode(t)
	docs := n.exampleCIBs(string(scripts))
	var enforced, inconclusive []string
	walkVisible(newRoot(), func(cmd *subcommand.Command) {
		d, name := subcommand.DescriptorOf(cmd), cmd.CommandPath()
		p, usesRoutes := permissions[d.Permission]
		// Skip delegated commands that need the full permission. They contact the hosts in their examples, and /run_pcs
		// enforces their declarations. A user with the full permission is never denied.
		if !usesRoutes || len(d.Examples) == 0 || d.WrapsCommand || d.Permission == auth.Full && d.Delegate != 0 {
			return
		}
		conclusive, denied := false, false
		for _, example := range subcommand.Examples(cmd) {
			example = strings.ReplaceAll(example, "user=anna", "user=me") // managing other users' tokens needs the full permission
			argv := slices.DeleteFunc(shellCommands(example)[0][1:], func(arg string) bool { return strings.HasPrefix(arg, "--wait") })
			if subcommand.Takes(cmd, "--force") { // no agents are installed
				argv = append(argv, "--force")
			}
			for _, doc := range docs {
				r := n.run(doc, p.enough, argv)
				if len(r.denied) > 0 && !r.succeeded {
					t.Errorf("%s is declared as %q, but %q deny it:\n%s", example, d.Permission, r.denied, r.output)
				}
				// A command that fails early or has nothing to change sends no write, so the run does not test the
				// write permission.
				if onlyReads := p.less == nil || d.Permission == auth.Read; r.posted || r.succeeded && onlyReads {
					conclusive, denied = true, denied || p.less == nil || len(n.run(doc, p.less, argv).denied) > 0
				}
				if denied {
					break
				}
			}
		}
		switch {
		case denied:
			enforced = append(enforced, name)
		case !conclusive:
			inconclusive = append(inconclusive, name)
		case d.Delegate == 0:
			t.Errorf("%s is declared as %q, but no route denies a user who has only %q", name, d.Permission, p.less)
		}
	})
	t.Logf("%d commands are enforced as declared; the examples are inconclusive for %q", len(enforced), inconclusive)
	if len(enforced) < 2*len(inconclusive) {
		t.Error("too many examples are inconclusive. Add the elements that they name to testdata/example_cibs.txt")
	}
}

func TestConfigRestore_LocalAppliesACLs(t *testing.T) {
	n := startPermissionNode(t)
	n.running = false
	withACL := func(kind string) *cib.Document {
		doc, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="1" num_updates="0"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="a" name="enable-acl" value="true"/></cluster_property_set></crm_config>
<nodes/><resources/><constraints/><acls><acl_role id="r"><acl_permission id="p" kind="` + kind + `" xpath="/cib"/></acl_role>
<acl_target id="me"><role id="r"/></acl_target></acls></configuration><status/></cib>`))
		n.check(err)
		return doc
	}
	filetest.Write(t, n.Root.CorosyncConf(), "totem {\nversion: 2\ncluster_name: c\n}\n", 0o600)
	filetest.Write(t, n.Root.CIB(), emptyConfiguration, 0o600)
	tarball, err := backup.Pack(n.Root, time.Now())
	file := filepath.Join(t.TempDir(), "backup.tar")
	n.check(errors.Join(err, os.WriteFile(file, tarball, 0o600), os.Remove(n.Root.CIB())))
	for _, kind := range []string{"read", "write"} {
		r := n.run(withACL(kind), []string{"full"}, []string{"config", "restore", file, "--local"})
		if _, err := os.Stat(n.Root.CIB()); r.succeeded != (kind == "write") || (err == nil) != (kind == "write") {
			t.Errorf("restore with an ACL of kind %s: succeeded = %t, cib.xml: %v\n%s", kind, r.succeeded, err, r.output)
		}
	}
}
