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

// ControlReboot starts, resumes or aborts a rolling reboot.
func (t *Target) ControlReboot(ctx context.Context, r api.RebootRequest) error {
	return t.call(ctx, http.MethodPost, api.PathReboot, 0, r, nil)
}
