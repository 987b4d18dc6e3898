package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
)

// SharedFiles lets "pcs resource files" find, test and reload the configuration.
type SharedFiles struct {
	*installation
	processes *Processes
	config    *Config
	sessions  *Sessions
	stash     *Stash
}

// IsSharedFile reports whether an entry of the configuration directory or of the data directory can hold shared
// configuration. name is relative to that directory. The result must not depend on the node's present configuration,
// which a copy may be about to extend.
func IsSharedFile(name string, isDirectory bool) bool {
	dir, base := filepath.Split(name)
	if isDirectory {
		isReserved := slices.Contains([]string{"base", "global", "log", "lost+found"}, base) ||
			strings.HasPrefix(base, "gpcs-")
		isInternal := strings.HasPrefix(base, "pg_") && !strings.HasSuffix(base, ".d")
		return dir == "" && !isReserved && !isInternal
	}
	return name == "environment" || (filepath.Ext(base) == ".conf" && name != "start.conf")
}

// DatabaseDirs returns the directories with the data itself.
func (s *SharedFiles) DatabaseDirs() (dirs []string) {
	for _, name := range databaseDirs {
		dirs = append(dirs, s.inData(name))
	}
	return dirs
}

// HasSettledData reports whether the data directory has a database, and is not being copied or rewound.
func (s *SharedFiles) HasSettledData() bool {
	stash, _, err := s.stash.find()
	mayBeReplaced := stash != "" || err != nil || exists(s.inData(partialCopy))
	return versionIn(s.DataDir) != "" && !mayBeReplaced
}

// IncludedFiles returns the files and directories that postgresql.conf and pg_hba.conf include, other than the agent's.
func (s *SharedFiles) IncludedFiles(ctx context.Context) []string {
	files := withIncludes(s.configFile())
	for _, setting := range []string{"hba_file", "ident_file"} {
		if name, err := s.config.value(ctx, setting); err == nil { // the test reports an error
			files = slices.Concat(files, withIncludes(name), nameLists(name))
		}
	}
	return slices.DeleteFunc(files, func(name string) bool {
		return strings.HasPrefix(name, s.Dir+"/") || strings.HasPrefix(name, s.manualDir+"/") || !exists(name)
	})
}

// nameLists returns the files that pg_hba.conf names with "@".
func nameLists(rulesFile string) (files []string) {
	text, _ := os.ReadFile(rulesFile) // the test reports an error
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "#")
		for _, word := range strings.Fields(strings.ReplaceAll(line, ",", " ")) {
			if name, isFile := strings.CutPrefix(word, "@"); isFile && filepath.IsAbs(name) {
				files = append(files, name)
			} else if isFile {
				files = append(files, filepath.Join(filepath.Dir(rulesFile), name))
			}
		}
	}
	return files
}

// OwnValues returns the effective values of the settings that belong to the node, or nil if the configuration has an
// error.
func (s *SharedFiles) OwnValues(ctx context.Context) map[string]string {
	values := map[string]string{}
	for _, name := range slices.Concat(postgresql.NodeSettings, []string{"hba_file", "ident_file"}) {
		value, err := s.config.value(ctx, name)
		if err != nil {
			return nil
		}
		values[name] = value
	}
	return values
}

// TestFiles returns an error for the known reasons why the server would not start with its configuration files. Only a
// running server can test pg_hba.conf and the libraries, and isComplete is false without one.
func (s *SharedFiles) TestFiles(ctx context.Context) (isComplete bool, err error) {
	if err := s.config.CheckRestart(ctx); err != nil {
		return false, err
	}
	if ssl, _ := s.config.value(ctx, "ssl"); ssl == "on" { // "postgres -C" opens no certificate
		if err := s.locateTLS(s.config.configuredTLS(ctx)).check(); err != nil {
			return false, fmt.Errorf("ssl is on, but %w", err)
		}
	}
	for _, dir := range s.config.list(ctx, "unix_socket_directories") {
		if filepath.IsAbs(dir) && !strings.Contains(dir, socketDir) && !exists(dir) { // the agent creates the usual one
			return false, fmt.Errorf("unix_socket_directories names %s, which does not exist", dir)
		}
	}
	if !s.processes.IsRunning() || s.sessions.Ping(ctx) != Accepting {
		return false, nil
	}
	if err := s.checkLibraries(ctx); err != nil {
		return false, err
	}
	problem, err := s.sessions.query(ctx, `select * from (select format('line %s of %s: %s', line_number, current_setting('hba_file'), error)
		from pg_hba_file_rules where error is not null union all select format('line %s of %s: %s', line_number, current_setting('ident_file'), error)
		from pg_ident_file_mappings where error is not null) problems limit 1`)
	if err != nil || problem != "" {
		return false, errors.Join(err, errorOrNil(problem))
	}
	return true, s.checkLocalLogin(ctx)
}

// checkLibraries returns an error for a preloaded library that is missing. It would prevent a start, or every new
// session.
func (s *SharedFiles) checkLibraries(ctx context.Context) error {
	libraries := slices.Concat(s.config.list(ctx, "shared_preload_libraries"),
		s.config.list(ctx, "session_preload_libraries"))
	if libraries == nil {
		return nil
	}
	libdir, err := s.sessions.query(ctx, "select setting from pg_config where name = 'PKGLIBDIR'")
	if err != nil {
		return err
	}
	searchPath, _ := s.config.value(ctx, "dynamic_library_path") // the configuration has just been read
	for _, library := range libraries {
		if !s.hasLibrary(library, libdir, searchPath) {
			return fmt.Errorf("the library %s is to be preloaded, but is not installed on this node", library)
		}
	}
	return nil
}

func errorOrNil(text string) error {
	if text == "" {
		return nil
	}
	return errors.New(text)
}

// checkLocalLogin returns an error if pg_hba.conf on the disk would lock the agent out. It judges only rules that name
// users and databases literally.
func (s *SharedFiles) checkLocalLogin(ctx context.Context) error {
	method, err := s.sessions.query(ctx, `with rules as (select *, row_number() over () as ordinality from pg_hba_file_rules where type = 'local')
		select case when exists (select from rules, unnest(database || user_name) name where name ~ '^([+/]|same)') then 'unknown'
		else coalesce((select auth_method from rules where database && '{all,postgres}' and user_name && array['all', session_user::text]
		order by ordinality limit 1), 'reject') end`)
	if err != nil {
		return err
	}
	hasPassword := exists(filepath.Join(s.Owner.Home, ".pgpass"))
	needsPassword := !slices.Contains([]string{"peer", "trust", "unknown"}, method)
	if method == "reject" || (needsPassword && !hasPassword) {
		return fmt.Errorf("pg_hba.conf would lock the cluster out. Begin it with the rule 'local all %s peer'",
			s.Owner.Name)
	}
	return nil
}

// Pending lists the settings that PostgreSQL marks with pending_restart.
type Pending struct {
	Changed []string // a restart would change them
	// Withdrawn has those that were added to the files and removed again. PostgreSQL clears the mark only for a setting
	// that is in a file.
	Withdrawn []string
}

// ReloadFiles makes a running server read its configuration.
func (s *SharedFiles) ReloadFiles(ctx context.Context) (pending Pending, err error) {
	const loadTime, limit = "select pg_conf_load_time()", 20 * time.Second
	if !s.processes.IsRunning() || s.sessions.Ping(ctx) != Accepting { // it is starting or is being rebuilt
		return pending, s.processes.reload()
	}
	before, err := s.sessions.query(ctx, loadTime)
	err = errors.Join(err, s.processes.reload())
	if err != nil {
		return pending, err
	}
	isLoaded, err := PollFor(ctx, limit, func() (bool, error) {
		after, err := s.sessions.query(ctx, loadTime)
		return after != before, err
	})
	if err == nil && !isLoaded {
		err = errors.New("PostgreSQL has not read its configuration. See its log")
	}
	if err != nil {
		return pending, err
	}
	err = s.sessions.queryJSON(ctx, s.sessions.localConninfo(), `select json_build_object('Changed', array_agg(name order by name) filter (where is_changed),
		'Withdrawn', array_agg(name order by name) filter (where not is_changed))
		from (select name, `+isChanged+` as is_changed from pg_settings where pending_restart and name not like 'recovery_target%') marked`, &pending)
	return pending, err
}
