package machine

import (
	"fmt"
	"io/fs"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// Hardware resets the machine. Use it through package fence/watchdog, which protects the host of a test.
type Hardware interface {
	// OpenWatchdog opens a watchdog device, which starts or restarts its countdown.
	OpenWatchdog(name string) (Watchdog, error)
	// Reboot is like unix.Reboot.
	Reboot(command int) error
}

// Watchdog is an open watchdog device.
type Watchdog interface {
	// SetTimeout restarts the countdown, and returns the timeout in effect. Some devices have a fixed timeout, which is not
	// an error.
	SetTimeout(time.Duration) (time.Duration, error)
	// WriteByte restarts the countdown. It does not allocate.
	WriteByte(byte) error
	// Close stops the countdown only if the last byte was 'V' (the "magic close" of Linux's watchdog API).
	Close() error
}

func (local) Reboot(command int) error { return unix.Reboot(command) }

func (local) OpenWatchdog(name string) (Watchdog, error) {
	f, err := os.OpenFile(name, os.O_WRONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	// If the type is unknown, SetTimeout tries the ioctls, so that the caller decides how to close a running device.
	return &watchdogFile{file: f, isDevice: err != nil || info.Mode()&fs.ModeCharDevice != 0}, nil
}

// watchdogFile implements Watchdog.
type watchdogFile struct {
	file     *os.File
	isDevice bool // false for the pipe of a sandbox node, which receives the timeout as text
}

func (w *watchdogFile) SetTimeout(timeout time.Duration) (time.Duration, error) {
	if !w.isDevice {
		_, err := fmt.Fprintf(w.file, "timeout=%d\n", timeout/time.Second)
		return timeout, err
	}
	fd := int(w.file.Fd())
	setErr := unix.IoctlSetPointerInt(fd, unix.WDIOC_SETTIMEOUT, int(timeout/time.Second))
	seconds, err := unix.IoctlGetUint32(fd, unix.WDIOC_GETTIMEOUT)
	if err == nil && seconds > 0 {
		return time.Duration(seconds) * time.Second, nil
	}
	return timeout, setErr // the timeout cannot be read back, so rely on the result of setting it
}

func (w *watchdogFile) WriteByte(c byte) error {
	_, err := w.file.Write([]byte{c})
	return err
}

func (w *watchdogFile) Close() error { return w.file.Close() }
