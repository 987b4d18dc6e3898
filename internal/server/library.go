package server

import (
	"context"
	"fmt"

	"gpcs/internal/admin"
	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/server/library"
)

// libraryCaller returns a user with the checks that the command runner applies.
func (s *Server) libraryCaller(u auth.User) library.Caller {
	return library.Caller{
		User:       u,
		Allowed:    func(need auth.Level) bool { return s.allowed(u, need) },
		Restricted: func(ctx context.Context) bool { return s.requireWholeCIB(ctx, u) != nil },
		PresentID: func(ctx context.Context, name string) string {
			// If the CIB cannot be read, the command reports that.
			if doc, err := s.readable(ctx, u, true); err == nil {
				if id, ok := admin.FormerMaster(doc, name); ok {
					return id
				}
			}
			return name
		},
	}
}

// runWorker implements library.Worker.
func (p Program) runWorker(ctx context.Context, user auth.User, input []byte) ([]byte, error) {
	out, err := p(ctx, Invocation{User: user, Args: []string{command.WorkerFlag}, Stdin: string(input)})
	if err == nil && out.Code > 1 { // status 1 is a failed job with a result
		err = fmt.Errorf("exit status %d: %.4096s", out.Code, out.Stderr)
	}
	return []byte(out.Stdout), err
}
