package checkup

import (
	"context"
	"slices"
	"sync"
	"time"

	"gpcs/internal/admin/rollout"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/conf"
	"gpcs/internal/status/doctor"
	"gpcs/internal/status/finding"
)

// NewHosts returns the findings about hosts that are to form a cluster, and about the network between them. A host
// without addresses gets the address that "pcs cluster setup" would choose. Hosts that are not in known-hosts are
// reported, and neither this node nor the other hosts contact them.
func NewHosts(ctx context.Context, env *rollout.Env, hosts []conf.NewNode, now func() time.Time) ([]finding.Finding, error) {
	limited, cancel := context.WithTimeout(ctx, factsTimeout)
	defer cancel()
	nodes, targets := make([]doctor.Node, len(hosts)), map[string]*client.Target{}
	var probe api.ProbeRequest
	var requests sync.WaitGroup
	for i, host := range env.DefaultAddresses(hosts, false) {
		known, isKnown := env.Known.Hosts[host.Name]
		if !isKnown {
			nodes[i] = doctor.Node{Name: host.Name, Failure: finding.NodeNotAuthenticated, Reason: "this node has no token for the host"}
			continue
		}
		target := env.Peers.Host(host.Name, known)
		targets[host.Name], probe.Planned = target, append(probe.Planned, api.PlannedNode(host))
		requests.Go(func() { nodes[i], _ = requestFacts(limited, target) })
	}
	requests.Wait()
	findings := doctor.CheckNewHosts(nodes, now())
	nodes = slices.DeleteFunc(nodes, func(n doctor.Node) bool { return n.Facts != nil && n.Facts.ConfDigest != "" })
	findings = append(findings, probeNetwork(ctx, nodes, targets, probe)...)
	return doctor.Merge(append(findings, doctor.CheckNetwork(nodes)...)), ctx.Err()
}
