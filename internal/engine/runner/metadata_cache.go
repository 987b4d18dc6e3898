package runner

import (
	"context"
	"os"
	"strings"
	"sync"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// MetadataCache caches the parts of agent metadata that the operation history needs. A metadata query takes tens of
// milliseconds, and much longer if the agent hangs, so a failover must not wait for a query after each operation
// result. An agent is queried again when its file changes. A failed query is retried after metadataRetryDelay.
type MetadataCache struct {
	runner *Runner
	query  func(context.Context, metadata.Name) (metadata.Agent, error)
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu      sync.Mutex
	entries map[metadata.Name]metadataEntry
	// waiting has an entry for each agent that WhenLoaded is querying. The entry holds the callbacks to run afterwards.
	waiting map[metadata.Name][]func()
}

type metadataEntry struct {
	modTime time.Time // modification time of the agent's file
	size    int64
	agent   ophistory.Agent
	logs    []value.Attr // the parameters whose default is a log file, with that default
	retryAt time.Time    // when to retry a failed query; zero after a successful one
}

// metadataRetryDelay is how long to wait before retrying a failed metadata query.
const metadataRetryDelay = 5 * time.Minute

// NewMetadataCache returns an empty cache and makes r use it. query fetches an agent's metadata.
func (r *Runner) NewMetadataCache(query func(context.Context, metadata.Name) (metadata.Agent, error)) *MetadataCache {
	f := &MetadataCache{runner: r, query: query, entries: map[metadata.Name]metadataEntry{}, waiting: map[metadata.Name][]func(){}}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	r.metadata = f
	return f
}

func (f *MetadataCache) close() {
	f.cancel()
	f.wg.Wait()
}

// statAgent returns the name and file information of a resource's agent. ok is false if there is nothing to cache: the
// agent is not an OCF agent, has no file, or is built in and therefore does not support reload.
func (f *MetadataCache) statAgent(rsc graph.Resource) (name metadata.Name, st os.FileInfo, ok bool) {
	name = metadata.Name{Standard: rsc.Class, Provider: rsc.Provider, Type: rsc.Type}
	if rsc.Class != "ocf" || builtin.Has(rsc.Class, rsc.Provider, rsc.Type) {
		return name, nil, false
	}
	path, _ := f.runner.program(rsc)
	st, err := os.Stat(path)
	return name, st, err == nil
}

func (f *MetadataCache) lookup(name metadata.Name, st os.FileInfo) (ophistory.Agent, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	entry, ok := f.entries[name]
	return entry.agent, ok && entry.modTime.Equal(st.ModTime()) && entry.size == st.Size() && (entry.retryAt.IsZero() || time.Now().Before(entry.retryAt))
}

// Get returns the metadata of a resource's agent, and queries the agent on a cache miss. It returns the zero value if
// the agent has no metadata, cannot be queried or is built in.
func (f *MetadataCache) Get(ctx context.Context, rsc graph.Resource) ophistory.Agent {
	name, st, ok := f.statAgent(rsc)
	if !ok {
		return ophistory.Agent{}
	}
	if a, ok := f.lookup(name, st); ok {
		return a
	}
	m, err := f.query(ctx, name)
	if ctx.Err() != nil {
		return ophistory.Agent{}
	}
	entry := metadataEntry{modTime: st.ModTime(), size: st.Size()}
	if err != nil {
		f.runner.log.Warn("failed to read agent metadata; parameter changes will restart its resources",
			"rsc", rsc.ID, "err", err)
		entry.retryAt = time.Now().Add(metadataRetryDelay)
	} else {
		entry.agent, entry.logs = reloadFacts(&m), defaultLogFiles(&m)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.entries[name] = entry
	return entry.agent
}

// Cached returns the cached metadata of a resource's agent, or the zero value. It never queries the agent.
func (f *MetadataCache) Cached(rsc graph.Resource) ophistory.Agent {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.entries[metadata.Name{Standard: rsc.Class, Provider: rsc.Provider, Type: rsc.Type}].agent
}

// Loaded is like Cached, but returns nil if the agent has metadata that has not been queried yet. It does not access the disk.
func (f *MetadataCache) Loaded(rsc graph.Resource) *ophistory.Agent {
	f.mu.Lock()
	defer f.mu.Unlock()
	entry, found := f.entries[metadata.Name{Standard: rsc.Class, Provider: rsc.Provider, Type: rsc.Type}]
	if !found && hasQueriedMetadata(rsc) {
		return nil
	}
	return &entry.agent
}

func hasQueriedMetadata(rsc graph.Resource) bool {
	return rsc.Class == "ocf" && !builtin.Has(rsc.Class, rsc.Provider, rsc.Type) && !option.IsCheckAgent(rsc.Class, rsc.Provider, rsc.Type)
}

// defaultLogs returns the cached result of defaultLogFiles for a resource's agent. f may be nil.
func (f *MetadataCache) defaultLogs(rsc graph.Resource) []value.Attr {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.entries[metadata.Name{Standard: rsc.Class, Provider: rsc.Provider, Type: rsc.Type}].logs
}

// WhenLoaded calls do once the metadata of a resource's agent is cached. If no query is needed, it calls do
// immediately. Otherwise it queries the agent in the background. Callbacks for one agent run in order, and do not delay
// callbacks for other agents.
func (f *MetadataCache) WhenLoaded(rsc graph.Resource, do func()) {
	name, st, ok := f.statAgent(rsc)
	if ok {
		_, cached := f.lookup(name, st)
		ok = !cached
	}
	f.mu.Lock()
	list, inProgress := f.waiting[name]
	if inProgress || ok {
		f.waiting[name] = append(list, do)
	}
	f.mu.Unlock()
	switch {
	case inProgress:
	case ok:
		f.wg.Go(func() {
			f.Get(f.ctx, rsc)
			f.runCallbacks(name)
		})
	default:
		do()
	}
}

// runCallbacks runs the callbacks that are waiting for an agent, including any that are added while it runs.
func (f *MetadataCache) runCallbacks(name metadata.Name) {
	for {
		f.mu.Lock()
		list := f.waiting[name]
		if f.waiting[name] = nil; len(list) == 0 {
			delete(f.waiting, name)
		}
		f.mu.Unlock()
		if len(list) == 0 {
			return
		}
		for _, do := range list {
			do()
		}
	}
}

// reloadFacts extracts from an agent's metadata which parameters it can reload. m may be nil. An OCF 1.1 agent marks
// its reloadable parameters. For older agents, every parameter that is not unique is reloadable.
func reloadFacts(m *metadata.Agent) ophistory.Agent {
	var a ophistory.Agent
	if m == nil {
		return a
	}
	for _, p := range m.Parameters {
		if p.Private {
			a.Private = append(a.Private, p.Name)
		}
	}
	modern := m.OCFVersion == "1.1"
	for _, act := range m.Actions {
		if modern && act.Name == ophistory.ReloadAgent || !modern && act.Name == ophistory.Reload {
			a.Reload = act.Name
		}
	}
	if a.Reload == "" {
		return a
	}
	for _, p := range m.Parameters {
		if modern && !p.Reloadable || !modern && strings.HasPrefix(p.UniqueGroup, metadata.ImplicitGroupPrefix) {
			a.Restart = append(a.Restart, p.Name)
		}
	}
	return a
}
