package rest

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"gpcs/internal/api"
)

// Limits on the number of event streams, as documented in docs/reference/limits.md.
const (
	MaxStreams           = 32
	MaxStreamsPerSession = 8
)

// streams tracks the open event streams. Their number is limited, because each stream needs a connection and some work
// per event.
type streams struct {
	mu     sync.Mutex
	all    []*stream // oldest first
	closed bool
}

// stream is one open event stream.
type stream struct {
	user string
	// holder names the session, or the user if there is no session. It is empty for the superuser on the local socket,
	// whose streams are not counted.
	holder string
	cancel context.CancelFunc
}

// open registers a stream until release is called. If the holder has too many streams, its oldest one is closed,
// because the browser that opened it may be gone. If the node is at its limit, open closes the oldest stream of the
// user with the most streams, provided that this user has more than a fair share.
func (s *streams) open(user, holder string, cancel context.CancelFunc) (release func(), err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var own, largest []*stream
	counted, byUser := 0, map[string][]*stream{}
	for _, k := range s.all {
		if k.holder == "" {
			continue
		}
		counted++
		if k.holder == holder {
			own = append(own, k)
		}
		if byUser[k.user] = append(byUser[k.user], k); len(byUser[k.user]) > len(largest) {
			largest = byUser[k.user]
		}
	}
	switch {
	case s.closed:
		return nil, &api.Error{Code: api.CodeBusy, Message: "gpcsd is shutting down on this node"}
	case holder == "":
	case len(own) >= MaxStreamsPerSession:
		own[0].cancel()
		s.remove(own[0])
	case counted < MaxStreams:
	case len(largest) > len(byUser[user])+1:
		largest[0].cancel()
		s.remove(largest[0])
	default:
		return nil, &api.Error{Code: api.CodeBusy, Message: fmt.Sprintf(
			"this node already serves its limit of %d event streams. Try another node, or try again later", MaxStreams)}
	}
	k := &stream{user: user, holder: holder, cancel: cancel}
	s.all = append(s.all, k)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.remove(k)
	}, nil
}

func (s *streams) remove(k *stream) {
	s.all = slices.DeleteFunc(s.all, func(other *stream) bool { return other == k })
}

// closeAll closes all streams and refuses new ones. Without it, the daemon's shutdown would wait for them.
func (s *streams) closeAll() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = true
	for _, k := range s.all {
		k.cancel()
	}
}
