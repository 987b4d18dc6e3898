package runner

import (
	"context"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"gpcs/internal/agent/builtin"
	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/metadata"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/trait"
)

// runAddress executes an action of ocf:heartbeat:IPaddr2. It uses the built-in agent, unless the resource needs a
// feature that only the installed agent has.
func (r *Runner) runAddress(ctx context.Context, req Request) ophistory.Outcome {
	params := req.params()
	cfg, parseErr := builtin.ParseAddress(params)
	unknown := builtin.UnknownAddressParameters(params)
	path, missing := r.program(req.Rsc)
	if missing != nil {
		if cfg.NeedsAgent != "" {
			unknown = append(unknown, cfg.NeedsAgent)
		}
		// Reject only start and validate-all. Probes, monitors and stops must still run, because the address may be up.
		if len(unknown) > 0 && (req.Action == ophistory.Start || req.Action == "validate-all") {
			return notInstalled("the built-in IPaddr2 does not implement %s, and the agent is not installed on this node. "+
				"Install resource-agents or remove the setting", strings.Join(unknown, ", "))
		}
		return r.addresses.run(ctx, req, cfg, parseErr)
	}
	if cfg.NeedsAgent != "" || builtin.OCFTrue(params["trace_ra"]) {
		return r.trackInstalled(ctx, req, r.runInstalledOCF)
	}
	// Query the installed agent only if its version matters, so that an ordinary address does not need a child process.
	if len(unknown) == 0 {
		return r.addresses.run(ctx, req, cfg, parseErr)
	}
	declared, err := r.ipaddr2.parameters(ctx, catalog.Finder{Root: r.opts.Root}, path)
	if slices.ContainsFunc(unknown, func(name string) bool { return declared[name] || err != nil }) {
		return r.trackInstalled(ctx, req, r.runInstalledOCF)
	}
	return r.addresses.run(ctx, req, cfg, parseErr)
}

// installedIPaddr2 caches the metadata of the installed agent until its file changes.
type installedIPaddr2 struct {
	mu       sync.Mutex
	file     os.FileInfo // nil before the first request
	declared map[string]bool
	err      error
	retryAt  time.Time // when to query the agent again after an error
}

// metadataTimeout limits the metadata query of the installed agent. It is short, so that a hung agent uses up only a
// small part of the operation's timeout.
const metadataTimeout = 5 * time.Second

// parameters returns the names of all parameters that the agent at path declares.
func (c *installedIPaddr2) parameters(ctx context.Context, finder catalog.Finder, path string) (map[string]bool, error) {
	file, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	unchanged := c.file != nil && c.file.ModTime().Equal(file.ModTime()) && c.file.Size() == file.Size()
	if unchanged && (c.err == nil || time.Now().Before(c.retryAt)) {
		return c.declared, c.err
	}
	ctx, cancel := context.WithTimeout(ctx, metadataTimeout)
	defer cancel()
	meta, err := finder.Metadata(ctx, metadata.Name(trait.IPaddr2))
	c.file, c.declared, c.err, c.retryAt = file, map[string]bool{}, err, time.Now().Add(metadataRetryDelay)
	for _, p := range meta.Parameters {
		c.declared[p.Name] = true
	}
	return c.declared, c.err
}
