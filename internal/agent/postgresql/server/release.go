package server

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// This file gives a server back to the administrator after its resource has been deleted.

// Release makes the stopped server start as a primary whose commits wait for no standby, with the administrator's own
// configuration. It returns notes about that configuration.
func (s *Service) Release(ctx context.Context) (notes []string, err error) {
	if err := s.slots.RemoveStandbySlots(); err != nil { // nothing would limit the WAL that they keep
		return nil, fmt.Errorf("drop the standbys' replication slots: %w", err)
	}
	rules, err := s.config.ownValue(ctx, "hba_file")
	if err != nil {
		return nil, err
	}
	for _, file := range []string{rules, s.configFile()} {
		if _, err := editFile(file, withoutMarkedLines); err != nil {
			return nil, err
		}
	}
	standbys, standbysErr := s.config.ownValue(ctx, settingStandbys)
	addresses, err := s.config.ownValue(ctx, "listen_addresses")
	if err := errors.Join(standbysErr, err); err != nil {
		return nil, err
	}
	if standbys != "" {
		_, err := editFile(s.inData("postgresql.auto.conf"), func(old string) string {
			return strings.TrimLeft(strings.TrimSuffix(old, "\n")+"\n", "\n") +
				formatSettings(map[string]string{settingStandbys: ""})
		})
		if err != nil {
			return nil, err
		}
		notes = append(notes,
			"Your own "+settingStandbys+" is overridden until you run ALTER SYSTEM RESET "+settingStandbys)
	}
	if addresses == "localhost" {
		notes = append(notes, "It listens only on localhost, unless you set listen_addresses in "+s.configFile())
	}
	return notes, s.data.MarkPrimary()
}

// StartCommand returns a shell command that starts the server outside the cluster.
func (s *Service) StartCommand() string {
	version, name, isDebian := strings.Cut(s.debianName(), "-")
	switch {
	case isDebian && s.hasSystemd():
		return "systemctl enable --now postgresql@" + s.debianName()
	case isDebian:
		return "pg_ctlcluster " + version + " " + name + " start"
	}
	return fmt.Sprintf("runuser -u %s -- %s/pg_ctl -D %s start", s.Owner.Name, s.BinDir, s.ConfigDir)
}
