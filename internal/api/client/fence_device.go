package client

import (
	"context"
	"net/http"

	"gpcs/internal/api"
)

// UseFenceDevice runs a non-fencing action, such as monitor or list, on a fence device, and waits for the result.
func (t *Target) UseFenceDevice(ctx context.Context, r api.FenceDeviceRequest) (api.FenceDeviceResult, error) {
	var result api.FenceDeviceResult
	err := t.call(ctx, http.MethodPost, api.PathFenceDevice, NoLimit, r, &result)
	return result, err
}
