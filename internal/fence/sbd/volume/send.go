package volume

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/base/invariant"
	"gpcs/internal/fence/sbd"
)

// ErrNoSlot is returned if a disk has no slot for a node.
var ErrNoSlot = errors.New("no slot")

// Post writes a message to a node's mailbox and reads it back to verify it. It returns the disk's header. It does not
// allocate a missing slot, because the node would not be reading that slot.
func (v *Volume) Post(node string, m sbd.Mail) (sbd.Header, error) {
	h, err := v.Header()
	if err != nil {
		return h, err
	}
	n, _, err := v.find(h, node)
	if err != nil {
		return h, err
	}
	if n < 0 {
		return h, fmt.Errorf("disk has %w for %s", ErrNoSlot, node)
	}
	written := m.Sector(v.SectorSize)
	if err := v.Write(sbd.MailSector(n), written); err != nil {
		return h, err
	}
	if stored, err := v.Read(sbd.MailSector(n)); err != nil || !bytes.Equal(stored, written) {
		return h, errors.Join(errors.New("verification failed: could not read the message back from the disk"), err)
	}
	return h, nil
}

// Send writes a message for a node to all disks concurrently. It returns nil once the message has taken effect on
// enough of them, as defined by sbd.HasWriteQuorum. It does not wait for the others, so a hung disk delays no fencing.
// paths must not be empty.
func Send(ctx context.Context, paths []string, node string, m sbd.Mail) error {
	results := make(chan error, len(paths)) // buffered for the results that arrive after Send has returned
	for _, path := range paths {
		go func() {
			if err := sendToDisk(ctx, path, node, m); err != nil {
				results <- fmt.Errorf("%s: %w", path, err)
				return
			}
			results <- nil
		}()
	}
	var failures []error
	delivered := 0
	for range paths {
		if err := <-results; err != nil {
			failures = append(failures, err)
			continue
		}
		delivered++
		if sbd.HasWriteQuorum(delivered, len(paths)) {
			return nil
		}
	}
	if !invariant.Check(len(failures) > 0, "a message without a write quorum has failed on a disk") {
		return errInvariant // an empty list would count as a success
	}
	return errors.Join(failures...)
}

// sendToDisk writes a message to one disk, and waits until it has taken effect.
func sendToDisk(ctx context.Context, path, node string, m sbd.Mail) error {
	v, err := Open(path)
	if err != nil {
		return err
	}
	defer v.Close()
	h, err := v.Post(node, m)
	if err != nil {
		return err
	}
	switch m.Message {
	case sbd.Exit, sbd.Clear:
		return nil
	case sbd.Test:
		return v.awaitTestRead(ctx, node, h.MsgWait)
	}
	// The target does not acknowledge a fence message. After msgwait, it has either read the message, or its watchdog
	// has reset it because it could not read its disks.
	written := time.Now()
	if !ctxtime.Sleep(ctx, h.MsgWait) {
		return fmt.Errorf("message written, but the wait ended before the disk's msgwait-timeout of %v had passed: %w",
			h.MsgWait, ctx.Err())
	}
	if !invariant.Check(time.Since(written) >= h.MsgWait, "a fence message takes effect only after msgwait") {
		return errInvariant
	}
	return nil
}

// awaitTestRead waits until the node has read a test message or the timeout expires. A timeout is not an error.
func (v *Volume) awaitTestRead(ctx context.Context, node string, timeout time.Duration) error {
	deadline := time.Now().Add(timeout)
	for {
		isUnread, err := v.HasUnreadTest(node)
		if err != nil {
			return err
		}
		if !isUnread || time.Now().After(deadline) {
			return nil
		}
		if !ctxtime.Sleep(ctx, timeout/50) {
			return ctx.Err()
		}
	}
}

// HasUnreadTest reports whether the node's mailbox still holds a test message. A node that is polling its mailbox
// removes such messages.
func (v *Volume) HasUnreadTest(node string) (bool, error) {
	slots, err := v.Slots()
	isTestForNode := func(s Slot) bool { return sbd.SameNode(s.Node, node) && s.Message == sbd.Test }
	return slices.ContainsFunc(slots, isTestForNode), err
}
