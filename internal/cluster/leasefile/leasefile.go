// Package leasefile shares this node's membership lease between processes.
//
// The lease is stored in a memory-mapped file in /run. It therefore survives a
// restart of gpcsd, still expires if gpcsd never returns, and is cleared by a
// reboot. After Open, no method blocks, allocates or makes a system call.
package leasefile

import (
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
)

// record is the layout of the file. Times are nanoseconds of CLOCK_BOOTTIME in
// host byte order. Processes of different releases share the file during an
// upgrade, so fields may only be appended.
type record struct {
	expiry   atomic.Int64
	loopTime atomic.Int64
}

const size = int(unsafe.Sizeof(record{}))

// File is an open lease file. Its methods are safe for concurrent use.
type File struct {
	memory  machine.Memory
	mapping []byte
	record  *record
}

// Open maps the lease file. If the file does not exist, Open creates it without a lease.
func Open(memory machine.Memory, root paths.Root) (*File, error) {
	name := filepath.Join(root.RunDir(), "lease")
	if err := os.MkdirAll(root.RunDir(), 0o755); err != nil {
		return nil, fmt.Errorf("create lease file: %w", err)
	}
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("open lease file: %w", err)
	}
	defer f.Close()
	// Allocating the page now prevents SIGBUS later if /run fills up.
	if err := unix.Fallocate(int(f.Fd()), 0, 0, int64(size)); err != nil {
		return nil, fmt.Errorf("allocate lease file %s: %w", name, err)
	}
	mapping, err := memory.Map(f, size)
	if err != nil {
		return nil, fmt.Errorf("map lease file %s: %w", name, err)
	}
	return &File{memory: memory, mapping: mapping, record: (*record)(unsafe.Pointer(&mapping[0]))}, nil
}

// Expiry returns the time, measured from boot, at which the lease ends or ended.
// It returns 0 if this node has not held a lease since it booted.
func (f *File) Expiry() time.Duration { return time.Duration(f.record.expiry.Load()) }

// SetExpiry stores the expiry time of the lease, which may be earlier or later than the previous value.
func (f *File) SetExpiry(t time.Duration) { f.record.expiry.Store(int64(t)) }

// LoopTime returns the time at which the membership loop last ran, or 0 if it never did.
func (f *File) LoopTime() time.Duration { return time.Duration(f.record.loopTime.Load()) }

// SetLoopTime records that the membership loop ran at time t.
func (f *File) SetLoopTime(t time.Duration) { f.record.loopTime.Store(int64(t)) }

// Close unmaps the file. The File must not be used afterwards.
func (f *File) Close() error { return f.memory.Unmap(f.mapping) }
