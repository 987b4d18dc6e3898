package catalog

import (
	"context"
	"fmt"
)

// Output runs an action of an OCF agent outside the cluster's control, and returns its standard output. Nothing is masked,
// so r must have no secret parameters.
func (f Finder) Output(ctx context.Context, r Instance, action string) ([]byte, error) {
	env := []string{"OCF_RESOURCE_INSTANCE=" + r.ID, "OCF_RESKEY_CRM_meta_on_node=" + r.Node}
	for _, p := range r.Params {
		env = append(env, "OCF_RESKEY_"+p.Name+"="+p.Value)
	}
	cmd, err := f.inspectionCommand(r.Agent, env, action)
	if err != nil {
		return nil, err
	}
	cmd.Setsid, cmd.ResetOOMScore = true, true
	out, err := cmd.Output(ctx)
	if err != nil {
		return nil, fmt.Errorf("run the action %s of %s: %w", action, r.Agent, err)
	}
	return out, nil
}
