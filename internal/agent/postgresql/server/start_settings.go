package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// This file caches the settings that each start needs. "postgres -C" prints only one setting for each call, and clients wait
// for the start of the old primary in a switchover.

// startSettingsFile has the last two storedSettings, because each start removes and adds the agent's listen_addresses. It may
// be missing or damaged.
const startSettingsFile = "start-settings.json"

type storedSettings struct {
	// Source is the result of Config.fingerprint.
	Source string
	Values map[string]string
}

var startSettingNames = slices.AppendSeq([]string{"listen_addresses", "wal_level", "unix_socket_directories", "hba_file"},
	maps.Keys(Control{}.sharedLimits()))

// startSettings returns the values of startSettingNames according to the configuration files. It may miss an error in
// another setting, so it does not replace Check.
func (c *Config) startSettings(ctx context.Context) (map[string]string, error) {
	file, source := filepath.Join(c.Dir, startSettingsFile), c.fingerprint()
	var stored [2]storedSettings
	text, _ := os.ReadFile(file)
	_ = json.Unmarshal(text, &stored) // invalid JSON changes nothing
	for _, s := range stored {
		if s.Source == source {
			return s.Values, nil
		}
	}
	values, err := c.values(ctx, startSettingNames)
	if err == nil && c.fingerprint() == source {
		text, _ = json.Marshal([]storedSettings{{source, values}, stored[0]}) // strings cannot fail
		_ = os.WriteFile(file, text, 0o600)                                   // the next start then takes longer
	}
	return values, err
}

// fingerprint changes with everything on which the start settings depend: the program, its arguments, and each line that
// mentions one of them or an include. The agent changes other lines in each switchover.
func (c *Config) fingerprint() string {
	hash := sha256.New()
	words := slices.Sorted(slices.Values(append([]string{"include"}, startSettingNames...)))
	fmt.Fprintln(hash, c.BinDir, c.DataDir, words)
	if program, err := os.Stat(filepath.Join(c.BinDir, "postgres")); err == nil {
		fmt.Fprintln(hash, program.Size(), program.ModTime().UnixNano())
	}
	for _, name := range c.settingFiles() {
		text, _ := os.ReadFile(name) // it may be a directory, or missing
		for line := range strings.Lines(string(text)) {
			lower := strings.ToLower(line)
			if slices.ContainsFunc(words, func(word string) bool { return strings.Contains(lower, word) }) {
				fmt.Fprintln(hash, name, line)
			}
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// values is like value for several settings. The calls run at once.
func (c *Config) values(ctx context.Context, names []string) (values map[string]string, firstErr error) {
	waits := make([]func() (string, error), len(names))
	for i, name := range names {
		waits[i] = start(c.valueCommand(ctx, name))
	}
	values = map[string]string{}
	for i, name := range names {
		value, err := waits[i]()
		values[name], firstErr = value, cmp.Or(firstErr, err)
	}
	return values, firstErr
}
