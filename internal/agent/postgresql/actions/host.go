package actions

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/catalog"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/paths"
)

// host provides the agent's own files, its background processes and the server. The tests replace it with a model.
type host interface {
	readFile(name string) ([]byte, error)
	// writeFile replaces a file atomically and durably.
	writeFile(name string, text []byte) error
	removeAll(name string) error

	spawn(i *instance, b background, input any) error
	isActive(d runDir, b background) bool
	sendKill(d runDir, b background)

	// findServer returns a server together with an error if it can be stopped, but not started. s may be nil.
	findServer(ctx context.Context, c Call, params postgresql.Params, s *session) (*localServer, error)
}

// localServer is this node's PostgreSQL. The fields are as in server.Server.
type localServer struct {
	database
	server.Layout
	Owner server.Owner
	Dir   string
}

type linuxHost struct{ root paths.Root }

func (linuxHost) readFile(name string) ([]byte, error) { return os.ReadFile(name) }
func (h linuxHost) writeFile(name string, text []byte) error {
	// A change of the synchronous set or a promotion must not fail because /run is full.
	if dir := h.root.Join(catalog.StateDir); strings.HasPrefix(name, dir+"/") {
		return atomicfile.Reserve(filepath.Join(dir, "postgresql.reserve")).Write(name, text)
	}
	return atomicfile.Write(name, text, 0o600)
}
func (linuxHost) removeAll(name string) error { return os.RemoveAll(name) }

func (linuxHost) findServer(ctx context.Context, c Call, params postgresql.Params, s *session) (*localServer, error) {
	owner, err := server.LookupOwner(params.User)
	if err != nil && s != nil {
		return nil, fmt.Errorf("%w: %w", errUnreachable, err)
	} else if err != nil {
		return nil, err
	}
	var layout server.Layout
	if s != nil {
		layout = s.Layout
	} else if layout, err = c.locate(ctx, owner, c.primitive(), params); layout.DataDir == "" {
		return nil, err
	}
	found := server.New(layout, owner, c.primitive())
	if found.TLS = params.TLS; c.Action == jobAction {
		syscall.CloseOnExec(inheritedLock) // a server that the job starts must not keep the lock
		found.Lock = os.NewFile(inheritedLock, "lock")
	}
	return &localServer{installedServer{found, c.Root}, layout, owner, found.Dir}, err
}

// installedServer implements database.
type installedServer struct {
	*server.Server
	root paths.Root
}

func (s installedServer) AssumeOwner() error { return s.Owner.Assume() }

func (s installedServer) StopService(ctx context.Context, limit time.Duration) error {
	return server.Service{Server: s.Server, Root: s.root}.Stop(ctx, limit)
}

func (s installedServer) StartCommand() string {
	return server.Service{Server: s.Server, Root: s.root}.StartCommand()
}
