package volume

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/invariant"
	"gpcs/internal/fence/sbd"
)

// retryInterval is the time between attempts to use a disk that has failed.
const retryInterval = time.Second

// Observer receives the results of a Watcher's reads.
type Observer interface {
	// Accept returns an error if a disk with this header must not be used.
	Accept(sbd.Header) error
	// Started is called once, after any stale message from before the node started has been cleared from the mailbox.
	Started()
	// Read reports the message in the mailbox, or sbd.Clear if there is none. The first argument is the time of the
	// read: the watcher has seen every message written before then.
	Read(at time.Duration, m sbd.Mail)
	// Status reports why the disk cannot be used for fencing, or nil if it can.
	Status(error)
}

// FencedError reports a message that keeps a node with SBD_STARTMODE=clean from starting.
type FencedError struct {
	Path, Slot string
	sbd.Mail
}

func (e *FencedError) Error() string {
	return fmt.Sprintf("this node was fenced: its slot on disk %s has the message '%s' from %s, "+
		"and SBD_STARTMODE is clean. Check the node, run 'pcs stonith sbd device message %s %s clear', "+
		"and start the cluster on it",
		e.Path, e.Message, e.From, e.Path, e.Slot)
}

// Watcher polls a node's mailbox on one disk. A request to a hung disk keeps the process
// from exiting, so run each Watcher in a process of its own.
type Watcher struct {
	Path string
	// Node is the name of this node's slot. AltNode is an alternative name: if the disk already has a slot with that
	// name, that slot is used instead.
	Node, AltNode string
	// IsStarting is true while the mailbox may hold a message from before the node started. Such a message was meant
	// for an earlier run, and would reset the node again. The caller sets the field, and the Watcher clears it when it
	// has removed that message. From then on, the Watcher never removes a fence message.
	IsStarting bool
	// Clean makes the Watcher report a message that was written before the node started as a FencedError instead of
	// removing it.
	Clean bool
	// Now is the clock for Observer.Read.
	Now      func() time.Duration
	Observer Observer
}

// Run polls the mailbox until ctx ends. After an error, it opens the disk again and looks up the slot again.
func (w *Watcher) Run(ctx context.Context) {
	for {
		err := w.poll(ctx)
		if ctx.Err() != nil {
			return
		}
		w.Observer.Status(err)
		ctxtime.Sleep(ctx, retryInterval)
	}
}

// slot is a node's slot on an open disk. header and owner are copies of the header and name sectors, which must not
// change while the slot is in use.
type slot struct {
	*Volume
	n             int
	header, owner []byte
	pollInterval  time.Duration
	// writeError is the reason why this node cannot fence others through the disk, or nil. A read-only disk still
	// delivers messages to this node.
	writeError error
}

// clearMailbox removes the message from the slot's mailbox.
func (s slot) clearMailbox() error { return s.Write(sbd.MailSector(s.n), make([]byte, s.SectorSize)) }

// poll reads the mailbox repeatedly, and returns the first error.
func (w *Watcher) poll(ctx context.Context) error {
	v, err := Open(w.Path)
	if err != nil {
		return err
	}
	defer v.Close()
	s, err := w.findSlot(ctx, v)
	if err != nil {
		return err
	}
	if w.IsStarting {
		if err := w.removeOldMessage(s); err != nil {
			return err
		}
		w.IsStarting = false
		w.Observer.Started()
	}
	for {
		began := time.Now()
		if err := w.readMailbox(s); err != nil {
			return err
		}
		w.Observer.Status(s.writeError)
		// A read counts from its start, so the next one must not wait after a slow read or a pause.
		if !ctxtime.Sleep(ctx, s.pollInterval-time.Since(began)) {
			return ctx.Err()
		}
	}
}

// findSlot checks the header, and finds or allocates the node's slot.
func (w *Watcher) findSlot(ctx context.Context, v *Volume) (slot, error) {
	header, err := v.Read(headerSector)
	if err != nil {
		return slot{}, err
	}
	h, timeouts, err := w.acceptHeader(header)
	if err != nil {
		return slot{}, &HeaderError{err}
	}
	name, err := w.slotName(v, h)
	if err != nil {
		return slot{}, err
	}
	n, err := v.Allocate(ctx, name, func(int) {})
	if err != nil {
		return slot{}, err
	}
	owner, err := v.Read(sbd.SlotSector(n))
	if err != nil {
		return slot{}, err
	}
	s := slot{Volume: v, n: n, header: header, owner: owner, pollInterval: timeouts.PollInterval()}
	s.writeError = v.Write(sbd.SlotSector(n), owner) // changes nothing, but shows whether the disk is writable
	return s, nil
}

// acceptHeader parses a header sector, and returns the timeouts that the node uses for it. It returns an error if those
// are unsafe, or if the Observer rejects the header.
func (w *Watcher) acceptHeader(sector []byte) (sbd.Header, sbd.Timeouts, error) {
	h, err := sbd.ParseHeader(sector)
	if err != nil {
		return h, sbd.Timeouts{}, err
	}
	timeouts, err := h.Effective()
	if err != nil {
		return h, timeouts, err
	}
	return h, timeouts, w.Observer.Accept(h)
}

// HeaderError reports a disk that has to be initialized again.
type HeaderError struct{ error }

func (e *HeaderError) Unwrap() error { return e.error }

// slotName returns the name of the node's slot. A failed read is not treated as a missing slot, because a node that
// allocated a second slot would miss the messages in the first.
func (w *Watcher) slotName(v *Volume, h sbd.Header) (string, error) {
	if w.AltNode == "" {
		return w.Node, nil
	}
	own, _, err := v.find(h, w.AltNode)
	if err != nil {
		return "", err
	}
	if own >= 0 {
		return w.AltNode, nil
	}
	return w.Node, nil
}

// removeOldMessage removes a message from before the node started. With Clean, it removes only exit, and returns a
// FencedError for any other message.
func (w *Watcher) removeOldMessage(s slot) error {
	b, err := s.Read(sbd.MailSector(s.n))
	if err != nil {
		return err
	}
	switch m := sbd.ParseMail(b); {
	case m.Message == sbd.Clear:
		return nil
	case w.Clean && m.Message != sbd.Exit:
		return &FencedError{Path: w.Path, Slot: sbd.Owner(s.owner), Mail: m}
	}
	return s.clearMailbox()
}

// readMailbox passes the message to the observer, and removes a message that has no effect.
func (w *Watcher) readMailbox(s slot) error {
	// An old message would reset a healthy node. A refusal stops no feeding, because this disk has not been read yet.
	if !invariant.Check(!w.IsStarting, "a mailbox is read only after its old message was removed") {
		return errInvariant
	}
	header, err := s.Read(headerSector)
	if err != nil {
		return err
	}
	// Read the clock first. A slow read can miss a message that is written while it is in progress.
	at := w.Now()
	sectors, err := s.read(sbd.SlotSector(s.n), 2)
	if err != nil {
		return err
	}
	owner, mailbox := sectors[:s.SectorSize], sectors[s.SectorSize:]
	// After either change, peers may write to another mailbox or wait for a shorter time, so the read must not count.
	if !bytes.Equal(header, s.header) || !bytes.Equal(owner, s.owner) {
		return errors.New("the disk was reinitialized, or the node's slot was removed")
	}
	m := sbd.ParseMail(mailbox)
	w.Observer.Read(at, m)
	switch {
	case m.Message == sbd.Clear:
		return nil
	case m.Message == sbd.Exit, m.Message.Fatal(): // the next start removes it
		return nil
	}
	return s.clearMailbox() // tells the sender of a test message that it was read
}
