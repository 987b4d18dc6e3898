package rollout

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/bounded"
	"gpcs/internal/base/report"
	"gpcs/internal/conf"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

const (
	// probeTimeout limits a probe request. It is less than twice api.ProbeWindowMS, the time for which a node listens
	// for probes. The listening periods of all nodes that respond in time therefore overlap, so a missing probe means
	// real packet loss.
	probeTimeout = (api.ProbeWindowMS + 400) * time.Millisecond
	// contactTimeout is how long a network check waits for the nodes that a command has just contacted. It then waits
	// bystanderGrace for the other nodes, which may be powered off.
	contactTimeout = time.Second
	bystanderGrace = 50 * time.Millisecond
)

// ProbeNetwork makes the targets test the links between them, and returns the results by node name. The targets must
// have responded recently, so that the requests arrive at about the same time. ProbeNetwork sets the fields
// Round, Nodes and Self of the request.
func ProbeNetwork(ctx context.Context, targets map[string]*client.Target, request api.ProbeRequest) map[string]*api.ProbeResult {
	return probeNetwork(ctx, targets, request, nil)
}

// probeNetwork implements ProbeNetwork. If members is a large cluster, each target tests only its neighbors.
func probeNetwork(ctx context.Context, targets map[string]*client.Target, request api.ProbeRequest, members []string) map[string]*api.ProbeResult {
	request.Round, request.Nodes = rand.Uint32(), slices.Sorted(maps.Keys(targets))
	results := sendProbes(ctx, probeTimeout, targets, request, members)
	// firewall-cmd is too slow for the probe's time limit, so the zones are requested separately, and only if needed.
	firewalled := maps.Clone(targets)
	maps.DeleteFunc(firewalled, func(name string, _ *client.Target) bool { return !doctor.NeedsFirewallZones(name, results) })
	request.FirewallZones, request.VirtualIPs = true, false
	for name, zones := range sendProbes(ctx, api.ZoneLookupMS*time.Millisecond+probeTimeout, firewalled, request, members) {
		if zones != nil {
			copyZones(results[name], zones)
		}
	}
	return results
}

// copyZones adds the response to a request for firewalld zones to the result of a test.
func copyZones(result, zones *api.ProbeResult) {
	result.Firewalld = zones.Firewalld
	for i, p := range result.Paths {
		for _, z := range zones.Paths {
			if z.Peer == p.Peer && z.Link == p.Link {
				result.Paths[i].Zone, result.Paths[i].ZoneOpen = z.Zone, z.ZoneOpen
			}
		}
	}
}

// sendProbes sends a request to the targets at the same time. The result is nil for a node that has failed to respond.
func sendProbes(ctx context.Context, timeout time.Duration, targets map[string]*client.Target, request api.ProbeRequest,
	members []string) map[string]*api.ProbeResult {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var names []string
	var list []*client.Target
	for name, t := range targets {
		names, list = append(names, name), append(list, t)
	}
	results := map[string]*api.ProbeResult{}
	nameOf := func(t *client.Target) string { return names[slices.Index(list, t)] }
	client.Each(ctx, list, func(ctx context.Context, t *client.Target) (*api.ProbeResult, error) {
		own := request
		own.Only = neighbors(members, nameOf(t))
		if len(own.Planned) > 0 {
			own.Self = nameOf(t)
		}
		return t.Probe(ctx, own)
	}, func(t *client.Target, result *api.ProbeResult, _ error) { results[nameOf(t)] = result })
	return results
}

// maxFullCheck is the maximum cluster size for which a command tests the links between all pairs of nodes.
const maxFullCheck = 15

// neighbors returns name and two members on each side of it in the list, or nil in a small cluster. Testing only
// these links still finds a node's firewall or MTU problem, and does not slow down a large cluster while it starts.
func neighbors(members []string, name string) (names []string) {
	n, at := len(members), slices.Index(members, name)
	if n <= maxFullCheck || at < 0 {
		return nil
	}
	for offset := -2; offset <= 2; offset++ {
		names = append(names, members[(at+offset+n)%n])
	}
	return names
}

// WarnAboutNetwork tests the network between the members of a cluster, and reports each problem as a warning. involved
// lists the members that the command has just contacted. Nodes that cannot take part are left out silently.
func (e *Env) WarnAboutNetwork(ctx context.Context, members, involved []string) {
	if len(members) < 2 || e.Peers.ReadOnly {
		return
	}
	results, ready := e.resolveNames(ctx, members, involved)
	if len(ready) > 1 {
		for name, result := range probeNetwork(ctx, ready, api.ProbeRequest{}, members) {
			if result != nil {
				results[name] = result
			}
		}
	}
	var nodes []doctor.Node
	for _, name := range members {
		nodes = append(nodes, doctor.Node{Name: name, Probe: results[name]})
	}
	for _, f := range doctor.Merge(doctor.CheckNetwork(nodes)) {
		if f.Severity != finding.Note {
			e.Report(report.NewWarning("NETWORK_CHECK_FAILED", f.Summary+": "+strings.Join(f.Evidence, "; ")+". Fix: "+f.Fix).
				With(report.Payload{"finding": f.Code, "node_list": f.Nodes}))
		}
	}
}

// resolveNames makes the members resolve each other's names. It returns the results and the members that responded.
func (e *Env) resolveNames(ctx context.Context, members, involved []string) (map[string]*api.ProbeResult, map[string]*client.Target) {
	ctx, cancel := context.WithTimeout(ctx, contactTimeout)
	defer cancel()
	targets, _ := e.Members(members, true)
	results, ready := map[string]*api.ProbeResult{}, map[string]*client.Target{}
	awaited := slices.DeleteFunc(namesOf(targets), func(name string) bool { return !slices.Contains(involved, name) })
	client.Each(ctx, targets, func(ctx context.Context, t *client.Target) (*api.ProbeResult, error) {
		return t.Probe(ctx, api.ProbeRequest{Only: neighbors(members, t.Name)})
	}, func(t *client.Target, result *api.ProbeResult, err error) {
		if err == nil {
			results[t.Name], ready[t.Name] = result, t
		}
		if awaited = slices.DeleteFunc(awaited, func(name string) bool { return name == t.Name }); len(awaited) == 0 {
			time.AfterFunc(bystanderGrace, cancel)
		}
	})
	return results, ready
}

// withNetworkCheck returns a step that runs s and then tests the network. Problems never fail the step. The test waits
// for responses from s.Nodes and from the nodes in others.
func (e *Env) withNetworkCheck(s Step, members []string, others ...string) Step {
	do := s.do
	s.do = func(ctx context.Context) error {
		err := do(ctx)
		if err == nil {
			e.WarnAboutNetwork(ctx, members, slices.Concat(s.Nodes, others))
		}
		return err
	}
	return s
}

// clusterOf returns all members of the local cluster if every given node is a member. Otherwise it returns its argument.
func (e *Env) clusterOf(nodes []string) []string {
	data, _ := bounded.ReadFile(e.Root.CorosyncConf(), bounded.SmallFile) // this node need not be in a cluster
	c, err := conf.ParseCorosync(data)
	if err != nil || slices.ContainsFunc(nodes, func(name string) bool { return !slices.Contains(c.NodeNames(), name) }) {
		return nodes
	}
	return c.NodeNames()
}
