package server

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
)

// Settings writes the agent's own configuration files, which override the administrator's. They decide for which
// standbys a commit waits.
type Settings struct {
	*installation
	processes   *Processes
	data        *Data
	volumes     *Volumes
	credentials *Credentials
	archiver    *archiver
	guard       *upstreamGuard
}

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

// placeholderStandby is a synchronous standby that does not exist. A standby has it, so that commits wait from the
// first moment after a promotion, and so that a server that is promoted by hand acknowledges none.
const placeholderStandby = "ANY 1 (" + postgresql.NamePrefix + ")"

// quote returns a string literal for postgresql.conf or for a connection string.
func quote(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}

// read reads the agent's files. If they are missing, commits are to wait.
func (s *Settings) read() map[string]string {
	text, _ := os.ReadFile(s.settingsFile()) // the next change writes it again
	upstream, _ := os.ReadFile(s.guard.upstreamFile())
	values := map[string]string{settingStandbys: placeholderStandby}
	for line := range strings.Lines(string(text) + string(upstream)) {
		if name, value, ok := strings.Cut(strings.TrimSuffix(line, "'\n"), " = '"); ok && name != includeIfExists {
			values[name] = strings.NewReplacer(`\\`, `\`, `\'`, `'`).Replace(value)
		}
	}
	return values
}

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

// write replaces the agent's files, makes sure that nothing overrides them, and reloads the server if necessary.
//
// The server's config_file is rootFile, which has defaults, and includes postgresql.conf and then the agent's file. The
// last value of a setting applies, so commits keep waiting if a tool replaces postgresql.conf and reloads the server.
func (s *Settings) write(values map[string]string) error {
	header := "# The agent ocf:gpcs:postgresql writes this file. Put your settings into " +
		quote(s.configFile()) + ".\n"
	defaults := retention(postgresql.DefaultMaxWALKeep())
	defaults[settingWALKeep] = s.volumes.defaultWALKeep().String()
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
		root, manualInclude = root+s.guard.inheritedUpstream(), optionalInclude(s.guard.manualFile())
		var err error
		anyChanged, err = s.guard.updateManualUpstream()
		if err != nil {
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
		{s.guard.upstreamFile(), func(string) string { return header + formatSettings(upstream) }},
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
	if !mayBeOpen(s.configFile()) || !s.processes.IsRunning() {
		_, _ = editFile(s.configFile(), func(old string) string { return withInclude(old, s.settingsFile()) })
	}
	if !anyChanged {
		return nil
	}
	return s.processes.reload()
}

// change modifies some of the agent's settings.
func (s *Settings) change(changes map[string]string) error {
	values := s.read()
	maps.Copy(values, changes)
	return s.write(values)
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
	TLSFiles        tlsSettings
	RulesFile       string
	Rules           *Rules // nil if RulesFile is unreadable
}

// Reassert undoes the edits of other files that would override the agent's settings. It also repeats a reload that the
// server has ignored, once the error is gone.
func (s *Settings) Reassert(live Live) error {
	s.archiver.killCommand(archiveCommandTime)
	s.credentials.keepRootCert()
	if err := s.change(nil); err != nil || live.ConfigError != "" {
		return err
	}
	if wanted := s.read(); live.StandbyNames != wanted[settingStandbys] || live.Upstream != wanted[settingUpstream] {
		return s.processes.reload()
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

// withInclude ends postgresql.conf with the agent's file. A former primary that is started outside the cluster then
// waits for standbys too, and acknowledges no commit.
func withInclude(config, file string) string {
	if config == "" { // there is no configuration to extend
		return ""
	}
	return strings.TrimSuffix(withoutMarkedLines(config), "\n") + "\ninclude_if_exists = " + quote(file) + marker
}

// withoutReplicationSettings disables the lines of postgresql.auto.conf that would override the agent's decisions.
// ALTER SYSTEM and 'pg_basebackup -R' write them.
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

// NoDelay is the setting for Start that makes a delayed standby replay at once.
const NoDelay = "recovery_min_apply_delay=0"

// retention returns the settings for a value of max_wal_keep. There are none for 0.
func retention(size postgresql.Size) map[string]string {
	if size == 0 {
		return map[string]string{}
	}
	return map[string]string{"max_slot_wal_keep_size": size.String(), settingWALKeep: (size / 4).String()}
}

// ApplyParams applies the parameters that can change while the server runs.
func (s *Settings) ApplyParams(p postgresql.Params) error {
	values := s.read()
	for name := range retention(postgresql.DefaultMaxWALKeep()) {
		delete(values, name)
	}
	maps.Copy(values, retention(p.MaxWALKeep))
	if size := s.read()[settingWALKeep]; size != "" && s.data.HasBacklogFile() { // KeepUnarchived adapts it
		values[settingWALKeep] = size
	}
	return s.write(values)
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
func (s *Settings) WaitsFor(nodes []string) bool {
	return s.read()[settingStandbys] == StandbyNames(nodes)
}

// WaitFor makes each commit wait for one of the nodes, or for none if there are none.
func (s *Settings) WaitFor(nodes []string) error {
	return s.change(map[string]string{settingStandbys: StandbyNames(nodes)})
}
