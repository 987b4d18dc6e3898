package client

import (
	"context"
	"net/http"
	"time"

	"gpcs/internal/api"
)

// fileWorkTimeout is the timeout for the actions that may read or write all files of a resource.
const fileWorkTimeout = 30 * time.Minute

// Files runs one action on the files of a resource.
func (t *Target) Files(ctx context.Context, r api.FileRequest) (response api.FileResponse, err error) {
	path, timeout := api.PathFilesChange, time.Duration(0)
	if r.Action.IsReadOnly() {
		path = api.PathFilesRead
	}
	switch r.Action {
	case api.FilesInstall, api.FilesRestore, api.FilesRollBack:
		timeout = fileWorkTimeout
	case api.FilesTest, api.FilesReload:
		timeout = max(t.client.Timeout, 3*time.Minute)
	}
	err = t.call(ctx, http.MethodPost, path, timeout, r, &response)
	return response, err
}
