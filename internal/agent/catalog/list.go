package catalog

import (
	"context"
	"encoding/json"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/atomicfile"
)

// maxConcurrentAgents limits how many agents run at the same time, because each is a shell or Python process.
const maxConcurrentAgents = 8

// cacheEntry holds an agent's metadata, and the modification time and size of its executable when it was queried.
type cacheEntry struct {
	Time int64  `json:"time"` // Unix time in nanoseconds
	Size int64  `json:"size"`
	Text []byte `json:"text"` // empty if the agent failed
}

// Short returns the short description of each agent, or "" for an agent whose metadata cannot be read. The metadata is
// cached between calls; see cacheFile.
func (f Finder) Short(ctx context.Context, names []metadata.Name) []string {
	cache := f.readCache()
	short := make([]string, len(names))
	fresh := make([]*cacheEntry, len(names)) // one slot per goroutine, so no lock is needed
	var group errgroup.Group
	group.SetLimit(maxConcurrentAgents)
	for i, name := range names {
		if !name.IsOCF() && !name.IsStonith() {
			if a, err := f.Metadata(ctx, name); err == nil {
				short[i] = a.ShortDesc
			}
			continue
		}
		group.Go(func() error {
			text, entry := f.cached(ctx, name, cache)
			if a, err := metadata.Parse(name, text); err == nil {
				short[i] = a.ShortDesc
			}
			fresh[i] = entry
			return nil
		})
	}
	_ = group.Wait() // the functions return no errors
	changed := false
	for i, entry := range fresh {
		if entry != nil {
			cache[names[i].String()], changed = *entry, true
		}
	}
	if changed {
		f.writeCache(cache)
	}
	return short
}

// cached returns an agent's metadata, from the cache if the executable has not changed. If the agent had to be run,
// cached also returns a new cache entry.
func (f Finder) cached(ctx context.Context, name metadata.Name, cache map[string]cacheEntry) ([]byte, *cacheEntry) {
	agent, err := f.find(name)
	if err != nil || agent.builtin != nil {
		return agent.builtin, nil
	}
	info, err := os.Stat(agent.path)
	if err != nil {
		return nil, nil
	}
	entry := cacheEntry{Time: info.ModTime().UnixNano(), Size: info.Size()}
	if old, ok := cache[name.String()]; ok && old.Time == entry.Time && old.Size == entry.Size {
		return old.Text, nil
	}
	if entry.Text, err = f.queryMetadata(ctx, name); err != nil {
		entry.Text = nil
	}
	if ctx.Err() != nil {
		return entry.Text, nil
	}
	return entry.Text, &entry
}

// cacheFile returns the path of the metadata cache. The cache is in the state directory if the user is root or an
// alternate root directory is in use. Otherwise it is in the user's cache directory. The result is "" if the user has
// no cache directory.
func (f Finder) cacheFile() string {
	if f.Root != "" || os.Geteuid() == 0 {
		return filepath.Join(f.Root.StateDir(), "agents.json")
	}
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "gpcs", "agents.json")
}

// readCache loads the cache. It returns an empty cache if the file is missing or invalid.
func (f Finder) readCache() map[string]cacheEntry {
	cache := map[string]cacheEntry{}
	text, err := os.ReadFile(f.cacheFile())
	if err != nil || json.Unmarshal(text, &cache) != nil || cache == nil {
		return map[string]cacheEntry{}
	}
	return cache
}

// writeCache saves the cache. Errors are ignored, because the next call can query the agents again.
func (f Finder) writeCache(cache map[string]cacheEntry) {
	file := f.cacheFile()
	text, err := json.Marshal(cache)
	if file != "" && err == nil {
		_ = atomicfile.Write(file, text, 0o644)
	}
}
