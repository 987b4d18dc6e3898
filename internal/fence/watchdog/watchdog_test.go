package watchdog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestLoad_AfterSaveAndEnable(t *testing.T) {
	root := paths.Root(t.TempDir())
	if s, err := Load(root); err != nil || s.Enabled || s.Device != Default || s.Timeout != DefaultTimeout {
		t.Errorf("Load() without a file = %+v, %v, want the defaults", s, err)
	}
	if err := os.MkdirAll(root.Join("/etc/sysconfig"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := Save(root, []byte("SBD_WATCHDOG_DEV=/dev/watchdog1\nSBD_WATCHDOG_TIMEOUT=7\n")); err != nil {
		t.Fatal(err)
	}
	if err := Enable(root, true); err != nil {
		t.Fatal(err)
	}
	if s, err := Load(root); err != nil || !s.Enabled || s.Device != "/dev/watchdog1" || s.Timeout != 7*time.Second {
		t.Errorf("Load() = %+v, %v, want /dev/watchdog1 enabled with a timeout of 7s", s, err)
	}
	for range 2 { // disabling is idempotent
		if err := Enable(root, false); err != nil {
			t.Fatal(err)
		}
	}
	if s, _ := Load(root); s.Enabled {
		t.Error("SBD is still enabled after Enable(false)")
	}
	if err := Save(root, []byte("SBD_WATCHDOG_TIMEOUT=soon\n")); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(root); err == nil {
		t.Error("Load accepted a timeout that is not a number")
	}
}

func TestFile_DependsOnDistribution(t *testing.T) {
	for _, c := range []struct{ there, want string }{
		{"", "/etc/default/sbd"}, {"/etc/sysconfig/x", "/etc/sysconfig/sbd"}, {"/etc/sysconfig/x /etc/debian_version", "/etc/default/sbd"},
		{"/etc/sysconfig/sbd /etc/debian_version", "/etc/sysconfig/sbd"}, // the location that an earlier release used
	} {
		root := paths.Root(t.TempDir())
		for _, name := range strings.Fields(c.there) {
			write(t, root.Join(name), "")
		}
		if got := File(root); got != root.Join(c.want) {
			t.Errorf("File() with %q = %s, want %s", c.there, got, c.want)
		}
	}
}

func TestDescribe(t *testing.T) {
	root := paths.Root(t.TempDir())
	if i := Describe(root, "/dev/watchdog"); i.Identity != nil || i.Driver != nil {
		t.Errorf("Describe() without sysfs entries = %+v, want nil fields", i)
	}
	dir := root.Join("/sys/class/watchdog/watchdog0")
	write(t, filepath.Join(dir, "identity"), "Software Watchdog\n")
	write(t, filepath.Join(dir, "device", "x"), "")
	if err := os.Symlink("../../../bus/drivers/softdog", filepath.Join(dir, "device", "driver")); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"/dev/watchdog", "/dev/watchdog0"} {
		if i := Describe(root, name); *i.Identity != "Software Watchdog" || *i.Driver != "softdog" {
			t.Errorf("Describe(%s) = %s, %s, want Software Watchdog, softdog", name, *i.Identity, *i.Driver)
		}
	}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	filetest.Write(t, name, text, 0o644)
}

// A sandbox's watchdog is not a device. It receives its timeout as text, followed by the feeds.
func TestTimer_WritesToSandboxWatchdog(t *testing.T) {
	root := paths.Root(t.TempDir())
	file := root.Join("/dev/watchdog")
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if len(List(root)) != 0 {
		t.Error("List() found a watchdog in an empty root")
	}
	if _, err := Open(machine.Local, root, Settings{Device: Default}); err == nil {
		t.Error("Open() of a missing watchdog succeeded")
	}
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if got := List(root); len(got) != 1 || got[0] != Default {
		t.Errorf("List() = %v, want only %s", got, Default)
	}
	dog, err := Open(machine.Local, root, Settings{Device: Default, Timeout: 3 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	if err := dog.Feed(); err != nil {
		t.Error(err)
	}
	if err := dog.Disarm(); err != nil {
		t.Error(err)
	}
	if text, _ := os.ReadFile(file); string(text) != "timeout=3\n\nV" {
		t.Errorf("the watchdog received %q, want the timeout, one feed and the magic close", text)
	}
}

// A pseudo-terminal stands in for a watchdog whose timeout can be neither set nor read: it is a character device that
// rejects the watchdog ioctls.
func TestOpen_UnusableTimeout(t *testing.T) {
	for _, c := range []struct {
		name string
		open func(machine.Hardware, paths.Root, Settings) (*Timer, error)
		want string
	}{{"Open", Open, "V"}, {"Reopen", Reopen, ""}} {
		master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
		if err != nil {
			t.Skipf("NOT RUN: no pseudo-terminal: %v", err)
		}
		defer master.Close()
		number, err := unix.IoctlGetInt(int(master.Fd()), unix.TIOCGPTN)
		if err = errors.Join(err, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0)); err != nil {
			t.Fatal(err)
		}
		if _, err := c.open(machine.Local, "/", Settings{Device: fmt.Sprintf("/dev/pts/%d", number), Timeout: DefaultTimeout}); !errors.Is(err, unix.ENOTTY) {
			t.Fatalf("%s() = %v, want ENOTTY", c.name, err)
		}
		if got, _ := io.ReadAll(master); string(got) != c.want { // ends with EIO, because the other side is closed
			t.Errorf("%s() wrote %q before it closed the device, want %q", c.name, got, c.want)
		}
	}
}

// systemctl and gpcs agree on whether sbd.service is enabled, whichever of them enabled it.
func TestEnable_AgreesWithSystemd(t *testing.T) {
	root := paths.Root(t.TempDir())
	uses := func(want bool, when string) {
		t.Helper()
		if s, err := Load(root); err != nil || s.Enabled != want {
			t.Errorf("%s: Load() = %+v, %v, want Enabled = %t", when, s, err, want)
		}
	}
	enable := func(on bool) {
		t.Helper()
		if err := Enable(root, on); err != nil {
			t.Fatal(err)
		}
	}
	enable(true)
	uses(true, "without a unit")
	units := root.Join("/etc/systemd/system")
	if err := os.MkdirAll(filepath.Join(units, "corosync.service.requires"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(units, "sbd.service"), []byte("[Install]\nRequiredBy=corosync.service pacemaker.service\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	uses(true, "unit installed later")
	if err := MigrateMarker(root); err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(units, "corosync.service.requires/sbd.service")
	if target, err := os.Readlink(link); err != nil || target != "/etc/systemd/system/sbd.service" {
		t.Errorf("link target = %q, %v, want /etc/systemd/system/sbd.service", target, err)
	}
	uses(true, "after MigrateMarker")
	enable(false)
	uses(false, "disabled")
	if _, err := os.Lstat(link); err == nil {
		t.Error("the unit's symlink still exists after Enable(false)")
	}
	if err := os.Symlink("/etc/systemd/system/sbd.service", link); err != nil { // as systemctl does
		t.Fatal(err)
	}
	uses(true, "enabled by systemctl")
	if err := os.Remove(link); err != nil {
		t.Fatal(err)
	}
	uses(false, "disabled by systemctl")
}
