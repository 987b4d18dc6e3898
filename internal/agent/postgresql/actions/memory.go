package actions

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// The files that outlive a reboot. Actions write the first, and jobs write the second.
const (
	recordFile = "record.json"
	originFile = "origin.json"
)

// recordCopy is the last record that this node has seen. It replaces an older one in the CIB.
type recordCopy struct {
	Record string `json:"record"`
	// HasSoleClaim is true if this node wrote it, the cluster acknowledged that, and no other node can be promoted
	// under it. The node may then start without its absent peers. writeRecord and an adoption set the flag.
	// withdrawSoleClaim clears it, and so does any other record that the node sees.
	HasSoleClaim bool `json:"written,omitempty"`
	// Earlier has the last records that this node has seen of earlier timelines; see postgresql.Record.CheckRewind.
	Earlier []string `json:"earlier,omitempty"`
}

func (c recordCopy) record() postgresql.Record {
	r, _ := postgresql.ParseRecord(c.Record) // the agent has written it
	return r
}

// claim says whether a node may later trust its copy of a record while the other nodes are absent.
type claim int

const (
	// noNewClaim keeps a sole claim only if nothing but the confirmed position has changed.
	noNewClaim claim = iota
	// soleClaim is for a record that this node has just written, and under which no other node can be promoted.
	soleClaim
)

// with returns the copy that replaces c when the node sees a record.
func (c recordCopy) with(r postgresql.Record, newClaim claim) recordCopy {
	const maxEarlier = 16
	old := c.record()
	// A promotion resets the lowest position, but checkRewind still needs that of the old timeline.
	if old.Timeline != r.Timeline && old.Lowest() != 0 {
		kept := c.Earlier[max(len(c.Earlier)-maxEarlier+1, 0):]
		c.Earlier = append(kept, c.Record)
	}
	keepsClaim := c.HasSoleClaim && old.Decision() == r.Decision()
	c.HasSoleClaim = newClaim == soleClaim || keepsClaim
	c.Record = r.String()
	return c
}

// checkRewind returns an error if a rewind would undo commits that the cluster has promised to keep.
func (i *instance) checkRewind(r postgresql.Record, data postgresql.Data, fork wal.LSN) error {
	var earlier []postgresql.Record
	for _, text := range i.recordCopy().with(r, noNewClaim).Earlier {
		earlier = append(earlier, recordCopy{Record: text}.record())
	}
	if err := r.CheckRewind(data, fork, earlier); err != nil {
		return fmt.Errorf("%w. Export what you need from it, and then run 'pcs postgresql rebuild %s %s'",
			err, i.primitive(), i.node())
	}
	return nil
}

func (i *instance) recordCopy() (c recordCopy) {
	_ = loadJSON(i.host, filepath.Join(i.server.Dir, recordFile), &c) // a node without a copy relies on the CIB
	return c
}

// storeFile durably replaces a file in the agent's directory with the JSON form of a value.
func (i *instance) storeFile(name string, value any) error {
	if err := os.MkdirAll(i.server.Dir, 0o700); err != nil {
		return err
	}
	return storeJSON(i.host, filepath.Join(i.server.Dir, name), value)
}

// origin says how the data directory came to be.
type origin struct {
	// RecordID and Overrides are those of the record under which the data was last copied, rewound or promoted. They
	// are the source of postgresql.Data.Overrides.
	RecordID  string `json:"record_id,omitempty"`
	Overrides int64  `json:"overrides,omitempty"`
	// IsRewinding is true if a rewind, or a copy with the administrator's script, has begun and not ended. The data is
	// then unusable, although nothing in its directory may show that. A job sets the flag before it changes the data.
	IsRewinding bool `json:"rewinding,omitempty"`
	// WALDir is where an unfinished copy puts the WAL.
	WALDir string `json:"wal_dir,omitempty"`
}

func (i *instance) origin() (origin, error) { return i.originIn(i.server.Dir) }

// originIn reads the origin in an agent's directory. It is zero for data that the agent has neither copied nor
// promoted.
func (i *instance) originIn(dir string) (o origin, err error) {
	file := filepath.Join(dir, originFile)
	if err := loadJSON(i.host, file, &o); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return o, fmt.Errorf("read %s: %w", file, err)
	}
	return o, nil
}

// markOutsidePrimary keeps data out of all elections if it was last written on the recorded timeline by another server
// than the recorded primary, as after a start without standby.signal. Its position can be the highest although it
// lacks the primary's commits. This must come before a start as a standby, after which the data no longer shows that.
func (i *instance) markOutsidePrimary(ctx context.Context, v *view) error {
	r := v.Record
	// A renamed node has the primary's own data.
	isPrimaryAnotherNode := r.Primary != i.node() && v.HasNode(r.Primary)
	if !isPrimaryAnotherNode || i.server.Processes.IsRunning() {
		return nil
	}
	// A new copy has the primary's control file until its first start.
	isBeingReplaced := i.currentJob().isActive || i.checkFinished() != nil || i.server.Data.AwaitsFirstStart()
	if isBeingReplaced {
		return nil
	}
	data, control, _ := i.server.Data.Identify(ctx) // the kind shows an error
	if data.Kind != postgresql.OfPrimary || r.IsForeign(data) {
		return nil
	}
	if i.server.Data.WAL(control).CheckpointTimeline != r.Timeline.ID { // an earlier primary, which no election counts
		return nil
	}
	return i.markLeftBehind(r)
}

// markLeftBehind gives the data the origin of data that a forced promotion has left behind. Unless the record names
// this node as its primary, no election counts that data, and it is moved aside before the node follows.
func (i *instance) markLeftBehind(r postgresql.Record) error {
	return i.storeFile(originFile, origin{RecordID: r.ID, Overrides: r.Overrides - 1})
}

// identify returns the kind of this node's data. The error says why it is incomplete.
func (i *instance) identify(ctx context.Context) (postgresql.Data, error) {
	if i.isRestored() {
		return i.restoredData()
	}
	if err := i.checkFinished(); err != nil {
		return postgresql.Data{Kind: postgresql.Incomplete}, err
	}
	d, _, err := i.server.Data.Identify(ctx)
	return d, err
}

// checkFinished returns an error if a job has left the data half replaced, or if that cannot be ruled out.
func (i *instance) checkFinished() error {
	o, err := i.origin()
	if err == nil && o.IsRewinding {
		err = fmt.Errorf("the rewind of %s was interrupted. If you have replaced that directory since, remove %s",
			i.server.DataDir, filepath.Join(i.server.Dir, originFile))
	}
	return err
}

// describe returns this node's data with its position, and the amount of WAL that the server has yet to replay. The
// error says why the data is incomplete.
func (i *instance) describe(ctx context.Context, r postgresql.Record) (d postgresql.Data, lag int64, err error) {
	if i.isRestored() {
		d, err = i.restoredData()
		return d, 0, err
	}
	if err := i.checkFinished(); err != nil {
		return postgresql.Data{Kind: postgresql.Incomplete}, 0, err
	}
	var replayed wal.LSN
	if i.server.Processes.IsRunning() {
		short, cancel := context.WithTimeout(ctx, time.Second)
		state, _ := i.server.SQL.ReadProgress(short) // without an answer, the search begins at the checkpoint
		cancel()
		replayed = state.Replayed
	}
	d, err = i.server.Data.Describe(ctx, replayed)
	if r.HasPrimary() { // only the first election needs them
		d.Ancestors = ""
	}
	// A promotion stores its origin after the record, and can be interrupted in between.
	o, _ := i.origin()
	if r.Primary == i.node() {
		d.Overrides = r.Overrides
	} else if o.RecordID == r.ID {
		d.Overrides = o.Overrides
	}
	if replayed != 0 {
		lag = int64(d.End - replayed)
	}
	return d, lag, err
}
