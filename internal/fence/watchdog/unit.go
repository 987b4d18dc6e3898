package watchdog

import (
	"bufio"
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
)

// SBD is in use if its systemd unit is enabled, because manuals and Ansible roles run
// 'systemctl enable sbd' and query systemd. The unit has no process of its own; gpcsd starts the processes that feed
// the watchdog. If the unit is not installed, a marker file is used instead.

const unit = "sbd.service"

// markerPath returns the path of the file that enables SBD if the unit is not installed.
func markerPath(root paths.Root) string { return filepath.Join(root.StateDir(), "sbd-enabled") }

// isEnabled reports whether SBD is enabled, either by the marker file or by the unit.
func isEnabled(root paths.Root) bool {
	return hasMarker(root) || isUnitEnabled(root, unit)
}

func hasMarker(root paths.Root) bool {
	_, err := os.Stat(markerPath(root))
	return err == nil
}

// EnabledForRemote reports whether sbd_remote.service is enabled. It applies only to remote nodes.
func EnabledForRemote(root paths.Root) bool { return isUnitEnabled(root, "sbd_remote.service") }

// isUnitEnabled reports whether a unit is installed and enabled. A symlink to a unit that is not installed does not
// count.
func isUnitEnabled(root paths.Root, unit string) bool {
	return unitFile(root, unit) != "" && len(enablingLinks(root, unit)) > 0
}

// enablingLinks returns the .requires and .wants symlinks that enable unit.
func enablingLinks(root paths.Root, unit string) []string {
	var found []string
	for _, kind := range []string{"requires", "wants"} {
		pattern := root.Join("/etc/systemd/system") + "/*." + kind + "/" + unit
		list, _ := filepath.Glob(pattern) // the pattern is valid
		found = append(found, list...)
	}
	return found
}

// unitFile returns the path of the unit's file, or "" if it is not installed.
func unitFile(root paths.Root, unit string) string {
	for _, dir := range root.UnitDirs() {
		name := filepath.Join(dir, unit)
		if _, err := os.Stat(name); err == nil {
			return name
		}
	}
	return ""
}

// Enable enables or disables SBD. The change takes effect at the next start of cluster services.
func Enable(root paths.Root, on bool) error {
	if !on {
		return disable(root)
	}
	file := unitFile(root, unit)
	if file == "" {
		return atomicfile.Write(markerPath(root), nil, 0o644)
	}
	if err := enableUnit(root, file); err != nil {
		return err
	}
	return removeMarker(root) // last, so that a failure does not disable SBD
}

func disable(root paths.Root) error {
	for _, link := range enablingLinks(root, unit) {
		if err := os.Remove(link); err != nil {
			return err
		}
	}
	return removeMarker(root)
}

// enableUnit creates the symlinks that 'systemctl enable' would create for a unit file.
func enableUnit(root paths.Root, file string) error {
	wanted, err := wantedLinks(file)
	if err != nil {
		return err
	}
	// The links are resolved on the node, so their target omits the node's root directory.
	target := "/" + strings.TrimPrefix(strings.TrimPrefix(file, root.Join("/")), "/")
	for _, link := range wanted {
		link = root.Join("/etc/systemd/system/" + link)
		if err := os.MkdirAll(filepath.Dir(link), 0o755); err != nil {
			return err
		}
		if err := os.Symlink(target, link); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// MigrateMarker enables sbd.service and removes the marker file, if the unit has been installed since the marker was
// written.
func MigrateMarker(root paths.Root) error {
	if !hasMarker(root) || unitFile(root, unit) == "" {
		return nil
	}
	return Enable(root, true)
}

func removeMarker(root paths.Root) error {
	if err := os.Remove(markerPath(root)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// wantedLinks returns the symlinks that 'systemctl enable' would create for a unit file, relative to
// /etc/systemd/system. If the file has no RequiredBy or WantedBy, the unit is required by corosync.service.
func wantedLinks(file string) ([]string, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var list []string
	for lines := bufio.NewScanner(bytes.NewReader(data)); lines.Scan(); {
		name, value, _ := strings.Cut(lines.Text(), "=")
		kind := map[string]string{"RequiredBy": "requires", "WantedBy": "wants"}[strings.TrimSpace(name)]
		if kind == "" {
			continue
		}
		for dependent := range strings.FieldsSeq(value) {
			list = append(list, dependent+"."+kind+"/"+unit)
		}
	}
	if list == nil {
		list = []string{"corosync.service.requires/" + unit}
	}
	return slices.Compact(list), nil
}
