package volume

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/ctxtime"
	"gpcs/internal/fence/sbd"
)

// Slot is an allocated slot with the content of its mailbox.
type Slot struct {
	N    int
	Node string
	sbd.Mail
}

// Hostname returns the local host name in lower case, which sbd uses as the sender of a message.
func Hostname() string {
	name, _ := os.Hostname() // on failure, messages have no sender
	return strings.ToLower(name)
}

// NewUUID returns a random UUID for a newly initialized disk.
func NewUUID() (id [16]byte) {
	_, _ = rand.Read(id[:])   // never fails
	id[6] = id[6]&0x0f | 0x40 // version 4
	id[8] = id[8]&0x3f | 0x80 // variant of RFC 9562
	return id
}

// Create initializes the disk with a header and empty slots, and destroys its previous content. The header is written
// last, so that a partly initialized disk is not valid. A disk that is too small or in use is left unchanged.
func (v *Volume) Create(h sbd.Header) error {
	if err := v.CheckUsable(); err != nil {
		return err
	}
	empty := make([]byte, v.SectorSize)
	for n := range int64(sbd.Sectors) {
		if err := v.Write(n, empty); err != nil {
			return err
		}
	}
	return v.Write(headerSector, h.Sector())
}

// CheckUsable returns an error if the disk is in use or too small for all slots. A regular file always passes, because
// it grows as needed.
func (v *Volume) CheckUsable() error {
	if info, err := v.file.Stat(); err != nil || info.Mode().IsRegular() {
		return err
	}
	err := withTimeout(v.path, func() error {
		// O_EXCL fails if another user, such as a file system, has exclusive access.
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
		err = fmt.Errorf("%w, which needs %d KiB", err, (sbd.Sectors*v.SectorSize+1023)/1024)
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
			list = append(list, Slot{N: n, Node: owner, Mail: sbd.ParseMail(mailbox)})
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
		sectors := all[2*n*v.SectorSize:]
		name, mailbox := sectors[:v.SectorSize], sectors[v.SectorSize:2*v.SectorSize]
		if !each(n, sbd.Owner(name), mailbox) {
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
		case owner != "" && sbd.SameNode(owner, node):
			own = n
		}
		return own < 0
	})
	return own, free, err
}

// Allocate returns the number of the node's slot. If the node has none, Allocate calls onClaim with the number of a
// free slot and takes that slot. The disk has no locks, so two nodes can take the same slot. After the allocate
// timeout, Allocate therefore checks that no other node has overwritten the slot, and otherwise tries again.
func (v *Volume) Allocate(ctx context.Context, node string, onClaim func(n int)) (int, error) {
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
			return -1, fmt.Errorf("all %d slots are taken, possibly by nodes that no longer exist. "+
				"Stop all clusters that use the disk, and initialize it again with 'pcs stonith sbd device setup'",
				h.Slots)
		}
		onClaim(free)
		if err := v.Write(sbd.SlotSector(free), sbd.SlotOf(node, v.SectorSize)); err != nil {
			return -1, err
		}
		if !ctxtime.Sleep(ctx, h.Allocate) {
			return -1, ctx.Err()
		}
	}
}
