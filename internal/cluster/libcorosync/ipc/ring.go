package ipc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// MaxMessage is the maximum size of a message in bytes, in either direction.
const MaxMessage = 1 << 20

// Byte offsets in a ring's header file, and the size of that file. Read and write positions are in 4-byte words.
const (
	ringWrite     = 0
	ringRead      = 4
	ringWords     = 8
	ringNames     = 12
	ringNameSize  = 4096
	ringUsers     = 8204
	ringSemaphore = 8208 // a glibc sem_t: the value in the lower half, the number of waiters in the upper half
	ringFlow      = 8240
	ringHeader    = 8252
)

// ringDataSize returns the size of a ring's data file: the longest message with its header, in whole pages.
// libqb maps the file twice in a row, so that a message can wrap around. That works only with whole pages.
func ringDataSize(pageSize int) int { return (MaxMessage + 13 + pageSize - 1) / pageSize * pageSize }

// Magic numbers that precede each message in the data file and give its state.
const (
	markAllocated = 0xA110CED0
	markWritten   = 0xA1A1A1A1
	markRead      = 0xD0D0D0D0
)

// errRing closes the connection of a client that has corrupted a ring.
var errRing = errors.New("ring buffer is corrupt")

// ring is a libqb ring buffer, which carries messages in one direction. It supports one writer and one reader at a
// time.
type ring struct {
	header, data []byte
	files        []string
}

// newRing creates and maps the files of a ring. uid and gid are the client's, and become the owner of the files.
func newRing(name string, uid, gid, pageSize int) (*ring, error) {
	r := &ring{}
	var err error
	if r.header, err = r.createFile(name+"-header", ringHeader, uid, gid); err == nil {
		r.data, err = r.createFile(name+"-data", int64(ringDataSize(pageSize)), uid, gid)
	}
	if err != nil {
		return nil, errors.Join(err, r.close())
	}
	binary.LittleEndian.PutUint32(r.header[ringWords:], r.words())
	for i, file := range r.files {
		copy(r.header[ringNames+i*ringNameSize:ringNames+(i+1)*ringNameSize-1], file)
	}
	binary.LittleEndian.PutUint32(r.header[ringUsers:], 1)
	binary.LittleEndian.PutUint32(r.header[ringSemaphore+8:], 128) // FUTEX_SHARED: the semaphore is shared between processes
	return r, nil
}

func (r *ring) createFile(name string, size int64, uid, gid int) ([]byte, error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	r.files = append(r.files, name)
	if err := unix.Fallocate(int(f.Fd()), 0, 0, size); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if err := f.Chown(uid, gid); err != nil && os.Geteuid() == 0 {
		return nil, err
	}
	return unix.Mmap(int(f.Fd()), 0, int(size), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
}

// anyOwner makes openRing accept the files of every user.
const anyOwner = -1

// openRing maps the files of an existing ring. Closing the ring does not delete them.
//
// The directory belongs to the client, who can replace the files while no daemon has them open. The daemon
// passes the client's user ID as owner, so that it never writes to a file that the client could not write itself.
func openRing(name string, owner int) (*ring, error) {
	r := &ring{}
	var err error
	// The size of the header file varies, because a libqb client resizes that file when it connects.
	if r.header, err = mapExisting(name+"-header", owner, ringHeader, false); err == nil {
		r.data, err = mapExisting(name+"-data", owner, ringDataSize(os.Getpagesize()), true)
	}
	if err != nil {
		return nil, errors.Join(err, r.close())
	}
	return r, nil
}

func mapExisting(name string, owner, size int, exactSize bool) ([]byte, error) {
	f, err := os.OpenFile(name, os.O_RDWR|unix.O_NOFOLLOW, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	var info unix.Stat_t
	switch err := unix.Fstat(int(f.Fd()), &info); {
	case err != nil:
		return nil, fmt.Errorf("stat %s: %w", name, err)
	case owner != anyOwner && int(info.Uid) != owner:
		return nil, fmt.Errorf("%s does not belong to user %d", name, owner)
	case exactSize && info.Size != int64(size):
		return nil, fmt.Errorf("%s does not have the expected size of %d bytes", name, size)
	}
	return unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
}

// close unmaps the ring and deletes the files listed in r.files.
func (r *ring) close() error {
	var err error
	for _, part := range [][]byte{r.header, r.data} {
		if part != nil {
			err = errors.Join(err, unix.Munmap(part))
		}
	}
	for _, f := range r.files {
		err = errors.Join(err, os.Remove(f))
	}
	r.header, r.data, r.files = nil, nil, nil
	return err
}

// word returns a pointer to the header word at a byte offset. The client may change the word concurrently.
func (r *ring) word(at int) *uint32 { return (*uint32)(unsafe.Pointer(&r.header[at])) }

func (r *ring) semaphore() *uint64 { return (*uint64)(unsafe.Pointer(&r.header[ringSemaphore])) }

// dataWord returns a pointer to the data word at a position.
func (r *ring) dataWord(position uint32) *uint32 {
	return (*uint32)(unsafe.Pointer(&r.data[position%r.words()*4]))
}

// copyIn writes message at a position, wrapping around at the end of the ring.
func (r *ring) copyIn(position uint32, message []byte) {
	n := copy(r.data[position%r.words()*4:], message)
	copy(r.data, message[n:])
}

func (r *ring) copyOut(position uint32, message []byte) {
	n := copy(message, r.data[position%r.words()*4:])
	copy(message[n:], r.data)
}

// nextPosition returns the position that follows a message of the given length.
func (r *ring) nextPosition(position, length uint32) uint32 {
	return (position + 2 + (length+3)/4) % r.words()
}

// words returns the size of the ring's data area in 32-bit words.
func (r *ring) words() uint32 { return uint32(len(r.data) / 4) }

// put appends a message to the ring. It returns false if the message does not fit.
func (r *ring) put(message []byte) bool {
	words := r.words()
	write, read := *r.word(ringWrite)%words, atomic.LoadUint32(r.word(ringRead))%words
	free := (read + words - write - 1) % words
	if write == read {
		free = 0
		if uint32(atomic.LoadUint64(r.semaphore())) == 0 {
			free = words
		}
	}
	if len(message)+12 > int(free)*4 {
		return false
	}
	*r.dataWord(write) = uint32(len(message))
	atomic.StoreUint32(r.dataWord(write+1), markAllocated)
	r.copyIn(write+2, message)
	atomic.StoreUint32(r.word(ringWrite), r.nextPosition(write, uint32(len(message))))
	atomic.StoreUint32(r.dataWord(write+1), markWritten)
	r.post()
	return true
}

// post increments the semaphore and wakes one waiter, like sem_post(3).
func (r *ring) post() {
	if now := atomic.AddUint64(r.semaphore(), 1); now>>32 != 0 {
		const wake = 1 // FUTEX_WAKE without FUTEX_PRIVATE_FLAG, so it works across processes
		_, _, _ = unix.Syscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(r.semaphore())), wake, 1, 0, 0, 0)
	}
}

// pop removes and returns the next message. It returns nil if the ring is empty.
func (r *ring) pop() ([]byte, error) {
	for {
		now := atomic.LoadUint64(r.semaphore())
		if uint32(now) == 0 {
			return nil, nil
		}
		if atomic.CompareAndSwapUint64(r.semaphore(), now, now-1) {
			break
		}
	}
	read := atomic.LoadUint32(r.word(ringRead)) % r.words()
	length := *r.dataWord(read)
	if atomic.LoadUint32(r.dataWord(read+1)) != markWritten || length > MaxMessage {
		return nil, errRing
	}
	message := make([]byte, length)
	r.copyOut(read+2, message)
	*r.dataWord(read) = 0
	atomic.StoreUint32(r.dataWord(read+1), markRead)
	atomic.StoreUint32(r.word(ringRead), r.nextPosition(read, length))
	return message, nil
}
