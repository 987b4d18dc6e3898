// Package authsync keeps known-hosts and pcs_settings.conf the same on all nodes of a cluster, and rotates this
// node's token after another node has been removed. It uses only pcsd's routes, so it works
// while cluster services are stopped.
package authsync

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"gpcs/internal/auth"
	"gpcs/internal/base/machine"
	"gpcs/internal/base/paths"
	"gpcs/internal/conf"
)

const (
	pollInterval  = 10 * time.Second // interval between checks of the node list
	retryInterval = 20 * time.Second // interval between rounds while a node is unreachable
	syncInterval  = time.Minute      // interval between rounds if all nodes are reachable
	// removalGrace gives 'pcs cluster node remove' time to finish before the node token that it uses is rotated.
	removalGrace = time.Minute
)

// Options are the dependencies of a Syncer.
type Options struct {
	Root    paths.Root
	Machine machine.Machine
	Tokens  *auth.Tokens
	Log     *slog.Logger
	Now     func() time.Time
	// NodeName returns this node's name in the cluster, or its host name if cluster services are stopped.
	NodeName func() string
	// Certificate returns the certificate that this node presents.
	Certificate func() *tls.Certificate
	// Warn sets the warning that 'pcs status' shows for a topic. An empty text clears the warning.
	Warn func(topic, text string)
}

// Syncer synchronizes one node with its peers. Its methods do nothing if the node is not in a cluster.
type Syncer struct {
	Options

	// lock serializes rounds and rotations, and guards the following fields. It is held during requests to the peers, and
	// waiting for a mutex would stop the virtual clock of a test.
	lock chan struct{}
	// rounds counts the synchronization rounds.
	rounds int
	// removalSeen is the time at which a round first found that a removed node still holds the node token. It is zero
	// if no removed node holds the token.
	removalSeen time.Time
}

// New returns a Syncer.
func New(o Options) *Syncer { return &Syncer{Options: o, lock: make(chan struct{}, 1)} }

// Run synchronizes at startup, after each change to the node list, and periodically, until ctx is done.
func (s *Syncer) Run(ctx context.Context) {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	var due time.Time
	var nodes []string
	for {
		c, _ := s.loadCluster() // Sync reports the error
		if !due.IsZero() && len(nodes) == 0 && len(c.nodes) > maxFullRound {
			// The command that added this node has just distributed the files. Delay the round so that it does not slow
			// down cluster startup.
			due, nodes = time.Now().Add(c.firstRoundDelay()), c.nodes
		}
		if !time.Now().Before(due) || !slices.Equal(nodes, c.nodes) {
			interval := syncInterval
			if err := s.Sync(ctx); err != nil {
				s.Log.Debug("failed to synchronize known hosts and permissions", "err", err)
				interval = retryInterval
			}
			due, nodes = time.Now().Add(interval-pollInterval/2), c.nodes
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// Sync runs one synchronization round. It fetches known-hosts and pcs_settings.conf from its partners, saves the newest
// content, and sends it to the peers with outdated copies. Then it completes any pending token rotation. The error
// names the peers that could not be synchronized.
func (s *Syncer) Sync(ctx context.Context) error {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	c, err := s.loadCluster()
	if errors.Is(err, ErrNotInCluster) {
		s.Warn(topicRotation, "")
		return s.syncSettings(ctx, c, nil, false)
	}
	if err != nil {
		return err
	}
	s.rounds++
	partners := c.partners(s.rounds)
	if !s.removalSeen.IsZero() {
		partners = c.peers() // the pending rotation requires that all peers are reachable
	}
	copies, fetchErr := s.fetchCopies(ctx, c, partners)
	// Synchronize the permissions first, because a new known-hosts file may replace tokens that are known to work.
	return errors.Join(fetchErr, s.syncSettings(ctx, c, copies, false), s.syncKnownHosts(ctx, c, copies),
		s.rotateIfPending(ctx, c, fetchErr))
}

// ErrNotInCluster is returned by Rotate on a node without corosync.conf.
var ErrNotInCluster = errors.New("this node is not in a cluster")

// cluster describes the cluster in corosync.conf.
type cluster struct {
	name string
	// id distinguishes the cluster from an earlier one with the same name.
	id    string
	nodes []string
	// self is this node's name in nodes, or empty if it cannot be determined.
	self string
}

func (s *Syncer) loadCluster() (cluster, error) {
	data, err := os.ReadFile(s.Root.CorosyncConf())
	if errors.Is(err, fs.ErrNotExist) {
		return cluster{}, ErrNotInCluster
	}
	if err != nil {
		return cluster{}, err
	}
	config, err := conf.ParseCorosync(data)
	if err != nil {
		return cluster{}, fmt.Errorf("parse corosync.conf: %w", err)
	}
	uuid, _ := config.UUID()
	c := cluster{name: config.ClusterName(), id: strings.TrimSpace(config.ClusterName() + " " + uuid), nodes: config.NodeNames()}
	c.self = s.findSelf(c.nodes)
	return c, nil
}

// findSelf returns this node's name among nodes. If the host name is not among them, the result is the only node
// whose token in known-hosts was issued by this node.
func (s *Syncer) findSelf(nodes []string) string {
	if name := s.NodeName(); slices.Contains(nodes, name) {
		return name
	}
	if own := s.nodesWithOwnToken(nodes); len(own) == 1 {
		return own[0]
	}
	return ""
}

func (s *Syncer) nodesWithOwnToken(nodes []string) []string {
	known, _ := auth.LoadKnownHosts(s.Root.KnownHosts()) // a damaged file yields no tokens
	return slices.DeleteFunc(slices.Clone(nodes), func(name string) bool { return !s.Tokens.Issued(known.Hosts[name].Token) })
}

func (c cluster) peers() []string {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(name string) bool { return name == c.self })
}

const (
	// maxFullRound is the maximum cluster size for which a sync round contacts all peers. Every request costs an RSA
	// handshake, so full rounds would take processor time that grows with the square of the number of nodes.
	maxFullRound = 15
	// hubs is the number of hub nodes in a larger cluster. The hubs are the first nodes in the node list, and every
	// round contacts them.
	hubs = 2
)

// firstRoundDelay returns the time until the first round in a large cluster. The delays stagger the nodes' rounds
// across syncInterval, and later rounds keep the same offsets.
func (c cluster) firstRoundDelay() time.Duration {
	return pollInterval + syncInterval*time.Duration(max(slices.Index(c.nodes, c.self), 0))/time.Duration(len(c.nodes))
}

// partners returns the peers with which a round synchronizes. In a large cluster, they are the hubs and one other peer,
// which changes with each round.
func (c cluster) partners(round int) []string {
	peers := c.peers()
	if len(c.nodes) <= maxFullRound {
		return peers
	}
	others := peers[hubs:]
	return append(slices.Clone(peers[:hubs]), others[(slices.Index(c.nodes, c.self)+round)%len(others)])
}
