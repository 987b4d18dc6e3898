package server

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// Peers tests the connections to the servers of other nodes, and registers this node with the primary.
type Peers struct {
	*installation
	processes   *Processes
	data        *Data
	credentials *Credentials
	sessions    *Sessions
}

// CanReach reports whether the port of a peer accepts a connection, with TLS if that is required. PostgreSQL does not
// log a connection without data.
func (p *Peers) CanReach(ctx context.Context, peer Peer) bool {
	const timeout = 1500 * time.Millisecond // enough to repeat one lost packet
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(peer.Host, strconv.FormatInt(peer.Port, 10)))
	return err == nil && conn.Close() == nil && !p.hasTLSProblem(ctx, peer)
}

// AcceptsPassword reports whether this node can log in to a peer with a password.
func (p *Peers) AcceptsPassword(ctx context.Context, peer Peer, password string) bool {
	cmd := p.command(ctx, "psql", "--no-psqlrc", "--no-password", "--dbname="+p.credentials.senderConninfo(peer))
	cmd.Env = append(cmd.Env, "PGPASSWORD="+password)
	_, err := run(cmd)
	return err == nil
}

// ErrNoSession means that pg_rewind cannot connect. The data is unchanged.
var ErrNoSession = errors.New("the primary has no free connection for pg_rewind")

// sessionTime is how long a rewind waits for a free connection. Tests change it.
var sessionTime = 15 * time.Second

// retrySession calls try again while it returns ErrNoSession, until sessionTime has passed.
func retrySession(ctx context.Context, try func() error) (err error) {
	_, _ = PollFor(ctx, sessionTime, func() (bool, error) { // err has the last result
		err = try()
		return !errors.Is(err, ErrNoSession), nil
	})
	return err
}

// AwaitSession waits until the primary accepts an ordinary connection, or returns ErrNoSession.
func (p *Peers) AwaitSession(ctx context.Context, primary Peer) error {
	return retrySession(ctx, func() error {
		if _, err := p.sessions.psql(ctx, p.credentials.conninfo(primary), ""); err != nil {
			return fmt.Errorf("%w: %w", ErrNoSession, err)
		}
		return nil
	})
}

// freeSlot returns the statement that ends a leftover connection to a node's slot. A newer connection may be the node's
// own.
func freeSlot(node string) string {
	return `select pg_terminate_backend(pid) from pg_replication_slots join pg_stat_replication on pid = active_pid
	where slot_name = ` + literal(postgresql.StandbyName(node)) + ` and usename = '` + Role + `'
	and backend_start < now() - interval '1 s' \g /dev/null
`
}

// PeerState is the result of querying the primary on another node.
type PeerState struct {
	postgresql.Upstream
	System string
	// IsRewindSource is true once its control file names its timeline, which pg_rewind needs before PostgreSQL 16.
	IsRewindSource bool
}

// Register gives a node a slot on the primary, which then keeps the WAL that it has now, and returns the primary's
// state.
func (p *Peers) Register(ctx context.Context, primary Peer, node string) (PeerState, error) {
	var row struct {
		System, Timeline, History string
		CheckpointTimeline        uint32
		SegmentSize               wal.SegmentSize
		End                       wal.LSN
		Files                     []string
	}
	prepareSlot := createSlot(node)
	if !p.processes.IsReceiving() {
		prepareSlot = freeSlot(node) + prepareSlot
	}
	err := p.sessions.queryJSON(ctx, p.credentials.senderConninfo(primary), `select left(pg_walfile_name(pg_current_wal_lsn()), 8) as timeline \gset
`+prepareSlot+`select to_json(t) from (select (select system_identifier::text from pg_control_system()) as "System",
	:'timeline' as "Timeline", (select timeline_id from pg_control_checkpoint()) as "CheckpointTimeline",
	encode(pg_read_binary_file('pg_wal/' || :'timeline' || '.history', 0, 100000000, true), 'escape') as "History",
	pg_size_bytes(current_setting('wal_segment_size')) as "SegmentSize", pg_current_wal_flush_lsn() - '0/0' as "End",
	array(select pg_ls_dir('pg_wal', true, false)) as "Files") t`, &row)
	if err != nil {
		return PeerState{}, err
	}
	timeline, err := strconv.ParseUint(row.Timeline, 16, 32)
	if err != nil {
		return PeerState{}, err
	}
	system, _ := strconv.ParseInt(row.System, 10, 64) // SQL shows the unsigned number as signed
	state := PeerState{
		System:         strconv.FormatUint(uint64(system), 10),
		IsRewindSource: row.CheckpointTimeline == uint32(timeline),
	}
	state.End, state.Oldest = row.End, row.SegmentSize.Oldest(row.Files, row.End)
	state.History, err = wal.ParseHistory(uint32(timeline), row.History)
	for _, t := range state.History {
		name := row.SegmentSize.File(t.ID, t.Begin)
		if slices.Contains(row.Files, name+".partial") && !slices.Contains(row.Files, name) {
			state.Partial = append(state.Partial, t)
		}
	}
	return state, err
}

// HasOtherWAL reports whether the primary's WAL differs from this node's just before a position on a timeline. It
// returns false if either of them lacks that WAL.
func (p *Peers) HasOtherWAL(ctx context.Context, primary Peer, timeline uint32, end wal.LSN) (bool, error) {
	control, err := p.data.ReadControl(ctx)
	if err != nil {
		return false, err
	}
	own, err := p.data.WAL(control).SampleBefore(timeline, end)
	if err != nil || len(own.Bytes) == 0 {
		return false, err
	}
	// A promotion copies the beginning of its file to the new timeline, and may rename the old file to NAME.partial.
	// Earlier timelines can have other WAL at this position.
	const timelineDigits = 8
	pattern := "^[0-9A-F]{8}" + own.File[timelineDigits:] + "([.]partial)?$"
	query := fmt.Sprintf(`select bool_and(encode(sha256(pg_read_binary_file('pg_wal/' || name, %d, %d, true)), 'hex') <> '%x')
	from pg_ls_dir('pg_wal', true, false) name where name ~ %s and name >= %s collate "C"`,
		own.Offset, len(own.Bytes), sha256.Sum256(own.Bytes), literal(pattern), literal(own.File))
	differs, err := p.sessions.psql(ctx, p.credentials.senderConninfo(primary), query)
	return differs == "t", err
}

// CheckConnection returns an error unless this node can log in to a peer.
func (p *Peers) CheckConnection(ctx context.Context, peer Peer) error {
	_, err := p.sessions.runPSQL(ctx, p.credentials.senderConninfo(peer), "", nil)
	return err
}

// hasTLSProblem reports whether TLS is required, and the peer's side of it keeps this node from connecting.
func (p *Peers) hasTLSProblem(ctx context.Context, peer Peer) bool {
	if !p.credentials.tls.IsRequired() {
		return false
	}
	err := p.CheckConnection(ctx, peer)
	if err == nil || p.credentials.rootCertProblem() != "" {
		return false
	}
	return strings.Contains(err.Error(), "SSL") || strings.Contains(err.Error(), "certificate")
}

// Peer is the server of another node.
type Peer struct {
	Host string
	Port int64
}
