package verify

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
)

// requirementNames are the valid values of the requires meta attribute, indexed by model.Requirement.
var requirementNames = []string{"nothing", "quorum", "fencing", "unfencing"}

// checkResource reports the settings of r that the schema allows, but that the scheduler ignores or replaces.
func (v *verifier) checkResource(r *model.Resource) {
	for _, problem := range invalidMetaAttributes(r) {
		v.errorf("%s", problem)
	}
	v.checkMetaValues(r)
	v.checkRequires(r)
	switch r.Kind {
	case model.Primitive:
		v.checkAgentClass(r)
		v.checkOperations(r)
	case model.Group:
		for _, name := range []string{"ordered", "collocated"} {
			if !value.BoolOr(r.Meta.Get(name), true) {
				v.warnf("The meta attribute %s=false of group %s is deprecated. Use a resource set instead", name, r.ConfiguredID())
			}
		}
	case model.Clone:
		for _, limit := range []string{"max", "node-max"} {
			if r.Promotable && r.Meta.Get("master-"+limit) != "" && r.Meta.Get("promoted-"+limit) == "" {
				v.warnf("The meta attribute master-%s of %s is deprecated. Use promoted-%[1]s instead", limit, r.ConfiguredID())
			}
		}
	case model.Bundle:
		v.checkControlPort(r.XML)
	}
}

// checkMetaValues reports the meta attributes of r whose value is deprecated or cannot be parsed.
func (v *verifier) checkMetaValues(r *model.Resource) {
	id := r.ConfiguredID()
	for _, a := range r.Meta {
		score, isScore := value.Score(a.Value)
		switch {
		case slices.Contains([]string{"is-managed", "migration-threshold", "resource-stickiness", "target-role"}, a.Name) &&
			strings.EqualFold(a.Value, "default"):
			v.warnf("The value 'default' for %s of %s is deprecated. Remove the meta attribute instead", a.Name, id)
		case (a.Name == "priority" || a.Name == "resource-stickiness") && !isScore,
			a.Name == "migration-threshold" && (!isScore || score < 0),
			a.Name == "multiple-active" && !isOneOf(a.Value, "block", "stop_only", "stop_start", "stop_unexpected"):
			v.warnf("%s of %s has the invalid value '%s', so the default applies", a.Name, id, a.Value)
		case a.Name == "target-role":
			v.checkRoleName(id, a.Value)
		case a.Name == "container" && v.cluster.Named(a.Value) == nil:
			v.errorf("The container meta attribute of %s names '%s', which is not a resource", id, a.Value)
		}
	}
}

// checkRoleName warns if the element with the given ID uses a legacy role name.
func (v *verifier) checkRoleName(id, role string) {
	if isOneOf(role, "Master", "Slave") {
		v.warnf("The role name '%s' in %s is deprecated. Use %s instead", role, id, model.ParseRole(role))
	}
}

// checkRequires warns if r explicitly requires fencing or unfencing that cannot happen.
func (v *verifier) checkRequires(r *model.Resource) {
	switch requires := strings.ToLower(r.Meta.Get("requires")); {
	case requires == "unfencing" && r.IsFenceDevice:
		v.warnf("Fence device %s cannot require unfencing, so it requires only quorum", r.ConfiguredID())
	case (requires == "fencing" || requires == "unfencing") && !v.cluster.Config.Fencing:
		v.warnf("%s has requires=%s, but fencing is disabled", r.ConfiguredID(), requires)
	}
}

// checkAgentClass reports the clone settings that only an OCF agent supports, if the primitive r has another agent.
func (v *verifier) checkAgentClass(r *model.Resource) {
	switch top := r.Top(); {
	case r.Class == "ocf" || top.Kind != model.Clone:
	case top.Promotable:
		v.errorf("Resource %s:0 is of type %s and therefore cannot be used as a promotable clone resource", r.ConfiguredID(), r.Class)
		v.errorf("Ignoring <%s> resource '%s' because configuration is invalid", top.XML.Tag, top.ID)
	case r.Class != "stonith" && value.True(top.Meta.Get("globally-unique")):
		v.warnf("globally-unique has no effect for %s, because the %s agent of %s cannot tell instances apart", top.ID, r.Class, r.ConfiguredID())
	}
}

// checkControlPort reports a bundle whose replicas on one node would share a control port.
func (v *verifier) checkControlPort(bundle *cib.Element) {
	network := bundle.SelectElement("network")
	if network == nil || bundle.SelectElement("primitive") == nil || cib.Value(network, "ip-range-start") != "" {
		return
	}
	for _, runtime := range bundle.ChildElements() {
		if n, _ := value.Int(cib.Value(runtime, "replicas-per-host")); n > 1 && cib.Value(network, "control-port") != "" {
			v.errorf("Bundle %s has control-port without ip-range-start, which needs replicas-per-host=1", cib.ID(bundle))
		}
	}
}

// isOneOf reports whether text equals one of the values, ignoring case.
func isOneOf(text string, values ...string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return strings.EqualFold(v, text) })
}

// invalidMetaAttributes describes the meta attributes of r that cannot take effect, including inherited ones.
func invalidMetaAttributes(r *model.Resource) (problems []string) {
	id := r.ConfiguredID()
	if text := r.Meta.Get("target-role"); isExplicit(text) {
		switch role := model.ParseRole(text); {
		case role == model.RoleUnknown:
			problems = append(problems, fmt.Sprintf("Ignoring 'target-role' for %s because '%s' is not valid", id, text))
		case role > model.RoleStarted && !r.Promotable && !r.Top().Promotable && r.Top().Kind != model.Bundle:
			problems = append(problems, fmt.Sprintf("Ignoring 'target-role' for %s because '%s' only makes sense for promotable clones", id, text))
		}
	}
	if text := r.Meta.Get("requires"); isExplicit(text) && !slices.Contains(requirementNames, strings.ToLower(text)) {
		problems = append(problems, fmt.Sprintf("Resetting 'requires' for %s to '%s' because '%s' is not valid", id, requirementNames[r.Requires], text))
	}
	if n, _ := value.Int(r.Meta.Get("clone-node-max")); r.Kind == model.Clone && !r.Unique && n > 1 {
		problems = append(problems, fmt.Sprintf("Ignoring clone-node-max of %d for %s because anonymous clones support only one instance per node", n, id))
	}
	return problems
}

// isExplicit reports whether the value of a meta attribute selects something other than the default.
func isExplicit(text string) bool { return text != "" && !strings.EqualFold(text, "default") }

// unreachableBundle returns error lines if bundle contains a resource, but gives the cluster no way to connect to its
// containers.
func unreachableBundle(bundle *cib.Element) []string {
	inner, network := bundle.SelectElement("primitive"), bundle.SelectElement("network")
	if bundle.Tag != "bundle" || inner == nil ||
		network != nil && (cib.Value(network, "ip-range-start") != "" || cib.Value(network, "control-port") != "") {
		return nil
	}
	return []string{
		fmt.Sprintf("error: Cannot control %s inside %s without either ip-range-start or control-port", cib.ID(inner), cib.ID(bundle)),
		fmt.Sprintf("error: Ignoring <bundle> resource '%s' because configuration is invalid", cib.ID(bundle)),
	}
}
