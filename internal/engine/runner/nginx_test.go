package runner

import (
	"context"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// realNginx configures nginx on port 80 of the test's network namespace, managed by the real agent from
// resource-agents. It returns the node and a function that runs an action.
func realNginx(t *testing.T) (*node, func(action string) ophistory.Outcome) {
	t.Helper()
	for _, file := range []string{"/usr/lib/ocf/resource.d/heartbeat/nginx", "/usr/sbin/nginx"} {
		if !executable(file) {
			t.Skipf("NOT RUN: %s is not installed", file)
		}
	}
	n := newNode(t)
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(n.root.Join("/usr/lib"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("/usr/lib/ocf", n.root.OCFRoot()); err != nil {
		t.Fatal(err)
	}
	conf := filepath.Join(dir, "nginx.conf")
	text := "user root;\nworker_processes 2;\npid " + dir + "/nginx.pid;\nerror_log " + dir + "/error.log;\nevents {}\n" +
		"http { access_log off; client_body_temp_path " + dir + "/b; proxy_temp_path " + dir + "/p; fastcgi_temp_path " + dir + "/f;\n" +
		"uwsgi_temp_path " + dir + "/u; scgi_temp_path " + dir + "/s; server { listen 80; location / { return 200 hello; } } }\n"
	if err := os.WriteFile(conf, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	run := func(action string) ophistory.Outcome {
		req := Request{Rsc: graph.Resource{ID: "web_server", Class: "ocf", Provider: "heartbeat", Type: "nginx"},
			Action: action, Timeout: time.Minute, Attrs: []value.Attr{{Name: "configfile", Value: conf}}}
		if action == ophistory.Monitor {
			req.IntervalMS = 10000
		}
		begin := time.Now()
		out := n.Run(context.Background(), req)
		t.Logf("%s: rc %d in %v", action, out.RC, time.Since(begin).Round(time.Millisecond))
		return out
	}
	t.Cleanup(func() { run(ophistory.Stop) })
	return n, func(action string) ophistory.Outcome { t.Helper(); return run(action) }
}

func serves() bool {
	c := http.Client{Timeout: time.Second}
	r, err := c.Get("http://127.0.0.1/")
	if err != nil {
		return false
	}
	r.Body.Close()
	return r.StatusCode == http.StatusOK
}

// If only the nginx master process is killed, its workers keep port 80 open. Recovery on the same node must still
// succeed.
func TestRun_RecoversNginxAfterMasterIsKilled(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	n, run := realNginx(t)
	if n.cgroups == nil {
		t.Skip("NOT RUN: killing orphaned workers requires a writable cgroup2 hierarchy")
	}
	if out := run("start"); out.RC != 0 {
		t.Fatalf("start: %+v", out)
	}
	for range 3 {
		if out := run("monitor"); out.RC != 0 || !serves() {
			t.Fatalf("monitor = %+v, want success and nginx serving requests", out)
		}
		conf, _ := filepath.Glob(filepath.Dir(n.root.Join("/")) + "/*/nginx.pid")
		if len(conf) != 1 {
			t.Fatalf("PID files = %v, want one", conf)
		}
		data, err := os.ReadFile(conf[0])
		if err != nil {
			t.Fatal(err)
		}
		master, err := strconv.Atoi(strings.TrimSpace(string(data)))
		if err != nil {
			t.Fatal(err)
		}
		if err := unix.Kill(master, unix.SIGKILL); err != nil {
			t.Fatal(err)
		}
		awaitGone(t, strconv.Itoa(master))
		if !serves() {
			t.Log("the workers exited with their master")
		}
		if out := run("monitor"); out.RC != ophistory.RCNotRunning {
			t.Fatalf("monitor without master: %+v", out)
		}
		if out := run("stop"); out.RC != 0 {
			t.Fatalf("stop: %+v", out)
		}
		if out := run("start"); out.RC != 0 {
			t.Fatalf("start on the same node: %+v", out)
		}
	}
	if out := run("stop"); out.RC != 0 || serves() {
		t.Fatalf("stop: %+v", out)
	}
}
