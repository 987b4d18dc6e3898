package jobs

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gpcs/internal/base/atomicfile"
	"gpcs/internal/base/launch"
	"gpcs/internal/cluster"
)

// A cut is an nftables table that drops the packets between this node's link addresses and those of its peers. The
// peers are set elements with a timeout, so the kernel ends the cut even if gpcsd has died. Clients, virtual IPs and
// fence devices have other addresses, and stay reachable.

// deleteCutTable creates the table first, because deleting a missing table is an error.
const deleteCutTable = "table inet gpcs_drill\ndelete table inet gpcs_drill\n"

// nftTimeout limits a run of nft, so that a cut cannot begin late.
const nftTimeout = 5 * time.Second

// cutRules returns the nft script for a cut between the own and the peers' addresses.
func cutRules(own, peers []string, duration time.Duration) (string, error) {
	var sets, input, output strings.Builder
	for _, family := range []struct{ name, kind string }{{"ip", "ipv4_addr"}, {"ip6", "ipv6_addr"}} {
		local, err := addressList(own, family.name == "ip6")
		if err != nil {
			return "", err
		}
		remote, err := addressList(peers, family.name == "ip6")
		if err != nil {
			return "", err
		}
		if local == "" || remote == "" {
			continue
		}
		fmt.Fprintf(&sets, "set peers_%s { type %s; timeout %ds; elements = { %s }; }\n",
			family.name, family.kind, duration/time.Second, remote)
		fmt.Fprintf(&input, "%s saddr @peers_%[1]s %[1]s daddr { %s } drop\n", family.name, local)
		fmt.Fprintf(&output, "%s daddr @peers_%[1]s %[1]s saddr { %s } drop\n", family.name, local)
	}
	// Neighbor discovery and SSH continue, so that an administrator can log in from a peer.
	const chain = "chain %s {\ntype filter hook %[1]s priority -10;\ntcp dport 22 accept\ntcp sport 22 accept\n" +
		"icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept\n%s}\n"
	return deleteCutTable + "table inet gpcs_drill {\n" + sets.String() + fmt.Sprintf(chain, "input", &input) +
		fmt.Sprintf(chain, "output", &output) + "}\n", nil
}

// addressList returns the addresses of one IP version, separated by commas. It skips empty entries.
func addressList(texts []string, ipv6 bool) (string, error) {
	var list []string
	for _, text := range texts {
		switch address, err := netip.ParseAddr(text); {
		case text == "":
		case err != nil:
			return "", fmt.Errorf("the link address %q is not resolved", text)
		case address.IsLoopback():
			return "", fmt.Errorf("the link address %s is a loopback address", text)
		case address.Is6() == ipv6:
			list = append(list, address.WithZone("").String())
		}
	}
	slices.Sort(list)
	return strings.Join(slices.Compact(list), ", "), nil
}

// nft runs a script. A daemon under an alternate root directory shares the real machine's network, and must not cut it.
func (h *Host) nft(ctx context.Context, script string, options ...string) error {
	if h.root.Join("/") != "/" {
		return fmt.Errorf("gpcsd runs under the alternate root directory %s", h.root)
	}
	ctx, cancel := context.WithTimeout(ctx, nftTimeout)
	defer cancel()
	cmd := launch.Command("nft", append(options, "-f", "-")...)
	cmd.Stdin = strings.NewReader(script)
	if output, err := cmd.CombinedOutput(ctx); err != nil {
		message, _, _ := strings.Cut(string(output), "\n")
		return fmt.Errorf("run nft from the nftables package: %s", strings.TrimSpace(err.Error()+" "+message))
	}
	return nil
}

// cutMarker is the file that exists while the table of a cut may exist.
func (h *Host) cutMarker() string { return filepath.Join(h.root.RunDir(), "drill-cut") }

// cut partitions this node from its peers. With dryRun, it only checks that this is possible.
func (h *Host) cut(ctx context.Context, state cluster.State, duration time.Duration, dryRun bool) error {
	var peers []string
	for _, link := range state.Links {
		peers = append(peers, link.Address)
	}
	rules, err := cutRules(state.Addresses, peers, duration)
	if err != nil {
		return err
	}
	if dryRun {
		return h.nft(ctx, rules, "--check")
	}
	if err := atomicfile.Write(h.cutMarker(), nil, 0o600); err != nil {
		return err
	}
	return h.nft(ctx, rules)
}

// removeCut deletes the table of a cut, if there is one.
func (h *Host) removeCut(ctx context.Context) error {
	if _, err := os.Stat(h.cutMarker()); err != nil {
		return nil
	}
	if err := h.nft(ctx, deleteCutTable); err != nil {
		return err
	}
	return os.Remove(h.cutMarker())
}
