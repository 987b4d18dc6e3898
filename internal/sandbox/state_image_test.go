package sandbox

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"gpcs/test/testutil/tier"
)

func upWithImages(t *testing.T, name string, nodes int) *Sandbox {
	t.Helper()
	tier.Full(t)
	needRoot(t)
	if err := CheckStateImages(); err != nil {
		t.Skip("NOT RUN: needs loop devices and mkfs.ext4: ", err)
	}
	o := options(name, nodes)
	o.StateDisk = 16 << 20
	s, err := Up(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := Down(o.Name); err != nil {
			t.Error(err)
		}
	})
	for _, node := range s.Nodes() {
		_, err := s.Kill(node)
		if err = errors.Join(err, s.UseStateImage(node), s.Boot(node)); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// checkGuard calls only the guard of the shutdown request, and never the request.
func checkGuard(t *testing.T, dir, image string, wantAccepted bool) {
	t.Helper()
	file, err := os.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	device, err := openLoopDevice(file, image)
	if err == nil {
		device.Close()
	}
	if (err == nil) != wantAccepted {
		t.Errorf("openLoopDevice(%s, %s) = %v, want accepted = %t", dir, image, err, wantAccepted)
	}
}

func TestOpenLoopDevice_RefusesOrdinaryDirectory(t *testing.T) {
	dir := t.TempDir()
	image := filepath.Join(dir, "image")
	checkGuard(t, dir, image, false)
	if err := os.WriteFile(image, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	checkGuard(t, dir, image, false)
}

func TestOpenLoopDevice_AcceptsOnlyOwnImage(t *testing.T) {
	s := upWithImages(t, "test-guard", 2)
	dir, image := s.StatePath("node1"), s.StateImagePath("node1")
	checkGuard(t, dir, image, true)
	checkGuard(t, s.StatePath("node2"), image, false)
	checkGuard(t, filepath.Dir(dir), image, false)
	checkGuard(t, filepath.Dir(image), image, false)
	if err := errors.Join(os.Rename(image, image+".old"), os.Symlink(image+".old", image)); err != nil {
		t.Fatal(err)
	}
	checkGuard(t, dir, image, false)
}

func TestStateImage_PowerLossDropsUnflushedWrites(t *testing.T) {
	s := upWithImages(t, "test-image", 1)
	upWithImages(t, "test-image-later", 1) // its hub has a copy of the mount
	for name, powerOff := range map[string]func() error{
		"kill": func() error { _, err := s.Kill("node1"); return err },
		"reset": func() error {
			leader, err := s.leader("node1")
			if err != nil {
				return err
			}
			return killAndWait(leader)
		},
	} {
		shell(t, s, "node1", "cd /var/lib/gpcs && echo "+name+" >a && sync a . && echo lost >>a && echo lost >b")
		if err := errors.Join(powerOff(), s.Boot("node1")); err != nil {
			t.Fatal(err)
		}
		if got := shell(t, s, "node1", "cat /var/lib/gpcs/*"); got != name {
			t.Errorf("files after a %s = %q, want only the flushed line", name, got)
		}
	}
}
