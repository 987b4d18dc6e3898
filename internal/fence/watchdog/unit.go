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

// marker returns the path of the file that enables SBD if the unit is not installed.
func marker(root paths.Root) string { return filepath.Join(root.StateDir(), "sbd-enabled") }

// enabled reports whether SBD is enabled, either by the marker file or by the unit.
func enabled(root paths.Root) bool {
	if _, err := os.Stat(marker(root)); err == nil {
		return true
	}
	return unitFile(root, unit) != "" && len(links(root, unit)) > 0
}

// EnabledForRemote reports whether sbd_remote.service is enabled. It applies only to remote nodes.
func EnabledForRemote(root paths.Root) bool {
	const unit = "sbd_remote.service"
	return unitFile(root, unit) != "" && len(links(root, unit)) > 0
}

// links returns the .requires and .wants symlinks that enable unit.
func links(root paths.Root, unit string) []string {
	var found []string
	for _, kind := range []string{"requires", "wants"} {
		list, _ := filepath.Glob(root.Join("/etc/systemd/system") + "/*." + kind + "/" + unit) // the pattern is valid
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
	file := unitFile(root, unit)
	if on && file == "" {
		return atomicfile.Write(marker(root), nil, 0o644)
	}
	if !on {
		for _, link := range links(root, unit) {
			if err := os.Remove(link); err != nil {
				return err
			}
		}
		return removeMarker(root)
	}
	wanted, err := wantedLinks(file)
	if err != nil {
		return err
	}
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
	return removeMarker(root)
}

// Adopt enables sbd.service and removes the marker file, if the unit has been installed since the marker was
// written.
func Adopt(root paths.Root) error {
	if _, err := os.Stat(marker(root)); err != nil || unitFile(root, unit) == "" {
		return nil
	}
	return Enable(root, true)
}

func removeMarker(root paths.Root) error {
	if err := os.Remove(marker(root)); err != nil && !errors.Is(err, fs.ErrNotExist) {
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
		for _, other := range strings.Fields(value) {
			if kind != "" {
				list = append(list, other+"."+kind+"/"+unit)
			}
		}
	}
	if list == nil {
		list = []string{"corosync.service.requires/" + unit}
	}
	return slices.Compact(list), nil
}
