package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/atomicfile"
)

// Stash keeps the node's own files, which pg_rewind and pg_basebackup would replace with the primary's. They wait in a
// directory outside the data directory. That directory is valid while it has its manifest, so each step can be
// repeated after a crash.
type Stash struct {
	*installation
	volumes *Volumes
	config  *Config
	journal *journal
}

const manifestFile = "gpcs-manifest.json"

// manifest describes a stash.
type manifest struct {
	// Entries has the names of files and directories at the top of the data directory.
	Entries []string `json:"entries"`
	// WAL has the names of files in pg_wal.
	WAL []string `json:"wal"`
	// Lines has the node's own values of postgresql.NodeSettings, from configuration files that are not kept.
	Lines []string `json:"lines"`
	// Tablespaces has the node's own locations, which may differ from the primary's.
	Tablespaces tablespaces `json:"tablespaces,omitempty"`
}

// Keep says what survives a copy or rewind, in addition to the node's addresses, certificates and log.
type Keep struct {
	// Configuration is true if the configuration files are meant for this database.
	Configuration bool
	// WAL has the names of complete files in pg_wal.
	WAL []string
}

// dirs returns the places for the stash. The first is usually on the file system of the data.
func (s *Stash) dirs() []string {
	return []string{s.DataDir + ".gpcs-own", filepath.Join(s.Dir, "own")}
}

// find returns "" if there is no stash.
func (s *Stash) find() (dir string, m manifest, err error) {
	for _, dir := range s.dirs() {
		if name := filepath.Join(dir, manifestFile); exists(name) {
			text, err := os.ReadFile(name)
			err = errors.Join(err, json.Unmarshal(text, &m))
			if err != nil {
				return "", m, fmt.Errorf("read %s: %w", name, err)
			}
			return dir, m, nil
		}
	}
	return "", m, nil
}

// Save must be called for the stopped server before MoveAside or Rewind. The stash of an unfinished attempt
// remains, because the directory may have the primary's files by now.
func (s *Stash) Save(ctx context.Context, keep Keep) error {
	dir, _, err := s.find()
	if dir != "" || err != nil {
		return err
	}
	for _, dir = range s.dirs() {
		err = errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700))
		if err == nil {
			break
		}
	}
	m := s.findOwnFiles(ctx, keep.Configuration)
	if lack := s.checkRoom(dir, m.Entries, keep.WAL); lack != nil {
		return errors.Join(lack, os.RemoveAll(dir))
	}
	for _, name := range m.Entries {
		err = errors.Join(err, clone(s.inData(name), filepath.Join(dir, name)))
	}
	for _, name := range keep.WAL { // a hard link would not do, because PostgreSQL reuses these files
		if exists(s.inData("pg_wal", name)) {
			m.WAL = append(m.WAL, name)
			err = errors.Join(err, copyFile(s.inData("pg_wal", name), filepath.Join(dir, name)))
		}
	}
	text, jsonErr := json.Marshal(m)
	err = errors.Join(err, jsonErr, atomicfile.SyncDir(dir), atomicfile.SyncDir(filepath.Dir(dir)))
	if err != nil {
		return errors.Join(fmt.Errorf("save the node's own files in %s: %w", dir, err), os.RemoveAll(dir))
	}
	return atomicfile.Write(filepath.Join(dir, manifestFile), text, 0o600)
}

// checkRoom returns an error if the stash would take more than half of the free space. If the data directory is a
// mount point, its files cannot be linked, and the stash is usually on the root file system.
func (s *Stash) checkRoom(dir string, entries, walFiles []string) error {
	var needed int64
	for _, name := range entries {
		needed += cloneSize(s.inData(name), dir)
	}
	for _, name := range walFiles {
		needed += fileSize(s.inData("pg_wal", name))
	}
	if free, err := freeSpace(dir); err == nil && needed > free/2 {
		return fmt.Errorf("the node's log and unarchived WAL need %d MB in %s, which is over half of the free space. "+
			"Delete old logs, or enlarge that disk", needed>>20, dir)
	}
	return nil
}

// findOwnFiles lists what belongs to the node. Any other file may belong to an extension, and must match the data.
func (s *Stash) findOwnFiles(ctx context.Context, withConfiguration bool) (m manifest) {
	paths, settings, suffixes := []string{"log"}, postgresql.PathSettings, []string{".crt", ".key", ".pem", ".crl"}
	if withConfiguration {
		m.Tablespaces = tablespacesIn(s.DataDir)
		settings, suffixes = append([]string{"hba_file", "ident_file"}, settings...), append(suffixes, ".conf")
	}
	for _, name := range listDir(s.DataDir) {
		if slices.Contains(suffixes, filepath.Ext(name)) {
			paths = append(paths, name)
		}
	}
	for _, setting := range settings {
		path, _ := s.config.value(ctx, setting) // after an error, only the usual names are known
		paths = append(paths, path)
		if path != "" && !slices.Contains(postgresql.PathSettings, setting) {
			paths = append(paths, withIncludes(path)...)
		}
	}
	for _, file := range s.config.settingFiles() {
		if withConfiguration {
			paths = append(paths, file)
		} else if s.topEntry(file) != "" {
			text, _ := os.ReadFile(file) // it may be a directory
			for line := range strings.Lines(string(text)) {
				if slices.Contains(postgresql.NodeSettings, postgresql.SettingIn(line)) {
					m.Lines = append(m.Lines, strings.TrimSpace(line)+"\n")
				}
			}
		}
	}
	for _, path := range paths {
		if name := s.topEntry(path); name != "" && exists(s.inData(name)) && !isForbidden(s.inData(name)) {
			m.Entries = append(m.Entries, name)
		}
	}
	slices.Sort(m.Entries)
	m.Entries = slices.Compact(m.Entries)
	return m
}

// removeStashed removes the stashed entries from the data directory. pg_rewind would write through their links.
func (s *Stash) removeStashed() error {
	_, m, err := s.find()
	for _, name := range m.Entries {
		err = errors.Join(err, removeTree(s.inData(name)))
	}
	return err
}

// removeTree is like os.RemoveAll, but an empty mount point may remain.
func removeTree(name string) error {
	err := os.RemoveAll(name)
	if isEmpty, _ := isEmptyDir(name); isEmpty {
		return nil
	}
	return err
}

// Restore moves any stash into the data directory, which must be complete. Copy and Rewind do that too, but they
// can be interrupted, so it must precede each start. An administrator may have replaced the directory since, so the
// files that the stash displaces are saved, and no WAL is overwritten.
func (s *Stash) Restore() error {
	dir, m, err := s.find()
	displaced := slices.DeleteFunc(m.Entries, func(name string) bool {
		return !exists(s.inData(name)) || isCloned(s.inData(name), filepath.Join(dir, name))
	})
	if dir != "" && len(displaced) > 0 {
		saved := sibling(dir, "replaced")
		err = s.checkRoom(dir, displaced, nil)
		if err == nil {
			err = os.Mkdir(saved, 0o700)
		}
		for _, name := range displaced {
			if err == nil {
				err = errors.Join(clone(s.inData(name), filepath.Join(saved, name)), atomicfile.SyncDir(saved))
			}
		}
	}
	if err != nil {
		return err
	}
	return s.unstash(false)
}

// unstash moves any stash into the data directory. isAfterTransfer is true if the directory has just come from the
// primary.
func (s *Stash) unstash(isAfterTransfer bool) error {
	s.volumes.rememberWALDir()
	if err := s.journal.end(); err != nil {
		return err
	}
	dir, m, err := s.find()
	if dir == "" {
		return err
	}
	err = s.removeStashed()
	if err == nil {
		for _, name := range m.Entries {
			err = errors.Join(err, clone(filepath.Join(dir, name), s.inData(name)))
		}
	}
	for _, name := range m.WAL {
		if target := s.inData("pg_wal", name); isAfterTransfer || !exists(target) {
			err = errors.Join(err, removeIfExists(target), clone(filepath.Join(dir, name), target))
		}
	}
	if err == nil {
		err = errors.Join(s.restoreSettings(m), atomicfile.SyncDir(s.inData("pg_wal")), atomicfile.SyncDir(s.DataDir))
	}
	if err == nil {
		err = errors.Join(os.Remove(filepath.Join(dir, manifestFile)), atomicfile.SyncDir(dir))
	}
	if err != nil {
		return fmt.Errorf("restore the node's own files from %s: %w", dir, err)
	}
	return os.RemoveAll(dir)
}

// restoreSettings edits the configuration files that have come from the primary. It disables the primary's addresses,
// and adds the node's own lines.
func (s *Stash) restoreSettings(m manifest) error {
	var disabled []string
	for _, line := range m.Lines {
		disabled = append(disabled, postgresql.SettingIn(line))
	}
	own := strings.Join(m.Lines, "")
	for _, file := range s.config.settingFiles() {
		top := s.topEntry(file)
		isFromPrimary := top != "" && !slices.Contains(m.Entries, top)
		if info, err := os.Stat(file); err != nil || info.IsDir() || !isFromPrimary {
			continue
		}
		_, err := editFile(file, func(old string) string {
			var out strings.Builder
			for line := range strings.Lines(old) {
				setting, _, _ := strings.Cut(line, "#")
				hasAddresses := postgresql.SettingIn(line) == "listen_addresses" && !strings.Contains(setting, "'*'")
				if hasAddresses || slices.Contains(disabled, postgresql.SettingIn(line)) {
					out.WriteString("# disabled by ocf:gpcs:postgresql, because it came from another node: ")
				}
				out.WriteString(strings.TrimSuffix(line, "\n") + "\n")
			}
			return out.String() + own
		})
		if err != nil {
			return err
		}
		own = ""
	}
	return nil
}
