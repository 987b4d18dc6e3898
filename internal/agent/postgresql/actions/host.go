package actions

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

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
	// randomText is crypto/rand.Text.
	randomText() string

	spawn(i *instance, b background, input any) error
	isActive(d runDir, b background) bool
	sendKill(d runDir, b background)

	// findServer returns a server together with an error if it can be stopped, but not started. s may be nil.
	findServer(ctx context.Context, c Call, params postgresql.Params, s *session) (*localServer, error)
	// assumeOwner is server.Owner.Assume.
	assumeOwner(owner server.Owner) error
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

func (linuxHost) randomText() string { return rand.Text() }

func (linuxHost) assumeOwner(owner server.Owner) error { return owner.Assume() }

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
	} else {
		layout, err = c.locate(ctx, owner, c.primitive(), params)
		if layout.DataDir == "" {
			return nil, err
		}
	}
	options := server.Options{Layout: layout, Owner: owner, Resource: c.primitive(), Root: c.Root, TLS: params.TLS}
	if c.Action == jobAction {
		syscall.CloseOnExec(inheritedLock) // a server that the job starts must not keep the lock
		options.Lock = os.NewFile(inheritedLock, "lock")
	}
	return newLocalServer(server.New(options)), err
}
