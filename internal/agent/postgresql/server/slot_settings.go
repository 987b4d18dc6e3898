package server

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// This file has the settings with which PostgreSQL 17 synchronizes logical slots.

// The settings for failover slots.
const (
	settingFeedback     = "hot_standby_feedback"
	settingSynchronize  = "sync_replication_slots"
	settingStandbySlots = "synchronized_standby_slots"
)

// slotSettingsFile exists while the database has failover slots. Only rootFile includes it, because a server of an
// older major version may read the agent's other settings, and would not start with these.
func (s *Settings) slotSettingsFile() string { return filepath.Join(s.Dir, "slots.conf") }

// SynchronizeSlots adds or removes the settings for failover slots. They include hot_standby_feedback, with which a
// query on a standby delays vacuum on the primary, so a database without such slots does not get them.
func (s *Settings) SynchronizeSlots(isOn bool) error {
	switch file := s.slotSettingsFile(); {
	case isOn == exists(file):
		return nil
	case isOn:
		if _, err := editFile(file, func(string) string { return "\n" }); err != nil {
			return err
		}
		return s.change(nil)
	default:
		return errors.Join(os.Remove(file), s.processes.reload())
	}
}

// slotSettings returns the content of slotSettingsFile that suits the agent's other settings, or nil if the file must
// not exist.
func (s *Settings) slotSettings(values map[string]string) map[string]string {
	const firstVersion = 17
	if version, _ := strconv.Atoi(versionIn(s.DataDir)); version < firstVersion || !exists(s.slotSettingsFile()) {
		return nil
	}
	settings := map[string]string{settingFeedback: "on", settingSynchronize: "off"}
	if values[settingSlot] != "" {
		settings[settingSynchronize] = "on"
	}
	// Subscribers get only the WAL that the synchronous set has. A member without a slot cannot confirm commits, and
	// early releases of 17 fail parallel queries while the setting names it. It is therefore named only if commits are
	// blocked anyway.
	members := standbysIn(values[settingStandbys])
	slots := slices.DeleteFunc(slices.Clone(members), func(name string) bool {
		return !exists(s.inData("pg_replslot", name))
	})
	if len(slots) == 0 && values[settingStandbys] != placeholderStandby {
		slots = members
	}
	if len(slots) > 0 {
		settings[settingStandbySlots] = strings.Join(slots, ", ")
	}
	return settings
}

// standbysIn returns the names in a result of StandbyNames.
func standbysIn(setting string) []string {
	_, names, _ := strings.Cut(strings.TrimSuffix(setting, ")"), "(")
	return strings.Fields(strings.ReplaceAll(names, ",", " "))
}
