package library

import (
	"context"
	"errors"
	"fmt"

	"gpcs/internal/admin/command"
)

// authorizeSteps checks that the caller may run each of a batch's commands on its own. It returns the request with the
// ACL checks that the caller needs. Any other request is returned unchanged.
func authorizeSteps(ctx context.Context, caller Caller, request command.Request) (command.Request, error) {
	batch, ok := request.(command.Batch)
	if !ok {
		return request, nil
	}
	batch.CheckEachStep = caller.Restricted(ctx)
	for i, step := range batch.Steps {
		switch c, _ := Find(step.Name); { // the decoder has rejected unknown names
		case !caller.Allowed(c.Need):
			return nil, fmt.Errorf("%suser %s does not have the '%s' permission", command.StepLabel(i, c.Name), caller.User.Name, c.Need)
		case c.NeedsWholeCIB && batch.CheckEachStep:
			return nil, errors.New(command.StepLabel(i, c.Name) + needsWholeCIB(caller))
		}
	}
	return batch, nil
}
