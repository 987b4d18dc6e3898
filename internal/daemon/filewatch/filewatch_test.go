package filewatch

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gpcs/internal/admin/files/runner"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/status/filediff"
)

// The tests run on a simulated clock, so time.Sleep only advances it.

// pair is a cluster of two nodes, as n1 sees it.
type pair struct{ doc *cib.Document }

func (pair) CachedState() (s cluster.State) {
	s.Open, s.Self.ID, s.Members = true, 1, []cluster.Member{{ID: 1, Name: "n1", Online: true}, {ID: 2, Name: "n2", Online: true}}
	return s
}
func (p pair) Document() *cib.Document                           { return p.doc }
func (pair) SendJSON(context.Context, uint32, string, any) error { return nil }

func summaryOf(resource, digest string) api.FileSummary {
	return api.FileSummary{Resource: resource, Roots: []api.FileNode{{Name: "/etc/" + resource, Digest: digest}}, ChangedMS: time.Now().UnixMilli()}
}

func resultOf(s api.FileSummary) runner.Result {
	return runner.Result{Summaries: []runner.Summary{{FileSummary: s}}}
}

// watch starts a watcher for the resources "other" and "web". On the peer, their digest is "same".
func watch(t *testing.T, log slog.Handler, worker runner.Worker) *Watcher {
	doc, err := cib.Parse([]byte(`<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes>
<resources><primitive id="other" class="ocf" provider="heartbeat" type="apache"/><primitive id="web" class="ocf" provider="heartbeat" type="nginx"/>
</resources><constraints/></configuration><status/></cib>`))
	message, jsonErr := json.Marshal([]api.FileSummary{summaryOf("other", "same"), summaryOf("web", "same")})
	if err = errors.Join(err, jsonErr); err != nil {
		t.Fatal(err)
	}
	w := New(Options{Log: slog.New(log), NodeName: "n1", Cluster: pair{doc}, Worker: worker})
	w.HandleMessage(2, message)
	go func() { _ = w.Run(t.Context()) }()
	return w
}

func TestWatcher_HungDiskDelaysNoOtherResource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		scans := map[string]int{}
		w := watch(t, slog.DiscardHandler, func(ctx context.Context, job runner.Job) (runner.Result, error) {
			id := job.Sets[0].Resource
			mu.Lock()
			scans[id]++
			if mu.Unlock(); id == "other" {
				<-ctx.Done()
			}
			return resultOf(summaryOf(id, "same")), nil
		})
		time.Sleep(10*minPause + 2*tick)
		found := w.Differences()
		mu.Lock()
		defer mu.Unlock()
		if scans["other"] != 1 || scans["web"] < 9 || scans["web"] > 11 {
			t.Errorf("scans = %v, want one of other, and about ten of web", scans)
		}
		if len(found) != 1 || found[0].Resource != "other" || !strings.Contains(found[0].Problems[0].Reason, "hung") {
			t.Errorf("Differences() = %+v, want only the problem of other", found)
		}
	})
}

func TestWatcher_FailedScansKeepDifferenceAndAreReported(t *testing.T) {
	for want, fail := range map[string]func(repaired <-chan struct{}) (runner.Result, error){
		"cannot start": func(<-chan struct{}) (runner.Result, error) { return runner.Result{}, errors.New("cannot start") },
		"incomplete":   func(<-chan struct{}) (runner.Result, error) { return runner.Result{}, nil },
		"too many": func(<-chan struct{}) (runner.Result, error) {
			return resultOf(api.FileSummary{Resource: "web", Problem: "too many"}), nil
		},
		"hung": func(repaired <-chan struct{}) (runner.Result, error) {
			<-repaired
			return resultOf(summaryOf("web", "same")), nil
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var scans atomic.Int32
			repaired := make(chan struct{})
			repair := sync.OnceFunc(func() { close(repaired) })
			defer repair()
			w := watch(t, slog.DiscardHandler, func(_ context.Context, job runner.Job) (runner.Result, error) {
				select {
				case <-repaired:
				default:
					if job.Sets[0].Resource == "web" && scans.Add(1) == 1 {
						return resultOf(summaryOf("web", "edited")), nil
					} else if job.Sets[0].Resource == "web" {
						return fail(repaired)
					}
				}
				return resultOf(summaryOf(job.Sets[0].Resource, "same")), nil
			})
			time.Sleep(2 * tick)
			for began := time.Now(); time.Since(began) < filediff.GracePeriod+maxPause; time.Sleep(tick) {
				found, age := w.Differences(), time.Since(began)
				if len(found) != 1 || found[0].Count != 1 {
					t.Fatalf("%s: after %v, Differences() = %+v, want the known difference", want, age, found)
				}
				p := found[0].Problems
				if age > stallTime+minPause && (len(p) != 1 || p[0].Node != "n1" || !strings.Contains(p[0].Reason, want)) {
					t.Fatalf("%s: after %v, the problems are %+v", want, age, p)
				}
				if isLasting := len(p) > 0 && p[0].IsLasting; isLasting && age < filediff.GracePeriod-tick || !isLasting && age > filediff.GracePeriod+minPause {
					t.Fatalf("%s: after %v, IsLasting = %v", want, age, isLasting)
				}
			}
			repair()
			if time.Sleep(maxPause + tick); w.Differences() != nil {
				t.Errorf("%s: after the repair, Differences() = %+v, want none", want, w.Differences())
			}
		})
	}
}

func TestWatcher_SingleFailuresAreNotReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var scans atomic.Int32
		w := watch(t, slog.DiscardHandler, func(_ context.Context, job runner.Job) (runner.Result, error) {
			if job.Sets[0].Resource == "web" && scans.Add(1)%2 == 1 {
				return runner.Result{}, errors.New("killed")
			}
			return resultOf(summaryOf(job.Sets[0].Resource, "same")), nil
		})
		for began := time.Now(); time.Since(began) < 2*filediff.GracePeriod; time.Sleep(tick) {
			if found := w.Differences(); found != nil {
				t.Fatalf("after %v, Differences() = %+v, want none", time.Since(began), found)
			}
		}
	})
}

// logFunc is a log handler that calls a function for each record.
type logFunc func()

func (logFunc) Enabled(context.Context, slog.Level) bool    { return true }
func (f logFunc) Handle(context.Context, slog.Record) error { f(); return nil }
func (f logFunc) WithAttrs([]slog.Attr) slog.Handler        { return f }
func (f logFunc) WithGroup(string) slog.Handler             { return f }

// A log on a hung disk must not block HandleMessage, which runs on the goroutine that receives all messages.
func TestWatcher_LogsOnceAndWithoutLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var watcher atomic.Pointer[Watcher]
		var records atomic.Int32
		watcher.Store(watch(t, logFunc(func() {
			records.Add(1)
			if mu := &watcher.Load().mu; mu.TryLock() { // Run waits for the scan, so only the caller can hold the lock
				mu.Unlock()
			} else {
				t.Error("the watcher logs while it holds its lock")
			}
		}), func(context.Context, runner.Job) (runner.Result, error) {
			return runner.Result{}, errors.New("cannot start")
		}))
		if time.Sleep(10 * minPause); records.Load() != 2 {
			t.Errorf("the log has %d records, want one for each resource", records.Load())
		}
	})
}
