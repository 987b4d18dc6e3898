package history

import (
	"strings"

	"gpcs/internal/cib/txn"
)

// AgentInvocationPrefix starts the Edit.Invocation of a command that a resource agent runs.
const AgentInvocationPrefix = txn.AgentInvocationPrefix

// byAgent reports whether a resource agent made the change. Some agents keep their state in the configuration, such as
// promotion scores. Reverting that state could make a stale replica eligible for promotion.
func (r *Record) byAgent() bool {
	return r.Edit != nil && strings.HasPrefix(r.Invocation, AgentInvocationPrefix)
}
