// Package clienttest uses services as their clients do, and shares the results with the other members, together with this node's start
// obstacles. Both only inform the verdict of package service. They never reach the CIB, so they cannot cause a recovery or a run of the
// scheduler.
package clienttest

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/nginxconf"
	"gpcs/internal/cib"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/board"
	"gpcs/internal/status/service"
)

// Kind is the type of the message that lists all results of a node.
const Kind = "client-tests"

// Cluster is the part of cluster.Cluster that a Tester uses.
type Cluster interface {
	board.Cluster
	Document() *cib.Document
}

// Options configures a Tester.
type Options struct {
	Log      *slog.Logger
	Machine  machine.Machine
	NodeName string
	Cluster  Cluster
	// RetestHost is called when a test begins to fail, because the cause may be an interface of this node. It must not block.
	RetestHost func()
}

// report is the message of kind Kind.
type report struct {
	Results []api.ClientTest `json:"results,omitempty"`
	// Passed holds the keys of the tests that have passed on any node. It lets a node that takes over a test judge a failure.
	Passed    []string                    `json:"passed,omitempty"`
	Obstacles []api.StartObstacle         `json:"obstacles,omitempty"`
	Errors    []api.Finding               `json:"errors,omitempty"`
	Sites     map[string][]nginxconf.Site `json:"sites,omitempty"`
	Ports     []portResult                `json:"ports,omitempty"`
}

func keyOf(t service.Test) string { return t.Service + " " + t.PublicTarget() }

// Tester runs this node's client tests for one run of cluster services.
type Tester struct {
	opts  Options
	peers *board.Board[report]

	// Only Run uses these fields.
	plan   plan
	runs   map[string]*run // by key
	logged []api.ClientTest
	prober prober
	wake   chan struct{}

	mu     sync.Mutex // guards the following
	passed map[string]bool
	own    []api.ClientTest
	host   service.HostChecks
	// ports has the results of the prober, and filtered the obstacles on the other node that follow from them.
	ports    []portResult
	filtered []api.StartObstacle
}

// New returns a tester without results.
func New(opts Options) *Tester {
	return &Tester{opts: opts, peers: board.New[report](opts.Cluster, Kind, opts.Log), passed: map[string]bool{},
		wake: make(chan struct{}, 1)}
}

// Run runs the tests until ctx ends.
func (t *Tester) Run(ctx context.Context) error {
	for {
		delay := interval
		if state, doc := t.opts.Cluster.CachedState(), t.opts.Cluster.Document(); state.Open && doc != nil {
			tests := t.plan.update(doc, t.opts.Log)
			var probing sync.WaitGroup
			probing.Go(func() { t.probeNextMember(ctx, state, tests) })
			delay = t.step(ctx, tests)
			probing.Wait()
			t.share(ctx)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(delay):
		case <-t.wake:
		}
	}
}

// step makes the attempts that are due, and returns the time until the next one.
func (t *Tester) step(ctx context.Context, tests []service.Test) (delay time.Duration) {
	runs := map[string]*run{}
	var attempts sync.WaitGroup
	for _, test := range tests {
		key := keyOf(test)
		if !slices.Contains(test.Testers, t.opts.NodeName) {
			continue
		}
		r := t.runs[key]
		if r == nil || r.test.Placement != test.Placement || r.test.Target != test.Target {
			r = &run{knownSite: cmp.Or(r, &run{}).knownSite} // the site must also respond after a move
		}
		r.named = t.chooseSite(test)
		if runs[key], r.test = r, test; !time.Now().Before(r.dueAt) {
			attempts.Go(func() {
				if r.attempt(ctx, machine.Or(t.opts.Machine)); r.failures == 1 {
					t.opts.RetestHost()
				}
			})
		}
	}
	attempts.Wait()
	t.runs, delay = runs, interval
	t.mu.Lock()
	defer t.mu.Unlock()
	t.own = nil
	for _, key := range slices.Sorted(maps.Keys(runs)) {
		r := runs[key]
		if r.failures == 0 && !r.test.IsLocal {
			t.passed[key] = true
		}
		if r.err == nil && r.reach.name != "" {
			t.passed[siteKey(r.test, r.reach.name)] = true
		}
		if result, isDecided := r.result(t.opts.NodeName, t.passed[key]); isDecided {
			t.own = append(t.own, result)
		}
		if delay = min(delay, time.Until(r.dueAt)); r.failures > 0 { // a recovery is tested at once
			delay = min(delay, retryInterval)
		}
	}
	return delay
}

func siteKey(t service.Test, name string) string { return keyOf(t) + " " + name }

// chooseSite returns the site that a test names, from the configuration of the node that serves it. A site that has passed keeps its
// place if another one is added.
func (t *Tester) chooseSite(test service.Test) (chosen namedSite) {
	if test.WebServer == "" || len(test.Hosts) == 0 {
		return namedSite{}
	}
	peers := t.peers.Peers()
	t.mu.Lock()
	defer t.mu.Unlock()
	sites := t.host.Sites[test.WebServer]
	if at := slices.IndexFunc(peers, func(p board.Entry[report]) bool { return p.Node == test.Hosts[0] }); at >= 0 {
		sites = peers[at].Value.Sites[test.WebServer]
	}
	target, _ := url.Parse(test.Target) // service.Tests has accepted it
	for _, site := range sites {
		switch {
		case !site.ListensOn(target.Hostname()):
		case t.passed[siteKey(test, site.Name)]:
			return namedSite{site.Name, true}
		case chosen.name == "":
			chosen.name = site.Name
		}
	}
	return chosen
}

// probeNextMember updates the results about the firewall of another member.
func (t *Tester) probeNextMember(ctx context.Context, state cluster.State, tests []service.Test) {
	var own []portResult
	if member, exists := nextMember(state); exists {
		own = t.prober.probe(ctx, machine.Or(t.opts.Machine), member, portsOf(tests))
	}
	all := slices.Clone(own)
	for _, peer := range t.peers.Peers() {
		all = append(all, peer.Value.Ports...)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ports, t.filtered = own, firewallObstacles(tests, own, all)
}

// share sends this node's report to the peers that lack it.
func (t *Tester) share(ctx context.Context) {
	t.mu.Lock()
	current := report{Results: t.own, Passed: slices.Sorted(maps.Keys(t.passed)), Obstacles: slices.Concat(t.host.Obstacles, t.filtered),
		Errors: t.host.Errors, Sites: t.host.Sites, Ports: t.ports}
	t.mu.Unlock()
	t.logChanges(current.Results)
	t.logged = current.Results
	t.peers.Share(ctx, current)
}

func (t *Tester) logChanges(results []api.ClientTest) {
	for _, r := range results {
		wasFailing := slices.ContainsFunc(t.logged, func(old api.ClientTest) bool { return old.Service == r.Service && old.Error != "" })
		if r.Error != "" && !wasFailing {
			t.opts.Log.Warn("client test fails", "service", r.Service, "err", r.Error)
		} else if r.Error == "" && wasFailing {
			t.opts.Log.Info("client test passes", "service", r.Service)
		}
	}
}

// HandleMessage processes a message of kind Kind. It does not block.
func (t *Tester) HandleMessage(from uint32, payload []byte) {
	r := t.peers.Receive(from, payload)
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, key := range r.Passed {
		t.passed[key] = true
	}
}

// Results returns the results of this node and of the other members.
func (t *Tester) Results() []api.ClientTest {
	peers := t.peers.Peers()
	t.mu.Lock()
	defer t.mu.Unlock()
	results := slices.Clone(t.own)
	for _, peer := range peers {
		results = append(results, peer.Value.Results...)
	}
	return results
}

// SetHostChecks replaces the results of this node's checks. The caller must not change them afterwards.
func (t *Tester) SetHostChecks(checks service.HostChecks) {
	t.mu.Lock()
	t.host = checks
	t.mu.Unlock()
	select {
	case t.wake <- struct{}{}:
	default:
	}
}

// Obstacles returns the start obstacles of this node and of the other members.
func (t *Tester) Obstacles() []api.StartObstacle {
	peers := t.peers.Peers()
	t.mu.Lock()
	defer t.mu.Unlock()
	list := slices.Concat(t.host.Obstacles, t.filtered)
	for _, peer := range peers {
		list = append(list, peer.Value.Obstacles...)
	}
	return list
}

// Errors returns the errors that this node and the other members have found. An error in the configuration is
// listed once.
func (t *Tester) Errors() []api.Finding {
	peers := t.peers.Peers()
	t.mu.Lock()
	defer t.mu.Unlock()
	list := slices.Clone(t.host.Errors)
	for _, peer := range peers {
		for _, f := range peer.Value.Errors {
			if !slices.ContainsFunc(list, func(known api.Finding) bool { return reflect.DeepEqual(known, f) }) {
				list = append(list, f)
			}
		}
	}
	return list
}
