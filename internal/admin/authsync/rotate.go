package authsync

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api/client"
	"gpcs/internal/auth"
)

const topicRotation = "node token"

// Rotate replaces this node's token in known-hosts on all nodes, and revokes all its earlier node tokens.
// It returns the peers that did not receive the new token. Later synchronization rounds retry them.
func (s *Syncer) Rotate(ctx context.Context) (unreached []string, err error) {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	c, err := s.loadCluster()
	if err != nil {
		return nil, err
	}
	if _, err := s.formerHolders(c, nil); err != nil {
		return nil, err
	}
	return s.rotate(ctx, c)
}

// MarkNodeToken records that the token in this node's known-hosts entry is shared by the cluster's nodes. It does so
// immediately, without waiting for the next synchronization round.
func (s *Syncer) MarkNodeToken() error {
	c, err := s.loadCluster()
	if errors.Is(err, ErrNotInCluster) {
		return nil
	}
	if err == nil {
		_, err = s.formerHolders(c, nil)
	}
	return err
}

// NodesRemoved rotates this node's token if any of the given nodes is no longer in corosync.conf. If the rotation
// fails, later synchronization rounds retry it.
func (s *Syncer) NodesRemoved(ctx context.Context, nodes []string) error {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	c, err := s.loadCluster()
	if errors.Is(err, ErrNotInCluster) {
		return nil
	}
	if err != nil {
		return err
	}
	former, err := s.formerHolders(c, nodes)
	if err == nil && len(former) > 0 {
		_, err = s.rotate(ctx, c)
	}
	return err
}

// rotateIfPending rotates the node token if this node missed the removal of a peer, for example because it was offline.
// It rotates only if all peers are reachable. If two nodes rotated without reaching each other, neither could send its
// new token to the other.
func (s *Syncer) rotateIfPending(ctx context.Context, c cluster, unreachable error) error {
	former, err := s.formerHolders(c, nil)
	if err != nil {
		return err
	}
	if len(former) == 0 {
		s.removalSeen = time.Time{}
		s.Warn(topicRotation, "")
		return nil
	}
	if s.removalSeen.IsZero() {
		s.removalSeen = s.Now()
	}
	if s.Now().Sub(s.removalSeen) < removalGrace {
		return errors.New("node token rotation is pending")
	}
	if err = unreachable; err == nil {
		_, err = s.rotate(ctx, c)
	}
	if err != nil {
		s.Warn(topicRotation, fmt.Sprintf("Removed nodes (%s) still have a valid token for this node. "+
			"Bring all nodes online, or run 'pcs pcsd token rotate' on this node. "+
			"If you run it on nodes that cannot reach each other, run 'pcs host auth' afterwards", strings.Join(former, ", ")))
	}
	return err
}

// formerHolders records that the cluster's nodes and the removed nodes hold the node token.
// It returns the holders that are no longer in the cluster.
func (s *Syncer) formerHolders(c cluster, removed []string) ([]string, error) {
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		return nil, err
	}
	holders, err := s.Tokens.TrackNodeToken(known.Hosts[c.self].Token, c.id, slices.Concat(c.nodes, removed), s.Now())
	return slices.DeleteFunc(holders, func(node string) bool { return slices.Contains(c.nodes, node) }), err
}

// rotate replaces the token. The old token stays valid while the new one is sent, so that peers which rotate at the
// same time can still reach this node. The caller must hold s.lock, and must have called formerHolders.
func (s *Syncer) rotate(ctx context.Context, c cluster) (unreached []string, err error) {
	if c.self == "" && len(s.nodesWithOwnToken(c.nodes)) > 0 {
		return nil, errors.New("cannot find this node in corosync.conf. Start cluster services, and try again")
	}
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		return nil, err
	}
	current, err := s.Tokens.CurrentNodeToken(known.Hosts[c.self].Token)
	if err != nil {
		return nil, err
	}
	replaced, err := s.Tokens.RetireNodeTokens(current, s.Now())
	if err != nil {
		return nil, err
	}
	if replaced {
		known, err = auth.UpdateKnownHosts(s.Root, func(k auth.KnownHosts) (auth.KnownHosts, error) { return s.withCurrentOwnEntry(c, k) })
		if err != nil {
			return nil, err
		}
		unreached = s.announce(context.WithoutCancel(ctx), c, known.Hosts[c.self])
	}
	if err := s.Tokens.RevokeRetiredTokens(c.nodes); err != nil {
		return nil, err
	}
	s.removalSeen = time.Time{}
	s.Warn(topicRotation, "")
	s.Log.Info("node token rotated", "unreached", unreached)
	return unreached, nil
}

// announce sends this node's known-hosts entry to the peers, and returns the peers that did not receive it. Only that
// entry is changed, so concurrent announcements from several nodes do not overwrite each other.
func (s *Syncer) announce(ctx context.Context, c cluster, own auth.Host) []string {
	body, _ := json.Marshal(map[string]any{ // strings and numbers always marshal
		"known_hosts_add": map[string]auth.Host{c.self: own}, "known_hosts_remove": []string{}})
	send := func(ctx context.Context, t *client.Target) error {
		_, err := t.Remote(ctx, "known_hosts_change", url.Values{"data_json": {string(body)}})
		return err
	}
	// Retry once. A peer sends its new token before it revokes the old one, so the retry uses the new token.
	failed, _ := s.callPeers(ctx, c.peers(), send)
	failed, err := s.callPeers(ctx, failed, send)
	if err != nil {
		s.Log.Warn("failed to send the new node token; retrying in the background", "err", err)
	}
	slices.Sort(failed)
	return failed
}
