package server

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
)

// Control holds the output of pg_controldata, by label.
type Control map[string]string

// ReadControl reads the control file.
func (s *Server) ReadControl(ctx context.Context) (Control, error) {
	const attempts = 3 // the server rewrites the file in place
	for range attempts {
		var warnings strings.Builder // before PostgreSQL 17, they are part of the standard output
		cmd := s.command(ctx, "pg_controldata", "--pgdata="+s.DataDir)
		cmd.Stderr = &warnings
		text, err := run(cmd)
		if err != nil {
			return nil, err
		}
		control := Control{}
		for line := range strings.Lines(text) {
			label, value, _ := strings.Cut(line, ":")
			control[label] = strings.TrimSpace(value)
		}
		isDamaged := control["WARNING"] != "" || strings.Contains(warnings.String(), "pg_controldata: warning:")
		if !isDamaged && control.number("Bytes per WAL segment") > 0 {
			return control, nil
		}
	}
	return nil, fmt.Errorf("the control file in %s is damaged, or belongs to another version than the programs in %s", s.DataDir, s.BinDir)
}

func (c Control) number(label string) uint64 {
	n, _ := strconv.ParseUint(c[label], 10, 64)
	return n
}

func (c Control) position(label string) wal.LSN {
	at, _ := wal.ParseLSN(c[label])
	return at
}

func (c Control) state() string { return c["Database cluster state"] }

// Checkpoint returns the position of the latest checkpoint record.
func (c Control) Checkpoint() wal.LSN { return c.position("Latest checkpoint location") }

// IsShutDown reports whether the server was a primary and has shut down cleanly.
func (c Control) IsShutDown() bool { return c.state() == "shut down" }

// IsRecovering reports whether the server has finished its crash recovery, and replays WAL as a standby.
func (c Control) IsRecovering() bool { return c.state() == "in archive recovery" }

// HasMinimalWAL reports whether the server was last started with wal_level=minimal.
func (c Control) HasMinimalWAL() bool { return c["wal_level setting"] == "minimal" }

func (s *Server) kind(c Control) postgresql.DataKind {
	switch {
	case c.IsShutDown() && s.hasNoUserObjects(c):
		return postgresql.Unused
	case c.IsRecovering() || c.state() == "shut down in recovery":
		return postgresql.OfStandby
	}
	return postgresql.OfPrimary
}

// sharedLimits returns the primary's values of the settings that must not be lower on a standby.
func (c Control) sharedLimits() map[string]uint64 {
	return map[string]uint64{
		"max_connections":           c.number("max_connections setting"),
		"max_worker_processes":      c.number("max_worker_processes setting"),
		"max_wal_senders":           c.number("max_wal_senders setting"),
		"max_prepared_transactions": c.number("max_prepared_xacts setting"),
		"max_locks_per_transaction": c.number("max_locks_per_xact setting"),
	}
}

// Log returns the WAL that a control file describes.
func (s *Server) Log(c Control) wal.Log {
	return wal.Log{Dir: os.DirFS(s.inData("pg_wal")), SegmentSize: wal.SegmentSize(c.number("Bytes per WAL segment")),
		PageSize: int(c.number("WAL block size")), Checkpoint: c.Checkpoint(),
		CheckpointTimeline: uint32(c.number("Latest checkpoint's TimeLineID"))}
}

// Identify returns the kind and the system identifier of the data directory. It does not read the WAL.
func (s *Server) Identify(ctx context.Context) (postgresql.Data, Control, error) {
	if isEmpty, err := isEmptyDir(s.DataDir); isEmpty {
		return postgresql.Data{Kind: postgresql.Empty}, nil, nil
	} else if err != nil {
		return postgresql.Data{Kind: postgresql.Incomplete}, nil, err
	}
	c, err := s.ReadControl(ctx)
	if err != nil {
		return postgresql.Data{Kind: postgresql.Incomplete}, nil, err
	}
	return postgresql.Data{Kind: s.kind(c), System: c["Database system identifier"]}, c, nil
}

// Describe is like Identify, but also finds the end of the WAL. replayed is as for wal.Log.End. The error says why the
// data is incomplete.
func (s *Server) Describe(ctx context.Context, replayed wal.LSN) (postgresql.Data, error) {
	d, c, err := s.Identify(ctx)
	if err != nil || d.Kind == postgresql.Empty {
		return d, err
	}
	kind := d.Kind
	if d.Kind = postgresql.Incomplete; s.AwaitsFirstStart() {
		return d, fmt.Errorf("%s is a backup that has never been started", s.DataDir)
	}
	history, end, err := s.Log(c).End(replayed)
	if err != nil {
		return d, fmt.Errorf("%s: %w", s.inData("pg_wal"), err)
	}
	if !history.Contains(uint32(c.number("Min recovery ending loc's timeline")), c.position("Minimum recovery ending location")) {
		return d, fmt.Errorf("%s has WAL files of a timeline from which its data has diverged", s.inData("pg_wal"))
	}
	d.Timeline, d.Ancestors, d.End = history.Last(), postgresql.AncestorsIn(history), end
	if c.position("Backup start location") != 0 || end < c.position("Minimum recovery ending location") {
		return d, fmt.Errorf("%s has not reached a consistent state yet", s.DataDir)
	}
	d.Kind, d.IsServed = kind, s.IsRunning()
	return d, nil
}

// AwaitsFirstStart reports whether the data has been copied or rewound, and the server has not read its label yet.
func (s *Server) AwaitsFirstStart() bool { return exists(s.inData("backup_label")) }

// IsLowOnSpace reports whether the disk of the data or of the WAL has less room than a few WAL files need.
func (s *Server) IsLowOnSpace() bool {
	const needed = 64 << 20
	return slices.ContainsFunc([]string{s.DataDir, s.inData("pg_wal")}, func(dir string) bool {
		free, err := freeSpace(dir)
		return err == nil && free < needed
	})
}
