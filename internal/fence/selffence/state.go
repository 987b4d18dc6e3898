package selffence

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
	"unsafe"

	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/fence"
	"gpcs/internal/fence/sbd"
	"gpcs/internal/fence/watchdog"
)

// The state file exists from the time the watchdog is armed until it is disarmed. It starts with a
// record, and has the config as JSON at configOffset. After an upgrade, processes of two
// releases share the file, so fields may only be appended to record and config.
const configOffset = 16 << 10

func statePath(root paths.Root) string { return filepath.Join(root.RunDir(), "selffence") }

// config is the immutable part of the shared state file.
type config struct {
	Device      string
	Timeout     time.Duration // SBD_WATCHDOG_TIMEOUT
	Disks       []string
	Node, Older string // see volume.Watcher
	Clean       bool
	DisksOnly   bool
	TimeoutEnd  watchdog.ResetAction
	PriorExpiry time.Duration // see fence.Evidence
	// Configured is SBD_WATCHDOG_DEV, from which watchdog.Locate has derived Device. Release 0.5 leaves it empty.
	Configured string
}

// record is the mutable part of the shared state file. Times are measured from boot.
type record struct {
	// The daemon sets these fields. Those from tolerance to ordered correspond to the fields of fence.Evidence. The
	// unnamed one keeps the layout of release 0.2, whose watchdog process can outlive an upgrade.
	tolerance, _, peerSeen, idle duration
	twoNode, ordered             atomic.Bool
	// armed is set before the watchdog process is first started. disarm is set when
	// nothing runs on the node and cluster services have ended.
	armed, disarm atomic.Bool

	// mayRun is set by the daemon or the watchdog process, and never cleared.
	mayRun atomic.Bool
	// ended is set when the watchdog is disarmed, or will never be armed. All processes exit.
	ended atomic.Bool

	// The watchdog process sets these fields. timeout is the device's real timeout, and is 0
	// until the device has been opened. starving is true while the process is not feeding the watchdog.
	lastFeed, timeout duration
	starving          atomic.Bool
	deviceError       text

	// diskTimeouts is set once, by the first disk process that finds a valid header.
	// It is valid once diskTimeoutsState == published.
	diskTimeoutsState atomic.Uint32
	diskTimeouts      sbd.Timeouts
	disks             [fence.MaxDisks]diskRecord

	// The daemon sets newTimeout to replace config.Timeout. The watchdog process sets appliedTimeout to the timeout that it
	// has last passed to the device. A process of release 0.4 leaves it at 0.
	newTimeout, appliedTimeout duration
}

// Compile-time check that the record fits before configOffset.
const _ = uint(configOffset - unsafe.Sizeof(record{}))

// Values of record.diskTimeoutsState.
const (
	unset = iota
	claimed
	published
)

// diskRecord is written only by the process that reads the disk.
type diskRecord struct {
	read duration
	// id is derived from the disk's UUID, and is 0 if the disk has none.
	id atomic.Uint64
	// started is true once any mailbox message from before this session has been cleared. refused is true if
	// SBD_STARTMODE=clean forbids clearing it.
	started, refused atomic.Bool
	// message is the last sbd.Message other than Clear. It no longer changes once it is fatal. messages counts its
	// changes.
	message, messages atomic.Uint32
	sender, failure   text
}

type duration struct{ ns atomic.Int64 }

func (d *duration) load() time.Duration   { return time.Duration(d.ns.Load()) }
func (d *duration) store(t time.Duration) { d.ns.Store(int64(t)) }

// text is a human-readable message in shared memory. A concurrent reader may see a mixture of two messages.
type text struct {
	length atomic.Uint32
	bytes  [1020]byte
}

func (t *text) load() string   { return string(t.bytes[:min(int(t.length.Load()), len(t.bytes))]) }
func (t *text) store(s string) { t.length.Store(uint32(copy(t.bytes[:], s))) }

// state is a mapped state file. It is never unmapped, because a Session may be queried after it is closed.
type state struct {
	*record
	config
}

// createState replaces the state file. Processes of an earlier session keep the old file.
func createState(memory machine.Memory, root paths.Root, c config) (*state, error) {
	data, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	f, err := os.CreateTemp(root.RunDir(), "selffence-")
	if err != nil {
		return nil, fmt.Errorf("create self-fencing state: %w", err)
	}
	defer f.Close()
	defer os.Remove(f.Name())
	// Writing every page now prevents SIGBUS later if /run fills up.
	if _, err := f.Write(append(make([]byte, configOffset), data...)); err != nil {
		return nil, fmt.Errorf("write self-fencing state: %w", err)
	}
	s, err := mapState(memory, f)
	if err != nil {
		return nil, err
	}
	return s, os.Rename(f.Name(), statePath(root))
}

// openState maps the state file. It returns nil if there is none.
func openState(memory machine.Memory, root paths.Root) (*state, error) {
	f, err := os.OpenFile(statePath(root), os.O_RDWR, 0)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("open self-fencing state: %w", err)
	}
	defer f.Close()
	return mapState(memory, f)
}

func mapState(memory machine.Memory, f *os.File) (*state, error) {
	s := &state{}
	if err := json.NewDecoder(io.NewSectionReader(f, configOffset, 1<<20)).Decode(&s.config); err != nil {
		return nil, fmt.Errorf("read self-fencing state %s: %w", f.Name(), err)
	}
	mapping, err := memory.Map(f, configOffset)
	if err != nil {
		return nil, fmt.Errorf("map self-fencing state %s: %w", f.Name(), err)
	}
	s.record = (*record)(unsafe.Pointer(&mapping[0]))
	return s, nil
}

// publishTimeouts stores the timeouts of the first disk. It returns false if they are set already.
func (r *record) publishTimeouts(t sbd.Timeouts) bool {
	if !r.diskTimeoutsState.CompareAndSwap(unset, claimed) {
		return false
	}
	r.diskTimeouts = t
	r.diskTimeoutsState.Store(published)
	return true
}

// headerTimeouts returns the timeouts in the disks' headers, if a disk has been read.
func (r *record) headerTimeouts() (sbd.Timeouts, bool) {
	if r.diskTimeoutsState.Load() != published {
		return sbd.Timeouts{}, false
	}
	return r.diskTimeouts, true
}

// wantedTimeouts returns the effective SBD timeouts that this node must observe.
func (s *state) wantedTimeouts() sbd.Timeouts {
	t, ok := s.headerTimeouts()
	if !ok {
		return sbd.Timeouts{Watchdog: s.Timeout}
	}
	t, _ = t.Effective() // cannot fail, because the timeouts were validated before they were stored
	return t
}

// duplicateOf returns the index of an earlier disk with the same UUID as disk n, or -1.
func (r *record) duplicateOf(n int) int {
	for i := range n {
		if id := r.disks[n].id.Load(); id != 0 && id == r.disks[i].id.Load() {
			return i
		}
	}
	return -1
}

// evidence collects the input for fence.SelfFence.Step. It does not allocate.
func (s *state) evidence(leaseExpiry time.Duration) fence.Evidence {
	e := fence.Evidence{LeaseExpiry: leaseExpiry, PriorExpiry: s.PriorExpiry, Tolerance: s.tolerance.load(),
		TwoNode: s.twoNode.Load(), PeerSeen: s.peerSeen.load(), Idle: s.idle.load()}
	for n := range s.Disks {
		if read := s.disks[n].read.load(); s.duplicateOf(n) < 0 {
			e.DiskRead[n] = read
		}
	}
	// A disk process stores the message before the read time. Loading the message after the time ensures that no
	// message is missed.
	e.Ordered = s.ordered.Load() || s.fatalMessage() != sbd.Clear
	return e
}

// fatalMessage returns a message that fences this node, or sbd.Clear.
func (s *state) fatalMessage() sbd.Message {
	for n := range s.Disks {
		if m := sbd.Message(s.disks[n].message.Load()); m.Fatal() {
			return m
		}
	}
	return sbd.Clear
}
