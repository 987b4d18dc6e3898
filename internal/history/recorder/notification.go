package recorder

import (
	"cmp"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/internal/history"
)

// failedNotification is the result of a notification on this node, or on one of its remote nodes.
type failedNotification struct {
	result ophistory.Result
	timeMS int64
}

// OperationEnded records a result if it is a failed notification. The recorder finds the other results in the CIB. It does not block.
func (r *Recorder) OperationEnded(result ophistory.Result) {
	if history.IsFailedNotification(result) {
		r.opts.Inbox.Put(failedNotification{result, time.Now().UnixMilli()})
	}
}

func (r *Recorder) recordNotification(n failedNotification) {
	if record, ok := r.builder.FailedNotification(cmp.Or(n.result.Op.Node, r.opts.NodeName), n.result, r.attribution(n.timeMS)); ok {
		r.store.Add(record)
		r.broadcast(record, r.peers())
	}
}
