// Package warnings shares each node's warnings with the other members, so that the status of any node shows the
// conditions that need an administrator's attention.
package warnings

import (
	"cmp"
	"context"
	"log/slog"
	"reflect"
	"slices"
	"sync"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/paths"
	"gpcs/internal/cluster"
	"gpcs/internal/cluster/board"
	"gpcs/internal/cluster/lostchanges"
)

// Kind is the type of the message that lists all current warnings of a node.
const Kind = "troubles"

// recheckInterval is how often a node with warnings checks whether they still apply.
const recheckInterval = 5 * time.Second

// Cluster is the part of cluster.Cluster that the exchange uses.
type Cluster interface {
	board.Cluster
	Watch() (<-chan cluster.State, func())
}

// Options configures an Exchange.
type Options struct {
	Root    paths.Root
	Log     *slog.Logger
	Cluster Cluster
	// Host returns the daemon's warnings that do not come from cluster services. They are sent to the peers, but List
	// omits them, because the daemon reports them even while cluster services are stopped.
	Host func() []string
	// Devices returns the warnings about this node's SBD devices.
	Devices func() []string
	// Timeouts returns the warnings about SBD timeouts. They concern all nodes, so they are not sent to the peers.
	Timeouts func() []string

	// kind and interval replace Kind and recheckInterval; see NewNotices.
	kind     string
	interval time.Duration
}

// Exchange holds the warnings of this node and of the other members for one run of cluster services.
type Exchange struct {
	opts    Options
	peers   *board.Board[[]string]
	changed chan struct{} // wakes Run when this node's warnings may have changed

	mu        sync.Mutex // guards the following
	added     []api.Finding
	alerts    []api.Finding
	messages  []api.Finding
	health    []api.Finding
	temporary []api.Finding
}

// New returns an exchange without warnings.
func New(opts Options) *Exchange {
	return &Exchange{opts: opts, changed: make(chan struct{}, 1), peers: board.New[[]string](opts.Cluster, cmp.Or(opts.kind, Kind), opts.Log)}
}

// Add records a warning of this node that lasts until cluster services stop.
func (e *Exchange) Add(text string) {
	e.mu.Lock()
	e.added = append(e.added, api.Finding{Text: text})
	e.mu.Unlock()
	e.Refresh()
}

// SetAlerts replaces the warnings about this node's alert agents.
func (e *Exchange) SetAlerts(list []string) { e.replace(&e.alerts, api.Warnings(list...)) }

// SetMessages replaces the warnings about the messages of the built-in alerts.
func (e *Exchange) SetMessages(list []string) { e.replace(&e.messages, api.Warnings(list...)) }

// SetHealth replaces the warnings about this node's health endpoints.
func (e *Exchange) SetHealth(list []string) { e.replace(&e.health, api.Warnings(list...)) }

// SetTemporaryChanges replaces the warnings about temporary changes that do not end.
func (e *Exchange) SetTemporaryChanges(list []api.Finding) { e.replace(&e.temporary, list) }

func (e *Exchange) replace(warnings *[]api.Finding, list []api.Finding) {
	e.mu.Lock()
	changed := !reflect.DeepEqual(*warnings, list)
	*warnings = list
	e.mu.Unlock()
	if changed {
		e.Refresh()
	}
}

// Refresh makes Run collect this node's warnings again. It does not block.
func (e *Exchange) Refresh() {
	select {
	case e.changed <- struct{}{}:
	default:
	}
}

// Run sends this node's warnings to all peers when they change, and to each peer that joins, until ctx ends.
func (e *Exchange) Run(ctx context.Context) error {
	states, stop := e.opts.Cluster.Watch()
	defer stop()
	var membershipWarnings, current []string
	for {
		var recheck <-chan time.Time
		if len(current) > 0 { // poll, because nothing signals that the lost-changes warning was resolved
			recheck = time.After(cmp.Or(e.opts.interval, recheckInterval))
		}
		select {
		case <-ctx.Done():
			return nil
		case <-e.changed:
		case <-recheck:
		case s := <-states:
			membershipWarnings = s.LocalWarnings
		}
		current = e.collect(membershipWarnings)
		e.peers.Share(ctx, current)
	}
}

// collect returns the warnings to send to the peers.
func (e *Exchange) collect(membershipWarnings []string) []string {
	if e.opts.kind == KindNotices {
		return e.opts.Host()
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Concat(membershipWarnings, api.Texts(e.ownLocked()), e.opts.Host(), e.opts.Devices(),
		LostChanges(e.opts.Root))
}

// ownLocked returns the warnings that components have set. The caller holds e.mu.
func (e *Exchange) ownLocked() []api.Finding {
	return slices.Concat(e.added, e.alerts, e.messages, e.health, e.temporary)
}

// LostChanges returns a warning if this node has saved configuration changes that were lost when its CIB was replaced
// by another node's CIB.
func LostChanges(root paths.Root) []string {
	if names, err := lostchanges.Names(root); err != nil || len(names) == 0 {
		return nil
	}
	return []string{"This node's CIB was replaced by one that lacks some of its configuration changes. " +
		"Review them with 'pcs cluster lost-changes', then apply or clear them"}
}

// HandleMessage processes a message of kind Kind. It does not block.
func (e *Exchange) HandleMessage(from uint32, payload []byte) { e.peers.Receive(from, payload) }

// List returns the warnings of this node's cluster services, followed by the warnings of each online peer, labelled
// with the peer's name.
func (e *Exchange) List() []api.Finding {
	peers, timeouts := e.peers.Peers(), e.opts.Timeouts()
	e.mu.Lock()
	defer e.mu.Unlock()
	list := slices.Concat(e.ownLocked(), api.Warnings(slices.Concat(e.opts.Devices(), timeouts)...))
	for _, peer := range peers {
		for _, text := range peer.Value {
			list = append(list, api.Finding{Text: "On " + peer.Node + ": " + text, From: peer.Node})
		}
	}
	return list
}
