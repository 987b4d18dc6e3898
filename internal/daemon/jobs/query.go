package jobs

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"gpcs/internal/admin/drill"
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
	// Update, if set, gives hosts the command that Job may run.
	Update *updatePermit `json:"update,omitempty"`
	// OutputOf, if set, requests the output of Job's update from that node instead.
	OutputOf string `json:"output_of,omitempty"`
	// Drill, if set, requests a drill.Host instead.
	Drill *drillQuery `json:"drill,omitempty"`
}

// updatePermit holds the arguments of update.Host.Permit for the nodes that have yet to run the update.
type updatePermit struct {
	Nodes    []string `json:"nodes"`
	Command  string   `json:"command,omitempty"`
	Previous string   `json:"previous,omitempty"`
}

type hostResponse struct {
	ID     string         `json:"id"`
	Host   api.RebootHost `json:"host"`
	Drill  *drill.Host    `json:"drill,omitempty"`
	Output string         `json:"output,omitempty"`
}

// queryTimeout is how long to wait for all members to respond to a hostQuery.
const queryTimeout = 10 * time.Second

// Hosts queries all members and returns the responses that arrive in time, sorted by name.
func (s *Service) Hosts(ctx context.Context) []api.RebootHost { return s.queryHosts(ctx, hostQuery{}) }

func (s *Service) queryHosts(ctx context.Context, query hostQuery) []api.RebootHost {
	hosts := []api.RebootHost{}
	for _, response := range s.query(ctx, query) {
		hosts = append(hosts, response.Host)
	}
	slices.SortFunc(hosts, func(a, b api.RebootHost) int { return strings.Compare(a.Node, b.Node) })
	return hosts
}

// query sends a query to all members and returns the responses that arrive in time.
func (s *Service) query(ctx context.Context, query hostQuery) (received []hostResponse) {
	state := s.opts.Cluster.State()
	if state.View == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	responses, sent := make(chan hostResponse, len(state.Members)), 0
	query.ID = rand.Text()
	s.queries.Store(query.ID, responses)
	defer s.queries.Delete(query.ID)
	for _, m := range state.Members {
		if m.Online && s.opts.Cluster.SendJSON(ctx, m.ID, KindQuery, query) == nil {
			sent++
		}
	}
	for len(received) < sent && ctx.Err() == nil {
		select {
		case response := <-responses:
			received = append(received, response)
		case <-ctx.Done():
		}
	}
	return received
}

// HandleQuery handles a KindQuery message. It does not block.
func (s *Service) HandleQuery(from uint32, payload []byte) {
	var query hostQuery
	if err := json.Unmarshal(payload, &query); err != nil {
		s.opts.Log.Error("invalid rolling reboot query", "node", from, "err", err)
		return
	}
	go func() {
		response := hostResponse{ID: query.ID}
		switch {
		case query.Drill != nil:
			response.Drill = s.describeDrillHost(*query.Drill)
		case query.OutputOf == s.opts.NodeName:
			response.Host.Node, response.Output = s.opts.NodeName, s.opts.Host.updates.Output(query.Job)
		default:
			response.Host = s.describeRebootHost(query)
		}
		_ = s.opts.Cluster.SendJSON(s.ctx, from, KindHost, response) // the requester reports a missing response
	}()
}

// describeRebootHost returns this node's response to a query.
func (s *Service) describeRebootHost(query hostQuery) api.RebootHost {
	host := api.RebootHost{Node: s.opts.NodeName, DeviceVote: s.opts.Cluster.State().Quorum.Device}
	var err error
	if host.BootID, err = s.opts.Host.bootID(); err == nil {
		err = s.opts.Host.check()
	}
	if u := query.Update; err == nil && u != nil && slices.Contains(u.Nodes, host.Node) {
		err = s.opts.Host.updates.Permit(query.Job, u.Previous, u.Command)
	}
	if err == nil && slices.Contains(query.Permitted, host.Node) {
		err = s.opts.Host.rebootPermits.add(query.Job)
	}
	if err != nil {
		host.Problem = err.Error()
	}
	return host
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
		case responses.(chan hostResponse) <- response:
		default:
		}
	}
}
