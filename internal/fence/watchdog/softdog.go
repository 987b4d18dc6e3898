package watchdog

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
)

// moduleOptionFiles are the patterns of the files that can give options to a module.
var moduleOptionFiles = []string{
	"/proc/cmdline",
	"/etc/modules",
	"/etc/modprobe.d/*.conf",
	"/run/modprobe.d/*.conf",
	"/usr/local/lib/modprobe.d/*.conf",
	"/usr/lib/modprobe.d/*.conf",
	"/lib/modprobe.d/*.conf",
}

// SoftdogProblem returns, as a clause, why softdog would not reset the machine now or after the next boot. It returns
// "" if no reason is known.
func SoftdogProblem(root paths.Root) string {
	const problem = "softdog has the option soft_noboot, so it would not reset the node"
	if file := fileWithNoBoot(root); file != "" {
		return problem + " (see " + file + ")"
	}
	if isSoftdogLoaded(root) && wasLoadedWithNoBoot(root) {
		return problem + " (load the module again without that option)"
	}
	return ""
}

func isSoftdogLoaded(root paths.Root) bool {
	_, err := os.Stat(root.Join("/sys/module/" + softdog))
	return err == nil
}

// fileWithNoBoot returns a file that sets soft_noboot, with a path relative to the node's root, or "".
func fileWithNoBoot(root paths.Root) string {
	for _, pattern := range moduleOptionFiles {
		files, _ := filepath.Glob(root.Join(pattern)) // the patterns are valid
		for _, name := range files {
			text, _ := os.ReadFile(name) // modprobe skips an unreadable file too
			withoutContinuations := strings.ReplaceAll(string(text), "\\\n", " ")
			if slices.ContainsFunc(strings.Split(withoutContinuations, "\n"), setsNoBoot) {
				return filepath.Join(filepath.Dir(pattern), filepath.Base(name))
			}
		}
	}
	return ""
}

// wasLoadedWithNoBoot reports whether the loaded module has soft_noboot. Most kernels do not show that parameter in
// sysfs, so it reads the kernel log too.
func wasLoadedWithNoBoot(root paths.Root) bool {
	value, _ := os.ReadFile(root.Join("/sys/module/softdog/parameters/soft_noboot"))
	return setsNoBoot("softdog.soft_noboot="+string(value)) || setsNoBoot(lastSoftdogBanner(root))
}

// setsNoBoot reports whether a line about softdog gives soft_noboot a value other than 0.
func setsNoBoot(line string) bool {
	line = strings.ReplaceAll(line, "soft-noboot", "soft_noboot") // the kernel accepts both spellings
	line, _, _ = strings.Cut(line, "#")
	if !strings.Contains(line, softdog) {
		return false
	}
	for field := range strings.FieldsSeq(line) {
		option := strings.TrimPrefix(field, softdog+".") // the form on the kernel's command line
		value, isNoBoot := strings.CutPrefix(option, "soft_noboot=")
		isZero := strings.Trim(value, `"0`) == ""
		if isNoBoot && !isZero {
			return true
		}
	}
	return false
}

// lastSoftdogBanner returns the line that softdog logged when it was last loaded, or "" if the kernel log no longer has
// it.
func lastSoftdogBanner(root paths.Root) (banner string) {
	// An os.File would wait at the end of the log.
	fd, err := unix.Open(root.Join("/dev/kmsg"), unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return ""
	}
	defer unix.Close(fd)
	record := make([]byte, 8<<10)
	for {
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
