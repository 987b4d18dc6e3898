// Package refresh deletes the operation history of resources from the CIB, so that the DC probes them again. It serves
// pcs resource refresh and cleanup, and the components that clear failures automatically.
package refresh

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/cibacl"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
)

// Cluster is the part of cluster.Cluster that a Service uses.
type Cluster interface {
	Read(context.Context) (*cib.Document, error)
	Submit(context.Context, txn.Request) (cib.Version, error)
}

// Options configures a Service.
type Options struct {
	Log      *slog.Logger
	NodeName string
	Cluster  Cluster
}

// Service runs refresh requests on one node. It is safe for concurrent use.
type Service struct{ opts Options }

// New returns a Service.
func New(opts Options) *Service { return &Service{opts} }

// Refresh deletes the selected operation history and failures. It applies the ACLs of the user in r.As.
func (s *Service) Refresh(ctx context.Context, r api.RefreshRequest) error {
	doc, err := s.opts.Cluster.Read(ctx)
	if err != nil {
		return err
	}
	visible, err := cibacl.Readable(doc, option.Restricted(doc, r.As))
	if err != nil {
		return err
	}
	gone, ops, err := controller.Forget(doc, time.Now().Unix(), controller.Refresh{Resource: r.Resource, Node: r.Node,
		Operation: r.Operation, Interval: r.Interval, Failed: r.Failed})
	if err != nil {
		return &api.Error{Code: api.CodeInvalid, Message: err.Error()}
	}
	if len(ops) == 0 {
		return nil
	}
	if visible != doc && slices.ContainsFunc(gone, func(g controller.Forgotten) bool { return isHidden(doc, visible, g.Resource) }) {
		return cibacl.ErrDenied
	}
	_, err = s.opts.Cluster.Submit(ctx, txn.Request{Origin: s.opts.NodeName, Client: "crm_resource", User: cmp.Or(r.User, "root"), As: r.As,
		Command: r.Command, Reason: r.Reason, Ops: ops})
	if err != nil {
		return err
	}
	for _, g := range gone {
		s.opts.Log.Info("operation history cleared on request", "rsc", g.Resource, "node", g.Node)
	}
	return nil
}

// isHidden reports whether a resource or clone instance is configured in doc, but missing from a user's view of doc.
func isHidden(doc, visible *cib.Document, instance string) bool {
	id, _, _ := strings.Cut(instance, ":")
	return cib.FindResource(doc, id) != nil && cib.FindResource(visible, id) == nil
}
