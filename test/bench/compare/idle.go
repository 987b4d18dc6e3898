package main

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/test/internal/failover"
)

// idleWindow is the duration of one round. It equals the interval of the web server's monitor.
const idleWindow = 10 * time.Second

// The quantities that are measured on an idle cluster.
const (
	quantityRSS       = "rss"
	quantityPSS       = "pss"
	quantityDaemonCPU = "daemon-cpu"
	quantityNodeCPU   = "node-cpu"
)

var (
	idleStacks   = []string{stackGPCS, stackRelease, stackPacemaker, stackKeepalived}
	idleFencings = []string{unfenced, fencingBuiltin}
)

func idleCell(s setup) string { return path.Join("idle", s.stack, s.fencing) }

// measureIdle measures the memory and the CPU use of clusters that only monitor the web site. The clusters are measured
// at the same time, after all of them have been created.
func (b *benchmark) measureIdle(fencing string) {
	setupOf := func(stack string) setup { return setup{stack, tokenDefault, fencing} }
	bins := map[string]string{}
	for _, stack := range idleStacks {
		if s := setupOf(stack); s.unsupported() == "" && b.selected(idleCell(s)) {
			bins[stack] = b.bin
		}
	}
	if bins[stackRelease] != "" {
		dir, err := os.MkdirTemp("", "gpcs-release-")
		if err == nil {
			defer os.RemoveAll(dir)
			bins[stackRelease], err = dir, failover.BuildRelease(b.release, dir)
		}
		if err != nil {
			b.results.fail(idleCell(setupOf(stackRelease)), err)
			delete(bins, stackRelease)
		}
	}
	var jobs []func()
	var creating sync.WaitGroup
	for stack, bin := range bins {
		creating.Add(1)
		jobs = append(jobs, func() {
			created := sync.OnceFunc(creating.Done)
			defer created()
			b.results.fail(idleCell(setupOf(stack)), b.withCluster(setupOf(stack), bin, func(c *cluster) error {
				created()
				creating.Wait()
				return b.measureIdleCluster(c)
			}))
		})
	}
	runJobs(jobs, false)
}

// measureIdleCluster records the highest memory use of any node, and the mean CPU use of the nodes.
func (b *benchmark) measureIdleCluster(c *cluster) error {
	time.Sleep(idleWindow / 2) // wait for startup activity to finish
	for range b.rounds {
		before, err := c.daemonUsage()
		if err != nil {
			return err
		}
		begin, nodesBefore := time.Now(), c.CPUTime()
		time.Sleep(idleWindow)
		after, err := c.daemonUsage()
		if err != nil {
			return err
		}
		elapsed, nodesCPU := time.Since(begin), c.CPUTime()-nodesBefore
		largest, cpu := sumUsage(before, after)
		if largest.rssKiB == 0 || nodesCPU == 0 {
			return errors.New("cannot find the daemons or the cgroup of the nodes; this measurement needs cgroup v2")
		}
		percent := func(d time.Duration) float64 { return 100 * d.Seconds() / elapsed.Seconds() / float64(b.nodes) }
		cell := idleCell(c.setup) + "/"
		b.results.add(cell+quantityRSS, float64(largest.rssKiB)/1024)
		b.results.add(cell+quantityPSS, float64(largest.pssKiB)/1024)
		b.results.add(cell+quantityDaemonCPU, percent(cpu))
		b.results.add(cell+quantityNodeCPU, percent(nodesCPU))
	}
	return nil
}

// usage is the resource use of a process.
type usage struct {
	node           string
	rssKiB, pssKiB int
	cpu            time.Duration // since the process started
}

// sumUsage returns the largest memory use of a node, and the CPU time that all nodes used between two readings. It
// ignores processes that are missing from one reading, because those are running agents.
func sumUsage(before, after map[int]usage) (largest usage, cpu time.Duration) {
	nodes := map[string]usage{}
	for pid, u := range after {
		if earlier, ok := before[pid]; ok {
			sum := usage{rssKiB: nodes[u.node].rssKiB + u.rssKiB, pssKiB: nodes[u.node].pssKiB + u.pssKiB}
			nodes[u.node], cpu = sum, cpu+u.cpu-earlier.cpu
			largest.rssKiB, largest.pssKiB = max(largest.rssKiB, sum.rssKiB), max(largest.pssKiB, sum.pssKiB)
		}
	}
	return largest, cpu
}

// daemonUsage returns the usage of all processes of the nodes, except for init and nginx, by the host's process ID.
func (c *cluster) daemonUsage() (map[int]usage, error) {
	nodes := map[string]string{} // by PID namespace
	for _, node := range c.Nodes() {
		link, err := c.Path(node, "/proc/1/ns/pid")
		if err == nil {
			link, err = os.Readlink(link)
		}
		if err != nil {
			return nil, err
		}
		nodes[link] = node
	}
	dirs, err := filepath.Glob("/proc/[0-9]*")
	all := map[int]usage{}
	for _, dir := range dirs {
		namespace, _ := os.Readlink(dir + "/ns/pid") // fails if the process has exited
		if node := nodes[namespace]; node != "" {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			if u, ok := readUsage(pid); ok {
				u.node = node
				all[pid] = u
			}
		}
	}
	return all, err
}

var (
	initOrNginx = regexp.MustCompile(`(?m)^(Name:\tnginx|NSpid:.*\t1)$`)
	rssAndPSS   = regexp.MustCompile(`(?m)^Rss: +(\d+) kB\nPss: +(\d+) kB$`)
)

// readUsage returns the usage of a process. ok is false for init, for nginx, and if the process has exited.
func readUsage(pid int) (u usage, ok bool) {
	status, statusErr := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	memory, memoryErr := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid))
	// The CPU-time clock of a process has nanosecond resolution and includes threads that have exited. The clock ID is
	// computed as in clock_getcpuclockid(3).
	var cpu unix.Timespec
	clockErr := unix.ClockGettime(int32(^pid<<3|2), &cpu)
	sizes := rssAndPSS.FindSubmatch(memory)
	if errors.Join(statusErr, memoryErr, clockErr) != nil || sizes == nil || initOrNginx.Match(status) {
		return usage{}, false
	}
	u.rssKiB, _ = strconv.Atoi(string(sizes[1]))
	u.pssKiB, _ = strconv.Atoi(string(sizes[2]))
	u.cpu = time.Duration(cpu.Nano())
	return u, true
}
