// Package ipcserver serves the programs that link Corosync's libraries (cmap, quorum, votequorum, cfg and cpg) while
// cluster services run. It connects the transport of package ipc, the protocols of package service and the process
// groups of package cpg to the cluster, and preserves client connections across a daemon restart.
package ipcserver

import (
	"context"
	"log/slog"
	"net/netip"
	"os"
	"os/user"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/base/queue"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/cpg"
	"gpcs/internal/cluster/libcorosync/ipc"
	"gpcs/internal/cluster/libcorosync/service"
	"gpcs/internal/cluster/link"
	"gpcs/internal/conf"
)

// maxClients is the maximum number of simultaneous client connections.
const maxClients = 256

// Cluster is the part of cluster.Cluster that the server uses.
type Cluster interface {
	State() cluster.State
	Watch() (<-chan cluster.State, func())
	SendJSON(ctx context.Context, to uint32, kind string, message any) error
}

// Options configures a Server.
type Options struct {
	Root     paths.Root
	Log      *slog.Logger
	Machine  machine.Machine
	NodeID   uint32
	NodeName string
	Config   *conf.Corosync
	Cluster  Cluster
	// Execute runs a command that a client has requested. The command may stop cluster services, and this server with
	// them, so Execute must return when its context ends.
	Execute func(context.Context, api.ClusterCommand) error
	// Warn reports a persistent problem to the administrator.
	Warn func(text string)
	// Inherited holds the sessions of the previous server, or is nil. Run takes ownership of them.
	Inherited *Sessions
}

// Server serves libcorosync clients for one run of cluster services.
type Server struct {
	ctx   context.Context // ends when cluster services stop
	opts  Options
	ready chan struct{} // closed when the first view has opened
	inbox *queue.Queue[peerMessage]
	// cpgBusy wakes Run when the CPG core has messages in flight that may need retransmission.
	cpgBusy chan struct{}
	// pollChanged wakes pollShutdown when a client may have responded or disconnected.
	pollChanged chan struct{}
	// detached holds the inherited sessions until Run starts, and this server's sessions after Run has returned.
	detached *Sessions

	mu       sync.Mutex // guards the following
	config   *conf.Corosync
	state    cluster.State         // cluster state at the last open view
	facts    *service.Facts        // cache of factsLocked
	hosts    map[string]netip.Addr // cache of resolveLocked
	sessions map[*session]bool
	listener *ipc.Server
	// core orders the messages of process groups. It is nil before the first view.
	core *cpg.Core
	// savedCore is the state of the previous server's core, or nil.
	savedCore *cpg.Saved
	// shutdownPoll collects the clients' responses to one client's request to stop cluster services.
	shutdownPoll service.Poll
	// drained is set by Leave. It is closed and cleared when no local CPG operation is waiting to be ordered.
	drained chan struct{}
}

// New returns a server that does not listen yet. ctx must end when cluster services stop.
func New(ctx context.Context, opts Options) *Server {
	return &Server{
		ctx:         ctx,
		opts:        opts,
		ready:       make(chan struct{}),
		inbox:       queue.New[peerMessage](),
		cpgBusy:     make(chan struct{}, 1),
		pollChanged: make(chan struct{}, 1),
		detached:    opts.Inherited,
		config:      opts.Config,
		hosts:       map[string]netip.Addr{},
		sessions:    map[*session]bool{},
	}
}

// Configure applies a corosync.conf that the caller has validated.
func (s *Server) Configure(config *conf.Corosync) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.config, s.hosts = config, map[string]netip.Addr{}
	s.notifyClientsLocked()
}

// Run serves clients until ctx ends. A failure to listen is reported as a warning and does not affect other services.
func (s *Server) Run(ctx context.Context) error {
	// The socket names are global to the machine, so a daemon under an alternate root must not listen.
	if s.opts.Root.Join("/") == "/" {
		s.listen()
	}
	s.restoreSessions()
	defer s.saveSessions()
	states, stop := s.opts.Cluster.Watch()
	defer stop()
	var retransmit <-chan time.Time // set while CPG messages are in flight
	for {
		due := false
		select {
		case <-ctx.Done():
			return nil
		case state := <-states:
			s.updateState(state)
		case <-s.inbox.Ready():
			s.processInbox()
		case <-s.cpgBusy:
		case <-retransmit:
			retransmit, due = nil, true
		}
		if busy := s.retransmitIf(due); busy && retransmit == nil {
			retransmit = time.After(retransmitInterval(len(s.state.Members))) // only Run changes s.state
		}
	}
}

func (s *Server) listen() {
	listener, err := ipc.Listen(ipc.Options{Services: service.Names, Memory: s.opts.Root.SharedMemory(), MaxConns: maxClients,
		Admit: s.isAuthorized, Ready: s.ready, Open: s.openSession, Resume: s.resumeSession, Log: s.opts.Log, Machine: s.opts.Machine})
	if err != nil {
		s.opts.Warn("Programs that use the Corosync libraries cannot reach the cluster on " + s.opts.NodeName + ": " +
			err.Error() + ". If corosync is running there, stop it, then run 'pcs cluster stop' and 'pcs cluster start'")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listener = listener
}

// updateState applies a cluster state. While a new view is forming, clients keep seeing the last open view, except that
// they are told about a loss of quorum.
func (s *Server) updateState(state cluster.State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case state.Open && s.state.View != nil && sameForClients(s.state, state):
		return
	case state.Open:
		if s.state.View == nil {
			close(s.ready)
		}
		s.state, s.facts = state, nil
		s.enterViewLocked(state)
	case s.state.View == nil || state.Isolated == s.state.Isolated:
		return
	default:
		s.state.Isolated = state.Isolated
	}
	s.notifyClientsLocked()
}

// sameForClients reports whether two states look the same to clients. It ignores link latency, which changes
// constantly. Clients therefore see the latency as of the last other change.
func sameForClients(a, b cluster.State) bool {
	return a.View.Ballot == b.View.Ballot && a.Isolated == b.Isolated && slices.EqualFunc(a.Links, b.Links, sameLink) &&
		slices.Equal(a.Addresses, b.Addresses) && slices.Equal(a.Members, b.Members) && a.Timing == b.Timing &&
		reflect.DeepEqual(a.Quorum, b.Quorum) && reflect.DeepEqual(a.Device, b.Device)
}

func sameLink(a, b link.Status) bool {
	return a.Peer == b.Peer && a.Link == b.Link && a.Up == b.Up && a.Address == b.Address
}

// refreshLinksLocked reads the current link status. A link can fail or recover without a new state from Watch.
func (s *Server) refreshLinksLocked() {
	if links := s.opts.Cluster.State().Links; !slices.EqualFunc(s.state.Links, links, sameLink) {
		s.state.Links, s.facts = links, nil
	}
}

// notifyClientsLocked invalidates the cached facts and sends each client its pending notifications.
func (s *Server) notifyClientsLocked() {
	if s.facts = nil; s.state.View == nil {
		return // this server has no view yet, so clients inherited from the previous daemon keep their last state
	}
	for c := range s.sessions {
		if c.service != nil {
			c.conn.SendEvents(c.service.Notifications(s.factsLocked())...)
		}
	}
}

// factsLocked returns the snapshot of the cluster state that clients can query. It builds the snapshot on demand.
func (s *Server) factsLocked() *service.Facts {
	if s.facts == nil {
		state := api.State{Running: true}
		s.state.Fill(&state)
		s.facts = service.NewFacts(state, s.config, s.resolveLocked)
	}
	return s.facts
}

// resolveLocked returns the address of a host. Each host is resolved once per corosync.conf.
func (s *Server) resolveLocked(host string) netip.Addr {
	addr, cached := s.hosts[host]
	if cached || host == "" {
		return addr
	}
	addr = client.Address(host)
	s.hosts[host] = addr
	return addr
}

// isAuthorized reports whether a process may connect. It allows root, the haclient group, and the users and groups that
// are listed in corosync.conf or were added with 'pcs cluster uidgid'.
func (s *Server) isAuthorized(p ipc.Peer) bool {
	if _, haclient, ok := auth.IDs(s.opts.Root); p.UID == 0 || p.GID == 0 || ok && p.GID == haclient {
		return true
	}
	s.mu.Lock()
	allowed := s.config.Users()
	s.mu.Unlock()
	files, _ := filepath.Glob(filepath.Join(s.opts.Root.UIDGIDDir(), "*"))
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			continue
		}
		users, err := conf.ParseUsers(data)
		if err != nil {
			s.opts.Log.Warn("ignoring invalid uidgid file", "file", file, "err", err)
		}
		allowed = append(allowed, users...)
	}
	name, _, _ := auth.UserByID(s.opts.Root, uint32(p.UID))
	group, err := user.LookupGroupId(strconv.Itoa(p.GID))
	if err != nil {
		group = &user.Group{}
	}
	matches := func(entry, name string, id int) bool {
		return entry != "" && (entry == name || entry == strconv.Itoa(id))
	}
	return slices.ContainsFunc(allowed, func(u conf.User) bool {
		return matches(u.UID, name, p.UID) || matches(u.GID, group.Name, p.GID)
	})
}
