package attrd

import (
	"context"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/attr"
)

// Publish sets a transient attribute of this node after the dampening delay. An empty value removes the attribute.
// Publish sends nothing if the CIB has the value and no other value is on its way. Call it periodically, because the
// DC erases the attribute when this node rejoins, and a delayed change is lost with the DC. Calls for one attribute must
// not overlap.
func (s *Service) Publish(ctx context.Context, name, value string, dampen time.Duration) error {
	node := s.cibNodeID()
	var present string
	if v := s.valueInCIB(node, name); v != nil {
		present = *v
	}
	if last, sent := s.published.Swap(name, value); value == present && (!sent || last == value) {
		return nil
	}
	r := txn.Request{Origin: s.opts.NodeName, Client: "attrd", User: "hacluster", Ops: []cib.Op{attr.Unset(node, name)},
		Dampen: &txn.Dampen{Attribute: name, Node: node, Milliseconds: dampen.Milliseconds()}}
	if value != "" {
		r.Ops, r.Dampen.Value = []cib.Op{attr.Set(node, name, value)}, &value
	}
	_, err := s.Submit(ctx, r)
	return err
}
