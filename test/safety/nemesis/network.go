package main

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/sandbox"
	"gpcs/test/internal/failover"
)

// rules manages the nftables rules that drop traffic on the sandbox's bridge. The client's traffic is not forwarded by
// the bridge, so it is never dropped.
type rules struct {
	hub  *failover.Cluster
	list []string
}

// add starts dropping the traffic that matches, and returns a function that removes the new rules.
func (r *rules) add(matches ...string) (healFunc, error) {
	r.list = append(r.list, matches...)
	return func() error {
		for _, m := range matches {
			i := slices.Index(r.list, m)
			r.list = slices.Delete(r.list, i, i+1)
		}
		return r.load()
	}, r.load()
}

// load replaces the active rules atomically.
func (r *rules) load() error {
	var text strings.Builder
	text.WriteString("table bridge nemesis {}\ndelete table bridge nemesis\ntable bridge nemesis {\n" +
		"chain forward { type filter hook forward priority 0; policy accept;\n")
	for _, m := range r.list {
		text.WriteString(m + " drop\n")
	}
	text.WriteString("}\n}\n")
	cmd := r.hub.Command(sandbox.Client, "nft", "-f", "-")
	cmd.Stdin = strings.NewReader(text.String())
	result, err := r.hub.DoCommand(sandbox.Client, cmd)
	if err == nil && result.Code != 0 {
		err = fmt.Errorf("nft: status %d: %s", result.Code, result.Stderr)
	}
	return err
}

func port(node string) string { return `"vb-` + node + `"` }

func between(from, to string) string {
	return fmt.Sprintf("iifname %s oifname %s", port(from), port(to))
}

// isolate drops all traffic from and to the victims, except on the BMC network.
func isolate(r *run, victims []*node) (healFunc, error) {
	var matches []string
	for _, n := range victims {
		matches = append(matches, "iifname "+port(n.name), "oifname "+port(n.name))
	}
	return r.rules.add(matches...)
}

// partition separates the victims from the other members. All of them still reach the qnetd host.
func partition(r *run, victims []*node) (healFunc, error) {
	var matches []string
	for _, inside := range victims {
		for _, outside := range r.nodes {
			if !slices.Contains(victims, outside) {
				matches = append(matches, between(inside.name, outside.name), between(outside.name, inside.name))
			}
		}
	}
	return r.rules.add(matches...)
}

func dropOneWay(r *run, victims []*node) (healFunc, error) {
	return r.rules.add(between(victims[0].name, victims[1].name))
}

func dropBothWays(r *run, victims []*node) (healFunc, error) {
	return r.rules.add(between(victims[0].name, victims[1].name), between(victims[1].name, victims[0].name))
}

func dropInbound(r *run, victims []*node) (healFunc, error) {
	return r.rules.add("oifname " + port(victims[0].name))
}

func dropQnetdLink(r *run, victims []*node) (healFunc, error) {
	return r.rules.add(between(victims[0].name, r.cluster.QnetdNode), between(r.cluster.QnetdNode, victims[0].name))
}

// dropRandomly drops between 10 and 70 percent of the packets from and to a node.
func dropRandomly(r *run, victims []*node) (healFunc, error) {
	share := fmt.Sprintf(" numgen random mod 100 < %d", 10+r.random.IntN(60))
	return r.rules.add("iifname "+port(victims[0].name)+share, "oifname "+port(victims[0].name)+share)
}

// blockPort drops TCP port 2224 from and to a node, including established connections. Heartbeats still pass.
func blockPort(r *run, victims []*node) (healFunc, error) {
	var matches []string
	for _, direction := range []string{"iifname ", "oifname "} {
		for _, end := range []string{" tcp sport 2224", " tcp dport 2224"} {
			matches = append(matches, direction+port(victims[0].name)+end)
		}
	}
	return r.rules.add(matches...)
}

// throttle limits the bandwidth towards a node. Packets wait for up to 400 ms and are dropped beyond that.
func throttle(r *run, victims []*node) (healFunc, error) {
	device, rate := "vb-"+victims[0].name, []string{"40kbit", "100kbit", "300kbit"}[r.random.IntN(3)]
	_, err := r.cluster.Sh(sandbox.Client, "tc qdisc replace dev "+device+" root tbf rate "+rate+" burst 3kb latency 400ms")
	return func() error {
		_, _ = r.cluster.Sh(sandbox.Client, "tc qdisc del dev "+device+" root") // fails if a power-off has already removed it
		return nil
	}, err
}
