package txn

// AgentInvocationPrefix starts the Request.Invocation of a command that a resource agent runs.
const AgentInvocationPrefix = "agent-"
