package authsync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/auth"
)

const topicPermissions = "permissions"

// syncKnownHosts merges the copies of known-hosts, and sends the result to the peers whose copy is outdated.
func (s *Syncer) syncKnownHosts(ctx context.Context, c cluster, copies peerFiles) error {
	theirs := map[string]auth.KnownHosts{}
	for node, files := range copies {
		text := ""
		if file := files[knownHostsFile]; file.Text != nil {
			text = *file.Text
		}
		if known, err := auth.ParseKnownHosts([]byte(text)); err == nil {
			theirs[node] = known
		} else {
			theirs[node] = auth.KnownHosts{} // the peer replaces a damaged file with any version
		}
	}
	merged, err := auth.UpdateKnownHosts(s.Root, func(ours auth.KnownHosts) (auth.KnownHosts, error) {
		merged, err := s.withCurrentOwnEntry(c, ours.Merge(slices.Collect(maps.Values(theirs))))
		if err == nil && !merged.SameHosts(ours) {
			s.Log.Info("known-hosts updated from the cluster", "version", merged.DataVersion)
		}
		return merged, err
	})
	if err != nil {
		return err
	}
	maps.DeleteFunc(theirs, func(_ string, k auth.KnownHosts) bool { return k.DataVersion >= merged.DataVersion })
	return s.sendFile(ctx, c, slices.Collect(maps.Keys(theirs)), knownHostsFile, merged.Bytes())
}

// withCurrentOwnEntry updates this node's own entry in known if its token has been retired or its certificate has been
// renewed. Each node is the authority for its entry, so a stale file that wins a merge cannot make the node permanently
// inaccessible.
func (s *Syncer) withCurrentOwnEntry(c cluster, known auth.KnownHosts) (auth.KnownHosts, error) {
	own, ok := known.Hosts[c.self]
	if !ok {
		return known, nil
	}
	token, err := s.Tokens.CurrentNodeToken(own.Token)
	pin := auth.CurrentPin(s.Certificate().Certificate, own.Pin)
	if err != nil || token == own.Token && pin == own.Pin {
		return known, err
	}
	own.Token, own.Pin = token, pin
	return known.Change(map[string]auth.Host{c.self: own}, nil), nil
}

// PublishSettings calls change to save new permissions, and then sends them to the peers. The new permissions take
// precedence even if this node has missed earlier changes. sendErr names the peers that were not updated; later
// synchronization rounds retry them.
func (s *Syncer) PublishSettings(ctx context.Context, change func() error) (saveErr, sendErr error) {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	if err := change(); err != nil {
		return err, nil
	}
	c, err := s.loadCluster()
	if errors.Is(err, ErrNotInCluster) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	copies, err := s.fetchCopies(ctx, c, c.peers())
	return nil, errors.Join(err, s.syncSettings(ctx, c, copies, true))
}

// RequireCurrentSettings updates this node's permissions from its peers. It returns an error unless every peer has
// confirmed that it has no newer or conflicting copy.
func (s *Syncer) RequireCurrentSettings(ctx context.Context) error {
	s.lock <- struct{}{}
	defer func() { <-s.lock }()
	c, err := s.loadCluster()
	if errors.Is(err, ErrNotInCluster) {
		return nil
	}
	if err != nil {
		return err
	}
	copies, fetchErr := s.fetchCopies(ctx, c, c.peers())
	if err := errors.Join(fetchErr, s.syncSettings(ctx, c, copies, false)); err != nil {
		return err
	}
	ours, err := auth.LoadSettings(s.Root)
	if errors.Is(err, fs.ErrNotExist) {
		ours, err = auth.Settings{Version: -1}, nil // version -1 is older than any peer's copy
	}
	theirs, _ := parseSettings(copies)
	for node, other := range theirs {
		if err == nil && other.Version >= ours.Version && !other.SameContent(ours) {
			err = fmt.Errorf("%s has different permissions", node)
		}
	}
	return err
}

// syncSettings distributes the copy of pcs_settings.conf that has the highest version, or this node's copy if oursWins
// is set. If two copies have the same version but different content, it only warns, because choosing one could undo the
// revocation of a permission.
func (s *Syncer) syncSettings(ctx context.Context, c cluster, copies peerFiles, oursWins bool) error {
	theirs, missing := parseSettings(copies)
	var current *auth.Settings
	var conflicts []string
	err := auth.UpdateSettings(s.Root, func(ours auth.Settings, readErr error) (*auth.Settings, error) {
		if readErr == nil {
			current = &ours
		} else if !errors.Is(readErr, fs.ErrNotExist) {
			s.Warn(topicPermissions, fmt.Sprintf("Only root and hacluster can use this node, because %s cannot be read: %v. "+
				"Correct the file, or delete it to fetch a copy from the other nodes", s.Root.PcsSettings(), readErr))
			return nil, readErr
		}
		current, conflicts = newestSettings(current, theirs, oursWins)
		if current == nil || len(conflicts) > 0 || readErr == nil && current.Version == ours.Version {
			return nil, nil
		}
		s.Log.Info("permissions synchronized with the cluster", "version", current.Version)
		return current, nil
	})
	if err != nil {
		return err
	}
	if len(conflicts) > 0 {
		s.Warn(topicPermissions, fmt.Sprintf("The permissions in pcs_settings.conf differ between nodes (%s). "+
			"Set data_version to %d in the correct copy, or save the permissions again", strings.Join(conflicts, ", "), current.Version+1))
		return nil
	}
	s.Warn(topicPermissions, "")
	if current == nil {
		return nil
	}
	behind := missing
	for node, settings := range theirs {
		if settings.Version < current.Version {
			behind = append(behind, node)
		}
	}
	data, err := current.Bytes()
	if err != nil {
		return err
	}
	return s.sendFile(ctx, c, behind, settingsFile, data)
}

// parseSettings returns the peers' valid copies of pcs_settings.conf, and the peers that lack the file. A damaged copy
// is in neither result and so is not overwritten, because an administrator may be editing it. The node with the damaged
// copy shows a warning.
func parseSettings(copies peerFiles) (valid map[string]auth.Settings, missing []string) {
	valid = map[string]auth.Settings{}
	for node, files := range copies {
		if text := files[settingsFile].Text; text == nil {
			missing = append(missing, node)
		} else if settings, err := auth.ParseSettings([]byte(*text)); err == nil {
			valid[node] = settings
		}
	}
	return valid, missing
}

// newestSettings returns the copy that all nodes should have, and the peers whose copy has the same version but
// different content. ours is nil if this node has no copy. newest is nil if no node has one.
func newestSettings(ours *auth.Settings, theirs map[string]auth.Settings, oursWins bool) (newest *auth.Settings, conflicts []string) {
	newest = ours
	for _, node := range slices.Sorted(maps.Keys(theirs)) {
		switch other := theirs[node]; {
		case newest != nil && other.Version < newest.Version:
		case oursWins && ours != nil:
			raised := *ours
			raised.Version = other.Version + 1
			newest = &raised
		case newest == nil || other.Version > newest.Version:
			newest, conflicts = &other, nil
		case !other.SameContent(*newest):
			conflicts = append(conflicts, node)
		}
	}
	return newest, conflicts
}
