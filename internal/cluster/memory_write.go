package cluster

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/cluster/node"
	"gpcs/internal/cluster/quorum"
)

// request updates the files in /run, and queues the write to disk. It ignores errors, because the next daemon falls back
// to the files on disk.
func (m *memory) request(r node.Remember) {
	dir := m.root.RunDir()
	if r.Ballots != m.inRun.Ballots || r.LongestGrant != m.inRun.LongestGrant {
		_ = m.writeBallots(dir, r)
	}
	if r.Votes != m.inRun.Votes && !m.left {
		_ = writeVotes(dir, r.Votes)
	}
	m.inRun = r
	m.toDisk.Put(r)
}

// leave records that this node left the cluster. This has the same effect on its quorum memory as a reboot.
func (m *memory) leave() {
	m.left = true
	_ = os.Remove(filepath.Join(m.root.RunDir(), votesFile))
}

// writeToDisk keeps the files on disk current until ctx ends. It calls done after each
// attempt, and repeats a failed write after retryDelay.
func (m *memory) writeToDisk(ctx context.Context, retryDelay time.Duration, done func(node.Remember, error)) error {
	var retry <-chan time.Time
	var written node.Remember
	if !m.isUnreserved {
		written = m.initial()
	}
	wanted := written
	for ended := false; !ended; {
		select {
		case <-ctx.Done():
			ended = true
		case <-m.toDisk.Ready():
		case <-retry:
		}
		for _, r := range m.toDisk.Take() {
			wanted = r
		}
		if retry = nil; wanted == written {
			continue
		}
		err := m.writeChanges(written, wanted)
		if done(wanted, err); err != nil {
			retry = time.After(retryDelay)
		} else {
			written = wanted
		}
	}
	return nil
}

func (m *memory) writeChanges(old, r node.Remember) error {
	var err error
	if r.Ballots != old.Ballots || r.LongestGrant != old.LongestGrant {
		err = m.writeBallots(m.root.StateDir(), r)
	}
	if r.Votes == old.Votes {
		return err
	}
	if r.Votes.Tracked > m.tracked {
		if err := atomicfile.Write(m.root.ExpectedVotesTracking(), binary.NativeEndian.AppendUint32(nil, uint32(r.Votes.Tracked)), 0o600); err != nil {
			return err
		}
		m.tracked = r.Votes.Tracked
	}
	return errors.Join(err, writeVotes(m.root.StateDir(), r.Votes))
}

func (m *memory) writeBallots(dir string, r node.Remember) error {
	return writeJSON(filepath.Join(dir, ballotsFile), memory{Incarnation: m.Incarnation, Ballots: r.Ballots, LongestGrant: r.LongestGrant})
}

func writeVotes(dir string, votes *quorum.Memory) error {
	if votes == nil {
		return nil
	}
	return writeJSON(filepath.Join(dir, votesFile), votes)
}

func writeJSON(name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return atomicfile.Write(name, data, 0o600)
}

// onMemoryWritten passes the result of a write to the loop.
func (c *Cluster) onMemoryWritten(r node.Remember, err error) {
	c.inbox.Put(func() {
		warning := ""
		if err != nil {
			warning = memoryWarning(err)
		}
		if c.warnings["memory"] != warning {
			c.setWarning("memory", warning)
			c.publish()
		}
		c.applyEffects(c.core.Remembered(r, err == nil, time.Now()))
	})
}
