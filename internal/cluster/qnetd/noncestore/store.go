package noncestore

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gpcs/internal/cib/nonce"
)

// Maximum times for which a request waits for the disk. They leave time for the reply within the client's timeout.
const (
	readWait   = 500 * time.Millisecond
	changeWait = nonce.WriteTimeout - time.Second
)

// errSlow is the problem of a database whose disk access takes longer than a swap may wait.
var errSlow = errors.New("the disk is too slow, or hangs")

// ErrOvertaken means that a change was not executed, because the store has received a request with a later ticket.
var ErrOvertaken = errors.New("a later request has overtaken this one")

// Ticket orders the requests. The caller must take it before the client can send the request. A request that a client
// has abandoned then has an earlier ticket than every request that is sent afterwards.
type Ticket uint64

// Store holds the nonces of all clusters. Create it with New. It is safe for concurrent use.
type Store struct {
	dir string
	log *slog.Logger
	// Tests replace the following.
	sync                         func(*os.File) error
	maxFiles, maxFilesPerCluster int

	lastTicket atomic.Uint64
	accesses   sync.WaitGroup // the disk accesses in progress
	createMu   sync.Mutex     // held while files are counted and created

	mu        sync.Mutex // guards the following, and is never held during a disk access
	databases map[file]*database
	// newestForgotten is the latest ticket of the databases that were removed from the map.
	newestForgotten Ticket
}

// database is what the store remembers about a database. Store.mu guards all fields but turn.
type database struct {
	// turn has an element while a goroutine accesses the file.
	turn chan struct{}
	// users counts the requests and the disk accesses in progress. The entry may be removed only if there are none.
	users int
	// newest is the latest ticket of a read that has arrived, or of a change that has begun.
	newest Ticket
	// accessStart is when the disk access in progress began, or zero. isChanging is true if that access is not a read.
	accessStart time.Time
	isChanging  bool
	last        state
	requestedAt time.Time // when the last request arrived
}

// New returns a store that keeps its files in dir. It creates dir when it needs it.
func New(dir string, log *slog.Logger) *Store {
	return &Store{dir: dir, log: log, sync: (*os.File).Sync, maxFiles: maxFiles, maxFilesPerCluster: maxFilesPerCluster,
		databases: map[file]*database{}}
}

// Wait waits for the disk accesses in progress. No request may be in progress.
func (s *Store) Wait() { s.accesses.Wait() }

// HasCluster reports whether the store may have a nonce of a cluster. It reads the directory.
func (s *Store) HasCluster(cluster string) bool {
	names, err := listFiles(s.dir)
	prefix := file{cluster: strings.ToLower(cluster)}.clusterPrefix()
	return err != nil || slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, prefix) })
}

// NewTicket returns a ticket that is later than all earlier ones.
func (s *Store) NewTicket() Ticket { return Ticket(s.lastTicket.Add(1)) }

// Do executes a request from an authenticated node of a cluster. The only error is ErrOvertaken. The client may then
// repeat the request with a new ticket.
func (s *Store) Do(ctx context.Context, cluster string, ticket Ticket, r nonce.Request) (nonce.Reply, error) {
	if err := r.Check(); err != nil {
		return nonce.Failure(nonce.Invalid, err.Error()), nil
	}
	f := file{dir: s.dir, cluster: strings.ToLower(cluster), database: r.Database} // certificates ignore case too
	d := s.acquire(f, ticket, r)
	defer s.release(d)

	wait := changeWait
	if r.Op == nonce.Read {
		wait = readWait
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	select {
	case d.turn <- struct{}{}:
	case <-ctx.Done():
		return s.replyWithoutDisk(d, r), nil
	}
	last, err := s.beginAccess(d, ticket, r)
	if err != nil {
		<-d.turn
		return nonce.Reply{}, err
	}
	done := make(chan nonce.Reply, 1)
	s.accesses.Go(func() {
		next, outcome := s.execute(f, last, r)
		s.logAccess(f, last, s.endAccess(d, next), r)
		<-d.turn
		done <- next.reply(outcome)
	})
	select {
	case reply := <-done:
		return reply, nil
	case <-ctx.Done():
		return s.replyWithoutDisk(d, r), nil
	}
}

// acquire returns the entry of a database for a request that has arrived. The caller must release it.
func (s *Store) acquire(f file, ticket Ticket, r nonce.Request) *database {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := s.databases[f]
	if d == nil {
		if len(s.databases) >= s.maxFiles {
			s.forgetIdleLocked()
		}
		d = &database{turn: make(chan struct{}, 1), newest: s.newestForgotten}
		s.databases[f] = d
	}
	d.users++
	d.requestedAt = time.Now()
	if r.Op == nonce.Read { // it may be answered without getting its turn
		d.newest = max(d.newest, ticket)
	}
	return d
}

func (s *Store) release(d *database) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d.users--
}

// forgetIdleLocked bounds the memory that requests for arbitrary databases can use. The files stay.
func (s *Store) forgetIdleLocked() {
	for f, d := range s.databases {
		if d.users == 0 {
			s.newestForgotten = max(s.newestForgotten, d.newest)
			delete(s.databases, f)
		}
	}
}

// beginAccess records the start of a disk access, and returns the result of the previous one. The caller must have
// the database's turn.
func (s *Store) beginAccess(d *database, ticket Ticket, r nonce.Request) (state, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	isChange := r.Op != nonce.Read
	// The client may have abandoned this change, and a node may rely on the reply to the later request. The change
	// would then replace a nonce that both records have, and block the next failover.
	if isChange && ticket < d.newest {
		return state{}, ErrOvertaken
	}
	d.newest = max(d.newest, ticket)
	d.users++
	d.accessStart = time.Now()
	d.isChanging = isChange
	return d.last, nil
}

// endAccess records the result of a disk access, and returns the recorded state.
func (s *Store) endAccess(d *database, next state) state {
	s.mu.Lock()
	defer s.mu.Unlock()
	if next.problem == nil && time.Since(d.accessStart) > changeWait {
		next = state{problem: errSlow} // reads fail until a write is fast enough for a swap
	}
	d.last = next
	d.users--
	d.accessStart = time.Time{}
	d.isChanging = false
	return next
}

// replyWithoutDisk returns the reply to a request that cannot wait for the disk any longer. A test write that is
// slow, but fast enough for a swap, does not make a read fail.
func (s *Store) replyWithoutDisk(d *database, r nonce.Request) nonce.Reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	isLastCurrent := d.last.isDurable() && !d.isChanging
	switch {
	case d.last.problem != nil:
		return d.last.reply(nonce.CannotStore)
	case r.Op == nonce.Read && isLastCurrent && !d.hangs():
		return d.last.reply(nonce.Done)
	}
	return nonce.Failure(nonce.CannotStore, errSlow.Error())
}

// hangs reports whether the disk access in progress has taken longer than a swap may wait.
func (d *database) hangs() bool {
	return !d.accessStart.IsZero() && time.Since(d.accessStart) > changeWait
}

// logAccess logs what a disk access has changed or found.
func (s *Store) logAccess(f file, last, next state, r nonce.Request) {
	log := s.log.With("cluster", f.cluster, "database", f.database)
	switch {
	case next.problem != nil && last.problem == nil:
		log.Error("cannot store the nonce of a database; its failover would block", "err", next.problem)
	case next.problem != nil:
	case next.isDamaged && !last.isDamaged:
		log.Error("nonce file is damaged; the database's primary will replace it", "file", f.path())
	case r.Op != nonce.Read && next.nonce == r.New && next.nonce != last.nonce:
		log.Info("database nonce changed", "op", r.Op)
	case last.problem != nil:
		log.Info("can store the nonce of a database again")
	}
}
