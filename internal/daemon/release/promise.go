package release

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cib/stateless"
)

// promise is the set of primitives that this node releases at the end of its lease. The runner has it too, and a file in /run
// keeps it for the next daemon. Neither has less than primitives.
type promise struct {
	file   string
	log    *slog.Logger
	runner Runner

	primitives []string // sorted
	hasFailed  bool     // the latest write of the file has failed, which has been logged
}

// loadPromise returns the promise of the earlier daemon. It ends when the watchdog is disarmed, because no managed resource is
// active then.
func loadPromise(opts Options) *promise {
	p := &promise{file: filepath.Join(opts.Root.RunDir(), "releases.json"), log: opts.Log, runner: opts.Runner}
	if !opts.Watchdog.IsInherited() {
		p.save(nil)
		return p
	}
	data, err := os.ReadFile(p.file)
	if err == nil {
		err = json.Unmarshal(data, &p.primitives)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.log.Warn("failed to read the list of releasable resources; using the configuration", "file", p.file, "err", err)
		p.primitives = stateless.Releasable(opts.Cluster.Document(), opts.NodeName)
	}
	slices.Sort(p.primitives)
	return p
}

// extend adds primitives to the promise, and reports whether the promise contains all of them.
func (p *promise) extend(ids []string) bool {
	if !slices.ContainsFunc(ids, p.lacks) {
		return true
	}
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.primitives, ids))))
	if !p.save(all) || !p.runner.Promise(all) {
		return false
	}
	p.primitives = all
	return true
}

func (p *promise) lacks(id string) bool {
	_, isFound := slices.BinarySearch(p.primitives, id)
	return !isFound
}

// exceeds reports whether the promise has more than ids, which must be a part of it.
func (p *promise) exceeds(ids []string) bool { return len(p.primitives) > len(ids) }

// reduceTo replaces the promise with a part of it, unless the node has lost its lease.
func (p *promise) reduceTo(ids []string) {
	if p.runner.Promise(ids) {
		p.primitives = slices.Sorted(slices.Values(ids))
		p.save(p.primitives) // after a failure, the next daemon only promises more
	}
}

// save replaces the file, and reports whether that has succeeded. An empty list needs no file.
func (p *promise) save(ids []string) bool {
	var err error
	if len(ids) > 0 {
		data, _ := json.Marshal(ids) // cannot fail for strings
		err = atomicfile.Write(p.file, data, 0o600)
	} else if err = os.Remove(p.file); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil && !p.hasFailed {
		p.log.Warn("failed to save the list of releasable resources; their takeover would wait for fencing", "file", p.file, "err", err)
	}
	p.hasFailed = err != nil
	return err == nil
}
