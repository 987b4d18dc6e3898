package server

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// This file operates the replication slots of consumers, and the settings with which PostgreSQL 17 synchronizes logical slots.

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

// ReadSlots queries the server of a peer, or the local one if peer is the zero Peer.
func (s *Server) ReadSlots(ctx context.Context, peer Peer) (SlotState, error) {
	var row struct {
		SlotState
		Size wal.SegmentSize
	}
	conninfo := s.localConninfo()
	if peer != (Peer{}) {
		conninfo = s.senderConninfo(peer)
	}
	err := s.queryJSON(ctx, conninfo, `select to_json(t) from (select pg_last_wal_replay_lsn() - '0/0' as "Replayed",
	case when not pg_is_in_recovery() then ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint end as "Timeline",
	pg_size_bytes(current_setting('wal_segment_size')) as "Size", current_setting('max_replication_slots')::int as "Capacity",
	`+slotsColumn+`) t`, &row)
	if err == nil && peer == (Peer{}) {
		row.Oldest = row.Size.Oldest(listDir(s.inData("pg_wal")), row.Replayed)
	}
	return row.SlotState, err
}

// ApplySlotPlan changes the slots of a standby. It changes nothing once the server has been promoted. One statement does all the
// work, so that a slot is created again even if the agent is killed, and an error affects no other slot.
func (s *Server) ApplySlotPlan(ctx context.Context, p postgresql.SlotPlan) error {
	var steps string
	add := func(name, call string) {
		steps += fmt.Sprintf("begin if pg_is_in_recovery() then perform %s; end if;\n"+
			"exception when others then problem := coalesce(problem, %s || sqlerrm); end;\n", call, literal("slot "+name+": "))
	}
	for _, name := range p.Drop {
		add(name, "pg_drop_replication_slot("+literal(name)+")")
	}
	for _, slot := range p.Create {
		add(slot.Name, fmt.Sprintf("pg_create_physical_replication_slot(%s, %t)", literal(slot.Name), slot.Restart != 0))
	}
	for _, slot := range p.Advance {
		add(slot.Name, fmt.Sprintf("pg_replication_slot_advance(%s, '%s')", literal(slot.Name), slot.Restart))
	}
	if steps == "" {
		return nil
	}
	_, err := s.query(ctx, "\\set VERBOSITY terse\ndo $$declare problem text; begin\n"+steps+
		"if problem is not null then raise '%', problem; end if; end$$")
	return err
}

// AdvanceOriginals executes postgresql.SlotPlan.AdvanceOriginals on the primary.
func (s *Server) AdvanceOriginals(ctx context.Context, primary Peer, slots []postgresql.Slot) (err error) {
	for _, slot := range slots {
		_, queryErr := s.psql(ctx, s.senderConninfo(primary), fmt.Sprintf(`select pg_replication_slot_advance(slot_name, '%s')
		from pg_replication_slots where slot_name = %s and not active and confirmed_flush_lsn < '%[1]s'`, slot.Confirmed, literal(slot.Name)))
		err = errors.Join(err, queryErr)
	}
	return err
}

// ReserveSlots gives a standby an empty slot for each of the nodes, which keeps no WAL. Other slots could otherwise use up
// max_replication_slots, so that no node could follow after its promotion.
func (s *Server) ReserveSlots(ctx context.Context, nodes []string) error {
	var p postgresql.SlotPlan
	for _, node := range nodes {
		if name := postgresql.StandbyName(node); !exists(s.inData("pg_replslot", name)) {
			p.Create = append(p.Create, postgresql.Slot{Name: name})
		}
	}
	return s.ApplySlotPlan(ctx, p)
}

// ConsumerSlots returns the names of the slots that do not belong to the agent. It runs no program.
func (s *Server) ConsumerSlots() []string {
	return slices.DeleteFunc(listDir(s.inData("pg_replslot")), func(name string) bool {
		return strings.HasPrefix(name, postgresql.NamePrefix) || strings.Contains(name, ".")
	})
}

// LogSnapshot makes the primary write the list of its running transactions to the WAL.
func (s *Server) LogSnapshot(ctx context.Context) error {
	_, err := s.query(ctx, "select pg_log_standby_snapshot()")
	return err
}

// The settings for failover slots.
const (
	settingFeedback     = "hot_standby_feedback"
	settingSynchronize  = "sync_replication_slots"
	settingStandbySlots = "synchronized_standby_slots"
)

// slotSettingsFile exists while the database has failover slots. Only rootFile includes it, because a server of an older major
// version may read the agent's other settings, and would not start with these.
func (s *Server) slotSettingsFile() string { return filepath.Join(s.Dir, "slots.conf") }

// SynchronizeSlots adds or removes the settings for failover slots. They include hot_standby_feedback, with which a query on a
// standby delays vacuum on the primary, so a database without such slots does not get them.
func (s *Server) SynchronizeSlots(isOn bool) error {
	switch file := s.slotSettingsFile(); {
	case isOn == exists(file):
		return nil
	case isOn:
		if _, err := editFile(file, func(string) string { return "\n" }); err != nil {
			return err
		}
		return s.change(nil)
	default:
		return errors.Join(os.Remove(file), s.reload())
	}
}

// slotSettings returns the content of slotSettingsFile that suits the agent's other settings, or nil if the file must not exist.
func (s *Server) slotSettings(values map[string]string) map[string]string {
	const firstVersion = 17
	if version, _ := strconv.Atoi(versionIn(s.DataDir)); version < firstVersion || !exists(s.slotSettingsFile()) {
		return nil
	}
	settings := map[string]string{settingFeedback: "on", settingSynchronize: "off"}
	if values[settingSlot] != "" {
		settings[settingSynchronize] = "on"
	}
	// Subscribers get only the WAL that the synchronous set has. A member without a slot cannot confirm commits, and early releases
	// of 17 fail parallel queries while the setting names it. It is therefore named only if commits are blocked anyway.
	members := standbysIn(values[settingStandbys])
	slots := slices.DeleteFunc(slices.Clone(members), func(name string) bool { return !exists(s.inData("pg_replslot", name)) })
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
