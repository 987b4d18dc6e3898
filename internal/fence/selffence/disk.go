package selffence

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/sbd/volume"
)

// runDisk is the main function of the process that watches disk n. It returns when the session has ended.
func runDisk(root paths.Root, s *state, n int) {
	disk := &s.disks[n]
	w := &volume.Watcher{
		Path:       root.Join(s.Disks[n]),
		Node:       s.Node,
		AltNode:    s.AltNode,
		IsStarting: !disk.started.Load(),
		Clean:      s.Clean,
		Now:        machine.Local.SinceBoot,
		Observer:   &diskObserver{state: s, disk: disk, path: s.Disks[n]},
	}
	go w.Run(context.Background()) // may hang in the kernel
	for !s.ended.Load() {
		time.Sleep(pollInterval)
	}
}

// diskObserver is a volume.Observer that writes the results to the state file.
type diskObserver struct {
	state *state
	disk  *diskRecord
	path  string
}

// Accept rejects a disk whose timeouts differ from those of the first disk. A peer waits for the msgwait timeout in the
// header of each disk, whereas the watchdog process uses one set of timeouts for the whole session.
func (o *diskObserver) Accept(h sbd.Header) error {
	o.state.publishTimeouts(h.Timeouts)
	inUse, ok := o.state.headerTimeouts()
	if !ok { // another disk process is still storing the timeouts
		time.Sleep(pollInterval)
		inUse, _ = o.state.headerTimeouts()
	}
	if inUse != h.Timeouts {
		return errors.New("its timeouts differ from the SBD timeouts that this node is using")
	}
	o.disk.id.Store(binary.BigEndian.Uint64(h.UUID[:8]) ^ binary.BigEndian.Uint64(h.UUID[8:]))
	return nil
}

func (o *diskObserver) Started() { o.disk.started.Store(true) }

// Read stores the message before the time of the read. The time permits feeding, so the watchdog process must not see
// it without the message; see state.evidence.
func (o *diskObserver) Read(at time.Duration, m sbd.Mail) {
	if isNewMessage(m.Message, sbd.Message(o.disk.message.Load())) {
		o.disk.sender.store(m.From)
		o.disk.message.Store(uint32(m.Message))
		o.disk.messageCount.Add(1)
	}
	o.disk.lastRead.store(at)
}

// isNewMessage reports whether a message that was read from the mailbox replaces the recorded one.
func isNewMessage(read, recorded sbd.Message) bool {
	switch {
	case read == sbd.Clear:
		return false
	case recorded.Fatal(): // nothing revokes a fence message, because its sender will count the node as reset
		return false
	case read == sbd.Exit: // it stays in the mailbox, so each read finds it again
		return recorded != sbd.Exit
	}
	return true
}

// Status records why the disk cannot be used. It stores the reason before startRefused, because Start returns that
// reason as soon as it sees the flag.
func (o *diskObserver) Status(err error) {
	_, needsSetup := errors.AsType[*volume.HeaderError](err)
	_, wasFenced := errors.AsType[*volume.FencedError](err)
	switch {
	case err == nil:
		o.disk.failure.store("")
	case needsSetup:
		o.disk.failure.store(fmt.Sprintf("%v; initialize it with '%s'", err, o.setupCommand()))
	default:
		o.disk.failure.store(err.Error())
	}
	o.disk.startRefused.Store(wasFenced)
}

// setupCommand returns the command that initializes the disk with the timeouts in use.
func (o *diskObserver) setupCommand() string {
	command := "pcs stonith sbd device setup device=" + o.path
	if t, ok := o.state.headerTimeouts(); ok {
		command += fmt.Sprintf(" watchdog-timeout=%d allocate-timeout=%d loop-timeout=%d msgwait-timeout=%d",
			t.Watchdog/time.Second, t.Allocate/time.Second, t.Loop/time.Second, t.MsgWait/time.Second)
		if t.Validate() != nil { // the other disks were initialized with unsafe timeouts, and this one must match them
			command += " --force"
		}
	}
	return command
}
