package rollout_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster/qnetd/certs"
	"gpcs/internal/conf"
	"gpcs/internal/fence/watchdog"
	"gpcs/test/testutil/testnode"
	"gpcs/test/testutil/tier"
)

// lab is a set of test nodes that are authenticated to each other. Operations run on the first node.
type lab struct {
	*testing.T
	env     rollout.Env
	nodes   []*testnode.Node
	reports report.List
	cluster *conf.Corosync // the cluster under test; nil if there is none
	base    []byte
}

func newLab(t *testing.T, names []string) *lab {
	l := &lab{T: t}
	known := auth.KnownHosts{Hosts: map[string]auth.Host{}}
	for i, name := range names {
		n := &testnode.Node{Name: name, IP: fmt.Sprintf("127.0.0.%d", i+1), Root: paths.Root(t.TempDir())}
		l.must(n.Prepare())
		l.must(auth.NewTokens(n.Root.PcsUsers()).Add(auth.Superuser, "token", time.Now()))
		l.must(os.MkdirAll(n.Root.Join("/dev"), 0o755))
		l.must(os.WriteFile(n.Root.Join("/dev/watchdog"), nil, 0o600))
		l.must(n.Start(0))
		t.Cleanup(func() { _ = n.Stop() })
		n.SetOnline(names)
		l.nodes = append(l.nodes, n)
		known.Hosts[name] = auth.Host{Dests: []auth.Dest{{Addr: n.IP, Port: n.Port}}, Token: "token"}
	}
	root := l.nodes[0].Root
	peers := client.New(client.Options{Root: root, Timeout: 5 * time.Second})
	t.Cleanup(peers.Close)
	l.env = rollout.Env{Root: root, Peers: peers, Known: known, Report: func(r ...report.Report) { l.reports = append(l.reports, r...) }}
	return l
}

func (l *lab) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatalf("%v\n%v", err, l.reports)
	}
}

// setup creates a cluster from the first nodes of the lab. members is the cluster size.
func (l *lab) setup(members int) {
	s := rollout.Setup{Setup: conf.Setup{Name: "c"}, Startup: rollout.Startup{Wait: -1}}
	for _, n := range l.nodes[:members] {
		s.Nodes = append(s.Nodes, conf.NewNode{Name: n.Name})
	}
	plan, err := l.env.Setup(context.Background(), s)
	l.must(err)
	l.must(plan.Run(context.Background()))
	l.base, err = os.ReadFile(l.env.Root.CorosyncConf())
	l.must(err)
	l.cluster, err = conf.ParseCorosync(l.base)
	l.must(err)
	l.reports = nil
}

func TestRemoveNodes_FailedStopSuggestsOnlyARetry(t *testing.T) {
	l := newLab(t, []string{"node1", "node2", "node3"})
	l.setup(3)
	l.nodes[2].Intercept(func(command string, w http.ResponseWriter, r *http.Request, next http.Handler) {
		if command == "cluster_destroy" {
			http.Error(w, "Error: "+api.ResourcesStillActive+" node3: 'db'", http.StatusBadRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
	plan, err := l.env.RemoveNodes(t.Context(), l.base, l.cluster, []string{"node3"})
	l.must(err)
	err = plan.Run(t.Context())
	if text := fmt.Sprint(l.reports); !errors.Is(err, rollout.ErrFailed) || strings.Contains(text, "pcs cluster") ||
		!strings.Contains(text, "active on 'node3'. Resolve that first") {
		t.Errorf("Run() = %v with reports %s, want a failure that suggests only a retry", err, text)
	}
}

// files returns, for each node, a summary of the state that an operation could leave incomplete. It omits tokens,
// because a leftover token is harmless.
func (l *lab) files() map[string]string {
	all := map[string]string{}
	for _, n := range l.nodes {
		var b strings.Builder
		for _, name := range []string{n.Root.CorosyncConf(), n.Root.CorosyncAuthkey(), n.Root.PacemakerAuthkey(), n.Root.DisasterRecovery(),
			filepath.Join(n.Root.BoothDir(), "booth.conf")} {
			if data, err := os.ReadFile(name); err == nil {
				fmt.Fprintf(&b, "%s %s\n", filepath.Base(name), api.Digest(data)[:8])
			}
		}
		if certs.Node(n.Root.QdeviceStore()).Ready() {
			b.WriteString("qdevice certificate\n")
		}
		settings, err := watchdog.Load(n.Root)
		fmt.Fprintf(&b, "watchdog %v %v %v\n", settings.Enabled, settings.Timeout, err)
		if doc, err := n.Document(context.Background(), true); err == nil {
			fmt.Fprintf(&b, "remote %+v, nodes %v\n", n.Remote(), edit.RemoteNodeNames(doc))
		}
		all[n.Name] = b.String()
	}
	return all
}

// operations lists the operations under test. Each uses three nodes; the field members is the initial cluster size.
var operations = []struct {
	name    string
	members int
	plan    func(context.Context, *lab) (*rollout.Plan, error)
}{
	{"setup", 0, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		return l.env.Setup(ctx, rollout.Setup{Setup: conf.Setup{Name: "c", Nodes: []conf.NewNode{{Name: "node1"}, {Name: "node2"}, {Name: "node3"}}},
			Startup: rollout.Startup{Enable: true, Start: true, Wait: 3 * time.Second}})
	}},
	{"corosync.conf", 3, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		next := l.cluster.Copy()
		next.SetClusterName("other")
		return l.env.CorosyncConf(ctx, l.base, next, false)
	}},
	{"node add", 2, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		return l.env.AddNode(ctx, l.base, l.cluster, rollout.NewNode{NewNode: conf.NewNode{Name: "node3"}, Startup: rollout.Startup{Enable: true, Wait: -1}})
	}},
	{"node remove", 3, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		l.env.Force = true
		return l.env.RemoveNodes(ctx, l.base, l.cluster, []string{"node3"})
	}},
	{"authkey", 3, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		return l.env.Authkey(ctx, l.cluster, []byte(strings.Repeat("k", conf.KeySize)))
	}},
	{"SBD on", 3, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		return l.env.EnableSBD(ctx, l.base, l.cluster, conf.SBD{Options: map[string]string{"SBD_WATCHDOG_TIMEOUT": "7"}}, false)
	}},
	{"SBD off", 3, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		for _, n := range l.nodes {
			l.must(watchdog.Enable(n.Root, true))
		}
		return l.env.DisableSBD(ctx, l.cluster.NodeNames())
	}},
	{"recovery site", 2, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		other, err := l.env.Setup(ctx, rollout.Setup{Setup: conf.Setup{Name: "d", Nodes: []conf.NewNode{{Name: "node3"}}}, Startup: rollout.Startup{Wait: -1}})
		l.must(err)
		l.must(other.Run(ctx))
		return l.env.RecoverySite(ctx, l.cluster, "node3")
	}},
	{"qdevice add", 2, func(ctx context.Context, l *lab) (*rollout.Plan, error) { return l.planAddQdevice(ctx) }},
	{"qdevice remove", 2, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		l.addQdevice(ctx)
		next := l.cluster.Copy()
		next.RemoveDevice()
		return l.env.RemoveDevice(ctx, l.base, next)
	}},
	{"node add with a qdevice", 2, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		l.addQdevice(ctx)
		return l.env.AddNode(ctx, l.base, l.cluster, rollout.NewNode{NewNode: conf.NewNode{Name: "node3"}, Startup: rollout.Startup{Wait: -1}})
	}},
	{"remote node", 2, addRemote},
	{"first remote node", 2, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		for _, n := range l.nodes {
			_ = os.Remove(n.Root.PacemakerAuthkey())
		}
		return addRemote(ctx, l)
	}},
	{"remote node leaves", 2, func(ctx context.Context, l *lab) (*rollout.Plan, error) {
		add, err := addRemote(ctx, l)
		l.must(err)
		l.must(add.Run(ctx))
		remove := rollout.NewStep("remove it", l.cluster.NodeNames(), func(ctx context.Context) error {
			_, err := l.nodes[0].Submit(ctx, txn.Request{Ops: []cib.Op{{Kind: cib.Delete, Path: "//primitive"}}})
			return err
		}, nil).Uninterruptible("pcs resource delete node3")
		return l.env.RemoveRemoteNodes(ctx,
			rollout.LeavingRemoteNodes{Names: []string{"node3"},
				Then: []rollout.Step{remove, l.env.ForgetNodes([]string{"node3"}, l.cluster.NodeNames())}})
	}},
	{"booth", 3, func(_ context.Context, l *lab) (*rollout.Plan, error) {
		for _, n := range l.nodes {
			l.must(os.MkdirAll(n.Root.BoothDir(), 0o755))
		}
		name, text := "booth.conf", "site = 10.0.0.1\n"
		return l.env.Booth(l.cluster, rollout.DefaultBooth, api.BoothFiles{Config: api.BoothFile{Name: &name, Data: &text}})
	}},
}

// planAddQdevice returns a plan that adds a quorum device. node1 also acts as the qnetd server, with certificates that
// all tests share.
func (l *lab) planAddQdevice(ctx context.Context) (*rollout.Plan, error) {
	l.must(os.CopyFS(l.nodes[0].Root.QnetdStore(), qnetdStore()))
	next := l.cluster.Copy()
	next.AddDevice(conf.DeviceChange{Model: "net", ModelOpts: map[string]string{"host": "node1", "algorithm": "ffsplit"}})
	return l.env.AddDevice(ctx, l.base, next, false)
}

// addQdevice runs the plan from planAddQdevice and reloads the lab's copy of corosync.conf.
func (l *lab) addQdevice(ctx context.Context) {
	plan, err := l.planAddQdevice(ctx)
	l.must(err)
	l.must(plan.Run(ctx))
	l.base, err = os.ReadFile(l.env.Root.CorosyncConf())
	l.must(err)
	l.cluster, err = conf.ParseCorosync(l.base)
	l.must(err)
	l.reports = nil
}

var qnetdStore = sync.OnceValue(func() fstest.MapFS {
	files := fstest.MapFS{}
	dir, err := os.MkdirTemp("", "qnetd")
	if err == nil {
		err = certs.Store(dir).Create(time.Now())
	}
	names, _ := filepath.Glob(dir + "/*") // the pattern is valid
	for _, name := range names {
		data, failure := os.ReadFile(name)
		err = errors.Join(err, failure)
		files[filepath.Base(name)] = &fstest.MapFile{Data: data, Mode: 0o600}
	}
	if err = errors.Join(err, os.RemoveAll(dir)); err != nil {
		panic(err)
	}
	return files
})

// addRemote returns a plan that adds node3 as a remote node.
func addRemote(ctx context.Context, l *lab) (*rollout.Plan, error) {
	members := l.cluster.NodeNames()
	return l.env.AddRemoteNode(ctx, rollout.NewRemoteNode{Name: "node3", Members: members,
		AddToCIB: rollout.NewStep("add it", members, func(ctx context.Context) error {
			_, err := l.nodes[0].Submit(ctx, txn.Request{Ops: []cib.Op{{Kind: cib.Modify,
				XML: `<resources><primitive id="node3" class="ocf" provider="pacemaker" type="remote"/></resources>`}}})
			return err
		}, nil)})
}

// faults lists the failures that are injected when a node receives a command.
var faults = []struct {
	name   string
	inject func(n *testnode.Node, interrupt func()) testnode.Interceptor
}{
	{"dies before the command", func(n *testnode.Node, _ func()) testnode.Interceptor {
		return func(string, http.ResponseWriter, *http.Request, http.Handler) { n.Die() }
	}},
	{"dies after the command", func(n *testnode.Node, _ func()) testnode.Interceptor {
		return func(_ string, _ http.ResponseWriter, r *http.Request, next http.Handler) {
			next.ServeHTTP(httptest.NewRecorder(), r)
			n.Die()
		}
	}},
	{"has a full disk", func(*testnode.Node, func()) testnode.Interceptor { return fullDisk }},
	{"user presses Ctrl-C", func(_ *testnode.Node, interrupt func()) testnode.Interceptor {
		return func(_ string, w http.ResponseWriter, r *http.Request, next http.Handler) {
			interrupt()
			next.ServeHTTP(w, r)
		}
	}},
}

func fullDisk(command string, w http.ResponseWriter, r *http.Request, _ http.Handler) {
	const full = "no space left on device"
	if command != "put_file" {
		http.Error(w, full, http.StatusBadRequest)
		return
	}
	var files map[string]api.File
	_ = json.Unmarshal([]byte(r.FormValue("data_json")), &files)
	results := api.FileResults{Files: map[string]api.FileResult{}}
	for name := range files {
		results.Files[name] = api.FileResult{Code: "unexpected", Message: full}
	}
	_ = json.NewEncoder(w).Encode(results)
}

var hint = regexp.MustCompile(`[Rr]un (on '\w+' |the command again|'pcs )`)

// For every fault at every step, each node must either be rolled back, or the reports must describe its state and the
// command that fixes it.
func TestPlan_RollsBackOrReportsEveryFailure(t *testing.T) {
	tier.Slow(t)
	names := []string{"node1", "node2", "node3"}
	for _, w := range operations {
		begin := func(t *testing.T) (l *lab, plan *rollout.Plan, before map[string]string) {
			l = newLab(t, names)
			if w.members > 0 {
				l.setup(w.members)
			}
			plan, err := w.plan(context.Background(), l)
			l.must(err)
			return l, plan, l.files()
		}
		// Record the commands that a successful run sends.
		var mu sync.Mutex
		sent := map[string]bool{}
		l, plan, before := begin(t)
		for _, n := range l.nodes {
			n.Intercept(func(command string, w http.ResponseWriter, r *http.Request, next http.Handler) {
				mu.Lock()
				sent[n.Name+" "+command] = true
				mu.Unlock()
				next.ServeHTTP(w, r)
			})
		}
		l.must(plan.Run(context.Background()))
		goal := l.files()
		if maps.Equal(before, goal) {
			t.Errorf("%s: a successful run changed nothing", w.name)
		}
		for _, event := range slices.Sorted(maps.Keys(sent)) {
			node, command, _ := strings.Cut(event, " ")
			for _, fault := range faults {
				t.Run(fmt.Sprintf("%s: %s, sent %s, %s", w.name, node, command, fault.name), func(t *testing.T) {
					t.Parallel()
					l, plan, before := begin(t)
					ctx, interrupt := context.WithCancel(context.Background())
					defer interrupt()
					n := l.nodes[slices.Index(names, node)]
					var once sync.Once
					n.Intercept(func(sent string, w http.ResponseWriter, r *http.Request, next http.Handler) {
						handler := testnode.Interceptor(func(string, http.ResponseWriter, *http.Request, http.Handler) { next.ServeHTTP(w, r) })
						if sent == command {
							once.Do(func() { handler = fault.inject(n, interrupt) })
						}
						handler(sent, w, r, next)
					})
					l.checkOutcome(plan.Run(ctx), before, goal)
				})
			}
		}
	}
}

// checkOutcome checks the state of the nodes after a plan returned err. A node in the goal state is acceptable if the
// reports explain how to complete the remaining steps.
func (l *lab) checkOutcome(err error, before, goal map[string]string) {
	after := l.files()
	unfinished := slices.ContainsFunc(l.reports, func(r report.Report) bool { return r.Code == "NOT_FINISHED" })
	conf := func(files string) string { line, _, _ := strings.Cut(files, "\n"); return line }
	if err == nil {
		return
	}
	for _, n := range l.nodes {
		if unfinished && conf(after[n.Name]) == conf(goal[n.Name]) {
			continue
		}
		mentionsNode := func(r report.Report) bool {
			return strings.Contains(r.Text, n.Name) && hint.MatchString(r.Text) || strings.HasPrefix(r.Text, n.Name+": corosync.conf ")
		}
		hinted := slices.ContainsFunc(l.reports, func(r report.Report) bool { return hint.MatchString(r.Text) })
		if after[n.Name] != before[n.Name] && (!hinted || !slices.ContainsFunc(l.reports, mentionsNode)) {
			var output strings.Builder
			for _, r := range l.reports {
				fmt.Fprintln(&output, r)
			}
			l.Errorf("%s has the state\n%sinstead of\n%sand no report explains it:\n%s%v", n.Name, after[n.Name], before[n.Name], output.String(), err)
		}
	}
}
