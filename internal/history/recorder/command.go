package recorder

import (
	"crypto/sha256"
	"fmt"
	"time"

	"gpcs/internal/api"
)

// userCommand is a command that a user ran on this node.
type userCommand struct {
	api.CommandRecord
	timeMS int64
}

// CommandRan records a command that acts outside the CIB configuration. A second call for the same command replaces
// the record if it reports a failure. It does not block.
func (r *Recorder) CommandRan(c api.CommandRecord) {
	r.opts.Inbox.Put(userCommand{c, time.Now().UnixMilli() - c.ElapsedMS})
}

func (r *Recorder) recordCommand(c userCommand) {
	by := r.attribution(c.timeMS)
	by.User, by.Client, by.Origin, by.Command, by.Reason, by.Invocation = c.User, c.Client, r.opts.NodeName, c.Command, c.Reason, c.Invocation
	if c.ElapsedMS > 0 {
		by.View = "" // the command may have begun in an earlier view
	}
	// The client does not choose the ID, so it cannot replace the record of another user or command.
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", []any{c.User, by.Origin, c.Invocation, c.Command, c.Reason, c.Stops, c.Starts}))
	record := r.builder.Command(fmt.Sprintf("%x", sum[:5]), "", by)
	if first := r.lastCommand; first.ID == record.ID {
		record.At, record.View = first.At, first.View
	}
	record.Stops, record.Starts, record.IsOrderly, record.Failed = c.Stops, c.Starts, c.IsOrderly, c.Failed
	r.lastCommand = record
	r.store.Add(record)
	r.broadcast(record, r.peers())
}
