// Package startcheck knows which resources could not start on this node. It remembers what "pcs doctor" has found, and by itself
// tests web servers, systemd units, the interfaces of virtual IPs and the room in /run. It also repeats those checks of the doctor that run no
// agent and need no other node. The results only inform verdicts and warnings.
//
// Pacemaker never runs validate-all unasked. Doing so assumes that the action is harmless at any time. That holds for the agent of nginx,
// which runs "nginx -t", and for that of Apache, which validates before every action anyway. No other agent is run in the background.
package startcheck

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"gpcs/internal/admin/nodefacts"
	"gpcs/internal/api"
	"gpcs/internal/base/nginxconf"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/service"
)

const (
	// interval is the time between two looks at the files. idleInterval replaces it while no resource is watched and nothing
	// is remembered. It is also the minimum time between two tests of the host.
	interval     = 2 * time.Second
	idleInterval = 10 * time.Second
	// A test is repeated after one of these times even if no watched file has changed, because a configuration can name other files.
	retestFailing = 20 * time.Second
	retestPassing = 10 * time.Minute
	// minPause limits the tests of a resource whose files keep changing.
	minPause = 5 * time.Second
	// maxAge is how long a result of the doctor is remembered.
	maxAge = 24 * time.Hour
	// planningShare limits the time spent on reading a large CIB that keeps changing, to one part in this many.
	planningShare = 100
	// pausePerResource likewise spaces the tests of a host with many resources. A measured time would delay them on a busy host.
	pausePerResource = 100 * time.Millisecond
	maxHostPause     = 2 * time.Minute
)

// Options configures a Watcher.
type Options struct {
	Log      *slog.Logger
	Node     nodefacts.Node // without a CIB
	Cluster  nodefacts.Cluster
	Document func() *cib.Document // returns nil before the node has a CIB
	// Publish receives all results of this node whenever they change, and after each run of the doctor.
	Publish func(service.HostChecks)
}

// result is the outcome of the last test of a resource.
type result struct {
	obstacle     api.StartObstacle // the zero value if the test has passed
	isIncomplete bool              // the agent has not answered, so obstacle is from an earlier test
	sites        []nginxconf.Site
	inputs       string
	fingerprint  uint64
	at           time.Time
}

func (r result) isFailure() bool { return r.obstacle.Resource != "" }

// Watcher holds the results for one run of cluster services.
type Watcher struct {
	opts Options
	// hostRequests holds a request of RetestHost.
	hostRequests chan struct{}

	// Only Run and its steps use these fields.
	plan          plan
	nextPlanAt    time.Time
	nextHostAt    time.Time
	checkedConfig cib.Version // without num_updates; the version of configErrors

	mu                       sync.Mutex // guards the following
	results                  map[string]result
	host                     []api.StartObstacle // see nodefacts.StartPlan.HostObstacles
	configErrors, hostErrors []api.Finding
	// outside holds the services that the doctor has found running outside the cluster, by resource.
	outside   map[string]result
	published service.HostChecks
}

// New returns a watcher without results.
func New(opts Options) *Watcher {
	return &Watcher{opts: opts, results: map[string]result{}, hostRequests: make(chan struct{}, 1)}
}

// RetestHost makes Run test the interfaces and /run soon. It does not block.
func (w *Watcher) RetestHost() {
	select {
	case w.hostRequests <- struct{}{}:
	default:
	}
}

// plan holds what the watcher needs from one CIB.
type plan struct {
	nodefacts.StartPlan
	source  *cib.Document
	doc     *cib.Document // a copy of source
	watched []string
}

func newPlan(node nodefacts.Node, source *cib.Document) (plan, error) {
	node.CIB, node.Now = source.Copy(), time.Now()
	c, err := model.Unpack(node.CIB, node.Now.Unix())
	if err != nil {
		return plan{}, err
	}
	return plan{StartPlan: node.PlanStartTests(c), source: source, doc: node.CIB, watched: service.Watched(c, node.CIB)}, nil
}

// Run watches until ctx ends.
func (w *Watcher) Run(ctx context.Context) error {
	for delay := interval; ; {
		select {
		case <-ctx.Done():
			return nil
		case <-w.hostRequests:
			w.nextHostAt = time.Time{}
		case <-time.After(delay):
		}
		next := make(chan time.Duration, 1)
		go func() { next <- w.guardedStep(ctx) }() // a file system that hangs must not delay a shutdown
		select {
		case <-ctx.Done():
			return nil
		case delay = <-next:
		}
	}
}

// guardedStep is like step, but survives a panic. All nodes check the same CIB, so one bug would otherwise end all daemons.
func (w *Watcher) guardedStep(ctx context.Context) (delay time.Duration) {
	defer func() {
		if r := recover(); r != nil {
			w.opts.Log.Error("a check of this node has failed because of a bug in gpcs", "err", r, "stack", string(debug.Stack()))
			delay = retestPassing
		}
	}()
	return w.step(ctx)
}

// step runs the tests that are due, and returns the time until its next call.
func (w *Watcher) step(ctx context.Context) time.Duration {
	doc := w.opts.Document()
	if doc == nil {
		return idleInterval
	}
	if began := time.Now(); doc != w.plan.source {
		if began.Before(w.nextPlanAt) {
			return interval
		}
		p, err := newPlan(w.opts.Node, doc)
		if err == nil {
			w.plan = p
			w.checkConfiguration()
		}
		if w.nextPlanAt = began.Add(planningShare * time.Since(began)); err != nil {
			return idleInterval // the scheduler reports the error
		}
	}
	for _, id := range w.plan.watched {
		w.retest(ctx, id)
	}
	w.testHost()
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.results, func(id string, r result) bool {
		return !slices.Contains(w.plan.watched, id) && (!r.isFailure() || r.inputs != w.plan.Inputs(id) || time.Since(r.at) > maxAge)
	})
	if checks := w.checks(w.plan); !reflect.DeepEqual(checks, w.published) {
		w.publish(checks)
	}
	if len(w.plan.watched)+len(w.results) == 0 {
		return idleInterval
	}
	return interval
}

// testHost repeats the tests of the host if that is due.
func (w *Watcher) testHost() {
	began := time.Now()
	if began.Before(w.nextHostAt) {
		return
	}
	found, hostErrors := w.plan.HostObstacles(), w.plan.HostErrors()
	w.nextHostAt = began.Add(min(max(idleInterval, pausePerResource*time.Duration(w.plan.ResourceCount())), maxHostPause))
	w.mu.Lock()
	defer w.mu.Unlock()
	w.host, w.hostErrors = found, hostErrors
}

// checkConfiguration repeats the doctor's checks if the configuration in the plan is new.
func (w *Watcher) checkConfiguration() {
	v := w.plan.source.Version()
	if v = (cib.Version{AdminEpoch: v.AdminEpoch, Epoch: v.Epoch}); v == w.checkedConfig {
		return
	}
	found := w.plan.ConfigurationErrors()
	w.checkedConfig, w.nextHostAt = v, time.Time{} // the change may accept an error of the host
	w.mu.Lock()
	defer w.mu.Unlock()
	w.configErrors = found
}

// retest tests a watched resource if that is due. The last result stands until a test is complete.
func (w *Watcher) retest(ctx context.Context, id string) {
	current := result{inputs: w.plan.Inputs(id), fingerprint: w.plan.Fingerprint(id), at: time.Now()}
	w.mu.Lock()
	last, period := w.results[id], retestPassing
	w.mu.Unlock()
	if last.isFailure() || last.isIncomplete {
		period = retestFailing
	}
	if last.inputs != current.inputs || last.fingerprint != current.fingerprint {
		period = minPause
	}
	if current.at.Sub(last.at) < period {
		return
	}
	tested, isIdle := w.plan.Validate(ctx, w.opts.Cluster, id)
	if !isIdle || ctx.Err() != nil {
		return
	}
	current.sites = w.plan.Sites(id)
	if current.obstacle, current.isIncomplete = last.obstacle, len(tested.Skipped) > 0; !current.isIncomplete {
		current.obstacle = obstacleOf(w.plan.Obstacles(tested), id)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.results[id] = current
}

func obstacleOf(list []api.StartObstacle, id string) api.StartObstacle {
	if at := slices.IndexFunc(list, func(o api.StartObstacle) bool { return o.Resource == id }); at >= 0 {
		return list[at]
	}
	return api.StartObstacle{}
}

// Remember replaces the results with those of the doctor, which has tested node.
func (w *Watcher) Remember(node nodefacts.Node, tested api.Readiness) {
	if node.CIB == nil {
		return
	}
	p, err := newPlan(node, node.CIB)
	if err != nil {
		return // the doctor reports the error
	}
	found, host, hostErrors := p.Obstacles(tested), p.HostObstacles(), p.HostErrors()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.host, w.hostErrors = host, hostErrors
	maps.DeleteFunc(w.results, func(id string, r result) bool {
		mayBeUntested := len(tested.Skipped) > 0 && r.obstacle.Kind == api.ProblemInvalid && !slices.Contains(tested.Valid, id)
		return r.isFailure() && !mayBeUntested
	})
	w.outside = map[string]result{}
	for _, problem := range tested.Problems {
		if problem.Kind == api.ProblemRunning && !problem.Uncertain {
			w.outside[problem.Resource] = result{inputs: p.Inputs(problem.Resource), at: time.Now()}
		}
	}
	for _, o := range found {
		w.results[o.Resource] = result{obstacle: o, inputs: p.Inputs(o.Resource), at: time.Now()}
	}
	w.publish(w.checks(p))
}

// checks returns the results, without those that the administrator has accepted. The caller holds w.mu.
func (w *Watcher) checks(p plan) service.HostChecks {
	c := service.HostChecks{Obstacles: slices.Clone(w.host), Errors: slices.Concat(w.configErrors, w.hostErrors), Sites: map[string][]nginxconf.Site{}}
	for _, id := range slices.Sorted(maps.Keys(w.results)) {
		r := w.results[id]
		if r.isFailure() {
			r.obstacle.IsWatched = slices.Contains(p.watched, id)
			c.Obstacles = append(c.Obstacles, r.obstacle)
		} else if r.isIncomplete {
			c.Errors = append(c.Errors, api.Finding{Code: string(finding.CheckIncomplete), Resource: id, Nodes: []string{w.opts.Node.Name},
				Text: "the configuration of " + id + " could not be tested", Fix: "run 'pcs doctor' to see why"})
		}
		if r.sites != nil {
			c.Sites[id] = r.sites
		}
	}
	for _, id := range slices.Sorted(maps.Keys(w.outside)) {
		f := api.Finding{Code: string(finding.RunningOutside), Resource: id, Nodes: []string{w.opts.Node.Name},
			Text: id + " runs outside the cluster (as of the last run of 'pcs doctor')"}
		if r := w.outside[id]; r.inputs == p.Inputs(id) && time.Since(r.at) <= maxAge && !doctor.IsErrorAccepted(p.doc, f) {
			c.Errors = append(c.Errors, f)
		}
	}
	c.Obstacles = slices.DeleteFunc(c.Obstacles, func(o api.StartObstacle) bool { return doctor.IsAccepted(p.doc, o) })
	return c
}

// publish passes the results on, and logs the new obstacles. The caller holds w.mu.
func (w *Watcher) publish(checks service.HostChecks) {
	for _, o := range checks.Obstacles {
		if o.IsWatched && obstacleOf(w.published.Obstacles, o.Resource).Resource == "" {
			w.opts.Log.Warn("resource could not start on this node; run 'pcs doctor'", "resource", o.Resource, "kind", o.Kind)
		}
	}
	w.published = checks
	w.opts.Publish(checks)
}
