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
	// an error. It also clears the pretimeout, so that the device does not act earlier.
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
	return setDeviceTimeout(w, timeout)
}

// watchdogControl runs the ioctls of Linux's watchdog API that take or return a number of seconds.
type watchdogControl interface {
	get(request uint) (uint32, error)
	set(request uint, seconds int) error
}

func (w *watchdogFile) get(request uint) (uint32, error) {
	return unix.IoctlGetUint32(int(w.file.Fd()), request)
}

func (w *watchdogFile) set(request uint, seconds int) error {
	return unix.IoctlSetPointerInt(int(w.file.Fd()), request, seconds)
}

// setDeviceTimeout sets the timeout of a device, and clears its pretimeout. By default, hpwdt makes the kernel panic 9 s
// before the timeout, and then stops the timer. A short stall would leave a healthy machine hanging.
func setDeviceTimeout(device watchdogControl, timeout time.Duration) (time.Duration, error) {
	if seconds, err := device.get(unix.WDIOC_GETPRETIMEOUT); err == nil && seconds > 0 {
		_ = device.set(unix.WDIOC_SETPRETIMEOUT, 0) // a panic still stops the node in time, so the device remains usable
	}
	setErr := device.set(unix.WDIOC_SETTIMEOUT, int(timeout/time.Second))
	seconds, err := device.get(unix.WDIOC_GETTIMEOUT)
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
