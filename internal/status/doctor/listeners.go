package doctor

import (
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// bindFailure is part of the text of EADDRNOTAVAIL.
const bindFailure = "assign requested address"

// ForeignListener returns an address that a server failed to bind according to its output, and that is not one of
// virtualIPs. The cluster never adds such an address to the node, so the server cannot start there.
func ForeignListener(output string, virtualIPs []string) (address netip.Addr, exists bool) {
	for line := range strings.Lines(output) {
		if !strings.Contains(line, bindFailure) {
			continue
		}
		for word := range strings.FieldsSeq(line) {
			if listener, ok := parseListener(word); ok && !slices.Contains(virtualIPs, listener.String()) {
				return listener, true
			}
		}
	}
	return netip.Addr{}, false
}

// parseListener returns the address in a word such as "192.0.2.1:80" or "[2001:db8::1]:80". HAProxy puts the whole word in
// brackets, and has none around an IPv6 address.
func parseListener(word string) (netip.Addr, bool) {
	host, _, hasPort := strings.CutLast(word, ":")
	address, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return address, hasPort && err == nil
}

// LacksOnlyVirtualIP reports whether nginx has accepted its configuration, and has only failed to bind a virtual IP of the cluster.
func LacksOnlyVirtualIP(output string, doc *cib.Document, now time.Time) bool {
	if !strings.Contains(output, "syntax is ok") || !strings.Contains(output, bindFailure) {
		return false
	}
	c, err := model.Unpack(doc.Copy(), now.Unix())
	if err != nil {
		return false
	}
	var virtualIPs []string
	for _, r := range primitives(c) {
		if address, ok := addressOf(r, c.Params(r, nil)); ok {
			virtualIPs = append(virtualIPs, address.String())
		}
	}
	_, isForeign := ForeignListener(output, virtualIPs)
	return !isForeign
}
