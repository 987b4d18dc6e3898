package verify

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// nonRecurringActions are the actions that cannot have an interval.
var nonRecurringActions = []string{"start", "stop", "promote", "demote", "reload-agent", "migrate_to", "migrate_from"}

// checkOperations reports the operations of r that the cluster does not run as configured.
func (v *verifier) checkOperations(r *model.Resource) {
	ops := v.cluster.Ops(r)
	for i, op := range ops {
		v.checkRoleName(cib.ID(op.Element), cib.Value(op.Element, "role"))
		first := slices.IndexFunc(ops, func(o model.ConfiguredOp) bool { return o.Name == op.Name && o.IntervalMS == op.IntervalMS })
		switch {
		case op.IntervalMS > 0 && slices.Contains(nonRecurringActions, op.Name):
			v.errorf("Ignoring %s because %s action cannot be recurring", cib.ID(op.Element), op.Name)
		case op.IntervalMS > 0 && first < i:
			v.errorf("Operation %s is duplicate of %s (do not use same name and interval combination more than once per resource)",
				cib.ID(op.Element), cib.ID(ops[first].Element))
		case op.Enabled:
			v.checkOperationOptions(r, op)
		}
	}
	for _, name := range []string{"start", "stop"} { // op_defaults also applies to actions that are not configured
		if v.cluster.FindOp(r, name, 0, false) == nil {
			v.checkOperationOptions(r, model.ConfiguredOp{Name: name})
		}
	}
}

// checkOperationOptions reports the options of an operation that the cluster replaces, including inherited ones. Pacemaker
// checks them only if it considers the action, so it accepts them in a file that has no status.
func (v *verifier) checkOperationOptions(r *model.Resource, op model.ConfiguredOp) {
	mayStart := op.Name != "stop" && r.TargetRole != model.RoleStopped &&
		slices.ContainsFunc(v.cluster.Nodes, func(n *model.Node) bool { return n.Online })
	if len(r.RunningOn) == 0 && !mayStart {
		return
	}
	meta := v.cluster.OpMeta(r, nil, op.Name, op.IntervalMS, op.Element)
	id, policy := r.ConfiguredID(), strings.ToLower(meta.Get("on-fail"))
	canDemote := op.Name == "promote" || op.Name == "monitor" && op.IntervalMS > 0 && op.Role() == model.RolePromoted
	switch {
	case op.Name == "stop" && isOneOf(policy, "standby", "demote", "stop"):
		v.errorf("Resetting 'on-fail' for %s stop action to default value because '%s' is not allowed for stop", id, policy)
	case policy == "demote" && !canDemote:
		v.errorf("Resetting 'on-fail' for %s %s action to default value because 'demote' is not allowed for it", id, op.Name)
	case policy == "fence" && !v.cluster.Config.Fencing:
		v.errorf("Resetting 'on-fail' for %s of %s to 'stop' because 'fence' is not valid when fencing is disabled", op.Name, id)
	case policy != "" && !isOneOf(policy, option.OnFailActions...) && !isOneOf(policy, "nothing", "migrate"):
		v.errorf("on-fail for %s of %s has the invalid value '%s', so the default applies", op.Name, id, policy)
	}
	if origin := meta.Get("interval-origin"); origin != "" && op.IntervalMS > 0 && !v.isDate(origin) {
		v.errorf("interval-origin of operation %s has no effect, because '%s' is not a date or time", cib.ID(op.Element), origin)
	}
}
