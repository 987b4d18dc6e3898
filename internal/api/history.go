package api

// CommandRecord describes, for the history, a command that acts outside the CIB configuration. The client sends it
// before the action, and again if the action fails.
type CommandRecord struct {
	Command string `json:"command"` // the command line, with secrets masked
	Reason  string `json:"reason,omitempty"`
	// Invocation identifies the run of the command. See txn.Request.
	Invocation string `json:"invocation"`
	// Stops and Starts list the nodes that the command takes out of the cluster, or brings into it.
	Stops  []string `json:"stops,omitempty"`
	Starts []string `json:"starts,omitempty"`
	// IsOrderly is true if the nodes in Stops are to leave cleanly.
	IsOrderly bool `json:"orderly,omitempty"`
	// ElapsedMS is the time since the action began. A command that starts cluster services is recorded afterwards.
	ElapsedMS int64 `json:"elapsed_ms,omitempty"`
	Failed    bool  `json:"failed,omitempty"`
	// User is the user who ran the command. The server replaces it with the caller unless the caller is a superuser.
	User   string `json:"user,omitempty"`
	Client string `json:"-"` // set by the server
}

// MaxElapsedMS is the maximum of CommandRecord.ElapsedMS.
const MaxElapsedMS = 3_600_000
