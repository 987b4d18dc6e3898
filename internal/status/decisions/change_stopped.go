package decisions

import (
	"slices"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
)

// LeftStopped returns one explanation for each primitive that a change leaves stopped, including new primitives that do
// not start. before is the CIB without the change, and end is the CIB with the change after Settle. It does not modify
// either CIB.
func (p Forecaster) LeftStopped(before, end *cib.Document) ([]string, error) {
	old, err := p.Settle(before.Copy())
	if err != nil {
		return nil, err
	}
	e, err := newExplainer(end, p.Now)
	if err != nil {
		return nil, err
	}
	wasServing, isServing := serving(old.End), serving(e.c)
	var out []string
	for _, r := range e.c.All {
		id := r.ConfiguredID()
		if r.Kind != model.Primitive || r.Number > 0 || r.Removed || isServing[id] {
			continue
		}
		// The cluster does not recover an unmanaged resource that has failed, so it may or may not be running.
		if was := old.End.Resource(r.ID); was != nil && (!wasServing[id] || !was.Managed && was.Failed) {
			continue
		}
		clear(e.explained)
		chain := e.explain(id)
		chain.Causes = append(chain.Causes, e.expiries(chain)...)
		out = append(out, chain.Short())
	}
	return redact.Sentences(redact.FromCIB(end, nil), out), nil
}

// serving returns the IDs of the primitives that have an instance on a node that is online. The cluster regards a
// resource as active on a lost node until that node is fenced, but the resource provides no service there.
func serving(c *model.Cluster) map[string]bool {
	ids := map[string]bool{}
	for _, r := range c.All {
		if r.Kind == model.Primitive && slices.ContainsFunc(r.RunningOn, func(n *model.Node) bool { return n.Online }) {
			ids[r.ConfiguredID()] = true
		}
	}
	return ids
}
