package actions

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file keeps two resources from using one data directory.

// startedRival returns another resource whose started instance uses this data directory, or "".
func (i *instance) startedRival() string {
	parent := filepath.Dir(string(i.runDir))
	var entries []os.DirEntry
	_ = server.AsRoot(func() (err error) { // without the directory, no instance is started
		entries, err = os.ReadDir(parent)
		return err
	})
	for _, entry := range entries {
		if id, ok := strings.CutPrefix(entry.Name(), runDirPrefix); ok && id != i.primitive() {
			var other session
			runDir(filepath.Join(parent, entry.Name())).load("session", &other)
			if server.IsSameDir(other.Layout.DataDir, i.server.DataDir) {
				return id
			}
		}
	}
	return ""
}

// configuredRival returns another resource that has the better claim to this data directory, or "".
func (i *instance) configuredRival(v *view, data postgresql.Data) string {
	resources := postgresql.Resources(v.model)
	own := postgresql.DirectoryClaim{Position: len(resources)}
	var others []postgresql.DirectoryClaim
	for position, r := range resources {
		id := r.ConfiguredID()
		// The directory is set despite other errors, and a damaged record claims nothing.
		layout, _ := server.FindLayout(i.Root, v.model.Params(r, v.model.Node(i.node())).Get("pgdata"), "")
		cluster, _ := postgresql.ReadCluster(v.model, id)
		origin, _ := (&instance{server: server.New(i.server.Layout, i.server.Owner, id)}).origin()
		claim := postgresql.DirectoryClaim{Cluster: cluster, Position: position, HoldsData: data.IsUsed() &&
			data.System == cluster.Record.System && (origin.RecordID == cluster.Record.ID || cluster.Record.Names(i.node()))}
		if id == i.primitive() {
			own = claim
		} else if server.IsSameDir(layout.DataDir, i.server.DataDir) {
			others = append(others, claim)
		}
	}
	for _, other := range others {
		if other.Precedes(own) {
			return other.Primitive
		}
	}
	return ""
}

// refuseRival returns an error unless rival is "".
func (i *instance) refuseRival(rival string) error {
	if rival == "" {
		return nil
	}
	return failure{errInstalled, fmt.Errorf("the resource '%s' already manages %s. A second resource needs its own server "+
		"and pgdata", rival, i.server.DataDir)}
}

// claimDirectory starts the session, unless another resource has started one for the same directory.
func (i *instance) claimDirectory() error {
	var lock *os.File
	err := server.AsRoot(func() (err error) {
		parent := filepath.Dir(string(i.runDir))
		if err = os.MkdirAll(parent, 0o755); err == nil {
			lock, err = os.OpenFile(filepath.Join(parent, "postgresql.lock"), os.O_RDONLY|os.O_CREATE, 0o600)
		}
		return err
	})
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}
	if err := i.refuseRival(i.startedRival()); err != nil {
		return err
	}
	return i.updateSession(func(*session) {})
}
