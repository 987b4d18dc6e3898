package watchdog

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/base/paths"
)

// The functions in this file never open a watchdog, because that would start it.

// List returns the node's watchdog devices, with paths relative to the node's root.
func List(root paths.Root) []string {
	found, _ := filepath.Glob(root.Join("/dev/watchdog") + "*") // the pattern is valid
	for i, name := range found {
		found[i] = "/dev/" + filepath.Base(name)
	}
	slices.Sort(found)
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
	var info Info
	dir := sysfsDir(root, device)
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

// sysfsAttribute returns an attribute of a watchdog in sysfs, or "" if the kernel does not provide it.
func sysfsAttribute(root paths.Root, device, name string) string {
	if info, err := os.Stat(root.Join(device)); err != nil || info.Mode()&fs.ModeNamedPipe != 0 {
		return "" // the watchdog of a sandbox node is not the one in the host's sysfs
	}
	text, _ := os.ReadFile(filepath.Join(sysfsDir(root, device), name))
	return strings.TrimSpace(string(text))
}

// isInSysfs reports whether the kernel lists a watchdog in sysfs. Even then, it may provide no attribute but uevent.
func isInSysfs(root paths.Root, device string) bool {
	return sysfsAttribute(root, device, "uevent") != ""
}

// identityOf returns the identity of a watchdog. If the kernel does not provide it, identityOf returns the name of the
// driver, or "".
func identityOf(root paths.Root, device string) string {
	identity := sysfsAttribute(root, device, "identity")
	if identity == "" && isInSysfs(root, device) {
		if driver := Describe(root, device).Driver; driver != nil {
			return *driver
		}
	}
	return identity
}

// IsStopped reports whether the kernel says that a watchdog is not counting down.
func IsStopped(root paths.Root, device string) bool {
	return sysfsAttribute(root, device, "state") == "inactive"
}

// hasPCIDevice reports whether the modalias of a PCI device begins with id.
func hasPCIDevice(root paths.Root, id string) bool {
	files, _ := filepath.Glob(root.Join("/sys/bus/pci/devices") + "/*/modalias") // the pattern is valid
	return slices.ContainsFunc(files, func(name string) bool {
		alias, _ := os.ReadFile(name)
		return strings.HasPrefix(string(alias), "pci:"+id)
	})
}
