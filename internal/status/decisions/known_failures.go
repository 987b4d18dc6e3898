package decisions

import (
	"strings"

	"gpcs/internal/cib/model"
)

// knownFailures lists exit reasons of common agents that do not say what to check. Each reason is a lowercase fragment.
var knownFailures = []struct{ agent, reason, check string }{
	{"apache", "status page", "make sure that statusurl, by default the server-status location on localhost, returns a page that matches " +
		"testregex (it fails without that page or mod_status, with an access rule, or with a redirect to HTTPS)"},
	{"nginx", "url empty", "set the test URL and expression for the monitor's OCF_CHECK_LEVEL, or remove that monitor"},
	{"IPaddr2", "findif", "set nic and cidr_netmask, or use an address in a network that an interface of the node is in"},
	{"IPaddr2", "no nic found", "set nic and cidr_netmask, or use an address in a network that an interface of the node is in"},
	{"Filesystem", "couldn't find device", "make sure that the device exists on the node, and that what provides it starts first"},
	{"Filesystem", "couldn't mount", "check fstype and options, and that the device is writable on the node; the node's kernel log has the reason"},
	{"Filesystem", "couldn't unmount", "find what still uses the mount point, and order it after the file system"},
	{"pgsql", "may be inconsistent", "copy the data from the current primary before you remove the lock file"},
}

// whatToCheck returns the instruction that precedes the cleanup of a failure.
func whatToCheck(f *model.FailedOp) string {
	for _, known := range knownFailures {
		if f.Resource.Type == known.agent && strings.Contains(strings.ToLower(f.Entry.ExitReason), known.reason) {
			return known.check
		}
	}
	return "correct the cause"
}
