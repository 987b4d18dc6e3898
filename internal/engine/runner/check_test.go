package runner

import (
	"context"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/base/machine"
	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/test/testutil/wait"
)

func checkRequest(action string, attrs ...string) Request {
	req := ocf("check", action, attrs...)
	req.Rsc.Provider = "gpcs"
	return req
}

func (n *node) wantCheckRC(req Request, want int) {
	n.t.Helper()
	if out := n.Run(context.Background(), req); out.RC != want {
		n.t.Fatalf("%s of the check = %+v, want rc %d", req.Action, out, want)
	}
}

func TestCheck_PublishesVerdictAndResumesAfterRestart(t *testing.T) {
	t.Parallel()
	var status atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(int(status.Load()))
	}))
	defer server.Close()
	var published atomic.Value
	publish := func(_ context.Context, name, value string, _ time.Duration) error {
		published.Store(name + "=" + value)
		return nil
	}
	await := func(want string) {
		t.Helper()
		if err := wait.Poll(time.Minute, time.Millisecond, func() error {
			if got := published.Load(); got != "gpcs-check-r-check="+want {
				return fmt.Errorf("published %v, want the verdict %q", got, want)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	params := []string{"url", server.URL, "interval", "100ms", "timeout", "1m", "rise", "1", "fall", "1"}
	n := newNode(t)
	n.wantCheckRC(checkRequest("start", params...), ophistory.RCInstalled) // as on a remote node
	n.opts.Publish = publish
	n.wantCheckRC(checkRequest("monitor", params...), ophistory.RCNotRunning)
	n.wantCheckRC(checkRequest("start"), ophistory.RCConfigured)
	status.Store(http.StatusServiceUnavailable)
	n.wantCheckRC(checkRequest("start", params...), ophistory.RCOK)
	await("0")
	n.wantCheckRC(checkRequest("monitor", params...), ophistory.RCOK)

	n.Close()
	status.Store(http.StatusOK)
	n.reopen()
	n.opts.Publish = publish
	n.wantCheckRC(checkRequest("monitor", params...), ophistory.RCOK)
	await("1")

	n.wantCheckRC(checkRequest("stop"), ophistory.RCOK)
	await("")
	n.wantCheckRC(checkRequest("monitor", params...), ophistory.RCNotRunning)
}

func TestCheckProbe_Results(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	mux.Handle("/redirect", http.RedirectHandler("/missing", http.StatusFound))
	mux.HandleFunc("/hang", func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	mux.HandleFunc("/endless", func(w http.ResponseWriter, _ *http.Request) {
		for err := error(nil); err == nil; {
			_, err = w.Write(make([]byte, 4096))
		}
	})
	mux.HandleFunc("/login", func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); password != "hunter2" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	plain, secure, closed := httptest.NewServer(mux), httptest.NewUnstartedServer(mux), httptest.NewServer(mux)
	secure.Config.ErrorLog = log.New(io.Discard, "", 0)
	secure.StartTLS()
	defer plain.Close()
	defer secure.Close()
	closed.Close()
	address := func(s *httptest.Server) string { return s.Listener.Addr().String() }
	n := newNode(t)
	for _, tt := range []struct {
		cfg  builtin.Check
		want string // a part of the error, or "" for a success
	}{
		{builtin.Check{URL: "http://u:hunter2@" + address(plain) + "/login"}, ""},
		{builtin.Check{URL: plain.URL + "/login"}, "HTTP status 401"},
		{builtin.Check{URL: plain.URL + "/redirect"}, ""},
		{builtin.Check{URL: plain.URL + "/endless"}, ""},
		{builtin.Check{URL: plain.URL + "/hang", Timeout: 20 * time.Millisecond}, "no response within 20ms"},
		{builtin.Check{URL: closed.URL + "/?key=hunter2"}, "connection refused"},
		{builtin.Check{URL: secure.URL + "/redirect", VerifyTLS: true}, "certificate"},
		{builtin.Check{URL: secure.URL + "/redirect"}, ""},
		{builtin.Check{TCP: address(plain)}, ""},
		{builtin.Check{TCP: address(closed)}, "connection refused"},
		{builtin.Check{Command: "true"}, ""},
		{builtin.Check{Command: "echo ocf-exit-reason:hunter2 >&2; exit 3"}, "status 3"},
	} {
		if tt.cfg.Timeout == 0 {
			tt.cfg.Timeout = time.Minute
		}
		err := n.newProbe("c", tt.cfg)(context.Background())
		text := fmt.Sprint(err)
		if (err == nil) != (tt.want == "") || !strings.Contains(text, tt.want) || strings.Contains(text, "hunter2") {
			t.Errorf("probe of %+v = %v, want %q and no password", tt.cfg, err, tt.want)
		}
	}
}

func TestCheckProbe_TimeoutKillsProcessGroup(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	file := n.root.Join("child")
	cfg := builtin.Check{Command: "(trap '' TERM; exec sleep 600) & echo $! >" + file + "; wait"}
	var pid int
	// A busy machine needs longer to start the child.
	for cfg.Timeout = 100 * time.Millisecond; pid == 0; cfg.Timeout *= 2 {
		if err := n.newProbe("c", cfg)(context.Background()); !strings.Contains(fmt.Sprint(err), "did not exit") {
			t.Fatalf("probe = %v, want a timeout", err)
		}
		text, _ := os.ReadFile(file)
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
	}
	if findProcess(machine.Local, pid).alive() {
		t.Errorf("child %d of the command is still running", pid)
	}
}

func TestRun_KeepsNoLargeOutput(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	const flood = "head -c 9000000 /dev/zero"
	if err := n.newProbe("c", builtin.Check{Command: flood + "; test /dev/stdout -ef /dev/null", Timeout: time.Minute})(t.Context()); err != nil {
		t.Errorf("probe = %v, want a command whose output is discarded", err)
	}
	out := n.run(t.Context(), command{rsc: "r", action: "start", path: "/bin/sh", args: []string{"-c", flood}, timeout: time.Minute})
	if info, err := os.Stat(n.outputBase("r", "start") + ".out"); err != nil || out.RC != 0 || info.Size() > maxOutput {
		t.Errorf("after exit status %d, the output file is %+v, %v, want at most %d bytes", out.RC, info, err, maxOutput)
	}
}

func TestCheckProbe_KillsLeftoversOfPreviousRun(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	if n.cgroups == nil {
		t.Skip("NOT RUN: killing leftover processes requires a writable cgroup2 hierarchy (run as root)")
	}
	t.Cleanup(func() { _ = n.cleanUpCheckCommands("c") })
	probe := n.newProbe("c", builtin.Check{Command: "setsid sleep 600 &", Timeout: time.Minute})
	for range 3 {
		if err := probe(context.Background()); err != nil {
			t.Fatalf("probe = %v, want a success", err)
		}
	}
	if left := n.cgroups.processes(checkCommandID("c")); len(left) != 1 {
		t.Errorf("processes after three runs = %v, want only the child of the last run", left)
	}
}

func TestSupervise_StallExtendsTimeout(t *testing.T) {
	t.Parallel()
	done := make(chan ophistory.Outcome, 1)
	stall := func() { // supervise cannot notice its timeout while this function runs
		<-time.After(2 * maxTimerDelay)
		time.AfterFunc(10*time.Millisecond, func() { done <- ophistory.Outcome{} })
	}
	out, _ := supervise(context.Background(), command{timeout: firstTick + maxTimerDelay/2}, done, stall)
	if out.Status == cib.ExecTimeout {
		t.Errorf("supervise() = %+v, want the outcome that arrived just after the stall", out)
	}
}

func TestSupervise_StallsCannotPreventTimeout(t *testing.T) {
	const timeout = 20 * time.Second
	for name, tc := range map[string]struct {
		stall   time.Duration
		stalls  int
		wantMax time.Duration
	}{
		"repeated stalls": {time.Minute, 1000, 10 * time.Minute},
		"one long stall":  {time.Hour, 1, time.Hour + timeout + time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, stalls := time.Now(), 0
			out, _ := supervise(t.Context(), command{timeout: timeout}, nil, func() {
				if stalls++; stalls <= tc.stalls {
					<-time.After(tc.stall)
				}
			})
			if took := time.Since(start); out.Status != cib.ExecTimeout || took > tc.wantMax {
				t.Errorf("%s: supervise() = %+v after %v of virtual time, want a timeout within %v",
					name, out, took, tc.wantMax)
			}
		})
	}
}
