package console

import (
	"context"

	"gpcs/internal/admin/command"
	"gpcs/internal/api"
	"gpcs/internal/api/client"
	"gpcs/internal/base/paths"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
	"gpcs/internal/status"
	"gpcs/internal/status/decisions"
)

// A Call is the environment in which the CLI and the worker run the requests of package command.
var _ command.Env = (*Call)(nil)

// RootDir implements command.Env.
func (c *Call) RootDir() paths.Root { return c.Root }

// Offline implements command.Env.
func (c *Call) Offline() bool { return c.Has("-f") }

// DryRun implements command.Env.
func (c *Call) DryRun() bool { return c.Plan != nil }

// DryRunOnFile implements command.Env.
func (c *Call) DryRunOnFile() bool { return c.Plan != nil && c.Plan.File }

// Assume implements command.Env.
func (c *Call) Assume(event decisions.Event) {
	if c.Plan != nil {
		c.Plan.ApplyEvent(event)
	}
}

// LiveCIB implements command.Env.
func (c *Call) LiveCIB(ctx context.Context) (*cib.Document, error) { return LiveCIB(ctx, c) }

// ClusterView implements command.Env.
func (c *Call) ClusterView(ctx context.Context, stopped error) (*status.View, error) {
	_, view, err := c.ReadView(ctx, stopped)
	return view, err
}

// Refresh implements command.Env. It adds the command line and the reason for the history.
func (c *Call) Refresh(ctx context.Context, request api.RefreshRequest) error {
	daemon, err := c.Local()
	if err != nil {
		return err
	}
	request.User, request.Command, request.Reason = UserName(), c.HistoryLine, c.Reason()
	if err := daemon.Refresh(ctx, request); err != nil {
		return Fail("%s", ErrorReason(err))
	}
	return nil
}

// SetTransientAttribute implements command.Env.
func (c *Call) SetTransientAttribute(ctx context.Context, node *model.Node, name, value, description string) error {
	if p := c.Plan; p != nil {
		p.addStep(description, node.Name)
		return nil
	}
	daemon, err := c.Cluster()
	if err != nil {
		return err
	}
	op := attr.Set(node.ID, name, value)
	if value == "" {
		op = attr.Unset(node.ID, name)
	}
	return c.recorded(ctx, api.CommandRecord{}, func() error {
		_, err := daemon.Change(ctx, txn.Request{ID: RandomID(), Client: "crm_attribute", User: UserName(), Ops: []cib.Op{op}})
		if c.edits.record(err); err != nil {
			return Fail("cannot set the node attribute %s: %s", name, ErrorReason(err))
		}
		return nil
	})
}

// RunStep implements command.Env.
func (c *Call) RunStep(ctx context.Context, description string, nodes []string, action func() error) error {
	if c.Plan != nil {
		c.Plan.addStep(description, nodes...)
		return nil
	}
	return c.recorded(ctx, api.CommandRecord{}, action)
}

// RunBooth implements command.Env.
func (c *Call) RunBooth(ctx context.Context, args ...string) error {
	if c.Plan != nil {
		return client.ErrReadOnly
	}
	return c.recorded(ctx, api.CommandRecord{}, func() error {
		_, err := c.ProgramOutput(ctx, Booth, args...)
		return err
	})
}

// Input returns the command line in the form that the parsers of package command read.
func (c *Call) Input() *command.Input { return &command.Input{Invocation: c, Args: c.Args} }

// Execute runs a request. It is the only way in which a pcs command changes the CIB.
func (c *Call) Execute(ctx context.Context, request command.Change) error {
	return request.Run(ctx, c)
}

// RollsBack implements command.Invocation.
func (c *Call) RollsBack() bool { return c.ConfirmWithin > 0 }

// UseFenceDevice implements command.Env.
func (c *Call) UseFenceDevice(ctx context.Context, request api.FenceDeviceRequest) error {
	daemon, err := c.Cluster()
	if err != nil {
		return err
	}
	if _, err := daemon.UseFenceDevice(ctx, request); err != nil {
		return Fail("%s", ErrorReason(err))
	}
	return nil
}
