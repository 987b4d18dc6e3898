package status

import (
	"context"
	"fmt"

	"gpcs/internal/base/version"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/tools/tool"
	"gpcs/internal/status"
)

func showXML(ctx context.Context, c *console.Call) error {
	const request = "/usr/sbin/crm_mon --one-shot --inactive --output-as xml"
	s, err := c.ReadStatus(ctx, console.ErrMonStopped)
	if err == c.AdaptHint(console.ErrMonStopped) {
		fmt.Fprint(c.Stdout, status.Result{Version: version.Output, Request: request, Code: tool.ExitDisconnected,
			Message: "Not connected", Errors: console.NotConnected}.XML())
		return console.ExitError{Code: 1}
	}
	if err != nil {
		return err
	}
	view, err := s.View()
	if err != nil {
		return err
	}
	fmt.Fprint(c.Stdout, view.XML(request, status.Show{Sections: status.All, Inactive: true}))
	return nil
}
