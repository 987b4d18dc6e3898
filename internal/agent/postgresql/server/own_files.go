package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/atomicfile"
)

// This file keeps the node's own files, which pg_rewind and pg_basebackup would replace with the primary's. They wait in a
// stash outside the data directory. The stash is valid while it has its manifest, so each step can be repeated after a crash.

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

// stashDirs returns the places for the stash. The first is usually on the file system of the data.
func (s *Server) stashDirs() []string {
	return []string{s.DataDir + ".gpcs-own", filepath.Join(s.Dir, "own")}
}

// findStash returns "" if there is no stash.
func (s *Server) findStash() (dir string, m manifest, err error) {
	for _, dir := range s.stashDirs() {
		if name := filepath.Join(dir, manifestFile); exists(name) {
			text, err := os.ReadFile(name)
			if err = errors.Join(err, json.Unmarshal(text, &m)); err != nil {
				return "", m, fmt.Errorf("read %s: %w", name, err)
			}
			return dir, m, nil
		}
	}
	return "", m, nil
}

// CompleteWAL returns the named files that the node has in full, on its own history.
func (s *Server) CompleteWAL(ctx context.Context, names []string) []string {
	control, err := s.ReadControl(ctx)
	if err != nil || len(names) == 0 {
		return nil
	}
	log := s.Log(control)
	history, end, err := log.End(0)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return err != nil || !history.Needs(log.SegmentSize, name, end) || !exists(s.inData("pg_wal", name))
	})
}

// StashOwnFiles must be called for the stopped server before MoveAside or Rewind. The stash of an unfinished attempt
// remains, because the directory may have the primary's files by now.
func (s *Server) StashOwnFiles(ctx context.Context, keep Keep) error {
	dir, _, err := s.findStash()
	if dir != "" || err != nil {
		return err
	}
	for _, dir = range s.stashDirs() {
		if err = errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err == nil {
			break
		}
	}
	m := s.findOwnFiles(ctx, keep.Configuration)
	if lack := s.checkRoomForStash(dir, m.Entries, keep.WAL); lack != nil {
		return errors.Join(lack, os.RemoveAll(dir))
	}
	for _, name := range m.Entries {
		err = errors.Join(err, clone(s.inData(name), filepath.Join(dir, name)))
	}
	for _, name := range keep.WAL { // a hard link would not do, because PostgreSQL reuses these files
		if exists(s.inData("pg_wal", name)) {
			m.WAL, err = append(m.WAL, name), errors.Join(err, copyFile(s.inData("pg_wal", name), filepath.Join(dir, name)))
		}
	}
	text, jsonErr := json.Marshal(m)
	if err = errors.Join(err, jsonErr, atomicfile.SyncDir(dir), atomicfile.SyncDir(filepath.Dir(dir))); err != nil {
		return errors.Join(fmt.Errorf("save the node's own files in %s: %w", dir, err), os.RemoveAll(dir))
	}
	return atomicfile.Write(filepath.Join(dir, manifestFile), text, 0o600)
}

// checkRoomForStash returns an error if the stash would take more than half of the free space. If the data directory is a
// mount point, its files cannot be linked, and the stash is usually on the root file system.
func (s *Server) checkRoomForStash(dir string, entries, walFiles []string) error {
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
func (s *Server) findOwnFiles(ctx context.Context, withConfiguration bool) (m manifest) {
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
		path, _ := s.configured(ctx, setting) // after an error, only the usual names are known
		if paths = append(paths, path); path != "" && !slices.Contains(postgresql.PathSettings, setting) {
			paths = append(paths, withIncludes(path)...)
		}
	}
	for _, file := range s.settingFiles() {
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

// databaseDirs are the directories that initdb creates. They are never kept, even if a setting points into them.
var databaseDirs = strings.Fields(`base global pg_commit_ts pg_dynshmem pg_logical pg_multixact pg_notify pg_replslot
	pg_serial pg_snapshots pg_stat pg_stat_tmp pg_subtrans pg_tblspc pg_twophase pg_wal pg_xact`)

// topEntry returns the entry of the data directory that contains a path, or "" if there is none that could be kept.
func (s *Server) topEntry(path string) string {
	if !filepath.IsAbs(path) {
		path = s.inData(path)
	}
	for path = filepath.Clean(path); path != "/"; path = filepath.Dir(path) {
		if name := filepath.Base(path); IsSameDir(filepath.Dir(path), s.DataDir) && !slices.Contains(databaseDirs, name) {
			return name
		}
	}
	return ""
}

// settingFiles returns the files and directories from which the server reads settings.
func (s *Server) settingFiles() []string {
	return append(withIncludes(s.configFile()), s.inData("postgresql.auto.conf"))
}

// withIncludes returns a configuration file with the files and directories that it includes. Only a running server could
// list them, and it would omit the empty ones, without which it does not start.
func withIncludes(file string) []string {
	directive := regexp.MustCompile(`(?mi)^[ \t]*include(?:_if_exists|_dir)?\b[ \t=]*(?:'([^'\n]+)'|"([^"\n]+)"|([^\s#]+))`)
	files := []string{file}
	add := func(dir, name string) {
		if !filepath.IsAbs(name) {
			name = filepath.Join(dir, name)
		}
		if !slices.Contains(files, name) {
			files = append(files, name)
		}
	}
	for n := 0; n < len(files); n++ {
		for _, name := range listDir(files[n]) {
			if strings.HasSuffix(name, ".conf") {
				add(files[n], name)
			}
		}
		text, _ := os.ReadFile(files[n]) // it may be a directory, or missing
		for _, m := range directive.FindAllStringSubmatch(string(text), -1) {
			add(filepath.Dir(files[n]), m[1]+m[2]+m[3])
		}
	}
	return files
}

// removeStashed removes the stashed entries from the data directory. pg_rewind would write through their links.
func (s *Server) removeStashed() error {
	_, m, err := s.findStash()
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

// RestoreOwnFiles moves any stash into the data directory, which must be complete. Copy and Rewind do that too, but they
// can be interrupted, so it must precede each start. An administrator may have replaced the directory since, so the files
// that the stash displaces are saved, and no WAL is overwritten.
func (s *Server) RestoreOwnFiles() error {
	dir, m, err := s.findStash()
	displaced := slices.DeleteFunc(m.Entries, func(name string) bool {
		return !exists(s.inData(name)) || isCloned(s.inData(name), filepath.Join(dir, name))
	})
	if dir != "" && len(displaced) > 0 {
		saved := sibling(dir, "replaced")
		if err = s.checkRoomForStash(dir, displaced, nil); err == nil {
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

// unstash moves any stash into the data directory. isAfterTransfer is true if the directory has just come from the primary.
func (s *Server) unstash(isAfterTransfer bool) error {
	s.rememberWALDir()
	if err := s.endReplacement(); err != nil {
		return err
	}
	dir, m, err := s.findStash()
	if dir == "" {
		return err
	}
	if err = s.removeStashed(); err == nil {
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

// restoreSettings edits the configuration files that have come from the primary. It disables the primary's addresses, and
// adds the node's own lines.
func (s *Server) restoreSettings(m manifest) error {
	var disabled []string
	for _, line := range m.Lines {
		disabled = append(disabled, postgresql.SettingIn(line))
	}
	own := strings.Join(m.Lines, "")
	for _, file := range s.settingFiles() {
		top := s.topEntry(file)
		if info, err := os.Stat(file); err != nil || info.IsDir() || top == "" || slices.Contains(m.Entries, top) {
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
