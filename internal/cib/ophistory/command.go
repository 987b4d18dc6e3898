package ophistory

import (
	"slices"

	"gpcs/internal/cib/graph"
)

// Command is an action that the DC sends to a node.
type Command struct {
	View   uint64        `json:"view"` // counter of the view in which the DC scheduled the action
	Key    string        `json:"key"`  // transition key
	Action *graph.Action `json:"action"`
}

// Disposition says how a node must handle a Command from the DC, for example execute or refuse it.
type Disposition int

const (
	Refuse        Disposition = iota // scheduled in a different view, so the sender may no longer be DC or the decision may be stale
	Ignore                           // duplicate of a command that was already accepted
	Release                          // the node may shut down, because all its resources have stopped
	CancelMonitor                    // cancel a recurring operation
	Execute                          // pass the operation to the executor
)

// maxRememberedCommands is the number of command keys kept to detect duplicates. It is far larger than the number of
// commands that can be in flight.
const maxRememberedCommands = 4096

// Commands tracks the most recent commands that a node has accepted. The zero value is ready to use.
type Commands struct {
	keys map[string]bool
	ring []string
	// inProgress holds the keys of operations from Accept until Finish.
	inProgress map[string]bool
}

// Accept returns the operation for a command and what the node must do with it. view is the node's current view
// counter. The command's key is remembered, so that a duplicate is ignored.
func (c *Commands) Accept(command Command, view uint64) (Op, Disposition) {
	if command.View != view {
		return Op{}, Refuse
	}
	if c.keys[command.Key] {
		return Op{}, Ignore
	}
	if c.keys == nil {
		c.keys, c.inProgress = map[string]bool{}, map[string]bool{}
	}
	if len(c.ring) == maxRememberedCommands {
		delete(c.keys, c.ring[0])
		c.ring = c.ring[1:]
	}
	c.keys[command.Key] = true
	c.ring = append(c.ring, command.Key)
	op := FromAction(command.Action, command.Key)
	switch command.Action.Operation {
	case "do_shutdown":
		return op, Release
	case "cancel":
		return op, CancelMonitor
	case "delete", "lrm_delete":
		op.Operation = Delete
	}
	c.inProgress[command.Key] = true
	return op, Execute
}

// Finish records that the results of the commands with these keys are in the CIB.
func (c *Commands) Finish(keys []string) {
	for _, key := range keys {
		delete(c.inProgress, key)
	}
}

// NotInProgress returns the keys of those commands that are finished, were refused, or never arrived.
func (c *Commands) NotInProgress(keys []string) []string {
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return c.inProgress[key] })
}
