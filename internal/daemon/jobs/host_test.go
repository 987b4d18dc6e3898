package jobs

import (
	"errors"
	"os"
	"strings"
	"testing"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

func TestHost_PermitIsUsedOnce(t *testing.T) {
	root := paths.Root(t.TempDir())
	if err := os.MkdirAll(root.RunDir(), 0o755); err != nil {
		t.Fatal(err)
	}
	host := NewHost(machine.Local, root, nil)
	expect := func(h *Host, job string, wantBegin, wantErr bool) {
		t.Helper()
		if begin, err := h.usePermit(job); begin != wantBegin || (err != nil) != wantErr {
			t.Errorf("usePermit(%q) = %t, %v, want %t and an error: %t", job, begin, err, wantBegin, wantErr)
		}
	}
	expect(host, "", false, true)
	expect(host, "job", false, true)
	if err := errors.Join(host.rebootPermits.add("job"), host.rebootPermits.add("concurrent")); err != nil {
		t.Fatal(err)
	}
	expect(host, "forged", false, true)
	expect(host, "job", true, false)
	expect(host, "job", false, false)
	expect(host, "concurrent", false, true)
	expect(NewHost(machine.Local, root, nil), "job", false, true) // gpcsd has restarted
	host.Failed("job", errors.New("no reboot"))
	expect(host, "job", false, true)
}

// A daemon under an alternate root directory shares the real machine's systemd, and must not reboot it.
func TestHost_RefusesAlternateRoot(t *testing.T) {
	root := paths.Root(t.TempDir())
	if err := os.MkdirAll(root.Join("/run/systemd/system"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := NewHost(machine.Local, root, func() bool { return true }).check(); err == nil || !strings.Contains(err.Error(), "does not run systemd") {
		t.Errorf("check = %v, want a refusal", err)
	}
}

// A DC of release 0.5 drops the update from the record, and goes straight to the reboot.
func TestHost_DoesNotRebootWithoutItsUpdate(t *testing.T) {
	root := paths.Root(t.TempDir())
	host := NewHost(machine.Local, root, nil)
	err := errors.Join(os.MkdirAll(root.RunDir(), 0o755), host.rebootPermits.add("job"),
		host.updates.Permit("job", "", "true"))
	if err != nil {
		t.Fatal(err)
	}
	begin, err := host.usePermit("job")
	if begin || err == nil || !strings.Contains(err.Error(), "has not run the update") {
		t.Errorf("usePermit = %t, %v, want a refusal", begin, err)
	}
}
