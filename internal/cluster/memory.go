package cluster

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
)

// memory stores the membership state that must survive a restart: the incarnations and ballots that it
// has used, and the quorum memory of its last view. Both are kept on disk and in /run.
// The copy in /run stays current if the disk fails. If that copy is missing, the quorum memory on disk was written
// before the last boot.
type memory struct {
	Incarnation uint64 `json:"incarnation"`
	Ballots     uint64 `json:"ballots"` // upper bound of the ballot counters that this node has used
	// LongestGrant is node.Remember.LongestGrant. It is 0 in the files of stored formats before 4.
	LongestGrant time.Duration `json:"longest_grant_ns,omitempty"`

	root paths.Root
	// isUnreserved is true if loadMemory could not write the initial state to disk in time. It does not change afterwards.
	isUnreserved bool
	// tracked is the value in Corosync's expected votes file. After startup, only writeToDisk uses it.
	tracked int
	toDisk  *queue.Queue[node.Remember] // pending writes
	// inRun is the state that the files in /run hold, and left is true once the node has left the cluster. Only the loop
	// uses them.
	inRun node.Remember
	left  bool
}

const (
	ballotsFile = "cluster.json"
	votesFile   = "votequorum.json"
)

// loadMemory loads the persistent membership state and begins a new incarnation. floor is the ballot counter that new
// ballots must exceed.
// It waits at most timeout for the disk. The result is usable even if there is an error.
func loadMemory(root paths.Root, lineage uint64, timeout time.Duration) (m *memory, floor uint64, err error) {
	m = &memory{root: root, toDisk: queue.New[node.Remember]()}
	for _, dir := range []string{root.StateDir(), root.RunDir()} {
		name := filepath.Join(dir, ballotsFile)
		data, readErr := os.ReadFile(name)
		if readErr == nil {
			readErr = m.decode(data)
		}
		if readErr != nil && !errors.Is(readErr, fs.ErrNotExist) {
			err = fmt.Errorf("read %s: %w", name, readErr)
		}
	}
	floor = m.begin(lineage, time.Now())
	initial := m.initial()
	m.inRun = initial
	onDisk := goWrite(root.StateDir(), func() error { return m.writeBallots(root.StateDir(), initial) })
	runErr := m.writeBallots(root.RunDir(), initial)
	diskErr := awaitWrite(onDisk, timeout)
	if m.isUnreserved = diskErr != nil; m.isUnreserved {
		m.toDisk.Put(initial)
	}
	return m, floor, errors.Join(err, runErr, diskErr)
}

// initial returns the state with which this daemon started.
func (m *memory) initial() node.Remember {
	return node.Remember{Ballots: m.Ballots, LongestGrant: m.LongestGrant}
}

func memoryWarning(err error) string {
	return fmt.Sprintf("Failed to store this node's membership state: %v. Check the node's disk", err)
}

// maxCounter is above any valid ballot counter or incarnation. Incarnations are nanoseconds since 1970.
const maxCounter = 1 << 62

// decode merges the content of a ballots file into m, keeping the higher counters. On an error, m is unchanged.
func (m *memory) decode(data []byte) error {
	var saved memory
	if err := json.Unmarshal(data, &saved); err != nil {
		return err
	}
	if saved.Incarnation > maxCounter || saved.Ballots > maxCounter || saved.LongestGrant < 0 || saved.LongestGrant > 24*time.Hour {
		return errors.New("a value is out of range")
	}
	m.Incarnation, m.Ballots = max(m.Incarnation, saved.Incarnation), max(m.Ballots, saved.Ballots)
	m.LongestGrant = saved.LongestGrant
	return nil
}

// begin starts a new incarnation and reserves a block of ballot counters. It returns the counter that new ballots must
// exceed.
func (m *memory) begin(lineage uint64, now time.Time) (floor uint64) {
	m.Incarnation = max(uint64(now.UnixNano()), m.Incarnation+1)
	floor = max(m.Ballots, lineage)
	m.Ballots = floor + node.BallotReserve
	return floor
}

// quorum loads the quorum memory and the tracked expected votes.
func (m *memory) quorum() quorum.Memory {
	// A file that cannot be read is treated like an empty one.
	onDisk, _ := os.ReadFile(filepath.Join(m.root.StateDir(), votesFile))
	inRun, _ := os.ReadFile(filepath.Join(m.root.RunDir(), votesFile))
	tracked, _ := os.ReadFile(m.root.ExpectedVotesTracking())
	var q quorum.Memory
	q, m.tracked = decodeVotes(onDisk, inRun, tracked)
	return q
}

// decodeVotes combines the three files that hold the quorum memory: the copy on disk, the copy in /run, and Corosync's
// expected votes file. It ignores damaged files. It also returns the number in Corosync's file.
func decodeVotes(onDisk, inRun, tracked []byte) (q quorum.Memory, trackedVotes int) {
	q, ok := decodeQuorumMemory(onDisk)
	switch now, sameBoot := decodeQuorumMemory(inRun); {
	case !sameBoot:
		q = q.AfterBoot()
	case !ok || now.Round >= q.Round: // the copy in /run is older than the one on disk only if a write to /run has failed
		q = now
	}
	if len(tracked) == 4 {
		// Corosync writes the number in host byte order. An implausible value means that the file is damaged.
		if n := binary.NativeEndian.Uint32(tracked); n <= maxTracked {
			trackedVotes = int(n)
		}
	}
	q.Tracked = max(q.Tracked, trackedVotes)
	return q, trackedVotes
}

func decodeQuorumMemory(data []byte) (q quorum.Memory, ok bool) {
	if json.Unmarshal(data, &q) != nil {
		return quorum.Memory{}, false
	}
	return q, true
}

// maxTracked is above the total votes of any cluster.
const maxTracked = 1 << 24
