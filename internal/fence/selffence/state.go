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

// configOffset is the position of the config, as JSON, in the state file. The file starts with a record.
//
// The state file exists from the start of a session until its watchdog is disarmed. After an upgrade, processes of
// several releases share the file, so fields may only be appended to record and config.
const configOffset = 16 << 10

func statePath(root paths.Root) string { return filepath.Join(root.RunDir(), "selffence") }

// config is the immutable part of the shared state file. The daemon that starts a session writes it.
type config struct {
	// Device is the path of the watchdog, or conf.NoWatchdog.
	Device string
	// Timeout is SBD_WATCHDOG_TIMEOUT. The timeout in the disks' headers takes precedence.
	Timeout time.Duration
	Disks   []string
	// Node and AltNode are the names of the node's slot, and Clean is SBD_STARTMODE=clean; see volume.Watcher.
	Node    string
	AltNode string `json:"Older"`
	Clean   bool
	// DisksOnly is true if a lease does not keep a node alive that has lost its disks.
	DisksOnly bool
	// TimeoutAction is SBD_TIMEOUT_ACTION.
	TimeoutAction watchdog.ResetAction `json:"TimeoutEnd"`
	// PriorExpiry tells a lease of this session from one that an earlier session has left; see fence.Evidence.
	PriorExpiry time.Duration
	// Configured is SBD_WATCHDOG_DEV, from which watchdog.Locate has derived Device. Release 0.5 leaves it empty.
	Configured string
}

// record is the mutable part of the shared state file. Times are measured from boot, and 0 means never. There is no
// lock, because a process that hangs or dies must not block the watchdog process.
type record struct {
	// Session.publish sets tolerance, peerSeen, idle and twoNode every pollInterval. They are the fields of
	// fence.Evidence with the same names. peerSeen and idle are times, so they expire if the daemon hangs or dies.
	tolerance duration
	_         duration // keeps the layout of release 0.2, whose watchdog process can outlive an upgrade
	peerSeen  duration
	idle      duration
	twoNode   atomic.Bool
	// ordered is set by the daemon when a peer has told the node, over the network, to fence itself. It is never
	// cleared, because the peer counts the node as reset after a fixed wait.
	ordered atomic.Bool
	// armed is set by the daemon just before it first starts the watchdog process. It is never cleared. While it is
	// false, the device has not been opened.
	armed atomic.Bool
	// disarmRequested is set by the daemon to end the session, when no resource depends on the watchdog. It is never
	// cleared. The watchdog process ignores it if the node has been told to fence itself.
	disarmRequested atomic.Bool

	// mayRun is fence.SelfFence.MayRun: resources may be active, so feeding requires evidence. The watchdog process
	// sets it at the first lease, and the daemon sets it if the node can be fenced without one. It is never cleared.
	mayRun atomic.Bool
	// ended makes all processes exit. The watchdog process sets it when it has disarmed the device, and the daemon sets
	// it if the device was never armed. It is never cleared.
	ended atomic.Bool

	// lastFeed is fence.SelfFence.LastFeed. The daemon sets it before armed, and the watchdog process at each feed. It
	// is in the file so that a restart of that process does not postpone the reset.
	lastFeed duration
	// deviceTimeout is the timeout that the device reports. The watchdog process sets it. It is 0 until the device has
	// first been opened.
	deviceTimeout duration
	// starving is true while the watchdog process withholds feeds. It is only used for the daemon's log.
	starving atomic.Bool
	// deviceError is the reason why the watchdog process could not open or write to the device. The next success
	// clears it.
	deviceError text

	// diskTimeouts is set once, by the first disk process that finds a valid header. It may be read only if
	// diskTimeoutsState is timeoutsPublished. A disk with other timeouts is not used.
	diskTimeoutsState atomic.Uint32
	diskTimeouts      sbd.Timeouts
	disks             [fence.MaxDisks]diskRecord

	// newTimeout replaces config.Timeout, unless it is 0. Session.SetTimeout sets it.
	newTimeout duration
	// appliedTimeout is the timeout that the watchdog process has last passed to the device, which may have rounded it.
	// A process of release 0.4 leaves it at 0.
	appliedTimeout duration

	// mustRelease is fence.ReleaseEvidence.MustRelease. Session.SetMustRelease sets and clears it. It keeps its value if
	// the daemon hangs or dies.
	mustRelease atomic.Bool
	// checksRelease is set by a watchdog process that acts on mustRelease, before it opens the device. A process of release
	// 0.5 leaves it false.
	checksRelease atomic.Bool
}

// notIdle is the value of record.idle while resources may be active. Any other value is the time at which the daemon
// last found none.
const notIdle = 0

// Compile-time check that the record fits before configOffset.
const _ = uint(configOffset - unsafe.Sizeof(record{}))

// Values of record.diskTimeoutsState.
const (
	timeoutsUnset   = iota
	timeoutsClaimed // a disk process is writing record.diskTimeouts
	timeoutsPublished
)

// diskRecord is the state of one SBD disk. Only the process that reads the disk writes it.
type diskRecord struct {
	// lastRead is the time at which the last successful read of the mailbox began.
	lastRead duration
	// id is derived from the disk's UUID, and is 0 if the disk has none.
	id atomic.Uint64
	// started is set once any message from before this session has been removed from the mailbox. It is never cleared,
	// so that a restarted disk process does not remove a new fence message.
	started atomic.Bool
	// startRefused is true while SBD_STARTMODE=clean forbids removing such a message.
	startRefused atomic.Bool
	// message is the last sbd.Message other than Clear. It no longer changes once it is fatal.
	message atomic.Uint32
	// messageCount increases after message and sender have been set, so that the daemon notices a repeated message.
	messageCount atomic.Uint32
	sender       text
	// failure is the reason why the disk cannot be used, or is empty.
	failure text
}

// duration is a time.Duration in shared memory.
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
	// The file is renamed only when it is complete. Writing every page now prevents SIGBUS later if /run fills up.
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

// mapState reads the config of an open state file, and maps its record.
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
	if !r.diskTimeoutsState.CompareAndSwap(timeoutsUnset, timeoutsClaimed) {
		return false
	}
	r.diskTimeouts = t
	r.diskTimeoutsState.Store(timeoutsPublished)
	return true
}

// headerTimeouts returns the timeouts in the disks' headers, if a disk has been read.
func (r *record) headerTimeouts() (sbd.Timeouts, bool) {
	if r.diskTimeoutsState.Load() != timeoutsPublished {
		return sbd.Timeouts{}, false
	}
	return r.diskTimeouts, true
}

// effectiveTimeouts returns the SBD timeouts that this node must observe. They come from the disks' headers once a disk
// has been read, and otherwise from the configuration. The headers take precedence, because peers wait for the
// msgwait-timeout that they read there.
func (s *state) effectiveTimeouts() sbd.Timeouts {
	t, ok := s.headerTimeouts()
	if !ok {
		return sbd.Timeouts{Watchdog: s.Timeout}
	}
	t, _ = t.Effective() // cannot fail, because the timeouts were validated before they were stored
	return t
}

// duplicateOf returns the index of an earlier disk with the same UUID as disk n. One disk that is configured under two
// paths must not count twice towards a majority.
func (r *record) duplicateOf(n int) (earlier int, isDuplicate bool) {
	for i := range n {
		if id := r.disks[n].id.Load(); id != 0 && id == r.disks[i].id.Load() {
			return i, true
		}
	}
	return 0, false
}

// evidence collects the input for fence.SelfFence.Step. It does not allocate.
func (s *state) evidence(leaseExpiry time.Duration) fence.Evidence {
	e := fence.Evidence{
		LeaseExpiry: leaseExpiry,
		PriorExpiry: s.PriorExpiry,
		Tolerance:   s.tolerance.load(),
		TwoNode:     s.twoNode.Load(),
		PeerSeen:    s.peerSeen.load(),
		Idle:        s.idle.load(),
	}
	for n := range s.Disks {
		e.DiskRead[n] = s.countedRead(n)
	}
	// A disk process stores the message before the read time. Loading the message after the time ensures that no
	// message is missed.
	e.Ordered = s.mustSelfFence()
	return e
}

// countedRead returns the time of the last successful read of disk n, or 0 if that disk is a duplicate.
func (r *record) countedRead(n int) time.Duration {
	lastRead := r.disks[n].lastRead.load()
	if _, isDuplicate := r.duplicateOf(n); isDuplicate {
		return 0
	}
	return lastRead
}

// mustSelfFence reports whether a peer has told this node to fence itself, over the network or on a disk.
func (s *state) mustSelfFence() bool { return s.ordered.Load() || s.fatalMessage() != sbd.Clear }

// fatalMessage returns a message that fences this node, or sbd.Clear.
func (s *state) fatalMessage() sbd.Message {
	for n := range s.Disks {
		if m := sbd.Message(s.disks[n].message.Load()); m.Fatal() {
			return m
		}
	}
	return sbd.Clear
}
