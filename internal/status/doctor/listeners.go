package doctor

import (
	"net/netip"
	"slices"
	"strings"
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
