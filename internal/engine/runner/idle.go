package runner

import (
	"bufio"
	"bytes"
	"fmt"
	"path/filepath"
	"runtime"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/base/smallfile"
)

// A node limits the number of concurrent agents to protect its CPUs. An agent that only waits, for example for a
// database to recover or a host to boot, uses no CPU and need not count toward the limit.

// idleCounter counts the running agents that are idle.
type idleCounter struct {
	mu       sync.Mutex
	count    int
	onChange func(int) // called with the new count; nil disables the tracking
	// busy reports whether the machine is overloaded. An agent that uses no CPU may then be starved rather than idle.
	busy func() bool
}

// overloaded reports whether there are more runnable processes than CPUs.
func overloaded() bool {
	text, _ := smallfile.Read("/proc/loadavg")
	before, _, _ := bytes.Cut(text, []byte("/")) // the fourth field is "runnable/total"
	runnable, err := strconv.Atoi(string(before[bytes.LastIndexByte(before, ' ')+1:]))
	return err != nil || runnable > runtime.NumCPU()
}

func (w *idleCounter) add(by int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.count += by
	w.onChange(w.count)
}

// cpuTracker samples the CPU usage of one running agent. Its methods do nothing on a nil receiver.
type cpuTracker struct {
	r    *Runner
	rsc  string
	used time.Duration // CPU time of the resource's cgroup at the last sample
	at   time.Time     // time of the last sample, or zero
	idle bool
}

func (r *Runner) trackCPU(c command) *cpuTracker {
	if r.cgroups == nil || r.idle.onChange == nil || !c.limited {
		return nil
	}
	return &cpuTracker{r: r, rsc: c.rsc}
}

// maxIdleCPUShare is the fraction of one CPU below which an agent is considered idle.
const maxIdleCPUShare = 0.1

// sample updates the agent's idle state. Call it periodically while the agent runs.
func (w *cpuTracker) sample() {
	if w == nil {
		return
	}
	used, now := w.r.cgroups.cpuTime(w.rsc), time.Now()
	w.setIdle(!w.at.IsZero() && (used-w.used).Seconds() < maxIdleCPUShare*now.Sub(w.at).Seconds() && !w.r.idle.busy())
	w.used, w.at = used, now
}

func (w *cpuTracker) setIdle(idle bool) {
	if w == nil || w.idle == idle {
		return
	}
	w.idle = idle
	w.r.idle.add(map[bool]int{true: 1, false: -1}[idle])
}

// cpuTime returns the total CPU time of a resource's processes, from the cgroup's cpu.stat.
func (c *cgroups) cpuTime(rsc string) time.Duration {
	data, _ := smallfile.Read(filepath.Join(c.dir(rsc), "cpu.stat"))
	for s := bufio.NewScanner(bytes.NewReader(data)); s.Scan(); {
		var us int64
		if n, _ := fmt.Sscanf(s.Text(), "usage_usec %d", &us); n == 1 {
			return time.Duration(us) * time.Microsecond
		}
	}
	return 0
}
