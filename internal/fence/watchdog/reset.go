package watchdog

import (
	"errors"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

// ResetAction specifies how a machine is brought down.
type ResetAction struct {
	Flush     bool // first write dirty pages, for at most a second
	Off       bool // power off
	Crashdump bool // crash the kernel, so that kdump writes a dump
}

// parseTimeoutAction parses SBD_TIMEOUT_ACTION.
func parseTimeoutAction(text string) ResetAction {
	a := ResetAction{Flush: true}
	for _, word := range strings.Split(text, ",") {
		switch word {
		case "noflush":
			a.Flush = false
		case "off":
			a.Off = true
		case "crashdump":
			a.Crashdump = true
		}
	}
	return a
}

// Late adapts a timeout action for a machine that has outlived its watchdog fencing. It omits the flush, because
// another node may have changed the shared disks since.
func (a ResetAction) Late() ResetAction {
	a.Flush = false
	return a
}

// ErrNoMachine is returned if the node's root is not /, so that a reset would hit the host machine.
var ErrNoMachine = errors.New("cannot reset a node that runs under an alternate root directory")

const (
	// flushTimeout is the maximum time that a reset waits for dirty pages to be written.
	flushTimeout = time.Second
	// powerOffTimeout is the maximum time that a power-off may take before it becomes a reset.
	powerOffTimeout = 2 * time.Second

	// initialPIDNamespace identifies the host's PID namespace (PROC_PID_INIT_INO).
	initialPIDNamespace = "pid:[4026531836]"
)

// Magic SysRq commands.
const (
	sysrqCrash    = 'c'
	sysrqPowerOff = 'o'
	sysrqReboot   = 'b'
)

// kernel is the set of operations that bring a machine down. Tests replace it.
type kernel interface {
	// sysrq runs a magic SysRq command. It reports false if SysRq is not available.
	sysrq(command byte) bool
	// stopProcesses suspends all processes except init and the caller.
	stopProcesses()
	sleep(time.Duration)
	reboot(command int) error
}

// linux is the running kernel. trigger is /proc/sysrq-trigger, or -1.
type linux struct {
	host    machine.Machine
	trigger int
}

// ownsKernel reports whether the process runs in the initial PID namespace, and so not in a container.
func ownsKernel() bool {
	namespace, err := os.Readlink("/proc/self/ns/pid")
	return err == nil && namespace == initialPIDNamespace
}

// isRealRoot reports whether the node's root directory is /. Tests run nodes under other directories, on a host that
// they must not affect.
func isRealRoot(root paths.Root) bool { return root.Join("/") == "/" }

// openKernel opens /proc/sysrq-trigger only in the initial PID namespace. In a container
// that file resets the host, whereas reboot(2) only terminates the container's init.
func openKernel(host machine.Machine) linux {
	if !host.HasKernel() || !ownsKernel() {
		return linux{host: host, trigger: -1}
	}
	fd, err := unix.Open("/proc/sysrq-trigger", unix.O_WRONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return linux{host: host, trigger: -1}
	}
	return linux{host: host, trigger: fd}
}

func (k linux) sysrq(command byte) bool {
	if k.trigger < 0 {
		return false
	}
	_, err := unix.Write(k.trigger, []byte{command})
	return err == nil
}

func (k linux) stopProcesses() {
	if k.trigger >= 0 {
		_ = unix.Kill(-1, unix.SIGSTOP) // the reset follows in any case
	}
}

func (k linux) sleep(d time.Duration)    { k.host.Nanosleep(d) }
func (k linux) reboot(command int) error { return k.host.Reboot(command) }

// Machine brings this machine down. It acquires its resources in advance, so that its
// methods need no file system.
type Machine struct {
	// kernel is nil if the node runs under an alternate root directory.
	kernel kernel
	// canDump is true if SysRq is available, without which the kernel cannot be crashed.
	canDump bool
	// flush passes requests to a goroutine that calls sync(2), because that call can hang.
	flush chan struct{}
	// flushed is cleared by StartFlush, and set by that goroutine when sync(2) has returned.
	flushed atomic.Bool
}

// OpenMachine prepares to bring the machine down. The result lasts as long as the process.
func OpenMachine(host machine.Machine, root paths.Root) *Machine {
	m := &Machine{flush: make(chan struct{}, 1)}
	if host.HasKernel() && !isRealRoot(root) {
		return m
	}
	k := openKernel(host)
	m.kernel = k
	m.canDump = k.trigger >= 0
	if !host.HasKernel() {
		return m // on a simulated machine, a flush never ends, as with a hung disk
	}
	go func() {
		for range m.flush {
			unix.Sync()
			m.flushed.Store(true)
		}
	}()
	return m
}

// StartFlush starts writing dirty pages to the disks. It does not wait.
func (m *Machine) StartFlush() {
	m.flushed.Store(false)
	select {
	case m.flush <- struct{}{}:
	default: // a flush is already pending
	}
}

// Reset brings the machine down without stopping any service, and returns only if that fails. In a container or sandbox
// node, it terminates init. timer may be nil.
func (m *Machine) Reset(a ResetAction, timer *Timer) error {
	if m.kernel == nil {
		return ErrNoMachine
	}
	if a.Flush {
		m.StartFlush()
		m.awaitFlush()
	}
	if a.Crashdump && m.canDump && timer != nil {
		_ = timer.Disarm() // otherwise the watchdog would interrupt kdump
	}
	return a.run(m.kernel)
}

// awaitFlush waits for the flush, but for a maximum of flushTimeout, because the disks may be hung.
func (m *Machine) awaitFlush() {
	const polls = 100
	for n := 0; n < polls && !m.flushed.Load(); n++ {
		m.kernel.sleep(flushTimeout / polls)
	}
}

// run brings the machine down. Each step is the fallback for the one before, which does not return if it works. SysRq
// comes before reboot(2), because reboot(2) first stops the watchdog and then waits for all disks, while every process
// keeps running.
func (a ResetAction) run(k kernel) error {
	command := unix.LINUX_REBOOT_CMD_RESTART
	switch {
	case a.Crashdump:
		k.sysrq(sysrqCrash)
	case a.Off:
		command = unix.LINUX_REBOOT_CMD_POWER_OFF
		// SysRq only schedules the power-off, which also waits for the disks. No resource may run meanwhile.
		k.stopProcesses()
		if k.sysrq(sysrqPowerOff) {
			k.sleep(powerOffTimeout)
		}
	}
	k.sysrq(sysrqReboot)
	return k.reboot(command)
}

// PanicAction parses PCMK_panic_action: reboot, off or crash, with an optional prefix "sync-". Any other value means
// reboot.
func PanicAction(action string) ResetAction {
	action, flush := strings.CutPrefix(action, "sync-")
	return ResetAction{Flush: flush, Off: action == "off", Crashdump: action == "crash"}
}
