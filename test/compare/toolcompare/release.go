package main

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"
)

// release is an installed Pacemaker release, with a pool of sandboxes on its root directory.
type release struct {
	version  string
	cacheDir string // "" if results are not cached
	idle     chan *sandbox
}

var versionLine = regexp.MustCompile(`^Pacemaker-(\S+)`)

// openRelease starts a number of sandboxes on root. The caller must close the release, even after an error.
func openRelease(root, gpcs, cacheDir string, sandboxes int) (*release, error) {
	r := &release{idle: make(chan *sandbox, sandboxes)}
	for range sandboxes {
		s, err := startSandbox(root, gpcs)
		if err != nil {
			return r, err
		}
		r.idle <- s
	}
	// The hyphen keeps normalize from masking the version.
	res, err := r.run(request{Path: realPath, Command: "crm_mon --version | tr ' ' -"})
	m := versionLine.FindStringSubmatch(res.Stdout)
	if m == nil {
		return r, errors.Join(err, fmt.Errorf("read the Pacemaker version in %s: %s", root, res))
	}
	if r.version = m[1]; cacheDir == "" {
		return r, nil
	}
	// Results contain the current date, so they are valid for one day.
	r.cacheDir = filepath.Join(cacheDir, r.version, time.Now().UTC().Format(time.DateOnly))
	return r, os.MkdirAll(r.cacheDir, 0o755)
}

// close terminates the sandboxes. No call may be in progress.
func (r *release) close() (err error) {
	close(r.idle)
	for s := range r.idle {
		err = errors.Join(err, s.close())
	}
	return err
}

// run runs a request in the next idle sandbox.
func (r *release) run(req request) (result, error) {
	s := <-r.idle
	defer func() { r.idle <- s }()
	return s.run(req)
}

// runReal runs a command with the real tools, unless the cache has its result.
func (r *release) runReal(command string, files map[string]string) (result, error) {
	req := request{realPath, command, files}
	if r.cacheDir == "" {
		return r.run(req)
	}
	key, err := json.Marshal(req)
	if err != nil {
		return result{}, err
	}
	file := filepath.Join(r.cacheDir, fmt.Sprintf("%x", sha256.Sum256(key)))
	var res result
	if data, err := os.ReadFile(file); err == nil && json.Unmarshal(data, &res) == nil {
		return res, nil
	}
	if res, err = r.run(req); err != nil || res.timedOut() {
		return res, err
	}
	data, err := json.Marshal(res)
	if err != nil {
		return res, err
	}
	return res, os.WriteFile(file, data, 0o644)
}
