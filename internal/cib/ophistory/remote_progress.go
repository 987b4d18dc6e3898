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

// ResumesHistory reports whether a remote node keeps its history after a connection with the given outcome. That must end a pause,
// and the CIB must have the result of every operation that the remote daemon has run. Otherwise the node is probed.
func ResumesHistory(doc *cib.Document, node string, out Outcome) bool {
	p := out.RemoteProgress
	if !out.EndsPause || doc == nil || p.Daemon == "" || remotenode.Daemon(doc, node) != p.Daemon || LastCallID(doc, node) != p.Call {
		return false
	}
	state := cib.NodeState(doc, node)
	if !cib.RecordedUp(state) {
		return false
	}
	return !slices.ContainsFunc(cib.Histories(state), func(rsc *cib.Element) bool {
		return slices.ContainsFunc(cib.Operations(rsc), func(op *cib.Element) bool {
			return op.SelectAttrValue("op-status", "") == strconv.Itoa(int(cib.ExecPending))
		})
	})
}
