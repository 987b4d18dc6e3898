package watchdog

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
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
	// Enabled is true if the node arms its watchdog at each start of cluster services; see Enable.
	Enabled bool
	Device  string        // SBD_WATCHDOG_DEV; see Locate
	Timeout time.Duration // SBD_WATCHDOG_TIMEOUT, in whole seconds
	Disks   []string      // paths of the shared disks on this node
	Node    string        // name of the node's slot, or "" for the node name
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

// Load reads the settings. It returns the defaults if there is no configuration file. Enabled is valid even after an
// error.
func Load(root paths.Root) (Settings, error) {
	s := Settings{
		Enabled:       isEnabled(root),
		Device:        Default,
		Timeout:       DefaultTimeout,
		TimeoutAction: ResetAction{Flush: true},
	}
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

// apply applies one variable of the configuration file. It ignores unknown variables.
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
		return s.applyStartDelay(a.Value)
	case "SBD_TIMEOUT_ACTION":
		s.TimeoutAction = parseTimeoutAction(lower)
	case "SBD_WATCHDOG_DEV":
		s.Device = a.Value
	case "SBD_WATCHDOG_TIMEOUT":
		return s.applyTimeout(a.Value)
	}
	return nil
}

// applyStartDelay applies SBD_DELAY_START, which is a duration or a boolean. As in sbd(8), 1 means yes.
func (s *Settings) applyStartDelay(text string) error {
	lower := strings.ToLower(text)
	ms, isDuration := value.Milliseconds(lower)
	switch {
	case isDuration && ms > sbd.MaxTimeout.Milliseconds():
		return fmt.Errorf("invalid SBD_DELAY_START '%s': the maximum is one year", text)
	case isDuration && ms > 1000:
		s.Delay = time.Duration(ms) * time.Millisecond
	case lower != "" && !conf.IsNo(lower):
		s.DelayAuto = true
	}
	return nil
}

// applyTimeout applies SBD_WATCHDOG_TIMEOUT. It rounds down, because Linux's watchdog API takes whole seconds.
func (s *Settings) applyTimeout(text string) error {
	ms, ok := value.Milliseconds(text)
	if !ok || ms < 1000 {
		return fmt.Errorf("invalid SBD_WATCHDOG_TIMEOUT '%s': expected at least 1 second, such as 5 or 5s", text)
	}
	if ms > sbd.MaxTimeout.Milliseconds() {
		return fmt.Errorf("invalid SBD_WATCHDOG_TIMEOUT '%s': the maximum is one year", text)
	}
	s.Timeout = time.Duration(ms/1000) * time.Second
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

// Update sets variables in the configuration file, and keeps its other lines. The values must need no quotes.
func Update(root paths.Root, values map[string]string) error {
	data, err := os.ReadFile(File(root))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var b strings.Builder
	for line := range strings.Lines(string(data)) {
		name, _, _ := strings.Cut(line, "=")
		isReplaced := values[strings.TrimSpace(name)] != ""
		if !isReplaced {
			b.WriteString(strings.TrimSuffix(line, "\n") + "\n")
		}
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		b.WriteString(name + "=" + values[name] + "\n")
	}
	return Save(root, []byte(b.String()))
}
