package postgresql

import "gpcs/internal/cib/model"

// ReplicationSettings returns the parameters synchronous and max_lag that a resource has on a node, which may be nil.
// An invalid value is replaced by the default, because the agent reports it.
func ReplicationSettings(c *model.Cluster, r *model.Resource, n *model.Node) (Mode, Size) {
	params := c.Params(r, n)
	mode := Mode(params.Get("synchronous"))
	if mode != IfPossible && mode != Never {
		mode = Always
	}
	maxLag, err := ParseSize(params.Get("max_lag"))
	if err != nil {
		maxLag, _ = ParseSize(defaultMaxLag) // the default is valid
	}
	return mode, maxLag
}
