package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/atomicfile"
)

// Role is the database role that standbys use.
const Role = postgresql.NamePrefix + "replication"

// The settings that change while the server runs.
const (
	settingStandbys = "synchronous_standby_names"
	settingUpstream = "primary_conninfo"
	settingSlot     = "primary_slot_name"
	settingRetry    = "wal_retrieve_retry_interval"
)

// The values of settingRetry. A standby pauses once when it changes its timeline, and logs each attempt.
const (
	retryAttached = "200ms"
	retryDetached = "5s"
)

// placeholderStandby is a synchronous standby that does not exist. A standby has it, so that commits wait from the first moment after a
// promotion, and so that a server that is promoted by hand acknowledges none.
const placeholderStandby = "ANY 1 (" + postgresql.NamePrefix + ")"

func (s *Server) settingsFile() string { return filepath.Join(s.Dir, "postgresql.conf") }
func (s *Server) rootFile() string     { return filepath.Join(s.Dir, "includes.conf") }

// quote returns a string literal for postgresql.conf or for a connection string.
func quote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}

// settings reads the agent's files. If they are missing, commits are to wait.
func (s *Server) settings() map[string]string {
	text, _ := os.ReadFile(s.settingsFile()) // the next change writes it again
	upstream, _ := os.ReadFile(s.upstreamFile())
	values := map[string]string{settingStandbys: placeholderStandby}
	for line := range strings.Lines(string(text) + string(upstream)) {
		if name, value, ok := strings.Cut(strings.TrimSuffix(line, "'\n"), " = '"); ok && name != includeIfExists {
			values[name] = strings.NewReplacer(`\\`, `\`, `\'`, `'`).Replace(value)
		}
	}
	return values
}

// editFile replaces a file if edit changes its text. It keeps the file's mode, and follows a symbolic link.
func editFile(name string, edit func(string) string) (changed bool, err error) {
	old, err := os.ReadFile(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	text := edit(string(old))
	if text == string(old) {
		return false, nil
	}
	var cause syscall.Errno
	if err = atomicfile.Rewrite(name, []byte(text), 0o600); errors.As(err, &cause) { // the temporary name would change the status
		err = &fs.PathError{Op: "write", Path: name, Err: cause}
	}
	return true, err
}

// mayBeOpen reports whether another program may still be writing a file. A periodic edit waits, or it could drop the rest.
func mayBeOpen(name string) bool { return time.Since(modified(name)).Abs() < time.Second }

func formatSettings(values map[string]string) (text string) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text += name + " = " + quote(values[name]) + "\n"
	}
	return text
}

const includeIfExists = "include_if_exists"

func optionalInclude(file string) string {
	return formatSettings(map[string]string{includeIfExists: file})
}

// writeSettings replaces the agent's files, makes sure that nothing overrides them, and reloads the server if necessary.
//
// The server's config_file is rootFile, which has defaults, and includes postgresql.conf and then the agent's file. The last
// value of a setting applies, so commits keep waiting if a tool replaces postgresql.conf and reloads the server.
func (s *Server) writeSettings(values map[string]string) error {
	header := "# The agent ocf:gpcs:postgresql writes this file. Put your settings into " + quote(s.configFile()) + ".\n"
	defaults := retention(postgresql.DefaultMaxWALKeep())
	defaults[settingWALKeep] = s.defaultWALKeep().String()
	root := header + formatSettings(defaults)
	for _, name := range []string{s.configFile(), s.settingsFile()} {
		root += "include = " + quote(name) + "\n"
	}
	slotSettings := s.slotSettings(values)
	if slotSettings != nil {
		root += optionalInclude(s.slotSettingsFile())
	}
	shared, upstream := maps.Clone(values), map[string]string{}
	for _, name := range []string{settingUpstream, settingSlot} {
		shared[name], upstream[name] = "", values[name]
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return err
	}
	var manualInclude string
	var anyChanged bool
	if upstream[settingUpstream] != "" {
		root, manualInclude = root+s.inheritedUpstream(), optionalInclude(s.manualFile())
		var err error
		if anyChanged, err = s.updateManualUpstream(); err != nil {
			return fmt.Errorf("update the settings: %w", err)
		}
	}
	type fileEdit struct {
		name string
		edit func(string) string
	}
	var edits []fileEdit
	if slotSettings != nil { // subscribers wait for a new standby no later than commits do
		edits = []fileEdit{{s.slotSettingsFile(), func(string) string { return header + formatSettings(slotSettings) }}}
	}
	for _, file := range append(edits, []fileEdit{
		{s.upstreamFile(), func(string) string { return header + formatSettings(upstream) }},
		{s.rootFile(), func(string) string { return root }},
		{s.settingsFile(), func(string) string { return header + formatSettings(shared) + manualInclude }},
		{s.inData("postgresql.auto.conf"), func(old string) string {
			return withoutSettings(withoutReplicationSettings(old), slices.Collect(maps.Keys(slotSettings))...)
		}},
	}...) {
		changed, err := editFile(file.name, file.edit)
		if err != nil {
			return fmt.Errorf("update the settings: %w", err)
		}
		anyChanged = anyChanged || changed
	}
	// Only a server that is started outside the cluster needs this line, and the administrator's file may be read-only.
	if !mayBeOpen(s.configFile()) || !s.IsRunning() {
		_, _ = editFile(s.configFile(), func(old string) string { return withInclude(old, s.settingsFile()) })
	}
	if !anyChanged {
		return nil
	}
	return s.reload()
}

// change modifies some of the agent's settings.
func (s *Server) change(changes map[string]string) error {
	values := s.settings()
	maps.Copy(values, changes)
	return s.writeSettings(values)
}

// Live holds the settings that a running server uses.
type Live struct {
	StandbyNames, Upstream string
	// ConfigError is the first error for which the server ignores its configuration files, or "".
	ConfigError string
	// HasUnappliedValue is true if a value in those files is invalid, or needs a restart.
	HasUnappliedValue bool
	// IsStartedByHand is true if the server lacks the settings that Start enforces.
	IsStartedByHand bool
	Addresses       string // listen_addresses
	IsReadOnly      bool   // the files set default_transaction_read_only
	HasTLS          bool   // ssl
	RulesFile       string
	Rules           *Rules // nil if RulesFile is unreadable
}

// Reassert undoes the edits of other files that would override the agent's settings. It also repeats a reload that the
// server has ignored, once the error is gone.
func (s *Server) Reassert(live Live) error {
	s.endArchiveCommand(archiveCommandTime)
	s.keepRootCert()
	if err := s.change(nil); err != nil || live.ConfigError != "" {
		return err
	}
	if wanted := s.settings(); live.StandbyNames != wanted[settingStandbys] || live.Upstream != wanted[settingUpstream] {
		return s.reload()
	}
	return nil
}

// WaitsOnlyFor reports whether each commit waits, and only for some of the given nodes.
func (l Live) WaitsOnlyFor(nodes []string) bool {
	names, ok := strings.CutPrefix(strings.TrimSuffix(l.StandbyNames, ")"), "ANY 1 (")
	for name := range strings.SplitSeq(names, ", ") {
		ok = ok && slices.ContainsFunc(nodes, func(node string) bool { return postgresql.StandbyName(node) == name })
	}
	return ok || l.StandbyNames == placeholderStandby
}

const marker = postgresql.Marker

// withoutMarkedLines removes the lines that the agent has added to a file.
func withoutMarkedLines(text string) string {
	return strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(text)), func(line string) bool {
		return strings.HasSuffix(line, marker)
	}), "")
}

// withInclude ends postgresql.conf with the agent's file. A former primary that is started outside the cluster then waits
// for standbys too, and acknowledges no commit.
func withInclude(config, file string) string {
	if config == "" { // there is no configuration to extend
		return ""
	}
	return strings.TrimSuffix(withoutMarkedLines(config), "\n") + "\ninclude_if_exists = " + quote(file) + marker
}

// withoutReplicationSettings disables the lines of postgresql.auto.conf that would override the agent's decisions. ALTER
// SYSTEM and 'pg_basebackup -R' write them.
func withoutReplicationSettings(text string) string {
	return withoutSettings(text, settingStandbys, settingUpstream, settingSlot)
}

func withoutSettings(text string, names ...string) string {
	var out strings.Builder
	for line := range strings.Lines(text) {
		name, _, _ := strings.Cut(line, "=")
		if slices.Contains(names, strings.ToLower(strings.TrimSpace(name))) {
			out.WriteString("# disabled by ocf:gpcs:postgresql: ")
		}
		out.WriteString(line)
	}
	return out.String()
}

// configured returns the value of a setting according to the configuration files. It fails if they have an error.
func (s *Server) configured(ctx context.Context, name string) (string, error) {
	// Without a prefix, the messages have no time, and the status that quotes them stays the same.
	args := []string{"-C", name, "-D", s.DataDir, "-c", "config_file=" + s.configFile(), "-c", "log_line_prefix="}
	for _, setting := range recoverySettings {
		args = append(args, "-c", setting)
	}
	return run(s.command(ctx, "postgres", args...))
}

// recoverySettings make a standby replay all of its WAL, and no other. A restore leaves a target in the configuration. With
// restore_command, a sealed node could still advance, and a diverged one would fetch WAL that it cannot replay.
var recoverySettings = []string{"recovery_target=", "recovery_target_lsn=", "recovery_target_name=", "recovery_target_time=",
	"recovery_target_xid=", "recovery_target_timeline=latest", "restore_command="}

// NoDelay is the setting for Start that makes a delayed standby replay at once.
const NoDelay = "recovery_min_apply_delay=0"

// CheckConfiguration returns an error if the configuration files would prevent a start.
func (s *Server) CheckConfiguration(ctx context.Context) error {
	dir, err := s.configured(ctx, "data_directory")
	if err == nil && !IsSameDir(dir, s.DataDir) {
		err = fmt.Errorf("data_directory is %s instead of %s. Stop the instance before you move its data", dir, s.DataDir)
	}
	return err
}

// retention returns the settings for a value of max_wal_keep. There are none for 0.
func retention(size postgresql.Size) map[string]string {
	if size == 0 {
		return map[string]string{}
	}
	return map[string]string{"max_slot_wal_keep_size": size.String(), settingWALKeep: (size / 4).String()}
}

// Configure writes the settings for the next start of the stopped server. A standby starts without an upstream. Configure
// returns the settings for the command line, which ALTER SYSTEM cannot override.
func (s *Server) Configure(ctx context.Context, p postgresql.Params, control Control) (enforced []string, err error) {
	values := retention(p.MaxWALKeep)
	maps.Copy(values, map[string]string{settingRetry: retryDetached, settingUpstream: "", settingSlot: "", settingStandbys: placeholderStandby})
	limits := control.sharedLimits()
	if !s.IsStandby() {
		values[settingStandbys], limits = s.settings()[settingStandbys], map[string]uint64{}
	}
	limits["max_wal_senders"], limits["max_replication_slots"] = max(limits["max_wal_senders"], 10), 10
	if err := s.writeSettings(values); err != nil {
		return nil, err
	}
	if err := s.CheckLayout(ctx); err != nil {
		return nil, err
	}
	if err := s.keepUnarchivedAtStart(ctx, p); err != nil {
		return nil, err
	}
	configured := map[string]string{}
	for _, name := range slices.AppendSeq([]string{"listen_addresses", "wal_level", "unix_socket_directories"}, maps.Keys(limits)) {
		if configured[name], err = s.configured(ctx, name); err != nil {
			return nil, err
		}
	}
	enforced = append([]string{"hot_standby=on", "wal_log_hints=on"}, recoverySettings...)
	if configured["wal_level"] == "minimal" {
		enforced = append(enforced, "wal_level=replica")
	}
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		if value, _ := strconv.ParseUint(configured[name], 10, 64); value < limits[name] {
			enforced = append(enforced, fmt.Sprint(name, "=", limits[name]))
		}
	}
	if strings.Contains(configured["unix_socket_directories"], socketDir) {
		err = s.makeSocketDir()
	}
	if err == nil && configured["listen_addresses"] == "localhost" {
		err = s.change(map[string]string{"listen_addresses": "*"})
	}
	return enforced, err
}

const socketDir = "/run/postgresql"

// makeSocketDir does the work of systemd-tmpfiles, on hosts on which that has not run.
func (s *Server) makeSocketDir() error {
	return AsRoot(func() error {
		if err := os.Mkdir(socketDir, 0o755); errors.Is(err, syscall.EEXIST) {
			return nil
		} else if err != nil {
			return err
		}
		return os.Chown(socketDir, int(s.Owner.credential.Uid), int(s.Owner.credential.Gid))
	})
}

// ApplyParams applies the parameters that can change while the server runs.
func (s *Server) ApplyParams(p postgresql.Params) error {
	values := s.settings()
	for name := range retention(postgresql.DefaultMaxWALKeep()) {
		delete(values, name)
	}
	maps.Copy(values, retention(p.MaxWALKeep))
	if size := s.settings()[settingWALKeep]; size != "" && s.HasBacklogFile() { // KeepUnarchived adapts it
		values[settingWALKeep] = size
	}
	return s.writeSettings(values)
}

// StandbyNames returns the value of synchronous_standby_names for a synchronous set.
func StandbyNames(nodes []string) string {
	if len(nodes) == 0 {
		return ""
	}
	names := make([]string, len(nodes))
	for i, node := range nodes {
		names[i] = postgresql.StandbyName(node)
	}
	return "ANY 1 (" + strings.Join(names, ", ") + ")"
}

// WaitsFor reports whether the agent's file names the given synchronous set.
func (s *Server) WaitsFor(nodes []string) bool {
	return s.settings()[settingStandbys] == StandbyNames(nodes)
}

// WaitFor makes each commit wait for one of the nodes, or for none if there are none.
func (s *Server) WaitFor(nodes []string) error {
	return s.change(map[string]string{settingStandbys: StandbyNames(nodes)})
}
