// Package request runs the fencing requests of clients, such as pcs stonith and stonith_admin, on the node that
// received them. Requests to fence or unfence a node go to the DC. Queries of a fence device run on this node.
package request

import (
	"context"
	"errors"
	"fmt"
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
		return h.forget(ctx, r)
	}
	h.opts.Log.Info("fencing requested", "do", r.Do, "target", r.Node, "user", r.User, "program", r.Client)
	request := controller.FenceRequest{
		Target:      r.Node,
		Action:      r.Action(),
		Client:      r.Client,
		Confirm:     r.Do == api.FenceConfirm,
		TimeoutMS:   int64(r.Timeout) * 1000,
		ToleranceMS: int64(r.Tolerance) * 1000,
		NoDelay:     r.Delay < 0,
	}
	takesTargetDown := !request.Confirm && request.Action != fence.On
	if r.Delay > 0 && takesTargetDown {
		// Wait here and not on the DC, so that the delay cannot hold up fencing that the cluster needs. If such fencing
		// happens in the meantime, it fulfills this request.
		delay := time.Duration(r.Delay) * time.Second
		request.ToleranceMS += delay.Milliseconds()
		select {
		case <-time.After(delay):
		case <-ctx.Done():
			return ctx.Err()
		case <-h.ctx.Done():
			return apiErrorf(api.CodeNotRunning, "cluster services on %s stopped during the delay", h.opts.NodeName)
		}
	}
	return h.requestFencing(ctx, request)
}

// forget removes records from the fencing history in the CIB.
func (h *Handler) forget(ctx context.Context, r api.FenceRequest) error {
	ops := fence.Forget(h.opts.Cluster.Document(), r.Node)
	if len(ops) == 0 {
		return nil
	}
	change := txn.Request{Origin: h.opts.NodeName, Client: "stonith_admin", User: r.User, As: r.As, Ops: ops}
	_, err := h.opts.Cluster.Submit(ctx, change)
	return err
}

// requestFencing sends a request to the DC and waits for the result.
func (h *Handler) requestFencing(ctx context.Context, request controller.FenceRequest) error {
	if request.Action == fence.On && h.opts.Cluster.CachedState().View == nil {
		return apiErrorf(api.CodeBusy, "%s is not a member of the cluster at the moment. Try again", h.opts.NodeName)
	}
	request.Origin = h.opts.NodeName
	before, _ := fence.LastSuccess(h.opts.Cluster.Document(), request.Target)
	answer, err := h.opts.Fencer.Request(ctx, request)
	hasStopped := errors.Is(err, service.ErrStopped)
	switch {
	case hasStopped && h.succeededSince(before, request):
		return nil
	case hasStopped:
		return apiErrorf(api.CodeNotRunning, "cluster services on %s stopped before the result was known for %s; "+
			"see 'pcs stonith history' on another node", h.opts.NodeName, request.Target)
	case answer.Error != "":
		return fencingError(answer.Error, answer.Cause)
	}
	return err
}

// succeededSince reports whether the CIB has a proof for a request of this node that is newer than the record before.
// A node that survives its own fencing stops its cluster services as soon as it sees the proof, and so misses the
// response.
func (h *Handler) succeededSince(before fence.Record, request controller.FenceRequest) bool {
	if request.Device != "" { // a record does not show whether it covers the request's device and disks
		return false
	}
	last, found := fence.LastSuccess(h.opts.Cluster.Document(), request.Target)
	isNew := found && last.ID != before.ID
	return isNew && last.Action == request.Action && last.Origin == request.Origin
}

// fencingError returns the API error for a failed fencing. Its code is the same for all causes, because clients
// rely on api.CodeInvalid.
func fencingError(message string, cause fence.Cause) *api.Error {
	return &api.Error{Code: api.CodeInvalid, Message: message, Cause: string(cause)}
}

func apiErrorf(code, format string, args ...any) error {
	return &api.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}
