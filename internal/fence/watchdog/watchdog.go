// Package watchdog accesses the local watchdog device, resets the machine, and manages the node's SBD configuration:
// the file /etc/sysconfig/sbd or /etc/default/sbd, and whether SBD is enabled. Package fence decides when to feed the
// watchdog, fence/selffence feeds it, and fence/sbd implements the shared disks.
package watchdog

import (
	"errors"
	"fmt"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
)

// Timer is an open watchdog. It must be fed until it is disarmed.
type Timer struct {
	// Timeout is the timeout that the device reports. It can differ from the requested one, because some devices
	// support only certain values.
	Timeout  time.Duration
	device   machine.Watchdog
	isAbsent bool // true for conf.NoWatchdog
}

// Open opens and starts a watchdog. If the timeout can be neither set nor read, Open stops the watchdog again and
// returns an error.
func Open(m machine.Hardware, root paths.Root, s Settings) (*Timer, error) {
	return open(m, root, s, (*Timer).Disarm)
}

// Reopen is like Open, for a watchdog that an earlier process has left running. It never stops the watchdog, because
// other nodes may rely on it.
func Reopen(m machine.Hardware, root paths.Root, s Settings) (*Timer, error) {
	return open(m, root, s, (*Timer).Abandon)
}

func open(m machine.Hardware, root paths.Root, s Settings, closeOnError func(*Timer) error) (*Timer, error) {
	device, err := m.OpenWatchdog(root.Join(s.Device))
	if err != nil {
		return nil, fmt.Errorf("open watchdog %s: %w", s.Device, err)
	}
	t := &Timer{device: device, isAbsent: s.Device == conf.NoWatchdog}
	if err := t.SetTimeout(s.Timeout); err != nil {
		err = fmt.Errorf("set timeout of watchdog %s to %v: %w", s.Device, s.Timeout, err)
		return nil, errors.Join(err, closeOnError(t))
	}
	return t, nil
}

// SetTimeout requests a timeout, and updates t.Timeout. It also restarts the countdown, so it counts as a feed.
func (t *Timer) SetTimeout(timeout time.Duration) error {
	if t.isAbsent { // the file accepts no ioctl, and the caller has to enforce the timeout itself
		t.Timeout = timeout
		return nil
	}
	inEffect, err := t.device.SetTimeout(timeout)
	if err != nil {
		return err
	}
	t.Timeout = inEffect
	return nil
}

// Feed restarts the watchdog's countdown.
func (t *Timer) Feed() error { return t.device.WriteByte('\n') }

// Disarm stops the watchdog (the "magic close" of Linux's watchdog API).
func (t *Timer) Disarm() error { return errors.Join(t.device.WriteByte('V'), t.device.Close()) }

// Abandon closes the watchdog and leaves it running. It resets the machine unless another process opens and feeds it in
// time.
func (t *Timer) Abandon() error { return t.device.Close() }
