package simhost

import (
	"cmp"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"gpcs/internal/base/machine"
)

// driverTimeout is the timeout of a watchdog until a process sets another.
const driverTimeout = 30 * time.Second

// watchdog is the watchdog device of a host. It behaves like a Linux driver with magic close and without nowayout.
type watchdog struct {
	handle    *watchdogHandle // nil unless the device is open
	timeout   time.Duration   // 0 means driverTimeout
	countdown *time.Timer     // nil while the device is stopped
	isBroken  bool
}

// AddWatchdog gives the host the device /dev/watchdog.
func (h *Host) AddWatchdog() {
	name := h.Root().Join("/dev/watchdog")
	check(os.MkdirAll(filepath.Dir(name), 0o755))
	check(os.WriteFile(name, nil, 0o600))
}

// SetWatchdogBroken makes the watchdog accept all requests without ever resetting the host, or repairs it.
func (h *Host) SetWatchdogBroken(isBroken bool) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	h.watchdog.isBroken = isBroken
}

// IsWatchdogRunning reports whether the watchdog is counting down.
func (h *Host) IsWatchdogRunning() bool {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	return h.watchdog.countdown != nil
}

// KillWatchdogProcess sends SIGKILL to the process that has the watchdog open, if there is one.
func (h *Host) KillWatchdogProcess() {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	if handle := h.watchdog.handle; handle != nil {
		handle.owner.signal(syscall.SIGKILL)
	}
}

// OpenWatchdog implements machine.Machine.
func (p *Process) OpenWatchdog(name string) (machine.Watchdog, error) {
	if _, err := os.Stat(name); err != nil {
		return nil, err
	}
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	if p.info.Exited || p.Host.watchdog.handle != nil {
		return nil, &os.PathError{Op: "open", Path: name, Err: syscall.EBUSY}
	}
	handle := &watchdogHandle{owner: p}
	p.Host.watchdog.handle, p.open[handle] = handle, true
	p.Host.restartCountdownLocked()
	return handle, nil
}

func (h *Host) restartCountdownLocked() {
	d := &h.watchdog
	if d.countdown != nil {
		d.countdown.Stop()
	}
	var countdown *time.Timer
	countdown = time.AfterFunc(cmp.Or(d.timeout, driverTimeout), func() {
		h.w.mu.Lock()
		defer h.w.mu.Unlock()
		if d.countdown == countdown && !d.isBroken {
			h.resetLocked()
		}
	})
	d.countdown = countdown
}

func (d *watchdog) stopLocked() {
	if d.countdown != nil {
		d.countdown.Stop()
	}
	d.countdown, d.timeout = nil, 0
}

// watchdogHandle implements machine.Watchdog.
type watchdogHandle struct {
	owner    *Process
	lastByte byte
}

func (w *watchdogHandle) SetTimeout(timeout time.Duration) (time.Duration, error) {
	if timeout = timeout.Truncate(time.Second); timeout <= 0 {
		return 0, syscall.EINVAL
	}
	return timeout, w.feed(func() { w.owner.Host.watchdog.timeout = timeout })
}

func (w *watchdogHandle) WriteByte(c byte) error { return w.feed(func() { w.lastByte = c }) }

// feed calls change and restarts the countdown, unless the handle is closed.
func (w *watchdogHandle) feed(change func()) error {
	h := w.owner.Host
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	if h.watchdog.handle != w {
		return os.ErrClosed
	}
	change()
	h.restartCountdownLocked()
	return nil
}

func (w *watchdogHandle) Close() error {
	w.owner.w.mu.Lock()
	defer w.owner.w.mu.Unlock()
	w.closeLocked()
	return nil
}

// closeLocked restarts the countdown unless the close is magic, as watchdog_release does in Linux.
func (w *watchdogHandle) closeLocked() {
	h := w.owner.Host
	if h.watchdog.handle != w {
		return
	}
	delete(w.owner.open, w)
	if h.watchdog.handle = nil; w.lastByte == 'V' && !h.isHung {
		h.watchdog.stopLocked()
	} else if !h.isHung {
		h.restartCountdownLocked()
	}
}
