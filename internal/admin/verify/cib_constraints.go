package verify

import (
	"regexp"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/value"
)

// checkConstraints reports the constraints that the scheduler ignores in whole or in part.
func (v *verifier) checkConstraints() {
	for _, e := range cib.Constraints(v.doc) {
		for _, name := range []string{"rsc", "with-rsc", "first", "then"} {
			v.checkReference(e, cib.Value(e, name))
		}
		for _, name := range []string{"role", "rsc-role", "with-rsc-role"} {
			v.checkConstraintRole(e, cib.Value(e, name))
		}
		for _, set := range cib.ResourceSets(e) {
			for _, id := range cib.SetMembers(set) {
				v.checkReference(e, id)
			}
			v.checkConstraintRole(e, cib.Value(set, "role"))
		}
		switch e.Tag {
		case "rsc_location":
			v.checkLocation(e)
		case "rsc_colocation":
			v.checkColocation(e)
		case "rsc_order":
			v.checkOrder(e)
		case "rsc_ticket":
			if cib.Value(e, "loss-policy") == "fence" && !v.cluster.Config.Fencing {
				v.errorf("loss-policy=fence in constraint %s needs fencing, which is disabled, so the policy is 'stop'", cib.ID(e))
			}
		}
	}
}

// checkReference reports an ID in a constraint that is not a resource, a template, or a tag of resources.
func (v *verifier) checkReference(constraint *cib.Element, id string) {
	if id == "" || v.cluster.Named(id) != nil {
		return
	}
	switch e := v.read.Find(id); {
	case cib.IsTag(e, "tag"):
		for _, member := range cib.TagMembers(e) {
			if v.cluster.Named(member) == nil {
				v.errorf("Constraint %s refers to tag %s, whose member '%s' is not a resource", cib.ID(constraint), id, member)
			}
		}
	case cib.IsTag(e, "template"):
		if _, isUsed := v.cluster.SetOf(id); !isUsed {
			v.errorf("Constraint %s refers to template %s, which no resource uses", cib.ID(constraint), id)
		}
	case cib.IsTag(e, "primitive", "group"):
		v.errorf("Constraint %s refers to %s, which is inside a clone or bundle. Refer to the clone or bundle instead", cib.ID(constraint), id)
	default:
		v.errorf("Constraint %s refers to '%s', which is not a resource, template or tag", cib.ID(constraint), id)
	}
}

func (v *verifier) checkConstraintRole(constraint *cib.Element, role string) {
	v.checkRoleName(cib.ID(constraint), role)
	if role != "" && model.ParseRole(role) == model.RoleUnknown {
		v.errorf("Constraint %s has the unknown role '%s'. Use Started, Promoted or Unpromoted", cib.ID(constraint), role)
	}
}

func (v *verifier) checkLocation(e *cib.Element) {
	if _, err := regexp.CompilePOSIX(strings.TrimPrefix(cib.Value(e, "rsc-pattern"), "!")); err != nil {
		v.errorf("Constraint %s has an invalid rsc-pattern: %v", cib.ID(e), err)
	}
	for _, rule := range cib.Rules(e) {
		v.checkConstraintRole(e, cib.Value(rule, "role"))
	}
}

func (v *verifier) checkColocation(e *cib.Element) {
	id := cib.ID(e)
	if text := cib.Value(e, "influence"); text != "" && !value.IsBool(text) {
		v.errorf("influence of constraint %s has the invalid value '%s', so the default applies", id, text)
	}
	for _, set := range cib.ResourceSets(e) {
		if text := cib.Value(set, "ordering"); text != "" && text != "group" {
			v.warnf("ordering=%s in constraint %s is deprecated", text, id)
		}
	}
	dependents, isDependentSet := v.cluster.SetOf(cib.Value(e, "rsc"))
	primaries, isPrimarySet := v.cluster.SetOf(cib.Value(e, "with-rsc"))
	if isDependentSet && isPrimarySet {
		v.errorf("Constraint %s has no effect, because both of its sides are tags or templates", id)
	}
	if isDependentSet || isPrimarySet || dependents.Members == nil || primaries.Members == nil {
		return
	}
	dependent, primary := dependents.Members[0], primaries.Members[0]
	score, _ := value.Score(cib.Value(e, "score"))
	for _, r := range []*model.Resource{dependent, primary} {
		if r.Kind == model.Group && !r.Colocated() && score >= value.Infinity {
			v.errorf("Constraint %s cannot be mandatory, because group %s has collocated=false", id, r.ID)
		}
	}
	if score != 0 && dependent.Kind == model.Clone && primary.Kind == model.Clone && dependent.Interleave &&
		dependent.CloneNodeMax != primary.CloneNodeMax {
		v.errorf("Constraint %s cannot interleave %s with %s, because their clone-node-max differs", id, dependent.ID, primary.ID)
	}
}

func (v *verifier) checkOrder(e *cib.Element) {
	id := cib.ID(e)
	for _, part := range append(cib.ResourceSets(e), e) {
		if cib.Value(part, "score") != "" && cib.Value(part, "kind") == "" {
			v.warnf("The score of ordering constraint %s is deprecated. Use kind instead", id)
		}
	}
	if cib.Value(e, "kind") == "Serialize" && value.True(cib.Value(e, "symmetrical")) {
		v.warnf("symmetrical has no effect in constraint %s, because its kind is Serialize", id)
	}
	if first := v.cluster.Named(cib.Value(e, "first")); cib.Value(e, "require-all") != "" && first != nil && first.Kind == model.Clone {
		v.warnf("require-all in constraint %s is deprecated. Use the clone-min meta attribute instead", id)
	}
}
