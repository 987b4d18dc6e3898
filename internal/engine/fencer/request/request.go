// Package request runs the fencing requests of clients, such as pcs stonith and stonith_admin, on the node that
// received them. Requests to fence or unfence a node go to the DC. Queries of a fence device run on this node.
package request

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/cluster"
	"gpcs/internal/engine/controller"
	"gpcs/internal/engine/fencer"
	"gpcs/internal/engine/fencer/service"
	"gpcs/internal/fence"
	"gpcs/internal/fence/device"
)

// Cluster is the part of cluster.Cluster that a Handler uses.
type Cluster interface {
	CachedState() cluster.State
	Document() *cib.Document
	Submit(context.Context, txn.Request) (cib.Version, error)
}

// Fencer is the part of service.Service that a Handler uses.
type Fencer interface {
	Request(context.Context, controller.FenceRequest) (fencer.Answer, error)
}

// Options configures a Handler.
type Options struct {
	Log      *slog.Logger
	NodeName string
	Cluster  Cluster
	Fencer   Fencer
	Devices  *device.Runner
}

// Handler runs requests during one run of cluster services. Its methods are safe for concurrent use.
type Handler struct {
	ctx  context.Context // ends when cluster services stop
	opts Options
}

// New returns a Handler for the cluster services that stop when ctx ends.
func New(ctx context.Context, opts Options) *Handler { return &Handler{ctx: ctx, opts: opts} }

// Fence fences or unfences a node, confirms that a node is off, or removes records from the fencing history.
func (h *Handler) Fence(ctx context.Context, r api.FenceRequest) error {
	if r.Do == api.FenceForget {
		ops := fence.Forget(h.opts.Cluster.Document(), r.Node)
		if len(ops) == 0 {
			return nil
		}
		_, err := h.opts.Cluster.Submit(ctx, txn.Request{Origin: h.opts.NodeName, Client: "stonith_admin", User: r.User, As: r.As, Ops: ops})
		return err
	}
	h.opts.Log.Info("fencing requested", "do", r.Do, "target", r.Node, "user", r.User, "program", r.Client)
	ask := controller.FenceRequest{Target: r.Node, Action: r.Action(), Client: r.Client, Confirm: r.Do == api.FenceConfirm,
		TimeoutMS: int64(r.Timeout) * 1000, ToleranceMS: int64(r.Tolerance) * 1000, NoDelay: r.Delay < 0}
	if r.Delay > 0 && !ask.Confirm && ask.Action != fence.On {
		// Wait here and not on the DC, so that the delay cannot hold up fencing that the cluster needs. If such fencing
		// happens in the meantime, it fulfills this request.
		delay := time.Duration(r.Delay) * time.Second
		ask.ToleranceMS += delay.Milliseconds()
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return ctx.Err()
		case <-h.ctx.Done():
			return &api.Error{Code: api.CodeNotRunning, Message: "cluster services on " + h.opts.NodeName + " stopped during the delay"}
		}
	}
	return h.requestFencing(ctx, ask)
}

// requestFencing sends a request to the DC and waits for the result.
func (h *Handler) requestFencing(ctx context.Context, ask controller.FenceRequest) error {
	if ask.Action == fence.On && h.opts.Cluster.CachedState().View == nil {
		return &api.Error{Code: api.CodeBusy, Message: h.opts.NodeName + " is not a member of the cluster at the moment. Try again"}
	}
	ask.Origin = h.opts.NodeName
	before, _ := fence.LastSuccess(h.opts.Cluster.Document(), ask.Target)
	answer, err := h.opts.Fencer.Request(ctx, ask)
	switch {
	case errors.Is(err, service.ErrStopped) && h.succeededSince(before, ask):
		return nil
	case errors.Is(err, service.ErrStopped):
		return &api.Error{Code: api.CodeNotRunning, Message: "cluster services on " + h.opts.NodeName + " stopped before the result was known for " +
			ask.Target + "; see 'pcs stonith history' on another node"}
	case answer.Error != "":
		return fencingError(answer.Error, answer.Cause)
	}
	return err
}

// succeededSince reports whether the CIB has a proof for a request of this node that is newer than the record before. A
// node that survives its own fencing stops its cluster services as soon as it sees the proof, and so misses the response.
func (h *Handler) succeededSince(before fence.Record, ask controller.FenceRequest) bool {
	last, found := fence.LastSuccess(h.opts.Cluster.Document(), ask.Target)
	return found && last.ID != before.ID && last.Action == ask.Action && last.Origin == ask.Origin && ask.Device == ""
}

// fencingError returns the API error for a failed fencing. Its code is the same for all causes, because clients
// rely on api.CodeInvalid.
func fencingError(message string, cause fence.Cause) *api.Error {
	return &api.Error{Code: api.CodeInvalid, Message: message, Cause: string(cause)}
}
