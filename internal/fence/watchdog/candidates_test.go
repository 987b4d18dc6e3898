package watchdog

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

// machineWith returns a root with the given files. Its modprobe knows only the listed modules, and logs its arguments.
func machineWith(t *testing.T, modules string, files map[string]string) paths.Root {
	t.Helper()
	root := paths.Root(t.TempDir())
	for name, text := range files {
		filetest.Write(t, root.Join(name), text, 0o644)
	}
	filetest.Write(t, root.Join("/usr/sbin/modprobe"), `#!/bin/sh
cd `+string(root)+`; echo "$*" >>modprobe.log
for module; do :; done
case " `+modules+` " in *" $module "*) ;; *) echo "$module not found"; exit 1 ;; esac
[ "$1" != softdog ] || { mkdir -p dev sys/class/watchdog/watchdog0; : >dev/watchdog; echo Software Watchdog >sys/class/watchdog/watchdog0/identity; }
`, 0o755)
	return root
}

func TestCandidates(t *testing.T) {
	const first, second = "/sys/class/watchdog/watchdog0/", "/sys/class/watchdog/watchdog1/"
	loaded := func(name, text string) map[string]string {
		return map[string]string{"/dev/watchdog": "", first + "identity": "Software Watchdog", "/sys/module/softdog/refcnt": "0", name: text}
	}
	const banner = "6,1,2,-;softdog: initialized. soft_noboot="
	const pci = "/sys/bus/pci/devices/0000:00:04.0/modalias"
	for _, c := range []struct {
		modules string
		files   map[string]string
		want    string
	}{
		{"", nil, ""},
		{"softdog", map[string]string{"/etc/modprobe.d/a.conf": "options softdog soft_margin=9 soft_noboot=1\n"}, "+softdog!"},
		{"softdog", map[string]string{"/etc/modprobe.d/a.conf": "# options softdog soft_noboot=1\noptions softdog soft_noboot=0"}, "+softdog"},
		{"", loaded("/proc/cmdline", "ro softdog.soft_noboot=1\n"), "/dev/watchdog+softdog!"},
		{"", loaded("/sys/module/softdog/parameters/soft_noboot", "1\n"), "/dev/watchdog+softdog!"},
		{"", loaded("/dev/kmsg", banner+"1 soft_margin=60 sec\n"), "/dev/watchdog+softdog!"},
		{"", loaded("/dev/kmsg", banner+"1\n"+banner+"0\n"), "/dev/watchdog+softdog"},
		{"softdog i6300esb", nil, "+softdog"},
		{"softdog i6300esb", map[string]string{pci: "pci:v00008086d000025ABsv00001AF4"}, "+i6300esb +softdog"},
		{"softdog", map[string]string{"/dev/watchdog": "", "/dev/watchdog0": "", first + "identity": "iTCO_wdt\n"}, "/dev/watchdog+ +softdog"},
		{"", map[string]string{"/dev/watchdog": "", first + "identity": "Software Watchdog\n", "/dev/watchdog1": ""}, "/dev/watchdog1+ /dev/watchdog+softdog"},
		{"", map[string]string{"/dev/watchdog": "", "/dev/watchdog1": "", second + "identity": "i6300ESB timer\n"}, "/dev/watchdog1+i6300esb /dev/watchdog+"},
		{"", map[string]string{"/dev/watchdog": "", first + "uevent": "MAJOR=250", "/sys/module/softdog/refcnt": "0"}, "/dev/watchdog+softdog"},
		{"", map[string]string{"/dev/watchdog": "", first + "nowayout": "1\n"}, "/dev/watchdog+!"},
		{"", map[string]string{"/dev/watchdog": "", first + "state": "active\n"}, "/dev/watchdog+!"},
	} {
		var got []string
		for _, w := range Candidates(t.Context(), machineWith(t, c.modules, c.files)) {
			got = append(got, fmt.Sprint(w.Device, "+", w.Module, strings.Repeat("!", min(len(w.Problem), 1))))
		}
		if got := strings.Join(got, " "); got != c.want {
			t.Errorf("modules %q and files %v: got %q, want %q", c.modules, c.files, got, c.want)
		}
	}
}

func TestProvide_LoadsTheModuleNowAndAtEachStart(t *testing.T) {
	root := machineWith(t, "softdog", nil)
	if device, err := Provide(t.Context(), root, "", "softdog"); device != Default || err != nil {
		t.Fatalf("Provide = %q, %v, want %s", device, err, Default)
	}
	if err := LoadModule(t.Context(), root); err != nil {
		t.Fatal(err)
	}
	if log, _ := os.ReadFile(root.Join("/modprobe.log")); string(log) != "softdog\nsoftdog\n" {
		t.Errorf("modprobe was called with %q, want softdog twice", log)
	}
}

func TestProvide_RefusesAnythingButAUsableWatchdog(t *testing.T) {
	root := machineWith(t, "dummy", map[string]string{"/dev/sda": "", "/dev/watchdog": "", "/sys/class/watchdog/watchdog0/nowayout": "1"})
	for _, c := range [][3]string{{"/dev/sda", "", "there is no watchdog"}, {"", "", "there is no watchdog"}, {"", "dummy", "is not a watchdog module"},
		{"", "softdog", "softdog not found"}, {Default, "", "nowayout"}} {
		if _, err := Provide(t.Context(), root, c[0], c[1]); err == nil || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("Provide(%q, %q) = %v, want %q", c[0], c[1], err, c[2])
		}
	}
}
