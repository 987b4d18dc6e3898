package cluster

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"gpcs/internal/base/paths"
	"gpcs/internal/cluster/lostchanges"
	"gpcs/internal/cluster/membership"
	"gpcs/internal/cluster/replica"
)

// cibMetadata is stored next to the CIB. It holds the lineage, the recent requests and the unshared edits; see
// replica.Store.
type cibMetadata struct {
	membership.Lineage
	Recent   []replica.Applied `json:"recent,omitempty"`
	Unshared replica.Unshared  `json:"unshared,omitempty"`

	BallotDeferred bool               `json:"ballot_deferred,omitempty"`
	Fallback       membership.Lineage `json:"fallback,omitzero"`
}

func metadataOf(s replica.Store) cibMetadata {
	return cibMetadata{s.Lineage, s.Recent, s.Unshared, s.BallotDeferred, s.Fallback}
}

func (m cibMetadata) encode() []byte {
	var text bytes.Buffer
	enc := json.NewEncoder(&text)
	enc.SetEscapeHTML(false) // the unshared patches are XML, which would double in size
	_ = enc.Encode(m)        // strings, numbers and flags can always be encoded
	return bytes.TrimSuffix(text.Bytes(), []byte("\n"))
}

func decodeCIBMetadata(data []byte) (cibMetadata, error) {
	var s cibMetadata
	if len(data) > 0 {
		if err := json.Unmarshal(data, &s); err != nil {
			return cibMetadata{}, fmt.Errorf("%w: %w", ErrLineage, err)
		}
	}
	return s, nil
}

// Store.Checkpoint is called when no CIB has been saved for settleIdle. During continuous saves, it is called no later
// than settleMax after the first save since the last checkpoint. A checkpoint blocks saves, so on a slow disk both
// times grow with the duration of the last checkpoint, of which at most maxSettleCost counts.
const settleIdle, settleMax, maxSettleCost = 100 * time.Millisecond, time.Second, 10 * time.Second

const (
	// diskHangTimeout is the time without a completed write after which a disk operation counts as hung.
	diskHangTimeout = 5 * time.Second
	// readOnlyCheckInterval is the time between checks for a read-only file system.
	readOnlyCheckInterval = 10 * time.Second
	// diskWarning is the key of the disk warning in Cluster.warnings.
	diskWarning = "store"
)

// diskFailing reports whether this node cannot store the CIB, because its disk hangs, is full or is read-only.
// Only the loop may call it.
func (c *Cluster) diskFailing() bool { return c.warnings[diskWarning] != "" }

// saver writes CIBs to disk. It belongs to the goroutine of Cluster.save.
type saver struct {
	c           *Cluster
	hangTimeout time.Duration
	settleCost  time.Duration // the duration of the last checkpoint

	next     replica.Store  // the newest CIB waiting to be written; N is 0 if there is none
	lost     []replica.Lost // replaced CIBs with lost edits, which must be saved before next overwrites them
	restored []restoration  // saved lost changes that the cluster has again

	unstored replica.Store // the newest CIB, until it is on disk; N is 0 if there is none
	inRun    int           // N of the last CIB that keepUnstored has copied, or 0

	// These errors cause the disk warning. Each is nil while its operation succeeds.
	hangErr, saveErr, readOnlyErr error
	reported                      string // the warning that was last passed to the loop
}

// run writes CIBs to disk until ctx ends. When ctx ends, it returns even if a write hangs.
func (s *saver) run(ctx context.Context) {
	settle, check := time.NewTimer(settleIdle), time.NewTimer(0)
	var unsettledSince time.Time // time of the first save since the last checkpoint, or zero
	for ctx.Err() == nil {
		if s.next.N > 0 {
			if unsettledSince.IsZero() {
				unsettledSince = time.Now()
			}
			s.saveNext(ctx)
			if left := max(settleMax, 5*s.settleCost) - time.Since(unsettledSince); left > 0 {
				settle.Reset(min(max(settleIdle, s.settleCost), left))
			} else if ctx.Err() == nil && s.settle(ctx) {
				unsettledSince = time.Time{}
			}
			continue
		}
		if len(s.restored) > 0 {
			s.forgetNextRestored(ctx)
			continue
		}
		select {
		case <-ctx.Done():
		case <-s.c.saves.Ready():
			s.collect()
		case <-settle.C:
			if unsettledSince = (time.Time{}); !s.settle(ctx) {
				settle.Reset(settleMax)
			}
		case <-check.C:
			s.readOnlyErr = checkWritable(s.c.opt.Root)
			s.report()
			check.Reset(readOnlyCheckInterval)
		}
	}
	if s.hangErr == nil {
		s.settle(ctx)
	}
}

// collect drains the queue of write requests. If several CIBs are waiting, only the newest has to be written.
func (s *saver) collect() {
	for _, item := range s.c.saves.Take() {
		switch item := item.(type) {
		case replica.Store:
			s.next, s.unstored = item, item
		case replica.Lost:
			s.lost = append(s.lost, item)
		case restoration:
			s.restored = append(s.restored, item)
		}
	}
	if s.hangErr != nil || s.saveErr != nil {
		s.keepUnstored()
	}
}

// await runs a disk operation and returns its result. If the operation hangs, await reports that and keeps waiting
// until ctx ends. It then abandons the operation and leaves s.hangErr set, and no other operation may be started.
func (s *saver) await(ctx context.Context, operation func() error) error {
	result := make(chan error, 1)
	go func() { result <- operation() }()
	timeout := time.NewTimer(s.hangTimeout)
	defer timeout.Stop()
	var abandon <-chan struct{}
	for {
		select {
		case err := <-result:
			s.hangErr = nil
			return err
		case <-s.c.saves.Ready():
			s.collect()
		case <-timeout.C:
			if idle := time.Since(s.c.opt.Store.LastWrite()); idle < s.hangTimeout { // a checkpoint writes several files
				timeout.Reset(s.hangTimeout - idle)
				continue
			}
			s.hangErr, abandon = fmt.Errorf("the disk has not responded for more than %v", s.hangTimeout), ctx.Done()
			s.keepUnstored()
			s.report()
			s.stepStored(replica.Stored{Err: s.hangErr.Error()}) // the DC must not wait for this disk
		case <-abandon:
			return s.hangErr
		}
	}
}

// report passes the disk warning to the loop if it has changed.
func (s *saver) report() {
	text, err := "", cmp.Or(s.hangErr, s.saveErr, s.readOnlyErr)
	if err != nil {
		text = "The configuration cannot be stored on this node: " + err.Error()
	}
	if text == s.reported {
		return
	}
	s.reported = text
	s.c.inbox.Put(func() {
		if s.c.setWarning(diskWarning, text); s.c.diskFailing() {
			s.c.opt.Log.Error("failed to store the CIB", "err", err)
		} else {
			s.c.opt.Log.Info("CIB writes to disk are succeeding again")
		}
		s.c.publish()
	})
}

func (s *saver) stepStored(result replica.Stored) {
	s.c.inbox.Put(func() { s.c.applyEffects(s.c.core.StepReplica(result, time.Now())) })
}

// checkWritable returns an error if the CIB is on a read-only file system. It does not write, because a process
// cannot exit, and so cannot be restarted, while one of its writes hangs.
func checkWritable(root paths.Root) error {
	if err := unix.Access(root.CIBDir(), unix.W_OK); errors.Is(err, unix.EROFS) {
		return fmt.Errorf("%s: %w", root.CIBDir(), err)
	}
	return nil
}

// settle updates cib.xml from the journal, and reports whether that worked.
func (s *saver) settle(ctx context.Context) bool {
	began := time.Now()
	err := s.await(ctx, s.c.opt.Store.Checkpoint)
	if s.settleCost = min(time.Since(began), maxSettleCost); err != nil && s.reported == "" {
		s.c.opt.Log.Warn("cannot update cib.xml; the newer version is in cib.journal", "err", err)
	}
	s.report()
	return err == nil
}

// saveNext first saves the CIBs in s.lost, and then writes s.next. If that fails, the replica requests the write again.
func (s *saver) saveNext(ctx context.Context) {
	next := s.next
	s.next = replica.Store{}
	var err error
	for len(s.lost) > 0 && err == nil {
		err = s.saveLost(ctx)
	}
	if err == nil {
		err = s.await(ctx, func() error { return s.c.writeCIB(next) })
	}
	if err == nil {
		err = s.forgetStored(next)
	}
	result := replica.Stored{N: next.N}
	if s.saveErr = err; err != nil {
		s.keepUnstored()
		result.Err = err.Error()
	}
	s.report()
	s.stepStored(result)
}

// saveLost saves the oldest CIB in s.lost, which holds the CIBs whose edits were discarded.
func (s *saver) saveLost(ctx context.Context) error {
	l := s.lost[0]
	var name string
	if err := s.await(ctx, func() (err error) {
		name, err = lostchanges.Save(s.c.opt.Root, time.Now(), l)
		return err
	}); err != nil {
		return fmt.Errorf("save lost changes of the replaced CIB: %w", err)
	}
	s.lost = s.lost[1:]
	s.c.opt.Log.Warn("the local CIB was replaced and some of its changes were lost; see 'pcs cluster lost-changes'",
		"version", l.Version.String(), "winner", l.Winner.String(), "requests", l.Changes.Requests(), "saved", name)
	s.c.notify(CIBReplaced{Name: name, Doc: l.Doc, Changes: l.Changes})
	if l.Rival != nil {
		s.c.restorations.Put(restoration{l, name})
	}
	s.c.inbox.Put(s.c.publish)
	return nil
}

// forgetNextRestored deletes the saved copy of the oldest changes in s.restored.
func (s *saver) forgetNextRestored(ctx context.Context) {
	r := s.restored[0]
	s.restored = s.restored[1:]
	if err := s.await(ctx, func() error { return s.c.forgetRestored(r) }); err != nil {
		s.c.opt.Log.Warn("cannot delete lost changes that were restored", "saved", r.name, "err", err)
	}
	s.report()
	s.c.inbox.Put(s.c.publish)
}

func (c *Cluster) writeCIB(s replica.Store) error {
	return c.opt.Store.Save(s.Doc, metadataOf(s).encode())
}
