package systemd

import (
	"os"
	"testing"

	"gpcs/internal/base/paths"
	"gpcs/test/testutil/filetest"
)

func TestAPIStarted(t *testing.T) {
	unit, err := os.ReadFile("../../../packaging/systemd/pcsd.service")
	if err != nil {
		t.Fatal(err)
	}
	const enabled, masked = "/etc/systemd/system/multi-user.target.wants/pcsd.service", "/etc/systemd/system/pcsd.service"
	for _, c := range []struct {
		name, unit, state          string
		noCluster, enabled, masked bool
		want                       bool
	}{
		{name: "no unit", want: true},
		{name: "unit that runs the daemon", unit: "ExecStart=/usr/sbin/gpcsd\n", want: true},
		{name: "enabled", unit: string(unit), enabled: true, want: true},
		{name: "disabled", unit: string(unit)},
		{name: "masked", unit: string(unit), enabled: true, masked: true},
		{name: "disabled outside a cluster", unit: string(unit), noCluster: true, want: true},
		{name: "disabled and started", unit: string(unit), state: apiStarted, want: true},
		{name: "enabled and stopped", unit: string(unit), enabled: true, state: apiStopped},
		{name: "stopped outside a cluster", unit: string(unit), noCluster: true, state: apiStopped},
	} {
		root := paths.Root(t.TempDir())
		writeIf := func(wanted bool, name, text string) {
			if wanted {
				filetest.Write(t, name, text, 0o644)
			}
		}
		writeIf(true, root.Join("/run/systemd/system/other.service"), "")
		writeIf(c.unit != "", root.Join("/lib/systemd/system/pcsd.service"), c.unit)
		writeIf(c.state != "", apiStateFile(root), c.state)
		writeIf(!c.noCluster, root.CorosyncConf(), "")
		writeIf(c.enabled, root.Join(enabled), "")
		if c.masked {
			if err := os.Symlink(os.DevNull, root.Join(masked)); err != nil {
				t.Fatal(err)
			}
		}
		if got := APIStarted(root); got != c.want {
			t.Errorf("%s: APIStarted() = %v, want %v", c.name, got, c.want)
		}
	}
}

func TestStopAPI_SucceedsWithoutDaemon(t *testing.T) {
	root := paths.Root(t.TempDir())
	if err := StopAPI(t.Context(), root); err != nil || APIStarted(root) {
		t.Errorf("StopAPI() = %v and then APIStarted() = %v, want nil and false", err, APIStarted(root))
	}
}
