package clienttest

import (
	"context"
	"errors"
	"net"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/base/endpoint"
	"gpcs/internal/base/machine"
	"gpcs/internal/cluster"
	"gpcs/internal/status/service"
)

// Nothing listens on a node that would take over, but its kernel refuses a connection unless a firewall has dropped or rejected it.
// Each member therefore tries the services' ports on the next member. A firewall can also admit a port only on the virtual IP, or
// only on another interface. A filtered port thus counts only if the same attempt gets through to the node that serves.

const (
	probeInterval = 10 * time.Second
	probeTimeout  = 1500 * time.Millisecond // enough to repeat one lost packet
)

// portResult says whether a port of a node's own address is filtered.
type portResult struct {
	Node       string `json:"node"`
	Port       int    `json:"port"`
	IsFiltered bool   `json:"filtered,omitempty"`
}

// prober tries the ports of one member.
type prober struct {
	dueAt    time.Time
	member   cluster.Member
	failures map[int]int // in a row, by port
}

// nextMember returns the online member that follows this node, and whether there is one.
func nextMember(state cluster.State) (cluster.Member, bool) {
	online := slices.DeleteFunc(slices.Clone(state.Members), func(m cluster.Member) bool { return !m.Online })
	own := slices.IndexFunc(online, func(m cluster.Member) bool { return m.ID == state.Self.ID })
	if own < 0 || len(online) < 2 {
		return cluster.Member{}, false
	}
	return online[(own+1)%len(online)], true
}

// probe makes the attempts that are due, and returns the results that are decided.
func (p *prober) probe(ctx context.Context, m machine.Network, member cluster.Member, ports []int) (results []portResult) {
	if member.ID != p.member.ID || member.Since != p.member.Since {
		*p = prober{member: member}
	}
	if began := time.Now(); !began.Before(p.dueAt) {
		isFiltered := make([]bool, len(ports))
		var attempts sync.WaitGroup
		for at, port := range ports {
			attempts.Go(func() { isFiltered[at] = isPortFiltered(ctx, m, net.JoinHostPort(member.Address, strconv.Itoa(port))) })
		}
		attempts.Wait()
		failures := map[int]int{}
		for at, port := range ports {
			if failures[port] = 0; isFiltered[at] {
				failures[port] = p.failures[port] + 1
			}
		}
		p.failures, p.dueAt = failures, began.Add(probeInterval)
	}
	for _, port := range ports {
		if failures, isTried := p.failures[port]; isTried && (failures == 0 || failures >= minFailures) {
			results = append(results, portResult{member.Name, port, failures > 0})
		}
	}
	return results
}

// isPortFiltered reports whether a connection gets no response, or an ICMP error, as firewalld sends.
func isPortFiltered(ctx context.Context, m machine.Network, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	err := endpoint.Connect(ctx, m, address)
	if _, isLookup := errors.AsType[*net.DNSError](err); isLookup {
		return false
	}
	return os.IsTimeout(err) || errors.Is(err, syscall.EHOSTUNREACH) || errors.Is(err, syscall.EACCES)
}

// portsOf returns the ports that the tests' clients use on virtual IPs.
func portsOf(tests []service.Test) (ports []int) {
	for _, t := range tests {
		if t.Port != 0 {
			ports = append(ports, t.Port)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

// firewallObstacles returns an obstacle for each service whose port is filtered according to own, and open where the service runs. all has
// the results of every member.
func firewallObstacles(tests []service.Test, own, all []portResult) (list []api.StartObstacle) {
	for _, t := range tests {
		isOpenOnHost := func(host string) bool { return slices.Contains(all, portResult{host, t.Port, false}) }
		for _, r := range own {
			if r.IsFiltered && r.Port == t.Port && slices.ContainsFunc(t.Hosts, isOpenOnHost) {
				list = append(list, api.StartObstacle{Resource: t.AddressResource, Node: r.Node, Kind: api.ProblemFirewall, Port: r.Port, IsWatched: true})
			}
		}
	}
	return list
}
