// Package profile serves Go runtime profiles in the format of 'go tool pprof'.
//
// The paths are those of net/http/pprof. That package is not used, because it also offers requests that are unsafe on a
// cluster node. Its full goroutine dump (debug=2) stops all goroutines, including the one that sends heartbeats, for a
// time that grows with their number. Its execution traces and CPU profiles have no maximum duration.
package profile

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Prefix is the path below which the profiles are served.
const Prefix = "/debug/pprof/"

// The default and maximum duration of a CPU profile, in seconds.
const (
	defaultCPUSeconds = 30
	maxCPUSeconds     = 60
)

// cpuProfile is the name of the CPU profile.
const cpuProfile = "profile"

// snapshots lists the other profiles. The runtime collects them while the program keeps running.
var snapshots = []string{"allocs", "goroutine", "heap"}

// Handler serves the profiles below Prefix, one at a time. It does not check who the caller is.
type Handler struct {
	ctx        context.Context
	collecting sync.Mutex // held while a profile is collected
}

// NewHandler returns a Handler. If ctx ends, a CPU profile is aborted, so that it does not delay the server's shutdown.
// A restarting daemon must be back before the other nodes declare it lost.
func NewHandler(ctx context.Context) *Handler { return &Handler{ctx: ctx} }

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, Prefix)
	if name != cpuProfile && !slices.Contains(snapshots, name) {
		http.Error(w, fmt.Sprintf("unknown profile %q: expected %s or %s", name, strings.Join(snapshots, ", "), cpuProfile),
			http.StatusNotFound)
		return
	}
	value, err := parseParameter(name, r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if !h.collecting.TryLock() {
		http.Error(w, "another profile is being collected. Try again when it has finished", http.StatusConflict)
		return
	}
	var out bytes.Buffer // a slow client must not keep the profiler running
	if name == cpuProfile {
		err = h.profileCPU(r.Context(), &out, time.Duration(value)*time.Second)
	} else {
		err = pprof.Lookup(name).WriteTo(&out, value)
	}
	h.collecting.Unlock()
	if err != nil {
		http.Error(w, "collect profile: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	_, _ = out.WriteTo(w) // fails only if the client has disconnected
}

// parseParameter returns the only parameter of a profile: seconds for the CPU profile, and debug for the others.
func parseParameter(profile string, r *http.Request) (int, error) {
	name, value, lowest, highest := "debug", 0, 0, 1
	if profile == cpuProfile {
		name, value, lowest, highest = "seconds", defaultCPUSeconds, 1, maxCPUSeconds
	}
	for key, values := range r.URL.Query() {
		if key != name {
			return 0, fmt.Errorf("unknown parameter %q: %s accepts only %s", key, profile, name)
		}
		var err error
		if value, err = strconv.Atoi(values[0]); err != nil || value < lowest || value > highest {
			return 0, fmt.Errorf("invalid %s value %q: expected a number from %d to %d", name, values[0], lowest, highest)
		}
	}
	return value, nil
}

// profileCPU writes a CPU profile of the given duration to out. It fails if ctx or h.ctx ends first.
func (h *Handler) profileCPU(ctx context.Context, out io.Writer, duration time.Duration) error {
	if err := pprof.StartCPUProfile(out); err != nil {
		return err
	}
	defer pprof.StopCPUProfile()
	select {
	case <-time.After(duration):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-h.ctx.Done():
		return fmt.Errorf("gpcsd is stopping: %w", h.ctx.Err())
	}
}
