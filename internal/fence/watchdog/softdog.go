package watchdog

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
)

// SoftdogProblem returns, as a clause, why softdog would not reset the machine now or after the next boot. It returns "" if
// no reason is known. Most kernels do not show the parameter soft_noboot in sysfs, so the kernel log and the configuration
// of the module are read too.
func SoftdogProblem(root paths.Root) string {
	const problem = "softdog has the option soft_noboot, so it would not reset the node"
	for _, pattern := range []string{"/proc/cmdline", "/etc/modules", "/etc/modprobe.d/*.conf", "/run/modprobe.d/*.conf",
		"/usr/local/lib/modprobe.d/*.conf", "/usr/lib/modprobe.d/*.conf", "/lib/modprobe.d/*.conf"} {
		files, _ := filepath.Glob(root.Join(pattern)) // the patterns are valid
		for _, name := range files {
			text, _ := os.ReadFile(name) // modprobe skips an unreadable file too
			if slices.ContainsFunc(strings.Split(strings.ReplaceAll(string(text), "\\\n", " "), "\n"), setsNoBoot) {
				return problem + " (see " + filepath.Join(filepath.Dir(pattern), filepath.Base(name)) + ")"
			}
		}
	}
	if _, err := os.Stat(root.Join("/sys/module/" + softdog)); err != nil {
		return ""
	}
	value, _ := os.ReadFile(root.Join("/sys/module/softdog/parameters/soft_noboot"))
	if setsNoBoot("softdog.soft_noboot="+string(value)) || setsNoBoot(lastSoftdogBanner(root)) {
		return problem + " (load the module again without that option)"
	}
	return ""
}

// setsNoBoot reports whether a line about softdog gives soft_noboot a value other than 0.
func setsNoBoot(line string) bool {
	line, _, _ = strings.Cut(strings.ReplaceAll(line, "soft-noboot", "soft_noboot"), "#")
	return strings.Contains(line, softdog) && slices.ContainsFunc(strings.Fields(line), func(field string) bool {
		value, isSet := strings.CutPrefix(strings.TrimPrefix(field, softdog+"."), "soft_noboot=")
		return isSet && strings.Trim(value, `"0`) != ""
	})
}

// lastSoftdogBanner returns the line that softdog logged when it was last loaded, or "" if the kernel log no longer has it.
func lastSoftdogBanner(root paths.Root) (banner string) {
	fd, err := unix.Open(root.Join("/dev/kmsg"), unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0) // an os.File would wait at the end
	if err != nil {
		return ""
	}
	defer unix.Close(fd)
	for record := make([]byte, 8<<10); ; {
		n, err := unix.Read(fd, record)
		if err != nil || n == 0 {
			return banner
		}
		for line := range strings.Lines(string(record[:n])) {
			if strings.Contains(line, "softdog: initialized") {
				banner = line
			}
		}
	}
}
