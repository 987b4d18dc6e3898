package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/atomicfile"
)

// Copier fills an empty data directory, with pg_basebackup or with the administrator's script. Each part of the copy
// grows in a partialCopy on its own file system.
type Copier struct {
	*installation
	volumes     *Volumes
	config      *Config
	credentials *Credentials
	sessions    *Sessions
	journal     *journal
	stash       *Stash
}

// HasPartialCopy reports whether a copy, or the move before it, has begun, and has neither ended nor been discarded.
func (c *Copier) HasPartialCopy() bool {
	return exists(c.inData(partialCopy)) || exists(c.journal.file())
}

// copyTarget says where a copy goes.
type copyTarget struct {
	dataDir string
	walDir  string // "" if the WAL is an ordinary subdirectory
	// primary has the primary's tablespaces, and local their locations on this node.
	primary, local tablespaces
}

// dirs returns the directories in the order in which their copies are completed.
func (t copyTarget) dirs() []string {
	dirs := slices.Sorted(maps.Values(t.local))
	if t.walDir != "" {
		dirs = append(dirs, t.walDir)
	}
	return append(dirs, t.dataDir)
}

func (t copyTarget) inPartial(name ...string) string {
	return filepath.Join(append([]string{t.dataDir, partialCopy}, name...)...)
}

func (t copyTarget) discard() (err error) {
	for _, dir := range t.dirs() {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, partialCopy)))
	}
	return err
}

// beginCopy discards any earlier attempt, and claims the locations of the primary's tablespaces. A node keeps its own
// location of a tablespace.
func (c *Copier) beginCopy(ctx context.Context, primary Peer, walDir string) (t copyTarget, err error) {
	t = copyTarget{dataDir: c.DataDir, walDir: c.volumes.walVolume(walDir), local: tablespaces{}}
	if err := errors.Join(t.discard(), os.MkdirAll(c.DataDir, 0o700), os.Chmod(c.DataDir, 0o700)); err != nil {
		return t, err
	}
	err = c.sessions.queryJSON(ctx, c.credentials.senderConninfo(primary), `select coalesce(json_object_agg(oid, location), '{}')
		from pg_tablespace, pg_tablespace_location(oid) location where starts_with(location, '/')`, &t.primary)
	if err != nil || len(t.primary) == 0 {
		return t, err
	}
	_, own, stashErr := c.stash.find()
	r, journalErr := c.journal.load()
	version, err := c.Version(ctx)
	if err := errors.Join(stashErr, journalErr, err); err != nil {
		return t, err
	}
	for oid, location := range t.primary {
		location = cmp.Or(own.Tablespaces[oid], filepath.Clean(location))
		if err := c.checkLocation(location, version); err != nil {
			return t, err
		}
		t.local[oid], r.Owned[location] = location, version
	}
	return t, errors.Join(t.discard(), c.journal.store(r))
}

// checkLocation returns an error unless a copy can put a tablespace into a directory.
func (c *Copier) checkLocation(location, version string) error {
	if c.isInData(location) {
		return fmt.Errorf("the primary's tablespace %s is inside the data directory. "+
			"Move it to another directory there", location)
	}
	if err := os.MkdirAll(location, 0o700); err != nil || !isWritable(location) {
		return fmt.Errorf("the primary has a tablespace in %s. Create that directory on this node, with the owner %s",
			location, c.Owner.Name)
	}
	if names := versionEntries(location, version); len(names) > 0 {
		return fmt.Errorf("the copy needs %s, which has the tablespace of an unknown database. "+
			"If no server uses that, move it away",
			filepath.Join(location, names[0]))
	}
	return nil
}

// DamageFile is in the agent's directory. It names the files in which the last copy has found wrong checksums.
const DamageFile = "damaged-files"

// Copy fills the empty data directory with pg_basebackup. walDir is the empty directory for the WAL, or "" for pg_wal.
// Damaged pages are copied as they are, because all other data would otherwise have no standby. DamageFile then names
// them.
func (c *Copier) Copy(ctx context.Context, primary Peer, node, walDir string, progress func(percent int64)) error {
	note := filepath.Join(c.Dir, DamageFile)
	err := c.copyWith(ctx, primary, node, walDir, progress)
	if err == nil {
		_ = removeIfExists(note) // a stale file only causes advice
	}
	if err == nil || !strings.Contains(err.Error(), "pg_basebackup: error: checksum error occurred") {
		return err
	}
	files := regexp.MustCompile(`(?:global|base/\d+|PG_\w+/\d+)/\d+(?:_\w+)?(?:\.\d+)?`).FindAllString(err.Error(), -1)
	names := cmp.Or(strings.Join(slices.Compact(files), ", "), "the files that the primary's log names")
	if writeErr := atomicfile.Write(note, []byte(names+"\n"), 0o600); writeErr != nil {
		return errors.Join(err, writeErr)
	}
	return c.copyWith(ctx, primary, node, walDir, progress, "--no-verify-checksums")
}

// copyWith runs pg_basebackup once, with additional options.
func (c *Copier) copyWith(ctx context.Context, primary Peer, node, walDir string, progress func(percent int64),
	options ...string) error {
	t, err := c.beginCopy(ctx, primary, walDir)
	if err != nil {
		return err
	}
	// The node's own slot keeps the WAL from the end of the copy until the server connects.
	cmd := c.command(ctx, "pg_basebackup", "--progress", "--checkpoint=fast", "--no-password", "--no-manifest",
		"--slot="+postgresql.StandbyName(node), "--pgdata="+t.inPartial(), "--dbname="+c.credentials.conninfo(primary))
	cmd.Args = append(cmd.Args, options...)
	if t.walDir != "" {
		cmd.Args = append(cmd.Args, "--waldir="+filepath.Join(t.walDir, partialCopy))
	}
	escape := strings.NewReplacer("=", `\=`).Replace
	for oid, location := range t.local {
		mapping := escape(t.primary[oid]) + "=" + escape(filepath.Join(location, partialCopy))
		cmd.Args = append(cmd.Args, "--tablespace-mapping="+mapping)
	}
	free, err := freeSpace(c.DataDir)
	if err != nil {
		return err
	}
	err = c.transfer(cmd, func(percent, total int64) error {
		if total > free {
			return fmt.Errorf("the database has %d MB, and %s has %d MB free", total>>20, c.DataDir, free>>20)
		}
		progress(percent)
		return nil
	})
	for oid, location := range t.local {
		if link := t.inPartial("pg_tblspc", oid); err == nil && exists(link) {
			err = relink(link, location)
		}
	}
	if err != nil {
		return errors.Join(err, t.discard())
	}
	return c.endCopy(t)
}

// endCopy moves a finished copy into its directories, and restores the node's own files.
func (c *Copier) endCopy(t copyTarget) error {
	err := atomicfile.Write(t.inPartial("standby.signal"), nil, 0o600)
	if err == nil && t.walDir != "" {
		err = relink(t.inPartial("pg_wal"), t.walDir)
	}
	for _, dir := range t.dirs() {
		switch {
		case err != nil:
		case dir == t.dataDir || dir == t.walDir:
			err = completeCopy(dir)
		case exists(filepath.Join(dir, partialCopy)):
			err = moveUp(dir, partialCopy)
		}
	}
	if err != nil {
		return errors.Join(err, t.discard())
	}
	return c.stash.unstash(true)
}

// completeCopy moves a finished copy up into its directory.
func completeCopy(dir string) error {
	if len(movableEntries(dir)) > 0 {
		return fmt.Errorf("files have been added to %s during the copy", dir)
	}
	return moveUp(dir, partialCopy)
}
