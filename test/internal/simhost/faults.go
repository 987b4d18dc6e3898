package simhost

import (
	"os"
	"path/filepath"
	"syscall"
)

// Hang stops the host's kernel until PowerOff. Its processes end without any effect, and peers get no notice. The host keeps its
// power and its virtual IPs, and its watchdog keeps counting down. Hang must be called through World.Quietly.
func (h *Host) Hang() {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	if !h.isRunning() {
		return
	}
	h.moveFiles(false, nil)
	h.isHung = true
	for _, p := range h.processes {
		p.exit(syscall.WaitStatus(syscall.SIGKILL))
	}
	h.w.changed.raise()
}

// SetDiskFailed makes each access to a path below /var fail, or restores the files. Files that are open keep working, and so
// does /run. The error is ELOOP instead of EIO. SetDiskFailed must be called through World.Quietly.
func (h *Host) SetDiskFailed(isFailed bool) {
	h.w.mu.Lock()
	defer h.w.mu.Unlock()
	visible, hidden := filepath.Join(h.dir, "var"), filepath.Join(h.dir, "failed-disk")
	switch _, err := os.Stat(hidden); {
	case isFailed && err != nil:
		check(os.Rename(visible, hidden))
		check(os.Symlink("var", visible))
	case !isFailed && err == nil:
		check(os.Remove(visible))
		check(os.Rename(hidden, visible))
	}
}
