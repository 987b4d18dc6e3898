package core

import (
	"context"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/admin/resource"
	"gpcs/internal/auth"
	"gpcs/internal/server/library"
)

// Program runs gpcs on this node on behalf of a user. An error means that gpcs could not be run or was killed.
type Program func(ctx context.Context, run Invocation) (Output, error)

// Invocation is one run of gpcs.
type Invocation struct {
	User auth.User
	// Args are visible to every user of the node. Parameters belong in Stdin.
	Args  []string
	Stdin string
}

// Output is the result of an Invocation.
type Output struct {
	Stdout, Stderr string
	Code           int
}

// LibraryCaller returns the library.Caller for u, with callbacks that check u's permissions and ACLs.
func (b *Backend) LibraryCaller(u auth.User) library.Caller {
	return library.Caller{
		User:       u,
		Allowed:    func(need auth.Level) bool { return b.Allowed(u, need) },
		Restricted: func(ctx context.Context) bool { return b.RequireWholeCIB(ctx, u) != nil },
		ResolveCloneID: func(ctx context.Context, name string) string {
			// Ignore an unreadable CIB here, because the command itself reports that error.
			if doc, err := b.Readable(ctx, u, true); err == nil {
				if id, ok := resource.ResolveMasterName(doc, name); ok {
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
	if err == nil && out.Code > 1 { // exit status 1 means that the job failed but still printed a result
		err = fmt.Errorf("exit status %d: %.4096s", out.Code, out.Stderr)
	}
	return []byte(out.Stdout), err
}
