package metadata

import "slices"

// ClusterActions are the actions that the cluster itself performs for a fence device. Every fence agent has them,
// even if its metadata does not list them.
var ClusterActions = []string{"stop", "start"}

// ClusterActionTimeout is the suggested timeout of the ClusterActions.
const ClusterActionTimeout = "20s"

// adaptFenceAgent adjusts a fence agent's metadata for use as a fence device. The cluster supplies the action and the
// port, so these parameters become optional. The cluster's own actions and pcmk_* parameters are added.
func adaptFenceAgent(a *Agent) {
	a.Parameters = slices.DeleteFunc(a.Parameters, func(p Parameter) bool {
		return p.Name == "help" || p.Name == "version" // useful only on the command line
	})
	for i := range a.Parameters {
		p := &a.Parameters[i]
		switch p.Name {
		case "action":
			p.Required, p.Advanced, p.Deprecated = false, true, true
			p.DeprecatedBy = []string{"pcmk_off_action", "pcmk_reboot_action"}
		case "port", "plug", "method":
			p.Required = false
		}
	}
	for _, name := range ClusterActions {
		if !slices.Contains(a.ActionNames(), name) {
			a.Actions = append(a.Actions, Action{Name: name, Timeout: ClusterActionTimeout})
		}
	}
	for _, p := range deviceParameters {
		if a.Parameter(p.Name) == nil {
			a.Parameters = append(a.Parameters, p)
		}
	}
}
