package server

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// SQL reads and changes the replication state of the running local server.
type SQL struct {
	*installation
	processes *Processes
	data      *Data
	sessions  *Sessions
}

func literal(text string) string { return "'" + strings.ReplaceAll(text, "'", "''") + "'" }

// isChanged is false for a row of pg_settings whose setting was added to the files and removed again. That keeps
// pending_restart.
const isChanged = `(source = 'configuration file' or lower(name) in (select lower(f.name) from pg_file_settings f where f.name is not null))`

// commonColumns fill Live and NeedsRestart. An invalid value, or one that needs a restart, does not block the other
// settings.
func (q *SQL) commonColumns() string {
	return `exists (select from pg_settings where pending_restart and name not like 'recovery_target%' and ` + isChanged + `) as "NeedsRestart",
	current_setting('listen_addresses') as "Addresses", current_setting('hba_file') as "RulesFile", current_setting('ssl')::bool as "HasTLS",
	json_build_object('Certificate', current_setting('ssl_cert_file'), 'Key', current_setting('ssl_key_file'),
		'Authorities', current_setting('ssl_ca_file'), 'HasPassphraseCommand', length(current_setting('ssl_passphrase_command')) > 0) as "TLSFiles",
	exists (select from pg_file_settings where error is not null) as "HasUnappliedValue",
	(select setting ~* '^(on|t|y|1)' from pg_file_settings where lower(name) = 'default_transaction_read_only'
		order by seqno desc limit 1) as "IsReadOnly",
	current_setting('synchronous_standby_names') as "StandbyNames", current_setting('primary_conninfo') as "Upstream",
	(select concat_ws(' ', error, 'in', sourcefile, 'line', sourceline) from pg_file_settings
		where error <> 'setting could not be applied' and error not like '%cannot be changed without restarting%' limit 1) as "ConfigError",
	current_setting('config_file') <> ` + literal(q.rootFile()) + ` as "IsStartedByHand"`
}

// PrimaryState is the result of querying the local primary.
type PrimaryState struct {
	Live
	Flushed      wal.LSN
	Inserted     wal.LSN // the end of the last record, without a page header that follows it
	Senders      []postgresql.Sender
	Slots        []postgresql.Slot
	StandbySlots []postgresql.StandbySlot
	MaxWALSize   int64 // in bytes
	NeedsRestart bool
	// LimitChanges has -1 or 1 for each of Control.sharedLimits that a restart would lower or raise, and otherwise 0.
	LimitChanges []int
	// CommitSettings has the values of the files, roles, databases and subscriptions.
	CommitSettings postgresql.Settings
	// IsFull is true if only the reserved connections are left, so that an ordinary user cannot log in.
	IsFull bool
	// IsWritingWAL is true if a process writes or flushes WAL, or waits for its turn to do so.
	IsWritingWAL bool
	// Admission is nil if pg_hba.conf is unreadable.
	Admission *postgresql.Admission
}

// ReadPrimary queries a primary. It reads the position after the senders.
func (q *SQL) ReadPrimary(ctx context.Context) (state PrimaryState, err error) {
	err = q.sessions.queryJSON(ctx, q.sessions.localConninfo(), `select to_json(t) from (select
	(select json_agg(r) from (select application_name as "Name", state in ('streaming', 'stopping') as "Streaming",
		sync_priority > 0 as "Counts", flush_lsn - '0/0' as "Flushed" from pg_stat_replication) r) as "Senders",
	(select p - case when p % pg_size_bytes(current_setting('wal_segment_size')) = 40 then 40
		when p % current_setting('wal_block_size')::int = 24 then 24 else 0 end
		from pg_wal_lsn_diff(pg_current_wal_insert_lsn(), '0/0') p) as "Inserted",
	pg_current_wal_flush_lsn() - '0/0' as "Flushed",
	pg_size_bytes(current_setting('max_wal_size')) as "MaxWALSize",
	(select count(*) from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid())
		>= current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
		- coalesce(current_setting('reserved_connections', true)::int, 0) as "IsFull",
	exists (select from pg_stat_activity where wait_event ~* '^wal(init)?(write|sync)$') as "IsWritingWAL",
	array(select sign(greatest(case when next ~ '^[0-9]{1,9}$' then next else setting end::int, case name when 'max_wal_senders' then 10 end)
		- setting::int)::int from pg_settings s, coalesce((select f.setting from pg_file_settings f where lower(f.name) = s.name
		order by seqno desc limit 1), boot_val) next
		where pending_restart and name in ('`+strings.Join(slices.Sorted(maps.Keys(Control{}.sharedLimits())), "', '")+`')) as "LimitChanges",
	`+slotsColumn+", "+standbySlotsColumn+", "+commitSettingsColumn+", "+q.commonColumns()+`) t`+rulesQuery+admissionQuery, &state)
	state.NeedsRestart = state.NeedsRestart || q.processes.runsReplacedProgram()
	return state, err
}

// StandbyState is the result of querying the local standby.
type StandbyState struct {
	Live
	IsPaused     bool
	Streaming    bool
	Replayed     wal.LSN
	Known        wal.LSN // the highest position that it has received or heard of
	NeedsRestart bool
	// IsOutgrown is true if the primary has raised a setting that must not be lower here. That pauses the replay.
	IsOutgrown bool
	// HasTarget is true if the replay would end early, so that a promotion could lose commits. The agent starts no
	// standby with a recovery target. A server can have one if it was started by hand, or by release 0.4.0: a rolling
	// upgrade restarts no server, so that server can outlast any number of upgrades.
	HasTarget bool
	// IsDelayed is true if the replay waits for recovery_min_apply_delay, and IsBlocked if it waits for a query.
	IsDelayed, IsBlocked bool
	// HasDelay is true if recovery_min_apply_delay is set.
	HasDelay bool
	// Databases has those that permit connections, without the templates.
	Databases []string
}

// IsHeld reports whether the replay waits for a query, a delay or the end of a pause. The server then neither ends its
// connection to the primary nor begins another.
func (s StandbyState) IsHeld() bool { return s.IsPaused || s.IsBlocked || s.IsDelayed }

// ReplayNeedsRestart reports whether only a restart lets the server replay all WAL. The end of a pause would not.
func (s StandbyState) ReplayNeedsRestart() bool { return s.HasTarget || s.IsOutgrown }

// ReadStandby queries a standby.
func (q *SQL) ReadStandby(ctx context.Context) (StandbyState, error) {
	var state struct {
		StandbyState
		Settings map[string]string
	}
	// pg_file_settings would log each path in manualFile, which resolves only for another process.
	err := q.sessions.queryJSON(ctx, q.sessions.localConninfo(), `set log_min_messages = fatal; select to_json(t) from (select
	`+progressColumns+`, pg_is_wal_replay_paused() as "IsPaused",
	greatest(pg_last_wal_receive_lsn(), (select latest_end_lsn from pg_stat_wal_receiver)) - '0/0' as "Known",
	exists (select from pg_settings where name ~ '^recovery_target(_lsn|_name|_time|_xid)?$' and setting <> '') as "HasTarget",
	exists (select from pg_stat_activity where wait_event = 'RecoveryApplyDelay') as "IsDelayed",
	current_setting('recovery_min_apply_delay') <> '0' as "HasDelay",
	array(select datname from pg_database where datallowconn and not datistemplate and datconnlimit <> -2 order by 1) as "Databases",
	exists (select from pg_stat_activity where backend_type = 'startup'
		and (wait_event_type in ('Lock', 'BufferPin') or wait_event like 'RecoveryConflict%')) as "IsBlocked",
	(select json_object_agg(name, setting) from pg_settings where name like 'max%') as "Settings", `+q.commonColumns()+`) t`+rulesQuery, &state)
	state.NeedsRestart = state.NeedsRestart || q.processes.runsReplacedProgram()
	if err == nil && state.IsPaused {
		control, _ := q.data.ReadControl(ctx) // without it, no limit is known
		for name, least := range control.sharedLimits() {
			value, _ := strconv.ParseUint(state.Settings[name], 10, 64)
			state.IsOutgrown = state.IsOutgrown || value < least
		}
	}
	return state.StandbyState, err
}

// Progress is the part of a StandbyState that can be read without the server's settings and configuration files.
type Progress struct {
	Streaming bool
	Replayed  wal.LSN
}

// ReadProgress is like ReadStandby, but takes much less time. Clients wait for several such queries in a switchover.
func (q *SQL) ReadProgress(ctx context.Context) (progress Progress, err error) {
	err = q.sessions.queryJSON(ctx, q.sessions.localConninfo(), `select to_json(t) from (select `+progressColumns+`) t`,
		&progress)
	return progress, err
}

const progressColumns = `exists (select from pg_stat_wal_receiver where status = 'streaming') as "Streaming",
	pg_last_wal_replay_lsn() - '0/0' as "Replayed"`

// ReleaseReplay ends the transactions on a standby, and a pause. The standby must have no recovery target, at which the
// end of a pause would promote it.
func (q *SQL) ReleaseReplay(ctx context.Context) error {
	_, err := q.sessions.query(ctx, `select pg_terminate_backend(pid) from pg_stat_activity
	where backend_type = 'client backend' and state <> 'idle' and pid <> pg_backend_pid(); select pg_wal_replay_resume()`)
	return err
}

// DescribeUpstream returns a phrase for the server from which this one receives WAL, or "" if there is none.
func (q *SQL) DescribeUpstream(ctx context.Context) string {
	if !q.processes.IsRunning() || !q.data.IsStandby() {
		return ""
	}
	upstream, err := q.sessions.query(ctx, "select sender_host || ' port ' || sender_port from pg_stat_wal_receiver")
	if err != nil && q.processes.IsReceiving() { // as with hot_standby=off
		return "the host in primary_conninfo"
	}
	return upstream
}

// PrepareForStandbys creates or updates Role on the primary, with the rights that pg_rewind needs, and slots for the
// nodes. GRANT would fire the administrator's event triggers, which may forbid it or rely on the usual search_path. The
// role keeps its password if password is "".
func (q *SQL) PrepareForStandbys(ctx context.Context, password string, nodes []string) error {
	options := "login replication"
	if password != "" {
		options += " password " + literal(password)
	}
	statements := `set log_statement = none; set log_min_error_statement = panic; set log_min_duration_statement = -1;
set log_min_duration_sample = -1; set log_transaction_sample_rate = 0; set password_encryption = 'scram-sha-256';
set session_replication_role = replica;
select set_config('pg_stat_statements.track_utility', 'off', false);
\set VERBOSITY terse
select 'create role ` + Role + `' where to_regrole('` + Role + `') is null \gexec
alter role ` + Role + " " + options + `;
select 'grant pg_use_reserved_connections to ` + Role + `' where to_regrole('pg_use_reserved_connections') is not null \gexec
grant connect on database postgres to ` + Role + `;
grant execute on function pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
	pg_read_binary_file(text, bigint, bigint, boolean) to ` + Role + ";\n"
	var slots string
	for _, node := range nodes {
		slots += createSlot(node)
	}
	_, err := q.sessions.query(ctx, statements+slots)
	if err != nil && slots != "" { // without its slot, a standby may need a new copy
		_, _ = q.sessions.query(ctx, slots)
	}
	return err
}

// DisconnectAllBut ends the agent's replication connections, except those of the given nodes. A shutdown would wait for
// each of them.
func (q *SQL) DisconnectAllBut(ctx context.Context, nodes []string) error {
	names := []string{"''"}
	for _, node := range nodes {
		names = append(names, literal(postgresql.StandbyName(node)))
	}
	_, err := q.sessions.query(ctx, "select pg_terminate_backend(pid) from pg_stat_replication where usename = '"+Role+
		"' and application_name not in ("+strings.Join(names, ", ")+")")
	return err
}

// Checkpoint writes all modified pages to disk.
func (q *SQL) Checkpoint(ctx context.Context) error {
	_, err := q.sessions.query(ctx, "checkpoint")
	return err
}

// RunsUnused reports whether the server runs as a primary to which nothing has ever been added. If the files suggest
// that, it requests a checkpoint and reads them again.
func (q *SQL) RunsUnused(ctx context.Context) bool {
	looksUnused := func() bool {
		c, err := q.data.ReadControl(ctx)
		return err == nil && q.data.hasNoUserObjects(c)
	}
	runsAsPrimary := q.processes.IsRunning() && !q.data.IsStandby()
	if !runsAsPrimary || !looksUnused() {
		return false
	}
	return q.Checkpoint(ctx) == nil && looksUnused()
}

// Databases returns the names of the running server's databases, without the templates.
func (q *SQL) Databases(ctx context.Context) (names []string, err error) {
	err = q.sessions.queryJSON(ctx, q.sessions.localConninfo(),
		"select to_json(array(select datname from pg_database where not datistemplate order by 1))", &names)
	return names, err
}
