package client

import (
	"context"
	"net/http"

	"gpcs/internal/api"
)

// RebootHosts returns the state of each member's host, for planning a rolling reboot.
func (t *Target) RebootHosts(ctx context.Context) (hosts []api.RebootHost, err error) {
	err = t.call(ctx, http.MethodGet, api.PathRebootHosts, 0, nil, &hosts)
	return hosts, err
}

// UpdateOutput returns the end of the output of a rolling reboot's update that is running or has failed.
func (t *Target) UpdateOutput(ctx context.Context) (output api.UpdateOutput, err error) {
	err = t.call(ctx, http.MethodGet, api.PathRebootOutput, 0, nil, &output)
	return output, err
}

// ControlReboot starts, resumes or aborts a rolling reboot.
func (t *Target) ControlReboot(ctx context.Context, r api.RebootRequest) error {
	return t.call(ctx, http.MethodPost, api.PathReboot, 0, r, nil)
}
