package rebootd

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
)

// Kinds of messages between daemons.
const (
	KindQuery = "reboot-query" // to all members: a hostQuery
	KindHost  = "reboot-host"  // the response to KindQuery: a hostResponse
)

// hostQuery requests a host's api.RebootHost. A host that is listed in Permitted first stores a reboot permit for Job.
type hostQuery struct {
	ID        string   `json:"id"`
	Job       string   `json:"job,omitempty"`
	Permitted []string `json:"permitted,omitempty"`
}

type hostResponse struct {
	ID   string         `json:"id"`
	Host api.RebootHost `json:"host"`
}

// queryTimeout is how long to wait for all members to respond to a hostQuery.
const queryTimeout = 10 * time.Second

// Hosts queries all members and returns the responses that arrive in time, sorted by name.
func (s *Service) Hosts(ctx context.Context) []api.RebootHost { return s.queryHosts(ctx, hostQuery{}) }

func (s *Service) queryHosts(ctx context.Context, query hostQuery) []api.RebootHost {
	hosts, state := []api.RebootHost{}, s.opts.Cluster.State()
	if state.View == nil {
		return hosts
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	responses, sent := make(chan api.RebootHost, len(state.Members)), 0
	query.ID = rand.Text()
	s.queries.Store(query.ID, responses)
	defer s.queries.Delete(query.ID)
	for _, m := range state.Members {
		if m.Online && s.opts.Cluster.SendJSON(ctx, m.ID, KindQuery, query) == nil {
			sent++
		}
	}
	for len(hosts) < sent && ctx.Err() == nil {
		select {
		case host := <-responses:
			hosts = append(hosts, host)
		case <-ctx.Done():
		}
	}
	slices.SortFunc(hosts, func(a, b api.RebootHost) int { return strings.Compare(a.Node, b.Node) })
	return hosts
}

// HandleQuery handles a KindQuery message. It does not block.
func (s *Service) HandleQuery(from uint32, payload []byte) {
	var query hostQuery
	if err := json.Unmarshal(payload, &query); err != nil {
		s.opts.Log.Error("invalid rolling reboot query", "node", from, "err", err)
		return
	}
	go func() {
		host := api.RebootHost{Node: s.opts.NodeName, DeviceVote: s.opts.Cluster.State().Quorum.Device}
		var err error
		if host.BootID, err = s.opts.Host.bootID(); err == nil {
			err = s.opts.Host.check()
		}
		if err == nil && slices.Contains(query.Permitted, host.Node) {
			err = s.opts.Host.storePermit(query.Job)
		}
		if err != nil {
			host.Problem = err.Error()
		}
		_ = s.opts.Cluster.SendJSON(s.ctx, from, KindHost, hostResponse{query.ID, host}) // the requester reports a missing response
	}()
}

// HandleHost handles a KindHost message. It does not block.
func (s *Service) HandleHost(from uint32, payload []byte) {
	var response hostResponse
	if err := json.Unmarshal(payload, &response); err != nil {
		s.opts.Log.Error("invalid response to a rolling reboot query", "node", from, "err", err)
		return
	}
	if responses, waiting := s.queries.Load(response.ID); waiting {
		select {
		case responses.(chan api.RebootHost) <- response.Host:
		default:
		}
	}
}
