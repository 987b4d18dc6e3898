package doctor

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/api"
	"gpcs/internal/base/spelling"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
	"gpcs/internal/status/finding"
)

// AgentsOf returns the OCF and fence agents of the enabled resources.
func AgentsOf(c *model.Cluster) []metadata.Name {
	var names []metadata.Name
	for _, r := range primitives(c) {
		if hasMetadata(r) && !slices.Contains(names, agentOf(r)) {
			names = append(names, agentOf(r))
		}
	}
	return names
}

func hasMetadata(r *model.Resource) bool {
	return (r.Class == "ocf" || r.IsFenceDevice) && !isBundled(r) && !r.IsRemoteConnection && r.TargetRole != model.RoleStopped
}

// CompareWithMetadata returns the settings of the resources that contradict the metadata of their agents. It skips a
// resource whose agent is not in agents.
func CompareWithMetadata(c *model.Cluster, agents map[metadata.Name]metadata.Agent) []api.Mismatch {
	var list []api.Mismatch
	for _, r := range primitives(c) {
		agent, isKnown := agents[agentOf(r)]
		if !isKnown || !hasMetadata(r) {
			continue
		}
		for _, m := range slices.Concat(parameterMismatches(c, r, &agent), actionMismatches(c, r, &agent)) {
			m.Resource, m.Certain = r.ConfiguredID(), m.Certain || suspicion(c, r) == finding.Warning
			list = append(list, m)
		}
	}
	return list
}

// parameterMismatches returns the unknown and the missing parameters. Metadata is often incomplete, so a name is
// certainly wrong only if it resembles a parameter that is not set.
func parameterMismatches(c *model.Cluster, r *model.Resource, agent *metadata.Agent) []api.Mismatch {
	var list []api.Mismatch
	var unset []string
	params, known := c.Params(r, nil), agent.Parameters
	if r.IsFenceDevice {
		known = slices.Concat(known, metadata.DeviceParameters())
	}
	isSet := func(name string) bool { return params.Get(name) != "" }
	for _, p := range known {
		if isSet(p.Name) {
			continue
		}
		unset = append(unset, p.Name)
		hasOldName := slices.ContainsFunc(known, func(old metadata.Parameter) bool { return isSet(old.Name) && slices.Contains(old.DeprecatedBy, p.Name) })
		isFromCluster := r.IsFenceDevice && slices.Contains([]string{"action", "nodename", "plug", "port"}, p.Name)
		if p.Required && p.Default == "" && !p.Deprecated && !hasOldName && !isFromCluster && !c.ParamsVary(r) && (len(r.RunningOn) == 0 || r.Failed) {
			list = append(list, api.Mismatch{Detail: "the required parameter " + p.Name + " is not set", Advice: "set the parameter " + p.Name})
		}
	}
	for _, p := range params {
		isKnown := slices.ContainsFunc(known, func(k metadata.Parameter) bool { return k.Name == p.Name })
		if isKnown || isOnlyMeta(p.Name) || strings.HasPrefix(p.Name, "trace_") || p.Name == "OCF_CHECK_LEVEL" || len(agent.Parameters) == 0 {
			continue
		}
		m := api.Mismatch{Detail: "the agent has no parameter " + p.Name, Advice: "unless the agent or a rule reads it anyway, remove the parameter " + p.Name}
		if similar := spelling.Closest(p.Name, unset); len(similar) > 0 {
			m.Certain, m.Advice = true, fmt.Sprintf("rename the parameter %s to %s", p.Name, strings.Join(similar, " or "))
		}
		list = append(list, m)
	}
	return list
}

// actionMismatches returns the actions that the agent lacks, and the timeouts that are shorter than it advises.
func actionMismatches(c *model.Cluster, r *model.Resource, agent *metadata.Agent) []api.Mismatch {
	var list []api.Mismatch
	if r.IsFenceDevice {
		return nil
	}
	actions := agent.ActionNames()
	if r.Promotable && r.Parent == r.Top() && !slices.Contains(actions, "promote") {
		list = append(list, api.Mismatch{Certain: true, Detail: "the clone is promotable, but the agent has no promote action",
			Advice: "use a clone that is not promotable"})
	}
	if r.AllowMigrate && !slices.Contains(actions, "migrate_to") {
		list = append(list, api.Mismatch{Detail: "allow-migrate is true, but the agent has no migrate_to action",
			Advice: "set the meta attribute allow-migrate to false"})
	}
	ops := []model.ConfiguredOp{{Name: "start"}, {Name: "stop"}}
	if r.Promotable {
		ops = append(ops, model.ConfiguredOp{Name: "promote"}, model.ConfiguredOp{Name: "demote"})
	}
	if r.AllowMigrate {
		ops = append(ops, model.ConfiguredOp{Name: "migrate_to"})
	}
	for _, op := range c.Ops(r) {
		if op.Enabled && op.Name == "monitor" && op.IntervalMS > 0 {
			ops = append(ops, op)
		}
	}
	for _, op := range ops {
		text := c.OpMeta(r, nil, op.Name, op.IntervalMS, c.FindOp(r, op.Name, op.IntervalMS, false)).Get("timeout")
		timeoutMS, isSet := value.Int(text)
		if !isSet {
			timeoutMS = option.DefaultTimeout.Milliseconds()
		}
		// A monitor that is added without a timeout gets the default, which is slightly below the advice of many agents.
		advisedMS := advisedTimeoutMS(agent, op.Name)
		if timeoutMS < advisedMS && (op.Name != "monitor" || 2*timeoutMS < advisedMS || suspicion(c, r) == finding.Warning) {
			list = append(list, api.Mismatch{Advice: "raise the timeouts to the advised values",
				Detail: fmt.Sprintf("the %s timeout is %gs, and the agent advises %gs", op.Name, float64(timeoutMS)/1000, float64(advisedMS)/1000)})
		}
	}
	return list
}

// advisedTimeoutMS returns the shortest timeout that the agent advises for an action, or 0.
func advisedTimeoutMS(agent *metadata.Agent, action string) (shortest int64) {
	for _, a := range agent.Actions {
		if ms, ok := value.Milliseconds(a.Timeout); ok && a.Name == action && (shortest == 0 || ms < shortest) {
			shortest = ms
		}
	}
	return shortest
}

func mismatchFinding(m api.Mismatch) finding.Finding {
	severity := finding.Note
	if m.Certain {
		severity = finding.Warning
	}
	return finding.New(severity, finding.AgentMismatch, "The configuration of %s does not match its agent's metadata", m.Resource).ForResource(m.Resource).
		WithEvidence("%s", m.Detail).WithFix("%s", m.Advice)
}
