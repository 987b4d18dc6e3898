package console

import (
	"context"

	"gpcs/internal/api"
)

// Acknowledge implements command.IncidentAccess.
func (c *Call) Acknowledge(ctx context.Context, request api.AcknowledgeRequest) ([]string, error) {
	daemon, err := c.Cluster()
	if err != nil {
		return nil, err
	}
	request.User = UserName()
	ids, err := daemon.Acknowledge(ctx, request)
	if err != nil {
		return nil, Fail("%s", ErrorReason(err))
	}
	return ids, nil
}

// TestAlert implements command.IncidentAccess.
func (c *Call) TestAlert(ctx context.Context, request api.AlertTestRequest) ([]api.AlertTestResult, error) {
	daemon, err := c.Cluster()
	if err != nil {
		return nil, err
	}
	results, err := daemon.TestAlert(ctx, request)
	if err != nil {
		return nil, Fail("%s", ErrorReason(err))
	}
	return results, nil
}
