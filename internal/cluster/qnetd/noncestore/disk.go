package noncestore

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"gpcs/internal/cib/nonce"
)

// This file executes a request on the disk. Its functions can block for as long as the disk hangs.

// Maximum numbers of nonce files. Each occupies one block of the file system.
const (
	maxFilesPerCluster = 1024
	maxFiles           = 16384
)

// testInterval is the minimum time between two test writes for a database, as long as they succeed.
const testInterval = 30 * time.Second

// state is the result of a database's last disk access.
type state struct {
	// nonce is "" if there is no file, and a random placeholder if the file is damaged.
	nonce     string
	isDamaged bool
	// writtenAt is the time of the last successful write, which has made nonce durable. It is zero before the first
	// access and after a failed one, because the page cache can then be ahead of the disk.
	writtenAt time.Time
	// problem is why the access has failed, or nil.
	problem error
}

func (st state) isDurable() bool { return !st.writtenAt.IsZero() }

func (st state) reply(outcome nonce.Outcome) nonce.Reply {
	if st.problem != nil {
		return nonce.Failure(nonce.CannotStore, st.problem.Error())
	}
	return nonce.Reply{Outcome: outcome, Nonce: st.nonce, IsDamaged: st.isDamaged}
}

// execute applies a request to a file. last is the result of the previous call for that file.
func (s *Store) execute(f file, last state, r nonce.Request) (state, nonce.Outcome) {
	found, err := load(f, last)
	if err != nil {
		return state{problem: withoutPath(err)}, nonce.CannotStore
	}
	after, outcome := r.Apply(found.nonce)
	// A killed server or a failed fsync can leave a nonce in the page cache. A reply must not show it before it is
	// durable, because a power loss would then bring the previous nonce back.
	isFoundDurable := last.isDurable() && found.nonce == last.nonce
	isTestDue := r.Op == nonce.Read && time.Since(last.writtenAt) >= testInterval
	if isFoundDurable && after == found.nonce && !isTestDue {
		return last, outcome
	}
	next := state{nonce: after, isDamaged: found.isDamaged && after == found.nonce}
	err = s.write(f, found, next)
	if err == nil && !isFoundDurable {
		err = f.syncDirectories()
	}
	if err != nil {
		return state{problem: withoutPath(err)}, nonce.CannotStore
	}
	next.writtenAt = time.Now()
	return next, outcome
}

// load reads a file. The placeholder of a damaged file stays the same until a swap replaces it.
func load(f file, last state) (state, error) {
	stored, err := f.load()
	switch {
	case !errors.Is(err, errDamaged):
		return state{nonce: stored}, err
	case last.isDamaged:
		return state{nonce: last.nonce, isDamaged: true}, nil
	}
	return state{nonce: "damaged-" + rand.Text(), isDamaged: true}, nil
}

// write changes a file from the state found to next. If they are equal, it tests whether a swap could be stored.
func (s *Store) write(f file, found, next state) error {
	exists := found.nonce != ""
	switch {
	case exists && next.nonce == "":
		return errors.Join(os.Remove(f.path()), f.syncDirectories())
	case exists && !found.isDamaged:
		return f.overwrite(next.nonce, s.sync)
	}
	s.createMu.Lock()
	defer s.createMu.Unlock()
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	if err := s.checkLimits(f); err != nil && !exists {
		return err
	}
	if next.nonce == found.nonce {
		return f.testCreate()
	}
	return f.create(next.nonce)
}

// checkLimits returns an error if the store has no room for f as an additional file.
func (s *Store) checkLimits(f file) error {
	names, err := listFiles(f.dir)
	if err != nil {
		return err
	}
	prefix, ofCluster := f.clusterPrefix(), 0
	for _, name := range names {
		if strings.HasPrefix(name, prefix) {
			ofCluster++
		}
	}
	switch {
	case ofCluster >= s.maxFilesPerCluster:
		return fmt.Errorf("%s has the maximum of %d nonces for this cluster", f.dir, s.maxFilesPerCluster)
	case len(names) >= s.maxFiles:
		return fmt.Errorf("%s has the maximum of %d nonces", f.dir, s.maxFiles)
	}
	return nil
}

// withoutPath shortens an error of the file system to its cause, such as "no space left on device". The names of
// temporary files would make a lasting problem look different each time.
func withoutPath(err error) error {
	if pathError, ok := errors.AsType[*fs.PathError](err); ok {
		return pathError.Err
	}
	if linkError, ok := errors.AsType[*os.LinkError](err); ok {
		return linkError.Err
	}
	return err
}
