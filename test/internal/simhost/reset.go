package simhost

import "syscall"

// OnReset sets the function that is called when the watchdog fires or a process resets the host. It runs in its own goroutine,
// and must call PowerOff before the clock advances. Without such a function, the host is switched off and stays off.
func (h *Host) OnReset(f func()) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	h.onReset = f
}

func (h *Host) resetLocked() {
	if h.onReset != nil {
		go h.onReset()
	} else {
		go h.w.Quietly(h.PowerOff)
	}
}

// Reboot implements machine.Machine. All commands reset the host. It returns when the process has ended.
func (p *Process) Reboot(int) error {
	p.w.mu.Lock()
	if !p.info.Exited {
		p.Host.resetLocked()
	}
	p.w.mu.Unlock()
	<-p.done
	return syscall.ESRCH
}

// OnReboot is like OnReset, for a reboot that gpcsd has requested from systemd. It defaults to the function of OnReset.
func (h *Host) OnReboot(f func()) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	h.onReboot = f
}

// SimulateReboot serves systemd.Reboot. The shutdown takes no time, and sends no signals.
func (p *Process) SimulateReboot() {
	p.w.mu.Lock()
	defer p.w.mu.Unlock()
	switch h := p.Host; {
	case p.info.Exited:
	case h.onReboot != nil:
		go h.onReboot()
	default:
		h.resetLocked()
	}
}
