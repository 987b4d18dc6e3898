package fencing

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
	"gpcs/internal/fence/watchdog"
)

// forEachDisk calls fn for every disk, even after a failure, and reports whether all calls succeeded. It prints
// startFormat before each disk and failureFormat for each disk that fails; both take the path. fence_sbd detects
// failures by the latter message.
func (s *sbdCall) forEachDisk(fn func(path string, v *volume.Volume) error, startFormat, failureFormat string) bool {
	if len(s.disks) == 0 {
		fmt.Fprintln(s.Stderr, "No device specified. Use -d, or set SBD_DEVICE in the environment")
	}
	good := true
	for _, path := range s.disks {
		if startFormat != "" {
			fmt.Fprintf(s.Stdout, startFormat+"\n", path)
		}
		v, err := volume.Open(s.Root.Join(path))
		if err != nil {
			fmt.Fprintf(s.Stderr, "== disk %s unreadable!\n", path)
		} else {
			err = errors.Join(fn(path, v), v.Close())
		}
		if err != nil {
			good = false
			fmt.Fprintf(s.Stderr, failureFormat+"\n%v\n", path, err)
		}
	}
	return good
}

func (s *sbdCall) create(context.Context) bool {
	return s.forEachDisk(func(path string, v *volume.Volume) error {
		h := sbd.NewHeader(v.SectorSize, s.timeouts, volume.NewUUID())
		fmt.Fprintf(s.Stdout, "Creating version %s header on device %s (uuid: %s)\nInitializing %d slots on device %s\n", h.Version(), path, h.ID(), h.Slots, path)
		if err := v.Create(h); err != nil {
			return err
		}
		fmt.Fprintf(s.Stdout, "Device %s is initialized.\n"+
			"Did you check sbd service down on all nodes before? If not do so now and restart afterwards.\n", path)
		return nil
	}, "Initializing device %s", "Device %s is NOT initialized.") && len(s.disks) > 0
}

func (s *sbdCall) list(context.Context) bool {
	return s.forEachDisk(func(_ string, v *volume.Volume) error {
		slots, err := v.Slots()
		for _, slot := range slots {
			fmt.Fprintf(s.Stdout, "%d\t%s\t%s\t%s\n", slot.N, slot.Node, slot.Message, slot.From)
		}
		return err
	}, "", "== Slots on disk %s NOT dumped")
}

func (s *sbdCall) dump(context.Context) bool {
	return s.forEachDisk(func(path string, v *volume.Volume) error {
		h, err := v.Header()
		if err != nil {
			return err
		}
		fmt.Fprintf(s.Stdout, "Header version     : %s\n", h.Version())
		if h.Minor > 0 {
			fmt.Fprintf(s.Stdout, "UUID               : %s\n", h.ID())
		}
		fmt.Fprintf(s.Stdout, "Number of slots    : %d\nSector size        : %d\n", h.Slots, h.SectorSize)
		for _, t := range []struct {
			name string
			time.Duration
		}{{"watchdog", h.Watchdog}, {"allocate", h.Allocate}, {"loop", h.Loop}, {"msgwait", h.MsgWait}} {
			fmt.Fprintf(s.Stdout, "%-19s: %d\n", "Timeout ("+t.name+")", t.Duration/time.Second)
		}
		fmt.Fprintf(s.Stdout, "==Header on disk %s is dumped\n", path)
		return nil
	}, "==Dumping header on disk %s", "==Header on disk %s NOT dumped")
}

// nodeArg returns the node argument of a command, with LOCAL replaced by this node's name. If there are fewer than
// minArgs arguments, it prints the usage and returns false.
func (s *sbdCall) nodeArg(minArgs int, usage string) (string, bool) {
	if len(s.args) < minArgs {
		fmt.Fprintf(s.Stderr, "Usage: sbd -d DEVICE %s\n", usage)
		return "", false
	}
	if s.args[0] == "LOCAL" {
		return s.node, true
	}
	return s.args[0], true
}

func (s *sbdCall) allocate(ctx context.Context) bool {
	node, ok := s.nodeArg(1, "allocate NODE")
	return ok && s.forEachDisk(func(path string, v *volume.Volume) error {
		fmt.Fprintf(s.Stdout, "Trying to allocate slot for %s on device %s.\n", node, path)
		_, err := v.Allocate(ctx, node, func(n int) { fmt.Fprintf(s.Stdout, "slot %d is unused - trying to own\n", n) })
		if err == nil {
			fmt.Fprintf(s.Stdout, "Slot for %s has been allocated on %s.\n", node, path)
		}
		return err
	}, "", "No slot on disk %s") && len(s.disks) > 0
}

func (s *sbdCall) message(ctx context.Context) bool {
	node, ok := s.nodeArg(2, "message NODE test|reset|off|crashdump|exit|clear")
	if !ok {
		return false
	}
	m, ok := sbd.ParseMessage(s.args[1])
	if !ok {
		fmt.Fprintf(s.Stderr, "'%s' is not a valid message. Use test, reset, off, crashdump, exit or clear\n", s.args[1])
		return false
	}
	return s.send(ctx, node, m)
}

func (s *sbdCall) send(ctx context.Context, node string, m sbd.Message) bool {
	if len(s.disks) == 0 {
		fmt.Fprintln(s.Stderr, "No device specified, so nothing was written. Use -d, or set SBD_DEVICE in the environment")
		return false
	}
	var paths []string
	for _, d := range s.disks {
		paths = append(paths, s.Root.Join(d))
	}
	if err := volume.Send(ctx, paths, node, sbd.Mail{Message: m, From: s.node}); err != nil {
		fmt.Fprintf(s.Stderr, "The message '%s' for %s was not written to enough disks, so the node may not have read it: %v\n", m, node, err)
		return false
	}
	return true
}

// ping writes a test message to a node's slot and waits until the node has cleared it.
func (s *sbdCall) ping(ctx context.Context) bool {
	node, ok := s.nodeArg(1, "ping NODE")
	if !ok || !s.send(ctx, node, sbd.Test) {
		return false
	}
	return s.forEachDisk(func(_ string, v *volume.Volume) error {
		unread, err := v.HasUnreadTest(node)
		if unread {
			err = fmt.Errorf("%s has not read its message: SBD is not running on the node, or the node cannot read the disk", node)
		}
		return err
	}, "", "No response on disk %s")
}

// queryWatchdog lists the watchdog devices. It does not open them, because that would arm them.
func (s *sbdCall) queryWatchdog(context.Context) bool {
	found := watchdog.List(s.Root)
	fmt.Fprintf(s.Stdout, "\nDiscovered %d watchdog devices:\n", len(found))
	for i, name := range found {
		info := watchdog.Describe(s.Root, name)
		fmt.Fprintf(s.Stdout, "\n[%d] %s\nIdentity: %s\nDriver: %s\n", i+1, name, orUnknown(info.Identity), orUnknown(info.Driver))
		if info.Driver != nil && *info.Driver == "softdog" {
			fmt.Fprintln(s.Stdout, "CAUTION: Not recommended for use with sbd.")
		}
	}
	return true
}

func orUnknown(text *string) string {
	if text == nil {
		return "<unknown>"
	}
	return *text
}

// testWatchdog runs "pcs stonith sbd watchdog test", which prompts for confirmation only at a terminal.
func (s *sbdCall) testWatchdog(ctx context.Context) bool {
	args := []string{"stonith", "sbd", "watchdog", "test"}
	if s.watchdogDevice != "" {
		args = append(args, s.watchdogDevice)
	}
	if !s.Interactive() {
		args = append(args, "--yes")
	}
	return s.Pcs(ctx, s.Env, args) == tool.ExitOK
}

func (s *sbdCall) watch(context.Context) bool {
	fmt.Fprintln(s.Stderr, "Nothing was started, because gpcsd watches the disks and feeds the watchdog while the "+
		"cluster runs. To enable this, run 'pcs stonith sbd enable'")
	return false
}
