package device

import (
	"context"
	"strings"
	"testing"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/test/testutil/filetest"
)

// rootWithDisks returns a root directory with SBD disks that have slots for node1 and node2.
func rootWithDisks(t *testing.T, disks ...string) paths.Root {
	t.Helper()
	root := paths.Root(t.TempDir())
	for _, name := range disks {
		filetest.Write(t, root.Join(name), "", 0o600)
		v, err := volume.Open(root.Join(name))
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		limits := sbd.Timeouts{Watchdog: time.Second, Loop: time.Second, MsgWait: 2 * time.Second}
		if err := v.Create(sbd.NewHeader(v.SectorSize, limits, volume.NewUUID())); err != nil {
			t.Fatal(err)
		}
		for _, node := range []string{"node1", "node2"} {
			if _, err := v.Allocate(context.Background(), node, func(int) {}); err != nil {
				t.Fatal(err)
			}
		}
	}
	return root
}

// A host without installed fence agents can still fence through shared disks.
func TestBuiltinSBD_FencesWithDiskMajority(t *testing.T) {
	root := rootWithDisks(t, "/dev/a", "/dev/b", "/dev/c")
	r := New(root, nil)
	d := fence.Device{ID: "sbd", Agent: "fence_sbd", Params: map[string]string{"devices": "/dev/a,/dev/b,/dev/c"}}
	job := func(target, action string) fence.Reply {
		return r.Fence(context.Background(), Job{Job: fence.Job{Target: target, Action: action, Device: d, TimeoutMS: 10000, NeedsHostCheck: true}})
	}
	if err := r.Monitor(context.Background(), d, time.Minute, 0); err != nil {
		t.Error(err)
	}
	start := time.Now()
	if reply := job("node1", fence.Off); !reply.OK || time.Since(start) < 2*time.Second {
		t.Errorf("Fence(off) = %+v after %v, want success after msgwait", reply, time.Since(start))
	}
	if reply := job("node3", fence.Off); reply.OK || !reply.Unfit {
		t.Errorf("Fence() of a node without a slot = %+v, want an unknown target", reply)
	}
	// Fencing tolerates the loss of one of three disks, but not of two.
	filetest.Write(t, root.Join("/dev/b"), "", 0o600)
	if reply := job("node2", fence.Reboot); !reply.OK {
		t.Errorf("Fence() with two of three disks = %+v, want success", reply)
	}
	if err := r.Monitor(context.Background(), d, time.Minute, 0); err != nil {
		t.Errorf("Monitor() with two of three disks = %v, want success", err)
	}
	filetest.Write(t, root.Join("/dev/c"), "", 0o600)
	if reply := job("node2", fence.Reboot); reply.OK {
		t.Error("Fence() succeeded with only one of three disks")
	}
	if err := r.Monitor(context.Background(), d, time.Minute, 0); err == nil || !strings.Contains(err.Error(), "/dev/c: disk is too small") {
		t.Errorf("Monitor() with one of three disks = %v, want an error that names /dev/c", err)
	}
}

// A restarted node cannot clear the message on a disk that it has lost, so a message on one of three disks does not
// mean that the node is off.
func TestBuiltinSBD_StatusIgnoresMessageOnOneDisk(t *testing.T) {
	disks := []string{"/dev/a", "/dev/b", "/dev/c"}
	root := rootWithDisks(t, disks...)
	r := New(root, nil)
	d := fence.Device{ID: "sbd", Agent: "fence_sbd", Params: map[string]string{"devices": strings.Join(disks, ",")}}
	for n, want := range []int{exitOK, exitOff, exitOff} {
		v, err := volume.Open(root.Join(disks[n]))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := v.Post("node1", sbd.Mail{Message: sbd.Off}); err != nil {
			t.Fatal(err)
		}
		_ = v.Close()
		if res := r.runBuiltinSBD(context.Background(), d, fence.Status, "node1"); res.code != want {
			t.Errorf("status with the message on %d disks = %+v, want code %d", n+1, res, want)
		}
	}
}

// Without parameters, the device uses the disks of the node's own SBD configuration.
func TestBuiltinSBD_DefaultsToLocalDisks(t *testing.T) {
	root := rootWithDisks(t, "/dev/a")
	d := fence.Device{ID: "sbd", Agent: "fence_sbd"}
	if err := New(root, nil).Monitor(context.Background(), d, time.Minute, 0); err == nil || !strings.Contains(err.Error(), "no 'devices' parameter") {
		t.Errorf("Monitor() without disks = %v, want an error about missing devices", err)
	}
	filetest.Write(t, root.Join("/etc/default/sbd"), "SBD_DEVICE=/dev/a\n", 0o644)
	if err := New(root, nil).Monitor(context.Background(), d, time.Minute, 0); err != nil {
		t.Error(err)
	}
}
