package nodefacts

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"gpcs/internal/api"
	"gpcs/internal/base/bounded"
	"gpcs/internal/status/doctor"
)

// bootMounts returns the entries in /etc/fstab that mount the device or the directory of a resource automatically.
func (n Node) bootMounts(needs doctor.Needs) []api.MountFact {
	if len(needs.Mounts) == 0 {
		return nil
	}
	fstab, _ := bounded.ReadFile(n.Root.Join("/etc/fstab"), bounded.SmallFile) // a host need not have the file
	var found []api.MountFact
	for line := range strings.Lines(string(fstab)) {
		fields := strings.Fields(line)
		if len(fields) < 2 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if len(fields) > 3 {
			if options := strings.Split(fields[3], ","); slices.Contains(options, "noauto") && !slices.Contains(options, "x-systemd.automount") {
				continue
			}
		}
		dir := filepath.Clean(strings.ReplaceAll(fields[1], `\040`, " "))
		for _, m := range needs.Mounts {
			if m.Directory == dir || m.Exclusive && n.resolveDevice(m.Device) == n.resolveDevice(fields[0]) {
				m.Directory = dir
				found = append(found, m)
			}
		}
	}
	return found
}

// foreignMounts returns the resources whose directory has a mount of another block device. The Filesystem agent accepts such a mount.
func (n Node) foreignMounts(needs doctor.Needs) (found []api.ResourceFact) {
	if len(needs.Mounts) == 0 {
		return nil
	}
	table, _ := bounded.ReadFile(n.Root.Join("/proc/self/mountinfo"), bounded.SmallFile)
	mounts, _ := mountinfo.GetMountsFromReader(bytes.NewReader(table), nil) // without the table, no mount is known
	sources := map[string]string{}
	for _, m := range mounts {
		// Btrfs lists any one of the devices of a file system. The last mount of a directory hides the others.
		if m.FSType != "btrfs" {
			sources[m.Mountpoint] = m.Source
		}
	}
	isDevice := func(file string) bool {
		if !strings.HasPrefix(file, n.Root.Join("/dev")+"/") {
			return false
		}
		_, err := os.Stat(file)
		return err == nil
	}
	for _, m := range needs.Mounts {
		source := sources[m.Directory]
		if !m.Exclusive || !strings.HasPrefix(source, "/dev/") || strings.HasPrefix(source, "/dev/loop") {
			continue
		}
		if wanted, mounted := n.resolveDevice(m.Device), n.resolveDevice(source); wanted != mounted && isDevice(mounted) && isDevice(wanted) {
			found = append(found, api.ResourceFact{Resource: m.Resource, Name: source})
		}
	}
	return found
}

// deviceTags maps the ways to name a device in fstab and in the Filesystem agent to udev's directories.
var deviceTags = strings.NewReplacer(`"`, "",
	"PARTUUID=", "/dev/disk/by-partuuid/", "PARTLABEL=", "/dev/disk/by-partlabel/",
	"UUID=", "/dev/disk/by-uuid/", "LABEL=", "/dev/disk/by-label/", "-U ", "/dev/disk/by-uuid/", "-L ", "/dev/disk/by-label/")

// resolveDevice returns the device file behind a tag or a symbolic link, as far as it exists. It opens nothing.
func (n Node) resolveDevice(name string) string {
	file := n.Root.Join(deviceTags.Replace(name))
	if target, err := filepath.EvalSymlinks(file); err == nil {
		return target
	}
	return file
}
