package simhost

import (
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/base/paths"
)

// Host is a simulated machine.
type Host struct {
	Name    string
	Address netip.Addr

	w         *World
	programs  Program
	on        bool
	bootedAt  time.Time
	dir       string
	processes map[int]*Process
	listeners map[string]*listener // by listenerKey
	sockets   map[uint16]*socket
	watchdog  watchdog
	nic       nic
	isHung    bool
	boots     int

	onReset, onReboot func() // may be nil
}

// AddHost adds a host that is switched on and has no files. programs runs all commands that its processes start.
func (w *World) AddHost(name string, programs Program) *Host {
	w.mu.Lock()
	defer w.mu.Unlock()
	h := &Host{Name: name, Address: netip.AddrFrom4([4]byte{192, 0, 2, byte(len(w.hosts) + 1)}), w: w, programs: programs,
		on: true, bootedAt: time.Now(), processes: map[int]*Process{}, listeners: map[string]*listener{}, sockets: map[uint16]*socket{}}
	h.dir = must(os.MkdirTemp(w.dir, name))
	check(os.MkdirAll(filepath.Join(h.dir, "var/log"), 0o755))
	h.newBootIDLocked()
	w.hosts = append(w.hosts, h)
	return h
}

// Root returns the host's current directory. It changes with each Crash and PowerOff.
func (h *Host) Root() paths.Root {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	return paths.Root(h.dir)
}

// IsOn reports whether the host has power.
func (h *Host) IsOn() bool {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	return h.on
}

// PowerOn switches the host on. It starts no process.
func (h *Host) PowerOn() {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	if !h.on {
		h.on, h.bootedAt = true, time.Now()
		h.newBootIDLocked()
		h.w.changed.raise()
	}
}

func (h *Host) newBootIDLocked() {
	h.boots++
	name := filepath.Join(h.dir, paths.BootID)
	check(os.MkdirAll(filepath.Dir(name), 0o755))
	check(os.WriteFile(name, fmt.Appendf(nil, "%s-boot-%d\n", h.Name, h.boots), 0o644))
}

// isRunning reports whether the host's kernel works.
func (h *Host) isRunning() bool { return h.on && !h.isHung }

// PowerOff kills all processes, empties /run and removes the virtual IPs. Peers get no notice. It must be called through World.Quietly.
func (h *Host) PowerOff() {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	h.moveFiles(false, nil)
	h.on, h.isHung = false, false
	for _, p := range h.processes {
		p.exit(syscall.WaitStatus(syscall.SIGKILL))
	}
	h.watchdog.stopLocked()
	for len(h.nic.added) > 0 {
		h.removeAddressLocked(h.nic.added[0].Addr())
	}
	h.w.changed.raise()
}

// Crash kills a process that writes files. Its children keep running. It must be called through World.Quietly.
func (h *Host) Crash(p *Process) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	h.moveFiles(true, p)
	p.exit(syscall.WaitStatus(syscall.SIGKILL))
}

// moveFiles gives the host a copy of its directory. The goroutines of a killed process cannot be stopped, and keep writing to
// the old one. The records of running processes are linked instead, because their exit status is still to be added. So are the
// files that a process other than victim has mapped, which keeps their locks too.
func (h *Host) moveFiles(keepRun bool, victim *Process) {
	var shared []fs.FileInfo
	for _, p := range h.processes {
		if p.record != nil {
			shared = append(shared, must(p.record.Stat()))
		}
		if p != victim {
			shared = append(shared, p.mappedFilesLocked()...)
		}
	}
	old := h.dir
	h.dir = must(os.MkdirTemp(h.w.dir, h.Name))
	check(filepath.Walk(old, func(name string, info fs.FileInfo, err error) error {
		relative := strings.TrimPrefix(name, old)
		switch {
		case err != nil:
			return err
		case relative == "/run" && !keepRun:
			return fs.SkipDir
		case info.IsDir():
			return os.MkdirAll(h.dir+relative, 0o755)
		case info.Mode()&fs.ModeSymlink != 0:
			return os.Symlink(must(os.Readlink(name)), h.dir+relative)
		case slices.ContainsFunc(shared, func(r fs.FileInfo) bool { return os.SameFile(r, info) }):
			return os.Link(name, h.dir+relative)
		}
		return os.WriteFile(h.dir+relative, must(os.ReadFile(name)), info.Mode())
	}))
}

// check panics on an error of the real machine, such as a full disk.
func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
