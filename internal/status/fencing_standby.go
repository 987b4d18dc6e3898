package status

import (
	"fmt"

	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/status/remedy"
)

// FencingStandbyWarnings returns a warning for each node that is in standby because it was fenced repeatedly.
func (v *View) FencingStandbyWarnings() (list []Warning) {
	for _, n := range v.Nodes {
		if n.StandbyAfterFencings > 0 {
			list = append(list, Warning{Code: WarnFencingStandby, Subject: n.Name, Text: fmt.Sprintf(
				"Node %s is in standby because %s. It will run resources only if no other node can.\nFix the cause, then run '%s'",
				n.Name, fencingstandby.Reason(n.StandbyAfterFencings),
				remedy.CommandLine(remedy.EndNodeMode{Node: n.Name, Mode: "standby"}))})
		}
	}
	return list
}
