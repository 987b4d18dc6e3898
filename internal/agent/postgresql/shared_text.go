package postgresql

import (
	"path"
	"slices"
	"strings"
)

// This file separates the lines of the configuration that all nodes share from those that belong to one node or to the
// agent.

// Marker ends each line that the agent adds to one of the administrator's files.
const Marker = " # added by ocf:gpcs:postgresql\n"

var (
	// PathSettings name files that belong to the node.
	PathSettings = []string{"ssl_cert_file", "ssl_key_file", "ssl_ca_file", "ssl_crl_file", "ssl_crl_dir",
		"ssl_dh_params_file", "krb_server_keyfile", "log_directory"}
	// NodeSettings keep their values even if a node gets the configuration of another database.
	NodeSettings = append([]string{"listen_addresses"}, PathSettings...)
	// ownSettings also include those that locate the server, or say how it replicates.
	ownSettings = append([]string{"data_directory", "hba_file", "ident_file", "external_pid_file", "cluster_name",
		"recovery_min_apply_delay", "synchronous_standby_names", "primary_conninfo", "primary_slot_name"},
		NodeSettings...)
)

// SettingIn returns the first word of a line of a configuration file, in lower case.
func SettingIn(line string) string {
	line = strings.TrimSpace(line)
	return strings.ToLower(line[:max(strings.IndexAny(line, " \t='"), 0)])
}

// SharedText compares and merges the configuration files of PostgreSQL.
type SharedText struct{}

// Applies reports whether a file can have lines that belong to the node.
func (SharedText) Applies(name string) bool { return path.Ext(name) == ".conf" }

// IsOwnLine reports whether a line of a file is not compared, because it belongs to the node or is a comment.
func (t SharedText) IsOwnLine(name, line string) bool {
	return t.Applies(name) && t.Shared(name, line) == ""
}

func isOwnLine(line string) bool {
	name := SettingIn(line)
	isAgents := strings.HasSuffix(strings.TrimSpace(line), strings.TrimSpace(Marker))
	return isAgents || slices.Contains(ownSettings, name) || strings.HasPrefix(name, "recovery_target")
}

// Shared returns the effective lines that all nodes should have.
func (SharedText) Shared(name, text string) string {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '#' && !isOwnLine(line) {
			lines = append(lines, line)
		}
	}
	if path.Base(name) == "postgresql.auto.conf" { // ALTER SYSTEM writes each setting once, in the order of the changes
		slices.Sort(lines)
	}
	return strings.Join(lines, "\n")
}

// ownLines returns the node's own lines in a file. Those in early precede an include directive, or are the agent's
// rules.
func ownLines(text string) (early, late []string) {
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n") + "\n"
		switch isInclude := strings.HasPrefix(SettingIn(line), "include"); {
		case isOwnLine(line) && SettingIn(line) == "host":
			early = append(early, line)
		case isOwnLine(line):
			late = append(late, line)
		case isInclude:
			early, late = append(early, late...), nil
		}
	}
	return early, late
}

// Merge returns source with the own lines of current instead of its own. They keep their precedence over included
// files.
func (SharedText) Merge(source, current string) string {
	early, late := ownLines(current)
	if sourceEarly, sourceLate := ownLines(source); slices.Equal(early, sourceEarly) && slices.Equal(late, sourceLate) {
		return source
	}
	shared := strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(source)), isOwnLine), "")
	if shared != "" && !strings.HasSuffix(shared, "\n") {
		shared += "\n"
	}
	return strings.Join(early, "") + shared + strings.Join(late, "")
}
