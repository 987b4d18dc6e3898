package doctor

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/status/finding"
)

// IgnoredCheck is a meta attribute follow-check or health-check that has no effect.
type IgnoredCheck struct {
	Attribute string
	Resource  string // "" for a resource default
	Reason    string // a clause without a final period
	Fix       string // an instruction in lowercase, without a final period
}

// IgnoredChecks returns the meta attributes that name no check, or whose resource cannot follow one.
func IgnoredChecks(doc *cib.Document) (found []IgnoredCheck) {
	if !cib.ContainsPair(doc.Configuration(), option.FollowCheck, option.HealthCheck) {
		return nil
	}
	read := option.NewReader(doc)
	var checks []string
	for _, e := range cib.AllPrimitives(doc) {
		if resolved, _ := read.Primitive(e); cib.AgentName(resolved) == option.CheckAgent {
			checks = append(checks, cib.ID(e))
		}
	}
	fix := "remove it, and create a check with 'pcs resource follow'"
	if len(checks) > 0 {
		fix = fmt.Sprintf("set it to the ID of a check (%s), or remove it", strings.Join(checks, ", "))
	}
	for _, owner := range append(slices.Clone(cib.Resources(doc)), doc.Find("rsc_defaults")) {
		for _, attribute := range []string{option.FollowCheck, option.HealthCheck} {
			for _, check := range namedChecks(read, owner, attribute) {
				switch id := cib.ID(owner); {
				case attribute == option.FollowCheck && isInCloneOrBundle(owner):
					const reason = "clones, bundles and their members follow no checks"
					found = append(found, IgnoredCheck{attribute, id, reason, "remove it"})
				case !slices.Contains(checks, check):
					reason := fmt.Sprintf("%q is not a resource with the agent %s", check, option.CheckAgent)
					found = append(found, IgnoredCheck{attribute, id, reason, fix})
				}
			}
		}
	}
	return found
}

// namedChecks returns the values of a meta attribute that an element sets itself or takes from its template. owner may
// be nil.
func namedChecks(read *option.Reader, owner *cib.Element, attribute string) (checks []string) {
	if owner == nil {
		return nil
	}
	own, template := read.Primitive(owner)
	for _, e := range []*cib.Element{own, template} {
		if e == nil || len(checks) > 0 {
			break
		}
		for _, set := range read.Sets(e, cib.MetaAttributes) {
			for _, pair := range cib.Pairs(set) {
				if cib.Name(pair) == attribute && cib.PairValue(pair) != "" {
					checks = append(checks, cib.PairValue(pair))
				}
			}
		}
	}
	return checks
}

func isInCloneOrBundle(e *cib.Element) bool {
	return cib.IsResource(e) && (cib.IsClone(e) || cib.IsTag(e, "bundle") || isInCloneOrBundle(e.Parent()))
}

// checkFollowers reports the result of IgnoredChecks.
func checkFollowers(doc *cib.Document) (found []finding.Finding) {
	for _, f := range IgnoredChecks(doc) {
		owner := optionOwner{resource: f.Resource, kind: "meta attribute"}
		if f.Resource == "" {
			owner.kind = "resource default"
		}
		found = append(found, owner.ignored(f.Attribute).WithEvidence("%s", f.Reason).WithFix("%s", f.Fix))
	}
	return found
}
