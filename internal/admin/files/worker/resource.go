package worker

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/moby/sys/mountinfo"

	"gpcs/internal/admin/files"
	"gpcs/internal/admin/files/tree"
	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/actions"
	"gpcs/internal/agent/postgresql/server"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib/trait"
)

// resource holds the files and the service of one resource on this node.
type resource struct {
	files.Set
	root     paths.Root
	tree     *tree.Tree
	database *server.Server // nil unless the resource is PostgreSQL
}

// unavailableError means that a database is missing on the node, or is being copied.
type unavailableError struct{ error }

// openResource locates the files. shared has the result of sharedMounts. If needsState is false, it tolerates a state directory that it
// cannot create.
func openResource(ctx context.Context, root paths.Root, set files.Set, shared map[string]string, needsState bool) (*resource, error) {
	r := &resource{Set: set, root: root, tree: &tree.Tree{Base: root, Excludes: set.Excludes, LeftOut: maps.Clone(shared)}}
	for _, dir := range files.NodeDirectories {
		r.tree.LeftOut[dir] = "it belongs to the node"
	}
	for _, dir := range set.Mounts {
		r.tree.LeftOut[dir] = "the cluster mounts a file system there"
	}
	for _, name := range set.Paths {
		r.tree.Roots = append(r.tree.Roots, tree.Root{Path: name})
	}
	user := "root"
	if set.Server == trait.ServerPostgreSQL {
		params := postgresql.Params{PGData: set.Database.PGData, BinDir: set.Database.BinDir, User: set.Database.User}
		var err error
		if r.database, err = actions.FindServer(ctx, root, set.Resource, params); err != nil {
			return nil, unavailableError{err}
		}
		user = r.database.Owner.Name
	}
	if needsState || !set.HasOnlyUnitFiles() {
		if err := r.openState(user); err != nil && needsState {
			return nil, err
		}
	}
	if r.database != nil {
		if err := r.enterDatabase(); err != nil {
			r.close()
			return nil, err
		}
	}
	return r, nil
}

// openState opens a directory that only the given user can write. That user cannot reach it by name.
func (r *resource) openState(user string) (err error) {
	dir := path.Join(r.root.StateDir(), "files", user, r.Resource)
	if err = os.MkdirAll(dir, 0o700); err == nil && r.database != nil {
		err = r.database.Owner.Own(dir)
	}
	if err == nil {
		r.tree.State, err = os.OpenRoot(dir)
	}
	return err
}

// enterDatabase becomes the database's user, and adds its configuration to the tree.
func (r *resource) enterDatabase() error {
	db, t := r.database, r.tree
	if err := db.Owner.Assume(); err != nil {
		return err
	}
	if !db.SharedFiles.HasSettledData() {
		return unavailableError{fmt.Errorf("%s has no database yet, or is being rebuilt. Wait until the standby runs", db.DataDir)}
	}
	t.IsUnprivileged, t.Editor = true, postgresql.SharedText{}
	for _, dir := range db.SharedFiles.DatabaseDirs() {
		t.LeftOut[r.relative(dir)] = "it holds a database"
	}
	t.LeftOut[r.relative(db.Dir)] = "it belongs to the agent"
	dataDir := r.relative(db.DataDir)
	for _, dir := range slices.Compact([]string{r.relative(db.ConfigDir), dataDir}) {
		// An added path may name a file of the directory that is not configuration. It must not cover what this root covers.
		t.Roots = slices.DeleteFunc(t.Roots, func(added tree.Root) bool {
			name, isBelow := strings.CutPrefix(added.Path, dir+"/")
			return added.Admits == nil && (added.Path == dir || isBelow && server.IsSharedFile(name, false))
		})
		if dir == dataDir || !files.AnyContains(r.Paths, path.Dir(dir)) {
			t.Roots = append(t.Roots, tree.Root{Path: dir, Admits: server.IsSharedFile})
		}
	}
	return nil
}

// relative returns a path as seen from the node's root directory.
func (r *resource) relative(name string) string {
	return path.Join("/", strings.TrimPrefix(name, r.root.Join("/")))
}

func (r *resource) close() {
	if r.tree.Close(); r.tree.State != nil {
		_ = r.tree.State.Close()
	}
}

// sharedTypes are the file systems that several nodes can mount, or that mount such file systems on access.
var sharedTypes = []string{"9p", "afs", "autofs", "beegfs", "ceph", "cifs", "fuse", "gfs2", "glusterfs", "gpfs", "lustre", "nfs", "nfs4", "ocfs2",
	"smb3", "virtiofs"}

// sharedMounts maps the mount points of shared file systems to the reason for leaving them out. It accesses none of them.
func sharedMounts() map[string]string {
	table, _ := mountinfo.GetMounts(nil) // without /proc, gpcsd does not run
	mounts := map[string]string{}
	for _, m := range table {
		delete(mounts, m.Mountpoint) // the last mount of a directory hides the others
		if family, _, _ := strings.Cut(m.FSType, "."); slices.Contains(sharedTypes, family) {
			mounts[m.Mountpoint] = "it is a shared file system (" + m.FSType + ")"
		}
	}
	return mounts
}
