package status

import (
	"time"

	"gpcs/internal/api"
)

// OverrideList returns the temporary overrides in the form that the JSON status and the API use. The result is never nil.
func (v *View) OverrideList() []api.Override {
	list := []api.Override{}
	for _, r := range v.Overrides {
		list = append(list, api.Override{Kind: r.Kind, Target: r.Target, Node: r.Node, User: r.User, Reason: r.Reason,
			ExpiresMS: r.Until.UnixMilli(), SecondsLeft: int64(r.Left(v.Now).Round(time.Second) / time.Second)})
	}
	return list
}
