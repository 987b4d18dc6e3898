package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/test/testutil/wait"
)

// The switchovers for which the primary's shutdown has something to wait for.
const (
	// moveWithReplica has a pg_receivewal that connects to the same addresses as the client.
	moveWithReplica = "replica"
	// moveWithArchive has an archive command that takes 10 s for each file, and three waiting files.
	moveWithArchive = "archive"
)

var databaseFaults = append(slices.Clone(faults), moveWithReplica, moveWithArchive)

// has reports whether a fault is measured with a setup. PAF is left out of the hindered switchovers, because they take minutes.
func (s setup) has(fault string) bool {
	return s.stack != stackPacemaker || slices.Contains(faults, fault)
}

// createFor is like create, and adds what a fault needs.
func (d *database) createFor(fault string) (primary string, err error) {
	const archive = `printf "archive_mode = on\narchive_command = 'sleep 10'\n" >/etc/postgresql/` + postgresqlVersion + `/main/conf.d/archive.conf`
	const admit = "echo 'host replication backup samenet scram-sha-256' | tee -a /etc/postgresql/*/main/pg_hba.conf"
	if p, isPatroni := d.manager.(patroni); isPatroni {
		p.hasSlowArchive = fault == moveWithArchive
		d.manager = p
	} else if line := map[string]string{moveWithArchive: archive, moveWithReplica: admit}[fault]; line != "" {
		if err := d.onAllNodes(line); err != nil {
			return "", err
		}
	}
	if primary, err = d.create(); err == nil && fault == moveWithReplica {
		_, err = d.query(primary, "create user backup replication password 'backup'")
	}
	return primary, err
}

// hinder sets up the hindrance before a round. The external replica runs on a node that the switchover does not involve.
func (d *database) hinder(fault, primary string) error {
	switch nodes := d.Nodes(); fault {
	case moveWithArchive:
		for range 3 {
			if _, err := d.query(primary, "select pg_current_xact_id(), pg_switch_wal()"); err != nil {
				return err
			}
		}
	case moveWithReplica:
		start := fmt.Sprintf("cd / && dir=$(runuser -u postgres -- mktemp -d) && "+background("runuser -u postgres -- "+postgresqlBin+
			"/pg_receivewal --no-loop --synchronous -D $dir -d 'host=%s user=backup password=backup target_session_attrs=primary'"),
			strings.Join(d.manager.addresses(d.cluster), ","))
		if err := d.run(nodes[(slices.Index(nodes, primary)+2)%len(nodes)], start); err != nil {
			return err
		}
		return wait.Poll(timeout, 200*time.Millisecond, func() error {
			if count, err := d.query(primary, "select count(*) from pg_stat_replication where usename = 'backup' and state = 'streaming'"); count != "1" {
				return errors.Join(errors.New("the external replica does not stream"), err)
			}
			return nil
		})
	}
	return nil
}
