// Package service implements the binary protocols of Corosync's cmap, quorum, votequorum, cfg and cpg services. It does
// no I/O. A session receives a request and a snapshot of the cluster state, and returns the response and any events.
// Package ipc transports them.
package service

import (
	"gpcs/internal/api"
)

// Names lists the available services. The cpg service uses the session type CPG, and the other services use Session.
var Names = []string{"cmap", "cfg", "quorum", "votequorum", "cpg"}

// Session is one client's connection to a service. Its JSON encoding is the state that the next daemon needs to resume
// it. Later releases must be able to read that encoding, so the exported fields of a session must not be renamed.
type Session interface {
	// Respond handles a request.
	Respond(request []byte, now *Facts) Reply
	// Notifications returns the events that result from changes of the cluster state since the last call.
	Notifications(now *Facts) [][]byte
}

// Reply is the result of a request.
type Reply struct {
	Events   [][]byte // sent before the response
	Response []byte
	// Command, if set, is executed before the response is sent. If it fails, ErrorResponse is sent instead.
	Command       *api.ClusterCommand
	ErrorResponse []byte
	// Deferred means that Command runs in the background while the response is sent, because it closes the client's
	// connection. If a Poll is open, the server first waits for its result.
	Deferred bool
}

// Open returns a new session for the named service. It returns nil for "cpg" and for unknown names.
func Open(name string) Session {
	switch name {
	case "cmap":
		return &cmapSession{Iterators: map[uint64][]Key{}, Trackers: map[uint64]tracker{}}
	case "cfg":
		c := &cfgSession{}
		(&Poll{}).Join(c)
		return c
	case "quorum":
		return &quorumSession{}
	case "votequorum":
		return &votequorumSession{}
	}
	return nil
}

func replyWith(m message) Reply { return Reply{Response: m} }

// unknownRequest returns the reply to a request with an unknown ID.
func unknownRequest() Reply { return replyWith(errorResponse(0, codeInvalid, responseHeader)) }

// Tracking flags. A client can request the current state, the current state and all changes, or only changes.
const (
	trackNow     = 1
	trackChanges = 2
	trackOnly    = 4
)
