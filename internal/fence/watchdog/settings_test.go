package watchdog

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"gpcs/internal/base/paths"
)

func TestLoad_ParsesSettings(t *testing.T) {
	plain := Settings{Device: Default, Timeout: DefaultTimeout, TimeoutAction: ResetAction{Flush: true}}
	for text, change := range map[string]func(*Settings){
		"SBD_DEVICE=\"/dev/a;/dev/b\"":  func(s *Settings) { s.Disks = []string{"/dev/a", "/dev/b"} },
		"SBD_OPTS=\"-n node1\"":         func(s *Settings) { s.Node = "node1" },
		"SBD_OPTS=\"-v -n node1 -s 0\"": func(s *Settings) { s.Node, s.Wait = "node1", new(time.Duration) },
		"SBD_OPTS=\"-d /dev/a -S 1\"":   func(s *Settings) { s.Disks, s.Clean = []string{"/dev/a"}, true },
		"SBD_DEVICE=\"/dev/a;/dev/a\"":  func(s *Settings) { s.Disks = []string{"/dev/a"} },
		"SBD_OPTS='-n node1 -D'":        func(s *Settings) { s.Node = "node1" },
		"SBD_WATCHDOG_TIMEOUT=7s":       func(s *Settings) { s.Timeout = 7 * time.Second },
		"SBD_DEVICE='/a,1; /b 2;'":      func(s *Settings) { s.Disks = []string{"/a,1", "/b 2"} },
		"SBD_DEVICE='/a, /b'":           func(s *Settings) { s.Disks = []string{"/a", "/b"} },
		"SBD_DELAY_START=2min":          func(s *Settings) { s.Delay = 2 * time.Minute },
		"SBD_DELAY_START=yes":           func(s *Settings) { s.DelayAuto = true },
		"SBD_DELAY_START=no":            func(*Settings) {},
		"SBD_DELAY_START=1":             func(s *Settings) { s.DelayAuto = true }, // sbd(8) treats 1 as yes
		"SBD_DELAY_START=45":            func(s *Settings) { s.Delay = 45 * time.Second },
		"SBD_TIMEOUT_ACTION=off":        func(s *Settings) { s.TimeoutAction.Off = true },
		"SBD_TIMEOUT_ACTION=noflush,crashdump": func(s *Settings) {
			s.TimeoutAction = ResetAction{Crashdump: true}
		},
	} {
		root := paths.Root(t.TempDir())
		if err := os.MkdirAll(filepath.Dir(File(root)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := Save(root, []byte(text+"\n")); err != nil {
			t.Fatal(err)
		}
		want := plain
		change(&want)
		got, err := Load(root)
		got.Ignored = nil // tested in package conf
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("Load() with %s = %+v, %v, want %+v", text, got, err, want)
		}
	}
}

func TestLoad_RejectsUnparsableSettings(t *testing.T) {
	for _, text := range []string{"SBD_OPTS='-n node1 -X'", "SBD_OPTS='-n node1 oops'", "SBD_OPTS='-X -n node1'", "SBD_WATCHDOG_TIMEOUT=500ms"} {
		root := paths.Root(t.TempDir())
		if err := Save(root, []byte(text+"\n")); err != nil {
			t.Fatal(err)
		}
		if got, err := Load(root); err == nil {
			t.Errorf("Load() with %s = %+v, want an error", text, got)
		}
	}
}

func TestUpdate_KeepsOtherLines(t *testing.T) {
	root := paths.Root(t.TempDir())
	write(t, File(root), "# comment\n SBD_WATCHDOG_TIMEOUT=5\nSBD_PACEMAKER=yes")
	if err := Update(root, map[string]string{"SBD_WATCHDOG_TIMEOUT": "9", "SBD_DELAY_START": "30"}); err != nil {
		t.Fatal(err)
	}
	const want = "# comment\nSBD_PACEMAKER=yes\nSBD_DELAY_START=30\nSBD_WATCHDOG_TIMEOUT=9\n"
	if got, err := os.ReadFile(File(root)); err != nil || string(got) != want {
		t.Errorf("file = %q, %v, want %q", got, err, want)
	}
}
