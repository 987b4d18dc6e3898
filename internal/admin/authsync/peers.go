package authsync

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"time"

	"gpcs/internal/api/client"
	"gpcs/internal/auth"
)

// requestTimeout limits each request to a peer.
const requestTimeout = 5 * time.Second

// Names of the files in pcsd's get_configs and set_configs.
const (
	knownHostsFile = "known-hosts"
	settingsFile   = "pcs_settings.conf"
)

// RequesterField is the field of a get_configs request that holds the sender's node name. The receiver uses it to
// reject a removed node that still has its old corosync.conf, so that this node does not receive the new tokens.
const RequesterField = "gpcs_node"

// configFile is a file in get_configs and set_configs. Text is nil if the file does not exist.
type configFile struct {
	Type string  `json:"type"`
	Text *string `json:"text"`
}

// peerFiles maps the names of peers to their files.
type peerFiles map[string]map[string]configFile

// callPeers calls the nodes concurrently, using the current tokens in known-hosts. It returns the nodes for which the
// call failed, and their errors.
func (s *Syncer) callPeers(ctx context.Context, nodes []string, call func(context.Context, *client.Target) error) (failed []string, err error) {
	if len(nodes) == 0 {
		return nil, nil
	}
	known, err := auth.LoadKnownHosts(s.Root.KnownHosts())
	if err != nil {
		return nodes, err
	}
	peers := client.New(client.Options{Root: s.Root, Machine: s.Machine, Timeout: requestTimeout})
	defer peers.Close()
	var errs []error
	fail := func(node string, err error) {
		failed, errs = append(failed, node), append(errs, fmt.Errorf("%s: %s", node, client.Reason(err)))
	}
	var targets []*client.Target
	for _, node := range nodes {
		if host := known.Hosts[node]; host.Token != "" {
			targets = append(targets, peers.Host(node, host))
		} else {
			fail(node, errors.New("no token in known-hosts"))
		}
	}
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (struct{}, error) {
		return struct{}{}, call(ctx, t)
	}, func(t *client.Target, _ struct{}, err error) {
		if err != nil {
			fail(t.Name, err)
		}
	})
	return failed, errors.Join(errs...)
}

// fetchCopies fetches the files of the given peers. The result omits the peers that do not respond.
func (s *Syncer) fetchCopies(ctx context.Context, c cluster, peers []string) (peerFiles, error) {
	var mu sync.Mutex
	copies := peerFiles{}
	_, err := s.callPeers(ctx, peers, func(ctx context.Context, t *client.Target) error {
		var response struct {
			Status  string                `json:"status"`
			Configs map[string]configFile `json:"configs"`
		}
		form := url.Values{"cluster_name": {c.name}, RequesterField: {c.self}}
		if err := t.RemoteJSON(ctx, "get_configs", form, &response); err != nil {
			return err
		}
		if response.Status != "ok" {
			return fmt.Errorf("get_configs returned %q", response.Status)
		}
		mu.Lock()
		defer mu.Unlock()
		copies[t.Name] = response.Configs
		return nil
	})
	return copies, err
}

// sendFile offers a file to nodes. A node accepts it only if its own copy has a lower version.
func (s *Syncer) sendFile(ctx context.Context, c cluster, nodes []string, name string, data []byte) error {
	text := string(data)
	body, _ := json.Marshal(map[string]any{"cluster_name": c.name, "force": false, // strings always marshal
		"configs": map[string]configFile{name: {"file", &text}}})
	_, err := s.callPeers(ctx, nodes, func(ctx context.Context, t *client.Target) error {
		var response struct {
			Status string            `json:"status"`
			Result map[string]string `json:"result"`
		}
		if err := t.RemoteJSON(ctx, "set_configs", url.Values{"configs": {string(body)}}, &response); err != nil {
			return err
		}
		if response.Result[name] != "accepted" {
			return fmt.Errorf("%s was not accepted: %s %s", name, response.Status, response.Result[name])
		}
		return nil
	})
	return err
}
