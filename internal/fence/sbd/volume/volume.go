// Package volume reads and writes SBD's shared disks with direct I/O, bypassing all caches. Package fence/sbd defines
// the content of the sectors. Tests and sandboxes can use a regular file as a disk.
package volume

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/invariant"
	"gpcs/internal/fence/sbd"
)

// ioTimeout is the time after which a disk request is considered failed.
const ioTimeout = 3 * time.Second

// ErrStuck is returned if a request, or an earlier one for the same disk, has not completed within ioTimeout. A read
// from a disk whose paths have all failed cannot be canceled.
var ErrStuck = errors.New("disk is not responding")

var errInvariant = errors.New(invariant.LogMessage)

// hanging counts the requests that have timed out but not yet returned. Each of them blocks a thread, so no further
// request is sent to such a disk.
var hanging = struct {
	sync.Mutex
	requests map[string]int // by path
}{requests: map[string]int{}}

// withTimeout runs do, which accesses the disk at path, and returns ErrStuck if that takes longer than ioTimeout. It
// fails immediately while an earlier request for the disk is hanging.
func withTimeout(path string, do func() error) error {
	if isHanging(path) {
		return ErrStuck
	}
	done := make(chan error, 1)
	go func() { done <- do() }()
	timer := time.NewTimer(ioTimeout)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C:
	}
	addHanging(path, 1)
	go func() {
		<-done
		addHanging(path, -1)
	}()
	return ErrStuck
}

func isHanging(path string) bool {
	hanging.Lock()
	defer hanging.Unlock()
	return hanging.requests[path] > 0
}

func addHanging(path string, delta int) {
	hanging.Lock()
	defer hanging.Unlock()
	hanging.requests[path] += delta
}

// Volume is an open disk. It is not safe for concurrent use.
type Volume struct {
	SectorSize int // bytes
	path       string
	file       *os.File
	buffer     []byte      // page-aligned, as O_DIRECT requires
	busy       atomic.Bool // a request is in progress and may be using buffer
	helper     *helper     // helper process that has the disk open, if any; file and buffer are then nil
}

// Open opens a block device or a regular file. If that hangs, Open returns ErrStuck, and closes the disk in the
// background once it has opened.
func Open(path string) (*Volume, error) {
	opened := make(chan *Volume) // unbuffered, so that either the caller or the goroutine owns the volume
	abandoned := make(chan struct{})
	result := make(chan error, 1)
	defer close(abandoned)
	go func() {
		result <- withTimeout(path, func() error {
			v, err := open(path)
			if err != nil {
				return err
			}
			select {
			case opened <- v:
				return nil
			case <-abandoned: // the caller has timed out
				return v.Close()
			}
		})
	}()
	select {
	case v := <-opened:
		return v, nil
	case err := <-result:
		return nil, err
	}
}

// open opens a disk without a timeout.
func open(path string) (*Volume, error) {
	if useHelpers.Load() {
		return openInHelper(path)
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, describeIOError("find", err)
	}
	isFile := info.Mode().IsRegular()
	isBlockDevice := info.Mode()&fs.ModeDevice != 0 && info.Mode()&fs.ModeCharDevice == 0
	if !isFile && !isBlockDevice {
		return nil, errors.New("not a block device or regular file")
	}
	// O_DIRECT keeps a read from returning a cached mailbox. O_SYNC makes a write return only once it is on the disk.
	const flags = os.O_RDWR | unix.O_SYNC
	file, err := os.OpenFile(path, flags|unix.O_DIRECT, 0)
	if isFile && errors.Is(err, unix.EINVAL) { // the file system does not support O_DIRECT
		file, err = os.OpenFile(path, flags, 0)
	}
	if err != nil {
		return nil, describeIOError("open", err)
	}
	sectorSize := 512
	if isBlockDevice {
		sectorSize, err = unix.IoctlGetInt(int(file.Fd()), unix.BLKSSZGET)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("get sector size of %s: %w", path, err), file.Close())
		}
	}
	const protection = unix.PROT_READ | unix.PROT_WRITE
	buffer, err := unix.Mmap(-1, 0, sbd.Sectors*sectorSize, protection, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &Volume{SectorSize: sectorSize, path: path, file: file, buffer: buffer}, nil
}

// Close closes the disk. If a request is still hanging, the buffer stays mapped, because the kernel may still write to
// it.
func (v *Volume) Close() error {
	if v.helper != nil {
		return v.helper.close()
	}
	if v.busy.Load() {
		return v.file.Close()
	}
	return errors.Join(unix.Munmap(v.buffer), v.file.Close())
}

// request executes r with a timeout.
func (v *Volume) request(r request) ([]byte, error) {
	var data []byte
	err := withTimeout(v.path, func() (err error) {
		v.busy.Store(true)
		defer v.busy.Store(false)
		data, err = v.transfer(r)
		return err
	})
	if err != nil {
		return nil, err // after a timeout, the request may still set data
	}
	return data, nil
}

// request writes Data to a sector if Count is 0. Otherwise it reads Count sectors.
type request struct {
	Sector int64
	Count  int
	Data   []byte
}

// transfer executes r without a timeout.
func (v *Volume) transfer(r request) ([]byte, error) {
	if v.helper != nil {
		response, err := v.helper.call(r)
		return response.Data, err
	}
	offset := r.Sector * int64(v.SectorSize)
	if r.Count == 0 {
		n := copy(v.buffer, r.Data)
		_, err := v.file.WriteAt(v.buffer[:n], offset)
		return nil, describeIOError("write", err)
	}
	b := v.buffer[:r.Count*v.SectorSize]
	n, err := v.file.ReadAt(b, offset)
	switch {
	case n == len(b):
		return bytes.Clone(b), nil // the next request reuses the buffer
	case err == nil || errors.Is(err, io.EOF):
		return nil, errTooSmall
	}
	return nil, describeIOError("read", err)
}

// errTooSmall is returned for a read beyond the end of the disk.
var errTooSmall = errors.New("disk is too small for SBD")

// Read reads a sector.
func (v *Volume) Read(sector int64) ([]byte, error) {
	return v.read(sector, 1)
}

// read reads count sectors with one request.
func (v *Volume) read(sector int64, count int) ([]byte, error) {
	return v.request(request{Sector: sector, Count: count})
}

// Write writes a sector.
func (v *Volume) Write(sector int64, data []byte) error {
	// The rest of the disk may hold other data, and the next sector is another node's slot or mailbox.
	isInSBDArea := 0 <= sector && sector < sbd.Sectors
	if !invariant.Check(isInSBDArea && len(data) == v.SectorSize, "a write covers exactly one of SBD's sectors") {
		return errInvariant
	}
	_, err := v.request(request{Sector: sector, Data: data})
	return err
}

// describeIOError replaces the path in err with the failed operation. Callers add the name of the disk.
func describeIOError(operation string, err error) error {
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("cannot %s disk: %w", operation, pathErr.Err)
	}
	return err
}

// headerSector is the number of the sector that holds the header.
const headerSector = 0

// Header reads the disk's header.
func (v *Volume) Header() (sbd.Header, error) {
	b, err := v.Read(headerSector)
	if err != nil {
		return sbd.Header{}, err
	}
	return sbd.ParseHeader(b)
}

// ReadHeader opens a disk, reads its header and closes it.
func ReadHeader(path string) (h sbd.Header, err error) {
	v, err := Open(path)
	if err != nil {
		return h, err
	}
	h, err = v.Header()
	return h, errors.Join(err, v.Close())
}
