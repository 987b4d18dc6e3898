package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// Slots reads and changes replication slots: those of the agent's standbys, and those of other consumers of the WAL.
type Slots struct {
	*installation
	credentials *Credentials
	sessions    *Sessions
}

// slotsColumn lists the postgresql.Slot values. The JSON form of a row has the columns that older versions lack.
const slotsColumn = `(select json_agg(t) from (select slot_name as "Name", slot_type = 'logical' as "IsLogical",
	(j -> 'failover')::bool as "HasFailover", (j -> 'synced')::bool as "IsSynced", active as "IsActive",
	wal_status = 'lost' or (j ->> 'conflicting')::bool or j ->> 'invalidation_reason' is not null as "IsInvalid",
	coalesce(s.xmin, catalog_xmin) is not null as "HoldsRows", restart_lsn - '0/0' as "Restart", confirmed_flush_lsn - '0/0' as "Confirmed",
	(select sent_lsn - '0/0' from pg_stat_replication where pid = active_pid and state = 'streaming') as "Sent"
	from pg_replication_slots s, to_jsonb(s) j
	where not temporary and not starts_with(slot_name, '` + postgresql.NamePrefix + `')) t) as "Slots"`

// SlotState is the result of querying the slots of a server.
type SlotState struct {
	Slots []postgresql.Slot
	// Timeline is 0 on a standby.
	Timeline uint32
	Capacity int // max_replication_slots
	// Oldest and Replayed are known only for the local server.
	Oldest, Replayed wal.LSN
}

// Read queries the server of a peer, or the local one if peer is the zero Peer.
func (s *Slots) Read(ctx context.Context, peer Peer) (SlotState, error) {
	var row struct {
		SlotState
		Size wal.SegmentSize
	}
	conninfo := s.sessions.localConninfo()
	if peer != (Peer{}) {
		conninfo = s.credentials.senderConninfo(peer)
	}
	err := s.sessions.queryJSON(ctx, conninfo, `select to_json(t) from (select pg_last_wal_replay_lsn() - '0/0' as "Replayed",
	case when not pg_is_in_recovery() then ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint end as "Timeline",
	pg_size_bytes(current_setting('wal_segment_size')) as "Size", current_setting('max_replication_slots')::int as "Capacity",
	`+slotsColumn+`) t`, &row)
	if err == nil && peer == (Peer{}) {
		row.Oldest = row.Size.Oldest(listDir(s.inData("pg_wal")), row.Replayed)
	}
	return row.SlotState, err
}

// ApplyPlan changes the slots of a standby. It changes nothing once the server has been promoted. One statement does
// all the work, so that a slot is created again even if the agent is killed, and an error affects no other slot.
func (s *Slots) ApplyPlan(ctx context.Context, p postgresql.SlotPlan) error {
	var steps string
	add := func(name, call string) {
		steps += fmt.Sprintf("begin if pg_is_in_recovery() then perform %s; end if;\n"+
			"exception when others then problem := coalesce(problem, %s || sqlerrm); end;\n", call,
			literal("slot "+name+": "))
	}
	for _, name := range p.Drop {
		add(name, "pg_drop_replication_slot("+literal(name)+")")
	}
	for _, slot := range p.Create {
		add(slot.Name, fmt.Sprintf("pg_create_physical_replication_slot(%s, %t)",
			literal(slot.Name), slot.Restart != 0))
	}
	for _, slot := range p.Advance {
		add(slot.Name, fmt.Sprintf("pg_replication_slot_advance(%s, '%s')", literal(slot.Name), slot.Restart))
	}
	if steps == "" {
		return nil
	}
	_, err := s.sessions.query(ctx, "\\set VERBOSITY terse\ndo $$declare problem text; begin\n"+steps+
		"if problem is not null then raise '%', problem; end if; end$$")
	return err
}

// AdvanceOriginals executes postgresql.SlotPlan.AdvanceOriginals on the primary.
func (s *Slots) AdvanceOriginals(ctx context.Context, primary Peer, slots []postgresql.Slot) (err error) {
	for _, slot := range slots {
		_, queryErr := s.sessions.psql(ctx, s.credentials.senderConninfo(primary), fmt.Sprintf(`select pg_replication_slot_advance(slot_name, '%s')
		from pg_replication_slots where slot_name = %s and not active and confirmed_flush_lsn < '%[1]s'`, slot.Confirmed, literal(slot.Name)))
		err = errors.Join(err, queryErr)
	}
	return err
}

// Reserve gives a standby an empty slot for each of the nodes, which keeps no WAL. Other slots could otherwise use up
// max_replication_slots, so that no node could follow after its promotion.
func (s *Slots) Reserve(ctx context.Context, nodes []string) error {
	var p postgresql.SlotPlan
	for _, node := range nodes {
		if name := postgresql.StandbyName(node); !exists(s.inData("pg_replslot", name)) {
			p.Create = append(p.Create, postgresql.Slot{Name: name})
		}
	}
	return s.ApplyPlan(ctx, p)
}

// ConsumerNames returns the names of the slots that do not belong to the agent. It runs no program.
func (s *Slots) ConsumerNames() []string {
	return slices.DeleteFunc(listDir(s.inData("pg_replslot")), func(name string) bool {
		return strings.HasPrefix(name, postgresql.NamePrefix) || strings.Contains(name, ".")
	})
}

// LogSnapshot makes the primary write the list of its running transactions to the WAL.
func (s *Slots) LogSnapshot(ctx context.Context) error {
	_, err := s.sessions.query(ctx, "select pg_log_standby_snapshot()")
	return err
}

// RemoveStandbySlots removes the agent's replication slots from the stopped server. On a standby, they would keep WAL
// needlessly.
func (s *Slots) RemoveStandbySlots() error {
	return s.remove(slices.DeleteFunc(listDir(s.inData("pg_replslot")), func(name string) bool {
		return !strings.HasPrefix(name, postgresql.NamePrefix) || strings.HasSuffix(name, ".tmp")
	}))
}

func (s *Slots) remove(names []string) error {
	for _, name := range names {
		// The server ignores and deletes a directory with this suffix, but refuses to start with a partly deleted slot.
		dir := s.inData("pg_replslot", name)
		if err := errors.Join(os.RemoveAll(dir+".tmp"), os.Rename(dir, dir+".tmp")); err != nil {
			return err
		}
	}
	return nil
}

// standbySlotsColumn lists the postgresql.StandbySlot values.
const standbySlotsColumn = `(select json_agg(t) from (select slot_name as "Name", active as "IsActive", restart_lsn - '0/0' as "Restart"
	from pg_replication_slots where slot_type = 'physical' and starts_with(slot_name, '` + postgresql.NamePrefix + `')) t) as "StandbySlots"`

// DropStandbySlot removes a standby's slot from the primary. It ends the connection of an active one.
func (s *Slots) DropStandbySlot(ctx context.Context, slot postgresql.StandbySlot) error {
	statements := "select pg_drop_replication_slot(" + literal(slot.Name) + ")"
	if slot.IsActive {
		// A sender whose socket is full blocks while it reports the first signal to its standby. The second one ends
		// it.
		terminate := "select pg_terminate_backend(active_pid, 300) from pg_replication_slots where slot_name = " +
			literal(slot.Name) + ";"
		statements = terminate + terminate + statements
	}
	_, err := s.sessions.query(ctx, statements)
	return err
}

// createSlot returns the statements that give a node a usable replication slot.
func createSlot(node string) string {
	return strings.ReplaceAll(`select pg_drop_replication_slot(slot_name) from pg_replication_slots
	where slot_name = NAME and not active and (wal_status = 'lost' or restart_lsn is null) \g /dev/null
select pg_create_physical_replication_slot(NAME, true)
	where not exists (select from pg_replication_slots where slot_name = NAME) \g /dev/null
`, "NAME", literal(postgresql.StandbyName(node)))
}
