package server

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// This file gets sessions on a peer whose clients may have used up max_connections.

// senderConninfo is like conninfo, but the session counts towards max_wal_senders. It can run SQL, but only with the simple
// query protocol, which is not enough for pg_rewind.
func (s *Server) senderConninfo(peer Peer) string { return s.conninfo(peer) + " replication=database" }

// ErrNoSession means that pg_rewind cannot connect. The data is unchanged.
var ErrNoSession = errors.New("the primary has no free connection for pg_rewind")

// sessionTime is how long a rewind waits for a free connection. Tests change it.
var sessionTime = 15 * time.Second

// retrySession calls try again while it returns ErrNoSession, until sessionTime has passed.
func retrySession(ctx context.Context, try func() error) (err error) {
	_, _ = PollFor(ctx, sessionTime, func() (bool, error) { // err has the last result
		err = try()
		return !errors.Is(err, ErrNoSession), nil
	})
	return err
}

// AwaitSession waits until the primary accepts an ordinary connection, or returns ErrNoSession.
func (s *Server) AwaitSession(ctx context.Context, primary Peer) error {
	return retrySession(ctx, func() error {
		if _, err := s.psql(ctx, s.conninfo(primary), ""); err != nil {
			return fmt.Errorf("%w: %w", ErrNoSession, err)
		}
		return nil
	})
}
