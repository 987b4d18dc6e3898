// Package server operates the PostgreSQL server of this node for the agent ocf:gpcs:postgresql: its files, its settings
// and its processes. It uses PostgreSQL's own programs, and knows nothing about the cluster.
//
// Each job has its own type. Server constructs and holds one of each.
package server

import (
	"os"
	"path/filepath"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/base/paths"
)

// Server holds the parts that operate one database on this node. The process must have called Owner.Assume.
//
// A part uses only parts that precede it in this list, and has a field for each of them.
type Server struct {
	*installation

	// These parts read files and the process table. The server need not be running.
	Log       *Log
	Processes *Processes
	Data      *Data
	Volumes   *Volumes
	Config    *Config

	// These parts connect to the local server and to its peers.
	Credentials *Credentials
	Sessions    *Sessions
	Peers       *Peers
	SQL         *SQL
	Access      *Access
	Slots       *Slots

	// These parts decide how the server runs.
	Settings      *Settings
	Upstream      *Upstream
	Archive       *Archive
	Timelines     *Timelines
	PreparedLimit *PreparedLimit
	Lifecycle     *Lifecycle

	// These parts replace the data of a standby.
	Stash    *Stash
	Rewinder *Rewinder
	Mover    *Mover
	Copier   *Copier

	// These parts serve the administrator's commands.
	Recovery    *Recovery
	Service     *Service
	SharedFiles *SharedFiles
}

// Options describes the database of a resource.
type Options struct {
	Layout Layout
	Owner  Owner
	// Resource is the ID of the primitive.
	Resource string
	// Root has systemctl and the links of the enabled units.
	Root paths.Root
	// TLS applies to the connections between the nodes.
	TLS postgresql.TLS
	// Lock is inherited by pg_rewind and pg_basebackup, so that it is held until they have exited. It may be nil.
	Lock *os.File
}

// New returns the server of a resource. It touches no file.
func New(o Options) *Server {
	in := &installation{
		Layout:    o.Layout,
		Owner:     o.Owner,
		Dir:       AgentDir(o.Layout, o.Owner, o.Resource),
		lock:      o.Lock,
		manualDir: filepath.Join(socketDir, "gpcs-"+o.Resource),
	}
	return assemble(in, &Credentials{in, o.TLS}, o.Root)
}

// assemble constructs the parts. Each one gets the parts that it uses, so the dependencies cannot form a cycle.
func assemble(in *installation, credentials *Credentials, root paths.Root) *Server {
	s := &Server{installation: in, Credentials: credentials}
	s.Log = &Log{in}
	s.Processes = &Processes{in, s.Log}
	s.Data = &Data{in, s.Processes}
	s.Volumes = &Volumes{in}
	s.Config = &Config{in}

	s.Sessions = &Sessions{in, s.Processes}
	s.Peers = &Peers{in, s.Processes, s.Data, credentials, s.Sessions}
	s.SQL = &SQL{in, s.Processes, s.Data, s.Sessions}
	s.Access = &Access{in, s.Processes, s.Config, credentials, s.Sessions}
	s.Slots = &Slots{in, credentials, s.Sessions}

	archiver := &archiver{in, s.Log, s.Processes}
	guard := &upstreamGuard{in, s.Processes}
	s.Settings = &Settings{in, s.Processes, s.Data, s.Volumes, credentials, archiver, guard}
	s.Upstream = &Upstream{in, s.Processes, credentials, guard, s.Settings}
	s.Archive = &Archive{in, s.Processes, s.Data, s.Volumes, s.Config, credentials, s.Sessions, s.Settings}
	s.Timelines = &Timelines{in, s.Data, s.Config}
	s.PreparedLimit = &PreparedLimit{in, s.Data, s.Config, s.Sessions}
	s.Lifecycle = &Lifecycle{
		installation: in, log: s.Log, processes: s.Processes, data: s.Data, config: s.Config, sessions: s.Sessions,
		archiver: archiver, guard: guard, settings: s.Settings, archive: s.Archive, timelines: s.Timelines,
		prepared: s.PreparedLimit,
	}

	journal := &journal{in}
	s.Stash = &Stash{in, s.Volumes, s.Config, journal}
	s.Rewinder = &Rewinder{in, s.Data, s.Volumes, credentials, s.Stash}
	s.Mover = &Mover{in, s.Data, s.Volumes, journal, s.Rewinder}
	s.Copier = &Copier{in, s.Volumes, s.Config, credentials, s.Sessions, journal, s.Stash}

	s.Recovery = &Recovery{in, s.Log, s.Processes, s.Data, s.Config, s.Timelines, s.Slots, s.Lifecycle}
	s.Service = &Service{in, s.Processes, s.Data, s.Config, guard, s.Slots, s.Lifecycle, root}
	s.SharedFiles = &SharedFiles{in, s.Processes, s.Config, s.Sessions, s.Stash}
	return s
}
