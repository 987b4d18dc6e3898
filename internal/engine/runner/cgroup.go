package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/moby/sys/mountinfo"
	"golang.org/x/sys/unix"

	"gpcs/internal/base/launch"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/smallfile"
)

// cgroups manages one cgroup per resource under the cgroup2 directory base; see cgroups(7). The path of base depends on
// the daemon's own cgroup, PID namespace and root directory. A restarted daemon therefore finds it again, and two nodes
// on one machine never share it. On a nil *cgroups, open, killAll, processes and remove do nothing.
type cgroups struct {
	base   string
	mounts []*mountinfo.Info // of the type cgroup2
}

// initialPIDNamespace is the inode number of the initial PID namespace.
const initialPIDNamespace = 0xEFFFFFFC

// termGrace is how long leftover processes have between SIGTERM and SIGKILL.
const termGrace = 300 * time.Millisecond

func openCgroups(root paths.Root) (*cgroups, error) {
	mounts, err := mountinfo.GetMounts(mountinfo.FSTypeFilter("cgroup2"))
	if err != nil {
		return nil, err
	}
	self, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	own, err := ownCgroup(mounts, string(self))
	if err != nil {
		return nil, err
	}
	base := filepath.Join(own, baseName(root))
	if err := os.MkdirAll(base, 0o755); err != nil {
		return nil, fmt.Errorf("create cgroup: %w", err)
	}
	c := &cgroups{base: base, mounts: mounts}
	return c, c.ensureUsable()
}

// ensureUsable checks that a process can be started in a resource cgroup. If cgroup.kill has been used on the daemon's
// own cgroup (see killAll), children that it starts in another cgroup are killed. In that case, ensureUsable moves the
// daemon to a new cgroup and tries again.
func (c *cgroups) ensureUsable() error {
	if c.startTestProcess() == nil {
		return nil
	}
	dir := filepath.Join(c.base, "daemon")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "cgroup.procs"), []byte("0"), 0); err != nil {
		return err
	}
	launch.ReplaceLauncher()
	return c.startTestProcess()
}

func (c *cgroups) startTestProcess() error {
	const probe = "gpcs probe" // cannot collide with a resource, because IDs contain no spaces
	dir, err := c.open(probe)
	if err != nil {
		return err
	}
	defer c.remove(probe)
	defer dir.Close()
	cmd := launch.Command("/bin/sh", "-c", ":")
	cmd.Cgroup = dir
	if err := cmd.Run(context.Background()); err != nil {
		return fmt.Errorf("start a process in a cgroup: %w", err)
	}
	return nil
}

// ownCgroup returns the directory of the process's own cgroup, given its mounts and the contents of
// /proc/self/cgroup.
func ownCgroup(mounts []*mountinfo.Info, self string) (string, error) {
	path := ""
	for _, line := range strings.Split(self, "\n") {
		if p, ok := strings.CutPrefix(line, "0::"); ok {
			path = p
		}
	}
	if path == "" {
		return "", errors.New("the process is not in a cgroup2 hierarchy")
	}
	return cgroupDir(mounts, path)
}

// cgroupDir returns the directory of the cgroup that has the given path within the cgroup2 hierarchy.
func cgroupDir(mounts []*mountinfo.Info, path string) (string, error) {
	for _, m := range mounts {
		if m.FSType != "cgroup2" {
			continue
		}
		if rel, err := filepath.Rel(m.Root, path); err == nil && !strings.HasPrefix(rel, "..") {
			return filepath.Join(m.Mountpoint, rel), nil
		}
	}
	return "", fmt.Errorf("no cgroup2 mount contains the cgroup %s", path)
}

func baseName(root paths.Root) string {
	name := "gpcs"
	var st unix.Stat_t
	if unix.Stat("/proc/self/ns/pid", &st) == nil && st.Ino != initialPIDNamespace {
		name += "-" + strconv.FormatUint(st.Ino, 10)
	}
	if dir := root.Join("/"); dir != "/" {
		h := fnv.New32a()
		h.Write([]byte(dir))
		name += fmt.Sprintf("-%08x", h.Sum32())
	}
	return name
}

// dir returns the cgroup directory of a resource.
func (c *cgroups) dir(rsc string) string {
	return filepath.Join(c.base, "rsc-"+fileName(rsc))
}

// fileName converts a resource ID to a unique file name by escaping slashes, percent signs and control characters.
func fileName(id string) string {
	var b strings.Builder
	for i := range len(id) {
		ch := id[i]
		if ch == '/' || ch == '%' || ch < 0x20 {
			fmt.Fprintf(&b, "%%%02x", ch)
			continue
		}
		b.WriteByte(ch)
	}
	return b.String()
}

// open creates the resource's cgroup and opens its directory for use as SysProcAttr.CgroupFD. It returns nil if c is
// nil.
func (c *cgroups) open(rsc string) (*os.File, error) {
	if c == nil {
		return nil, nil
	}
	dir := c.dir(rsc)
	if err := os.Mkdir(dir, 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return nil, err
		}
	}
	return smallfile.Open(dir, os.O_RDONLY, 0)
}

// killAll terminates all processes in the resource's cgroup, first with SIGTERM and then with SIGKILL. It returns the
// number of processes that it found.
func (c *cgroups) killAll(rsc string) (int, error) {
	if c == nil {
		return 0, nil
	}
	if events, err := smallfile.Read(filepath.Join(c.dir(rsc), "cgroup.events")); err == nil && bytes.Contains(events, []byte("populated 0")) {
		return 0, nil
	}
	first := c.signal(rsc, unix.SIGTERM)
	if c.awaitEmpty(rsc, termGrace) {
		return first, nil
	}
	// Repeat, because a single pass can miss processes that are forked during it.
	for range 20 {
		c.signal(rsc, unix.SIGKILL)
		if c.awaitEmpty(rsc, 50*time.Millisecond) {
			return max(first, 1), nil
		}
	}
	// Let the kernel kill the processes that are not visible in this PID namespace. The cgroup must not be reused after
	// cgroup.kill, because kernels up to at least 6.18 kill every process that clone3 later starts in it.
	_ = os.WriteFile(filepath.Join(c.dir(rsc), "cgroup.kill"), []byte("1"), 0)
	if !c.awaitEmpty(rsc, killTimeout) {
		return first, fmt.Errorf("cgroup %s still has processes after SIGKILL", c.dir(rsc))
	}
	c.remove(rsc)
	return max(first, 1), nil
}

// signal sends sig to every visible process in the cgroup and returns how many it signalled.
func (c *cgroups) signal(rsc string, sig unix.Signal) int {
	n := 0
	for _, pid := range c.processes(rsc) {
		if unix.Kill(pid, sig) == nil {
			n++
		}
	}
	return n
}

// processes returns the PIDs in the cgroup that are visible in this PID namespace, excluding the current process.
func (c *cgroups) processes(rsc string) (pids []int) {
	if c == nil {
		return nil
	}
	data, err := os.ReadFile(filepath.Join(c.dir(rsc), "cgroup.procs"))
	if err != nil {
		return nil
	}
	for _, f := range strings.Fields(string(data)) {
		pid, err := strconv.Atoi(f)
		// A process in another PID namespace is listed as 0, which must never be passed to kill.
		if err == nil && pid > 1 && pid != os.Getpid() {
			pids = append(pids, pid)
		}
	}
	return pids
}

// awaitEmpty waits until the cgroup has no processes, and reports whether that happened within timeout. It uses poll(2)
// on cgroup.events.
func (c *cgroups) awaitEmpty(rsc string, timeout time.Duration) bool {
	f, err := os.Open(filepath.Join(c.dir(rsc), "cgroup.events"))
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer f.Close()
	end := time.Now().Add(timeout)
	for {
		// Reading the file arms the notification for later changes.
		buf := make([]byte, 256)
		n, err := f.ReadAt(buf, 0)
		if n == 0 && err != nil {
			return true
		}
		if !strings.Contains(string(buf[:n]), "populated 1") {
			return true
		}
		left := time.Until(end)
		if left <= 0 {
			return false
		}
		p := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLPRI}}
		_, _ = unix.Poll(p, int(left.Milliseconds())+1)
	}
}

// remove deletes the resource's cgroup if it is empty.
func (c *cgroups) remove(rsc string) {
	if c != nil {
		_ = os.Remove(c.dir(rsc))
	}
}
