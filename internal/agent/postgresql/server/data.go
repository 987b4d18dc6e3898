package server

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/agent/postgresql/wal"
	"gpcs/internal/base/atomicfile"
)

// Data reads the state of the data directory from its files, so the server need not be running. It also sets the role
// in which the server starts.
type Data struct {
	*installation
	processes *Processes
}

// HasBacklogFile reports whether this node keeps track of the archive.
func (d *Data) HasBacklogFile() bool { return exists(d.inData(backlogFile)) }

// ReadControl reads the control file.
func (d *Data) ReadControl(ctx context.Context) (Control, error) {
	const attempts = 3 // the server rewrites the file in place
	for range attempts {
		var warnings strings.Builder // before PostgreSQL 17, they are part of the standard output
		cmd := d.command(ctx, "pg_controldata", "--pgdata="+d.DataDir)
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
	return nil, fmt.Errorf("the control file in %s is damaged, or belongs to another version than the programs in %s",
		d.DataDir, d.BinDir)
}

func (d *Data) kind(c Control) postgresql.DataKind {
	switch {
	case c.IsShutDown() && d.hasNoUserObjects(c):
		return postgresql.Unused
	case c.IsRecovering() || c.state() == "shut down in recovery":
		return postgresql.OfStandby
	}
	return postgresql.OfPrimary
}

// WAL returns the WAL that a control file describes.
func (d *Data) WAL(c Control) wal.Log {
	return wal.Log{Dir: os.DirFS(d.inData("pg_wal")), SegmentSize: wal.SegmentSize(c.number("Bytes per WAL segment")),
		PageSize: int(c.number("WAL block size")), Checkpoint: c.Checkpoint(),
		CheckpointTimeline: uint32(c.number("Latest checkpoint's TimeLineID"))}
}

// Identify returns the kind and the system identifier of the data directory. It does not read the WAL.
func (d *Data) Identify(ctx context.Context) (postgresql.Data, Control, error) {
	if isEmpty, err := isEmptyDir(d.DataDir); isEmpty {
		return postgresql.Data{Kind: postgresql.Empty}, nil, nil
	} else if err != nil {
		return postgresql.Data{Kind: postgresql.Incomplete}, nil, err
	}
	c, err := d.ReadControl(ctx)
	if err != nil {
		return postgresql.Data{Kind: postgresql.Incomplete}, nil, err
	}
	return postgresql.Data{Kind: d.kind(c), System: c["Database system identifier"]}, c, nil
}

// Describe is like Identify, but also finds the end of the WAL. replayed is as for wal.Log.End. The error says why the
// data is incomplete.
func (d *Data) Describe(ctx context.Context, replayed wal.LSN) (postgresql.Data, error) {
	found, c, err := d.Identify(ctx)
	if err != nil || found.Kind == postgresql.Empty {
		return found, err
	}
	kind := found.Kind
	found.Kind = postgresql.Incomplete // until all checks have passed
	if d.AwaitsFirstStart() {
		return found, fmt.Errorf("%s is a backup that has never been started", d.DataDir)
	}
	history, end, err := d.WAL(c).End(replayed)
	if err != nil {
		return found, fmt.Errorf("%s: %w", d.inData("pg_wal"), err)
	}
	consistentAt := c.position("Minimum recovery ending location")
	if !history.Contains(uint32(c.number("Min recovery ending loc's timeline")), consistentAt) {
		return found, fmt.Errorf("%s has WAL files of a timeline from which its data has diverged", d.inData("pg_wal"))
	}
	found.Timeline = history.Last()
	found.Ancestors = postgresql.AncestorsIn(history)
	found.End = end
	if c.position("Backup start location") != 0 || end < consistentAt {
		return found, fmt.Errorf("%s has not reached a consistent state yet", d.DataDir)
	}
	found.Kind = kind
	found.IsServed = d.processes.IsRunning()
	return found, nil
}

// AwaitsFirstStart reports whether the data has been copied or rewound, and the server has not read its label yet.
func (d *Data) AwaitsFirstStart() bool { return exists(d.inData("backup_label")) }

// CompleteWAL returns the named files that the node has in full, on its own history.
func (d *Data) CompleteWAL(ctx context.Context, names []string) []string {
	control, err := d.ReadControl(ctx)
	if err != nil || len(names) == 0 {
		return nil
	}
	log := d.WAL(control)
	history, end, err := log.End(0)
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return err != nil || !history.Needs(log.SegmentSize, name, end) || !exists(d.inData("pg_wal", name))
	})
}

// IsStandby reports whether the server runs, or would start, as a standby. A promotion removes the file.
func (d *Data) IsStandby() bool { return exists(d.inData("standby.signal")) }

// MarkStandby makes the stopped server start as a standby.
func (d *Data) MarkStandby() error {
	if !d.IsStandby() {
		if err := atomicfile.Write(d.inData("standby.signal"), nil, 0o600); err != nil {
			return err
		}
	}
	return os.RemoveAll(d.inData("recovery.signal")) // a promotion would leave it, and the primary could not restart
}

// IsRestored reports whether the directory is a backup whose recovery has not ended.
func (d *Data) IsRestored() bool {
	signal, _ := os.ReadFile(d.inData(RecoverySignal)) // an unreadable file is not the agent's
	requestsRecovery := exists(d.inData(RecoverySignal)) && IsSignalOfRestore(signal) && !d.IsStandby()
	return d.AwaitsFirstStart() || requestsRecovery
}

// HighestTimeline returns the highest timeline ID that the data directory knows of.
func (d *Data) HighestTimeline(c Control) uint32 {
	ids, _ := d.WAL(c).Timelines() // the control file has the ones that were used
	return slices.Max(append(ids, c.startTimeline()))
}

// MarkPrimary makes the stopped server start without a recovery.
func (d *Data) MarkPrimary() error {
	if err := removeIfExists(d.inData("standby.signal")); err != nil {
		return err
	}
	return atomicfile.SyncDir(d.DataDir)
}
