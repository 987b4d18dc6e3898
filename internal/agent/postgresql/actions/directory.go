package actions

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/server"
)

// This file finds the data directory, and keeps two resources from using the same one.

// layoutFile returns the file that has the layout of a resource's last start. It belongs to root.
func (c Call) layoutFile(resource string) string {
	return filepath.Join(c.Root.StateDir(), "postgresql", resource+".json")
}

func (c Call) lastLayout(resource string) (l server.Layout) {
	// There is none before the first start.
	_ = server.AsRoot(func() error { return loadJSON(c.host, c.layoutFile(resource), &l) })
	return l
}

func (c Call) locate(ctx context.Context, owner server.Owner, resource string,
	p postgresql.Params) (server.Layout, error) {
	locator := server.Locator{Root: c.Root, Owner: owner, PGData: p.PGData, BinDir: p.BinDir}
	isNewResource := c.isPreparation() && !c.isForExistingResource() && resource == c.primitive()
	if !isNewResource { // a new resource inherits nothing from a deleted one
		locator.Last = c.lastLayout(resource)
	}
	return locator.Find(ctx)
}

// keepLayout stores the layout of a started instance.
func (i *instance) keepLayout() {
	if i.session == nil || i.lastLayout(i.primitive()) == i.session.Layout {
		return
	}
	err := server.AsRoot(func() error { return storeJSON(i.host, i.layoutFile(i.primitive()), i.session.Layout) })
	if err != nil {
		i.logf("cannot store the location of the database: %v", err)
	}
}

// startedRival returns another resource whose started instance uses this data directory, or "".
func (i *instance) startedRival() string {
	parent := filepath.Dir(i.runDir.path)
	var entries []os.DirEntry
	_ = server.AsRoot(func() (err error) { // without the directory, no instance is started
		entries, err = os.ReadDir(parent)
		return err
	})
	for _, entry := range entries {
		if id, ok := strings.CutPrefix(entry.Name(), runDirPrefix); ok && id != i.primitive() {
			var other session
			runDir{i.host, filepath.Join(parent, entry.Name())}.load("session", &other)
			if server.IsSameDir(other.Layout.DataDir, i.server.DataDir) {
				return id
			}
		}
	}
	return ""
}

// awaitDeletedRival waits until the cluster has stopped a deleted resource that uses this data directory. If a resource
// is renamed, the scheduler starts the new one while it stops the old one.
func (i *instance) awaitDeletedRival(ctx context.Context) {
	rival := i.startedRival()
	if rival == "" {
		return
	}
	if c, err := i.readModel(ctx); err != nil || isConfigured(c, rival) {
		return
	}
	_ = server.Poll(ctx, func() (bool, error) { return i.startedRival() == "", nil }) // the caller checks again
}

// configuredRival returns another resource that has the better claim to this data directory, or "".
func (i *instance) configuredRival(ctx context.Context, v *view, data postgresql.Data) string {
	resources := postgresql.Resources(v.model)
	own := postgresql.DirectoryClaim{Position: len(resources)}
	var others []postgresql.DirectoryClaim
	for position, r := range resources {
		id := r.ConfiguredID()
		cluster, _ := postgresql.ReadCluster(v.model, id) // a damaged record claims nothing
		origin, _ := i.originIn(server.AgentDir(i.server.Layout, i.server.Owner, id))
		isItsDatabase := data.IsUsed() && data.System == cluster.Record.System
		hasRunHere := origin.RecordID == cluster.Record.ID || cluster.Record.Names(i.node())
		claim := postgresql.DirectoryClaim{Cluster: cluster, Position: position, HoldsData: isItsDatabase && hasRunHere}
		if id == i.primitive() {
			own = claim
			continue
		}
		// The paths are set despite errors.
		params, _ := postgresql.ParseParams(v.model.Params(r, v.model.Node(i.node())).Get)
		if layout, _ := i.locate(ctx, i.server.Owner, id, params); server.IsSameDir(layout.DataDir, i.server.DataDir) {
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
	return failure{errInstalled, fmt.Errorf("the resource '%s' already manages %s. "+
		"A second resource needs its own server and pgdata", rival, i.server.DataDir)}
}

// claimDirectory starts the session, unless another resource has started one for the same directory.
func (i *instance) claimDirectory() error {
	var lock *os.File
	err := server.AsRoot(func() (err error) {
		parent := filepath.Dir(i.runDir.path)
		err = os.MkdirAll(parent, 0o755)
		if err == nil {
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
