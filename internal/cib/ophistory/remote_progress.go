package ophistory

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/remotenode"
)

// RemoteProgress identifies the daemon process on a remote node and the last operation that it was asked to run. It
// lets the cluster detect whether anything happened on the node while it was disconnected.
type RemoteProgress struct {
	Daemon string // empty if the daemon does not report an ID
	Call   int    // call ID of the last operation
}

// String returns p in the format that ParseRemoteProgress accepts.
func (p RemoteProgress) String() string { return fmt.Sprintf("%s-%d", p.Daemon, p.Call) }

// ParseRemoteProgress parses the output of RemoteProgress.String. It returns the zero value if text is invalid.
func ParseRemoteProgress(text string) RemoteProgress {
	daemon, call, _ := strings.Cut(text, "-")
	n, err := strconv.Atoi(call)
	if err != nil {
		return RemoteProgress{}
	}
	return RemoteProgress{daemon, n}
}

// IsRecorded reports whether the CIB has the result of every operation that the remote daemon has run. If so, the state
// of the node's resources is known without probes. It returns false after an orderly disconnect (see isReleased),
// because no monitor would detect a resource that was started manually in the meantime.
func (p RemoteProgress) IsRecorded(doc *cib.Document, node string) bool {
	if doc == nil || p.Daemon == "" || remotenode.Daemon(doc, node) != p.Daemon || LastCallID(doc, node) != p.Call {
		return false
	}
	state := cib.NodeState(doc, node)
	if isReleased(state) {
		return false
	}
	return !slices.ContainsFunc(cib.Histories(state), func(rsc *cib.Element) bool {
		return slices.ContainsFunc(cib.Operations(rsc), func(op *cib.Element) bool {
			return op.SelectAttrValue("op-status", "") == strconv.Itoa(int(cib.ExecPending))
		})
	})
}

// isReleased reports whether the cluster has closed the connection to a remote node after stopping all its resources.
func isReleased(state *cib.Element) bool {
	return cib.Value(state, "in_ccm") == "false" &&
		!slices.ContainsFunc(cib.Histories(state), func(rsc *cib.Element) bool { return !cib.Stopped(rsc) })
}
