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
	w := &volume.Watcher{Path: root.Join(s.Disks[n]), Node: s.Node, Older: s.Older, First: !s.disks[n].started.Load(),
		Clean: s.Clean, Now: machine.Local.SinceBoot, Observer: &diskObserver{state: s, disk: &s.disks[n], path: s.Disks[n]}}
	go w.Run(context.Background()) // may hang in the kernel
	for !s.ended.Load() {
		time.Sleep(pollInterval)
	}
}

// diskObserver writes the results of a volume.Watcher to the state file.
type diskObserver struct {
	state *state
	disk  *diskRecord
	path  string
}

func (o *diskObserver) Accept(h sbd.Header) error {
	o.state.publishTimeouts(h.Timeouts)
	t, ok := o.state.headerTimeouts()
	if !ok { // another disk process is still storing the timeouts
		time.Sleep(pollInterval)
		t, _ = o.state.headerTimeouts()
	}
	if t != h.Timeouts {
		return errors.New("its timeouts differ from the SBD timeouts that this node is using")
	}
	o.disk.id.Store(binary.BigEndian.Uint64(h.UUID[:8]) ^ binary.BigEndian.Uint64(h.UUID[8:]))
	return nil
}

func (o *diskObserver) Started() { o.disk.started.Store(true) }

func (o *diskObserver) Read(at time.Duration, m sbd.Mail) {
	previous := sbd.Message(o.disk.message.Load())
	repeated := m.Message == sbd.Exit && previous == sbd.Exit
	if m.Message != sbd.Clear && !previous.Fatal() && !repeated {
		o.disk.sender.store(m.From)
		o.disk.message.Store(uint32(m.Message))
		o.disk.messages.Add(1)
	}
	o.disk.read.store(at)
}

func (o *diskObserver) Status(err error) {
	var header *volume.HeaderError
	var fenced *volume.FencedError
	switch {
	case err == nil:
		o.disk.failure.store("")
	case errors.As(err, &header):
		o.disk.failure.store(fmt.Sprintf("%v; initialize it with '%s'", err, o.setupCommand()))
	default:
		o.disk.failure.store(err.Error())
	}
	o.disk.refused.Store(errors.As(err, &fenced))
}

// setupCommand returns the command that initializes the disk with the timeouts in use.
func (o *diskObserver) setupCommand() string {
	command := "pcs stonith sbd device setup device=" + o.path
	if t, ok := o.state.headerTimeouts(); ok {
		command += fmt.Sprintf(" watchdog-timeout=%d allocate-timeout=%d loop-timeout=%d msgwait-timeout=%d",
			t.Watchdog/time.Second, t.Allocate/time.Second, t.Loop/time.Second, t.MsgWait/time.Second)
		if t.Validate() != nil {
			command += " --force"
		}
	}
	return command
}
