package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// This file fills an empty data directory with a script of the administrator's. The script is a file of the database's
// owner, and not a parameter, so that the right to change the CIB does not include running commands as that user.

// Script returns the name of the script.
func (c *Copier) Script() string { return filepath.Join(c.Dir, "copy.sh") }

// HasScript reports whether the administrator has written the script.
func (c *Copier) HasScript() bool { return exists(c.Script()) }

// CopyByScript is like Copy, but runs the script. up describes the primary. The result needs CatchUpSettings for its
// first start.
func (c *Copier) CopyByScript(ctx context.Context, primary Peer, up PeerState, walDir string) error {
	t, err := c.beginCopy(ctx, primary, walDir)
	if err != nil {
		return err
	}
	err = c.runScript(ctx, t.inPartial())
	if err == nil {
		err = c.backupIn(t.inPartial()).adapt(ctx, primary, up)
	}
	if err == nil && t.walDir != "" {
		err = t.moveWAL()
	}
	for _, dir := range append(t.dirs(), t.inPartial()) { // the script may have flushed nothing
		if err == nil {
			err = syncFileSystem(dir)
		}
	}
	if err != nil {
		return errors.Join(err, t.discard())
	}
	return c.endCopy(t)
}

func (c *Copier) runScript(ctx context.Context, dir string) error {
	log, err := os.OpenFile(filepath.Join(c.Dir, "copy.log"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := c.shell(ctx, "-e", c.Script())
	cmd.Env, cmd.Stdout, cmd.Stderr = append(cmd.Env, "PGDATA="+dir), log, log
	if err := errors.Join(os.Mkdir(dir, 0o700), AsRoot(cmd.Start)); err != nil {
		return err
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%w (see %s)", err, log.Name())
	}
	return nil
}

func syncFileSystem(dir string) error {
	file, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(unix.Syncfs(int(file.Fd())), file.Close())
}

// restoredBackup is the directory that the script has filled, before it becomes the data directory.
type restoredBackup struct {
	*installation
	data      *Data
	archive   *Archive
	timelines *Timelines
}

// backupIn returns the backup in a directory. It connects with the credentials of the real data directory, which know
// whether sslrootcert has been moved aside with the old data.
func (c *Copier) backupIn(dir string) *restoredBackup {
	in := *c.installation
	in.DataDir = dir
	s := assemble(&in, c.credentials, "")
	return &restoredBackup{&in, s.Data, s.Archive, s.Timelines}
}

// adapt checks that the data directory has a backup of the primary's database, and removes what the script has added.
func (b *restoredBackup) adapt(ctx context.Context, primary Peer, up PeerState) error {
	data, control, err := b.data.Identify(ctx)
	switch {
	case err != nil:
		return err
	case data.System == "":
		return errors.New("it has put no database into $PGDATA")
	case data.System != up.System:
		return fmt.Errorf("it has restored another database (system %s instead of %s)", data.System, up.System)
	}
	// A tool's own restore_command names the directory into which it has restored.
	_, err = editFile(b.inData("postgresql.auto.conf"), func(old string) (text string) {
		for line := range strings.Lines(old) {
			if !strings.Contains(line, partialCopy) {
				text += line
			}
		}
		return text
	})
	err = errors.Join(err, removeIfExists(b.inData("recovery.signal")), removeIfExists(b.inData("postmaster.pid")),
		os.MkdirAll(b.inData(markDir), 0o700))
	if err != nil {
		return err
	}
	return b.copyHistory(ctx, primary, up.History, b.data.WAL(control).SegmentSize)
}

// copyHistory replaces the history files with the primary's. The script may have restored foreign ones from the
// archive.
func (b *restoredBackup) copyHistory(ctx context.Context, primary Peer, history wal.History,
	size wal.SegmentSize) (err error) {
	for _, name := range listDir(b.inData("pg_wal")) {
		id := wal.FileTimeline(name)
		isOfOtherTimeline := id != 0 && !history.Has(id)
		if strings.HasSuffix(name, ".history") || isOfOtherTimeline {
			err = errors.Join(err, os.Remove(b.inData("pg_wal", name)))
		}
	}
	last := history.Last().ID
	if err != nil || len(history) == 1 {
		return err
	}
	if err := b.archive.FetchWAL(ctx, primary, wal.HistoryFile(last), size); err != nil {
		return fmt.Errorf("fetch the primary's history: %w", err)
	}
	text, err := os.ReadFile(b.inData("pg_wal", wal.HistoryFile(last)))
	for id, content := range wal.AncestorHistories(string(text)) { // the primary may lack these files
		err = errors.Join(err, atomicfile.Write(b.inData("pg_wal", wal.HistoryFile(id)), []byte(content), b.fileMode()))
	}
	return errors.Join(err, b.timelines.Skip(history[0].ID, last))
}

// moveWAL moves the restored pg_wal to the node's separate WAL directory.
func (t copyTarget) moveWAL() error {
	from, to := t.inPartial("pg_wal"), filepath.Join(t.walDir, partialCopy)
	if target, err := os.Readlink(from); err == nil {
		return fmt.Errorf("it has made pg_wal a link to %s. Restore it as a directory, which the agent moves to %s",
			target, t.walDir)
	}
	if err := clone(from, to); err != nil {
		return err
	}
	return os.RemoveAll(from)
}

// CatchUpSettings returns the settings with which a restored backup replays the archive, up to the primary's timeline.
// They hide the archive's history files.
func (c *Copier) CatchUpSettings(ctx context.Context, timeline uint32) ([]string, error) {
	command, err := c.config.restoreCommand(ctx)
	if command != "" {
		command = "case %f in *.history) exit 1;; esac; " + command
	}
	return []string{"restore_command=" + command, fmt.Sprint("recovery_target_timeline=", timeline), NoDelay}, err
}
