package volume

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/fence/sbd"
)

// Slot is an allocated slot with the content of its mailbox.
type Slot struct {
	N    int
	Node string
	sbd.Mail
}

// Host returns the local host name in lower case, which sbd uses as the sender of a message.
func Host() string {
	name, _ := os.Hostname() // on failure, messages have no sender
	return strings.ToLower(name)
}

// NewID returns a random UUID for a newly initialized disk.
func NewID() (id [16]byte) {
	_, _ = rand.Read(id[:]) // never fails
	id[6], id[8] = id[6]&0x0f|0x40, id[8]&0x3f|0x80
	return id
}

// Create initializes the disk with a header and empty slots, and destroys its previous content. The header is written
// last, so that a partly initialized disk is not valid. A disk that is too small or in use is left unchanged.
func (v *Volume) Create(h sbd.Header) error {
	if err := v.CheckUsable(); err != nil {
		return err
	}
	empty := make([]byte, v.Sector)
	for n := range int64(sbd.Sectors) {
		if err := v.Write(n, empty); err != nil {
			return err
		}
	}
	return v.Write(0, h.Sector())
}

// CheckUsable returns an error if the disk is in use or too small for all slots. A regular file always passes, because
// it grows as needed.
func (v *Volume) CheckUsable() error {
	if info, err := v.file.Stat(); err != nil || info.Mode().IsRegular() {
		return err
	}
	err := withTimeout(v.path, func() error { // O_EXCL fails if another user, such as a file system, has exclusive access
		exclusive, err := os.OpenFile(v.path, os.O_RDONLY|unix.O_EXCL, 0)
		if errors.Is(err, unix.EBUSY) {
			return errors.New("disk is in use: it is mounted or part of another volume")
		}
		return errors.Join(err, exclusive.Close())
	})
	if err != nil {
		return err
	}
	_, err = v.Read(sbd.Sectors - 1)
	if errors.Is(err, errTooSmall) {
		err = fmt.Errorf("%w, which needs %d KiB", err, (sbd.Sectors*v.Sector+1023)/1024)
	}
	return err
}

// Slots lists the slots in use.
func (v *Volume) Slots() ([]Slot, error) {
	h, err := v.Header()
	if err != nil {
		return nil, err
	}
	var list []Slot
	err = v.scan(h, func(n int, owner string, mailbox []byte) bool {
		if owner != "" {
			list = append(list, Slot{n, owner, sbd.ParseMail(mailbox)})
		}
		return true
	})
	return list, err
}

// scan invokes the callback for every slot until the callback returns false. It reads all slots with one request,
// because the disk may be slow.
func (v *Volume) scan(h sbd.Header, each func(n int, owner string, mailbox []byte) (more bool)) error {
	all, err := v.read(sbd.SlotSector(0), 2*h.Slots)
	if err != nil {
		return err
	}
	for n := range h.Slots {
		slot := all[2*n*v.Sector:]
		if !each(n, sbd.Owner(slot[:v.Sector]), slot[v.Sector:2*v.Sector]) {
			break
		}
	}
	return nil
}

// find returns the number of the node's slot and of the first free slot before it. Each is -1 if there is none.
func (v *Volume) find(h sbd.Header, node string) (own, free int, err error) {
	own, free = -1, -1
	err = v.scan(h, func(n int, owner string, _ []byte) bool {
		switch {
		case owner == "" && free < 0:
			free = n
		case owner != "" && sbd.Same(owner, node):
			own = n
		}
		return own < 0
	})
	return own, free, err
}

// Allocate returns the number of the node's slot. If the node has none, Allocate calls claim with the number of a free
// slot and takes that slot. After the allocate timeout, it checks that no other node has overwritten the slot, and
// otherwise tries again.
func (v *Volume) Allocate(ctx context.Context, node string, claim func(n int)) (int, error) {
	h, err := v.Header()
	if err != nil {
		return -1, err
	}
	for {
		own, free, err := v.find(h, node)
		switch {
		case err != nil || own >= 0:
			return own, err
		case free < 0:
			return -1, fmt.Errorf("all %d slots are taken, possibly by nodes that no longer exist. Stop all clusters that use the disk, "+
				"and initialize it again with 'pcs stonith sbd device setup'", h.Slots)
		}
		claim(free)
		if err := v.Write(sbd.SlotSector(free), sbd.SlotOf(node, v.Sector)); err != nil {
			return -1, err
		}
		if err := sleep(ctx, h.Allocate); err != nil {
			return -1, err
		}
	}
}

// ErrNoSlot is returned if a disk has no slot for a node.
var ErrNoSlot = errors.New("no slot")

// Post writes a message to a node's mailbox and reads it back to verify it.
func (v *Volume) Post(node string, m sbd.Mail) (sbd.Header, error) {
	h, err := v.Header()
	if err != nil {
		return h, err
	}
	n, _, err := v.find(h, node)
	if err == nil && n < 0 {
		err = fmt.Errorf("disk has %w for %s", ErrNoSlot, node)
	}
	if err != nil {
		return h, err
	}
	want := m.Sector(v.Sector)
	if err := v.Write(sbd.MailSector(n), want); err != nil {
		return h, err
	}
	if have, err := v.Read(sbd.MailSector(n)); err != nil || !bytes.Equal(have, want) {
		return h, errors.Join(errors.New("verification failed: could not read the message back from the disk"), err)
	}
	return h, nil
}

// Send writes a message for a node to all disks concurrently. It returns nil once the message has taken effect on
// enough of them, as defined by sbd.Delivered.
func Send(ctx context.Context, paths []string, node string, m sbd.Mail) error {
	results := make(chan error, len(paths))
	for _, path := range paths {
		go func() {
			if err := send(ctx, path, node, m); err != nil {
				results <- fmt.Errorf("%s: %w", path, err)
				return
			}
			results <- nil
		}()
	}
	var failed []error
	for done := 0; done+len(failed) < len(paths); {
		if err := <-results; err != nil {
			failed = append(failed, err)
		} else {
			done++
		}
		if sbd.Delivered(done, len(paths)) {
			return nil
		}
	}
	return errors.Join(failed...)
}

func send(ctx context.Context, path, node string, m sbd.Mail) error {
	v, err := Open(path)
	if err != nil {
		return err
	}
	defer v.Close()
	h, err := v.Post(node, m)
	switch {
	case err != nil || m.Message == sbd.Exit || m.Message == sbd.Clear:
		return err
	case m.Message == sbd.Test:
		return v.awaitRead(ctx, node, h.MsgWait)
	}
	if err := sleep(ctx, h.MsgWait); err != nil {
		return fmt.Errorf("message written, but the wait ended before the disk's msgwait-timeout of %v had passed: %w",
			h.MsgWait, err)
	}
	return nil
}

// awaitRead waits until the node has read a test message or the timeout expires. A timeout is not an error.
func (v *Volume) awaitRead(ctx context.Context, node string, timeout time.Duration) error {
	for deadline := time.Now().Add(timeout); ; {
		unread, err := v.Unread(node)
		if err != nil || !unread || time.Now().After(deadline) {
			return err
		}
		if err := sleep(ctx, timeout/50); err != nil {
			return err
		}
	}
}

// Unread reports whether the node's mailbox still holds a test message. A node that is polling its mailbox removes such
// messages.
func (v *Volume) Unread(node string) (bool, error) {
	slots, err := v.Slots()
	return slices.ContainsFunc(slots, func(s Slot) bool { return sbd.Same(s.Node, node) && s.Message == sbd.Test }), err
}

func sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
