package actions

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/agent/postgresql/wal"
)

// instance is this node's instance of the resource, during one action.
type instance struct {
	Call
	params postgresql.Params
	// paramsProblem names the invalid parameters that have been replaced by their defaults.
	paramsProblem error
	passwords     postgresql.Passwords
	server        *localServer
	runDir        runDir
	// session is nil while the instance is stopped.
	session  *session
	exitCode int
}

// session is what a started instance remembers between actions.
type session struct {
	// Layout is kept, because RHEL's configuration is in the data directory, and is missing during a copy.
	Layout server.Layout
	// ExpectsServer is true if it is a failure that the server is not running.
	// An action sets it when it starts the server. It clears it when it leaves the server stopped, or starts a job that
	// may.
	ExpectsServer bool
	// IsPrimary is true from the end of a promotion until the demotion has stopped the server. The monitor fails if the
	// server's role is another one.
	IsPrimary bool
	// HasFailed is true if the primary's last monitor has failed.
	HasFailed bool
	// HasFailedDisk is true if that monitor has failed with errWALStalled.
	HasFailedDisk bool
	// Written is the Decision of the last record whose storage the cluster has acknowledged to this instance.
	// writeRecord clears it before each attempt, and sets it afterwards.
	Written string
	// Sealed and SealedAt are as in postgresql.Status. seal stores them before it disconnects the server, and no action
	// connects the server to a primary while they apply. A failed seal and a completed promotion clear Sealed.
	Sealed   bool
	SealedAt int64
	// DisconnectedSince is when a standby last began to wait for its primary, or a primary for its first standby.
	DisconnectedSince time.Time
	// PeerAddresses is the result of resolving PeerHosts, separated by spaces.
	PeerHosts, PeerAddresses string
	// ProbedAt is when the primary last tried to connect to its standbys.
	ProbedAt time.Time
	// Sample is the position that the primary will record as confirmed once it is stored, or 0.
	Sample    wal.LSN
	SampledAt time.Time
	// Refusal measures for how long logins have failed, and Replay for how long the replay has not advanced.
	Refusal, Replay observation
	// Request measures for how long an administrator's request has been waiting.
	Request observation
	// Stopping has the nodes whose stop was announced to this primary at StoppingAt. The notification after the stop
	// clears it, and so does a promotion.
	Stopping   postgresql.Names
	StoppingAt time.Time
	// Stall and WALStall are updated by the primary's monitor, and cleared by a promotion.
	Stall    postgresql.Stall
	WALStall postgresql.WALStall
	// Disconnected measures for how long the same standbys have claimed to stream without a connection.
	Disconnected observation
	// Full measures for how long the primary has had no free connection. A promotion clears it.
	Full observation
	// AwaitedSlots has the slots whose consumers have not continued since PromotedAt.
	AwaitedSlots postgresql.Names
	PromotedAt   time.Time
	// PrimarySlots has the slots of the last primary. After a promotion, only those remain that this node lacks.
	PrimarySlots postgresql.Names
	// MissingSlots measures for how long a streaming standby has lacked slots.
	MissingSlots observation
	// RolePassword is the fingerprint of the derived password that this primary has given the role, or "".
	RolePassword string
	// HasReadScore is true once the instance has set its postgresql.ReadAttribute.
	HasReadScore bool
	// MustCompareWAL is true if the server may have run outside the cluster since it was last the primary or followed
	// one. Each start of a stopped standby sets it. A demotion or a connection to the primary clears it.
	MustCompareWAL bool
}

var errUnreachable = errors.New("the instance is started, but the agent cannot manage it")

// openInstance locates the server. It returns an instance together with an error if the server can be stopped, but not
// started. It returns no instance if another resource has started one in the same directory.
func openInstance(ctx context.Context, c Call, params postgresql.Params) (*instance, error) {
	if c.primitive() == "" {
		return nil, errors.New("OCF_RESOURCE_INSTANCE is not set")
	}
	i := &instance{Call: c, params: params, passwords: c.readPasswords(params)}
	i.runDir = runDir{c.host, filepath.Join(c.Root.Join(catalog.StateDir), runDirPrefix+c.primitive())}
	i.runDir.load("session", &i.session)
	var err error
	i.server, err = c.host.findServer(ctx, c, params, i.session)
	if i.server == nil {
		return nil, err
	}
	if i.session == nil {
		if c.Action == "start" {
			i.awaitDeletedRival(ctx)
		}
		if err := i.refuseRival(i.startedRival()); err != nil {
			return nil, err
		}
	}
	return i, err
}

// openAsOwner is like openInstance, but also makes this process use files as the database's owner. After an error, the
// instance must not be used.
func openAsOwner(ctx context.Context, c Call, params postgresql.Params) (*instance, error) {
	i, err := openInstance(ctx, c, params)
	if err != nil {
		return nil, err
	}
	return i, i.host.assumeOwner(i.server.Owner)
}

// updateSession changes the session and stores it. It starts one if there is none.
func (i *instance) updateSession(change func(*session)) error {
	before := i.session
	after := session{Layout: i.server.Layout}
	if before != nil {
		after = *before
	}
	change(&after)
	i.session = &after
	if before != nil && after == *before {
		return nil
	}
	return i.runDir.store("session", after)
}

// isPromoted reports whether the instance is started, and the cluster has promoted it.
func (i *instance) isPromoted() bool { return i.session != nil && i.session.IsPrimary }

// leaveServerStopped notes that a stopped server is not a failure.
func (i *instance) leaveServerStopped() error {
	return i.updateSession(func(s *session) { s.ExpectsServer = false })
}

// disconnectedFor returns for how long isDisconnected has been true.
func (i *instance) disconnectedFor(isDisconnected bool) (time.Duration, error) {
	now := time.Now()
	err := i.updateSession(func(s *session) {
		if !isDisconnected {
			s.DisconnectedSince = time.Time{}
		} else if s.DisconnectedSince.IsZero() || s.DisconnectedSince.After(now) {
			s.DisconnectedSince = now
		}
	})
	if !isDisconnected {
		return 0, err
	}
	return now.Sub(i.session.DisconnectedSince), err
}

// runDir is a directory that belongs to root and lasts until the next boot.
type runDir struct {
	host host
	path string
}

// runDirPrefix precedes the resource's ID in the name of its runDir.
const runDirPrefix = "postgresql-"

func (d runDir) file(name string) string { return filepath.Join(d.path, name) }

// load reads a file. It leaves the value unchanged if there is none.
func (d runDir) load(name string, into any) {
	_ = server.AsRoot(func() error { return loadJSON(d.host, d.file(name), into) })
}

func (d runDir) store(name string, value any) error {
	return server.AsRoot(func() error { return storeJSON(d.host, d.file(name), value) })
}

func (d runDir) remove(name string) error {
	return server.AsRoot(func() error { return d.host.removeAll(d.file(name)) })
}

func loadJSON(h host, file string, into any) error {
	text, err := h.readFile(file)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

func storeJSON(h host, file string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return h.writeFile(file, append(text, '\n'))
}
