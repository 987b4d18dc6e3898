package cli

import (
	"context"
	"errors"
	"fmt"

	"gpcs/internal/admin/command"
	"gpcs/internal/auth"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cli/console"
	"gpcs/internal/cli/subcommand"
	"gpcs/internal/status"
)

func newNodePacemakerStatus() *subcommand.Command {
	return subcommand.New(command.Descriptor{
		Name:       "node pacemaker-status",
		Summary:    "Print the state of this node as JSON.",
		Permission: auth.Read,
		Hidden:     true,
	}, subcommand.WithoutArgs(nodePacemakerStatus))
}

// localNodeStatus is the output of "pcs node pacemaker-status" while cluster services are running.
type localNodeStatus struct {
	Offline       bool   `json:"offline"`
	ID            string `json:"id"`
	Name          string `json:"name"`
	Type          string `json:"type"`
	Online        bool   `json:"online"`
	Standby       bool   `json:"standby"`
	StandbyOnFail bool   `json:"standby_onfail"`
	Maintenance   bool   `json:"maintenance"`
	Pending       bool   `json:"pending"`
	Unclean       bool   `json:"unclean"`
	Shutdown      bool   `json:"shutdown"`
	ExpectedUp    bool   `json:"expected_up"`
	IsDC          bool   `json:"is_dc"`
	Resources     int    `json:"resources_running"`
}

func nodePacemakerStatus(ctx context.Context, c *console.Call) error {
	stopped := errors.New("stopped")
	_, view, err := c.ReadView(ctx, stopped)
	if errors.Is(err, stopped) {
		fmt.Fprintln(c.Stdout, edit.JSONLine(map[string]bool{"offline": true}))
		return nil
	} else if err != nil {
		return err
	}
	for _, n := range view.Nodes {
		if n.Name != view.LocalNode {
			continue
		}
		kind := status.Remote
		if n.Kind == status.Member {
			kind = status.Member
		}
		fmt.Fprintln(c.Stdout, edit.JSONLine(localNodeStatus{ID: n.ID, Name: n.Name, Type: string(kind), Online: n.Online,
			Standby: n.Standby, StandbyOnFail: n.StandbyOnFail, Maintenance: n.Maintenance, Pending: n.Pending,
			Unclean: n.Unclean, Shutdown: n.Shutdown, ExpectedUp: n.ExpectedUp, IsDC: n.DC, Resources: len(n.Running)}))
		return nil
	}
	return console.Fail("Node '%s' does not appear to exist in configuration", view.LocalNode)
}
