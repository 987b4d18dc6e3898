// Package watchdog accesses the local watchdog device, resets the machine, and manages the node's SBD configuration:
// the file /etc/sysconfig/sbd or /etc/default/sbd, and whether SBD is enabled. Package fence decides when to feed the
// watchdog, fence/selffence feeds it, and fence/sbd implements the shared disks.
package watchdog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sort"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/value"
	"gpcs/internal/conf"
	"gpcs/internal/fence/sbd"
)

// Default and DefaultTimeout are the watchdog device and timeout that sbd(8) uses if none is configured.
const (
	Default        = "/dev/watchdog"
	DefaultTimeout = 5 * time.Second
)

// Settings is the SBD configuration of a node.
type Settings struct {
	Enabled bool
	Device  string
	Timeout time.Duration
	Disks   []string // paths of the shared disks on this node
	Node    string   // name of the node's slot, or "" for the node name
	// Wait is how long the node waits for the disks at startup, or nil for the default.
	Wait *time.Duration
	// Clean is true if a node that was fenced by disk must not start until its mailbox is cleared
	// (SBD_STARTMODE=clean).
	Clean bool
	// DisksOnly is true if a node that loses its disks must reset itself even while it is a member (SBD_PACEMAKER=no).
	DisksOnly bool
	// Delay is the minimum time after boot before the node joins. If DelayAuto is true, it is the time that fencing the
	// node takes.
	Delay     time.Duration
	DelayAuto bool
	// TimeoutAction is what happens to the machine if the watchdog is not fed in time.
	TimeoutAction ResetAction
	Ignored       []string // warnings about settings that have no effect
}

// File returns the path of the configuration file. If neither file exists, it returns /etc/default/sbd on Debian and on
// systems without /etc/sysconfig.
func File(root paths.Root) string {
	for _, name := range []string{"/etc/sysconfig/sbd", "/etc/default/sbd"} {
		if _, err := os.Stat(root.Join(name)); err == nil {
			return root.Join(name)
		}
	}
	if !root.HasRedHatLayout() {
		return root.Join("/etc/default/sbd")
	}
	return root.Join("/etc/sysconfig/sbd")
}

// Load reads the settings. It returns the defaults if there is no configuration file.
func Load(root paths.Root) (Settings, error) {
	s := Settings{Enabled: enabled(root), Device: Default, Timeout: DefaultTimeout, TimeoutAction: ResetAction{Flush: true}}
	data, err := os.ReadFile(File(root))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return s, err
	}
	all := conf.SBDSettings(conf.ParseEnvironment(data))
	s.Ignored = conf.WithoutEffect(all)
	for _, a := range all {
		if err := s.apply(a); err != nil {
			return s, fmt.Errorf("%s: %w", File(root), err)
		}
	}
	return s, nil
}

func (s *Settings) apply(a conf.Attr) error {
	lower := strings.ToLower(a.Value)
	switch a.Name {
	case "SBD_DEVICE":
		s.Disks = conf.SBDDisks(a.Value)
		if len(s.Disks) > conf.MaxSBDDevices {
			return fmt.Errorf("SBD_DEVICE names %d disks, at most %d can be used", len(s.Disks), conf.MaxSBDDevices)
		}
	case "SBD_OPTS":
		return s.applyOptions(a.Value)
	case "SBD_STARTMODE":
		s.Clean = lower == "clean"
	case "SBD_PACEMAKER":
		s.DisksOnly = conf.IsNo(lower)
	case "SBD_DELAY_START":
		ms, isTime := value.Milliseconds(lower)
		switch {
		case isTime && ms > sbd.MaxTimeout.Milliseconds():
			return fmt.Errorf("invalid SBD_DELAY_START '%s': the maximum is one year", a.Value)
		case isTime && ms > 1000:
			s.Delay = time.Duration(ms) * time.Millisecond
		case lower != "" && !conf.IsNo(lower):
			s.DelayAuto = true
		}
	case "SBD_TIMEOUT_ACTION":
		s.TimeoutAction = parseTimeoutAction(lower)
	case "SBD_WATCHDOG_DEV":
		s.Device = a.Value
	case "SBD_WATCHDOG_TIMEOUT":
		ms, ok := value.Milliseconds(a.Value)
		if !ok || ms < 1000 {
			return fmt.Errorf("invalid SBD_WATCHDOG_TIMEOUT '%s': expected at least 1 second, such as 5 or 5s", a.Value)
		}
		if ms > sbd.MaxTimeout.Milliseconds() {
			return fmt.Errorf("invalid SBD_WATCHDOG_TIMEOUT '%s': the maximum is one year", a.Value)
		}
		s.Timeout = time.Duration(ms/1000) * time.Second
	}
	return nil
}

// applyOptions applies the options in SBD_OPTS that have no setting of their own. Options
// that cannot be parsed are an error, because they may name the node's slot or its disks.
func (s *Settings) applyOptions(text string) error {
	options, rest, err := conf.ParseSBDArgs(strings.Fields(text))
	if err == nil && len(rest) > 0 {
		err = fmt.Errorf("unexpected argument '%s'", rest[0])
	}
	if err != nil {
		return fmt.Errorf("invalid SBD_OPTS '%s': %w", text, err)
	}
	for _, o := range options {
		switch o.Name {
		case "n":
			s.Node = o.Value
		case "s":
			n, err := strconv.ParseUint(o.Value, 10, 31)
			if err != nil {
				return fmt.Errorf("invalid -s '%s' in SBD_OPTS: expected a number of seconds", o.Value)
			}
			wait := time.Duration(n) * time.Second
			s.Wait = &wait
		}
	}
	return nil
}

// Save replaces the configuration.
func Save(root paths.Root, data []byte) error { return atomicfile.Rewrite(File(root), data, 0o644) }

// List returns the node's watchdog devices, with paths relative to the node's root.
func List(root paths.Root) []string {
	found, _ := filepath.Glob(root.Join("/dev/watchdog") + "*") // the pattern is valid
	for i, name := range found {
		found[i] = "/dev/" + filepath.Base(name)
	}
	sort.Strings(found)
	return found
}

// Info holds the kernel's description of a watchdog. Unavailable fields are nil.
type Info struct {
	Identity *string `json:"identity"`
	Driver   *string `json:"driver"`
	Caution  *string `json:"caution"`
}

// sysfsDir returns the kernel's directory for a watchdog. /dev/watchdog is an alias for /dev/watchdog0.
func sysfsDir(root paths.Root, device string) string {
	name := filepath.Base(device)
	if name == "watchdog" {
		name = "watchdog0"
	}
	return root.Join("/sys/class/watchdog/" + name)
}

// Describe reads the description of a watchdog from sysfs.
func Describe(root paths.Root, device string) Info {
	dir, info := sysfsDir(root, device), Info{}
	if text, err := os.ReadFile(filepath.Join(dir, "identity")); err == nil {
		identity := strings.TrimSpace(string(text))
		info.Identity = &identity
	}
	if driver, err := os.Readlink(filepath.Join(dir, "device", "driver")); err == nil {
		driver = filepath.Base(driver)
		info.Driver = &driver
	}
	return info
}

// Timer is an open watchdog. It must be fed until it is disarmed.
type Timer struct {
	// Timeout is the timeout that the device reports. It can differ from the requested one, because some devices
	// support only certain values.
	Timeout  time.Duration
	device   machine.Watchdog
	isAbsent bool // true for conf.NoWatchdog
}

// Open opens and starts a watchdog. If the timeout can be neither set nor read, Open stops the watchdog again and returns
// an error.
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
		return nil, errors.Join(fmt.Errorf("set timeout of watchdog %s to %v: %w", s.Device, s.Timeout, err), closeOnError(t))
	}
	return t, nil
}

// SetTimeout requests a timeout, and updates d.Timeout. It also restarts the countdown.
func (d *Timer) SetTimeout(timeout time.Duration) (err error) {
	if !d.isAbsent {
		timeout, err = d.device.SetTimeout(timeout)
	}
	if err == nil {
		d.Timeout = timeout
	}
	return err
}

// Feed restarts the watchdog's countdown.
func (d *Timer) Feed() error { return d.device.WriteByte('\n') }

// Disarm stops the watchdog (the "magic close" of Linux's watchdog API).
func (d *Timer) Disarm() error { return errors.Join(d.device.WriteByte('V'), d.device.Close()) }

// Abandon closes the watchdog and leaves it running. It resets the machine unless another process opens and feeds it in
// time.
func (d *Timer) Abandon() error { return d.device.Close() }
