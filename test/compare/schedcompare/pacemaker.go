package main

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// pacemakerTimeout limits one run of a Pacemaker tool. crm_simulate loops forever on some inputs.
const pacemakerTimeout = 20 * time.Second

// pacemaker runs the offline tools of a Pacemaker installation.
type pacemaker struct {
	root    string   // root directory of the installation; empty for the tools in PATH
	loader  []string // dynamic loader of root, with its arguments
	version string
	cache   string // directory of cached results; empty if results are not cached
}

// findPacemaker locates the tools in root, or in PATH if root is empty. The tools of a root directory run with that
// directory's libraries, so no privileges are needed.
func findPacemaker(root, cache string) (*pacemaker, error) {
	p := &pacemaker{root: root, cache: cache}
	if root != "" {
		loaders, _ := filepath.Glob(filepath.Join(root, "usr/lib/*-linux-gnu/ld-linux*.so.*")) // the pattern is valid
		if len(loaders) == 0 {
			return nil, fmt.Errorf("%s has no dynamic loader; create the directory with scripts/stack-root", root)
		}
		p.loader = []string{loaders[0], "--library-path", filepath.Dir(loaders[0])}
	}
	version, ok := p.run(os.TempDir(), "crm_simulate", "--version")
	if !ok {
		return nil, fmt.Errorf("cannot run Pacemaker's crm_simulate; install it, or set GPCS_STACK_ROOT")
	}
	p.version, _, _ = strings.Cut(version, "\n")
	return p, nil
}

// run is a toolRunner.
func (p *pacemaker) run(dir, tool string, args ...string) (string, bool) {
	ctx, cancel := context.WithTimeout(context.Background(), pacemakerTimeout)
	defer cancel()
	env := append(os.Environ(), "LC_ALL=C", "CIB_shadow_dir="+dir)
	if p.root != "" {
		tool = filepath.Join(p.root, "usr/sbin", tool)
		env = append(env, "PCMK_schema_directory="+filepath.Join(p.root, "usr/share/pacemaker"))
	}
	argv := slices.Concat(p.loader, []string{tool}, args)
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Env = env
	out, err := cmd.Output()
	return string(out), err == nil
}

// cached returns the output that an earlier run produced for the same input, or calls produce and stores its result.
func (p *pacemaker) cached(text []byte, args []string, produce func() output) output {
	if p.cache == "" {
		return produce()
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %q %s", p.version, args, text))
	file := filepath.Join(p.cache, hex.EncodeToString(sum[:16])+".json.gz")
	var out output
	if data, err := os.ReadFile(file); err == nil {
		if z, err := gzip.NewReader(bytes.NewReader(data)); err == nil && json.NewDecoder(z).Decode(&out) == nil {
			return out
		}
	}
	out = produce()
	var data bytes.Buffer
	z, _ := gzip.NewWriterLevel(&data, gzip.BestSpeed) // the level is valid
	if json.NewEncoder(z).Encode(out) == nil && z.Close() == nil && os.MkdirAll(p.cache, 0o755) == nil {
		_ = os.WriteFile(file, data.Bytes(), 0o644) // a missing or partial entry is produced again
	}
	return out
}
