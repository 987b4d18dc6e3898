package verify

import (
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// checkProperties reports the cluster properties whose value the cluster replaces.
func (v *verifier) checkProperties() {
	if cib.SchemaName(v.doc) == "none" {
		v.warnf("validate-with=none is deprecated. Set it to the name of a schema")
	}
	properties, config := option.Properties(), v.cluster.Config
	// Config also has each value under the current name of its property, which the administrator may not have used.
	for _, a := range v.read.Values(v.doc.Find("crm_config"), cib.PropertySet, v.read.At(v.cluster.Now)) {
		if p, known := option.Lookup(properties, a.Name); known && !isValidProperty(p, a.Value) {
			v.errorf("Cluster property %s has the invalid value '%s', so the default applies", a.Name, a.Value)
		}
	}
	if policy := config.Get("no-quorum-policy"); isOneOf(policy, "fence", "suicide") && !config.Fencing {
		v.errorf("no-quorum-policy=%s needs fencing, which is disabled, so the policy is 'stop'", policy)
	}
}

// isValidProperty reports whether Pacemaker's scheduler accepts text for p. That is more lenient than pcs: for example,
// it ignores any text after a number.
func isValidProperty(p option.Property, text string) bool {
	score, isScore := value.Score(text)
	switch {
	case p.Own != nil:
		return p.Expected(text) == ""
	case strings.HasSuffix(p.Name, "-reaction"): // any unknown value selects the default
		return true
	case strings.HasSuffix(p.Name, "-max-attempts"), p.Type == "nonnegative_integer":
		return isScore && score > 0
	}
	switch p.Type {
	case "boolean":
		return value.IsBool(text)
	case "select":
		return isOneOf(text, p.Values...)
	case "integer", "score":
		return isScore
	case "percentage":
		return isScore && score >= 0 && strings.Contains(text, "%")
	case "duration":
		ms, ok := value.Milliseconds(text)
		return ok && ms >= 0
	}
	return true
}

// checkNodes reports duplicate names, invalid node attributes, and unclean nodes that the cluster will not fence.
func (v *verifier) checkNodes() {
	names := map[string]bool{}
	for _, e := range cib.Nodes(v.doc) {
		name := strings.ToLower(cib.NodeName(e))
		if names[name] {
			v.warnf("The nodes section has several entries for %s", cib.NodeName(e))
		}
		names[name] = true
	}
	hasManaged := slices.ContainsFunc(v.cluster.All, func(r *model.Resource) bool { return r.Managed })
	isOnline := func(n *model.Node) bool { return n.Online }
	for _, n := range v.cluster.Nodes {
		if text, isSet := n.Attributes.Lookup("resource-discovery-enabled"); isSet && !value.True(text) {
			v.warnf("The attribute resource-discovery-enabled of node %s is deprecated, or has no effect on such a node", n.Name)
		}
		if n.Unclean && n.Kind != model.GuestNode && !(hasManaged && v.cluster.FencingPossible(n, isOnline)) {
			v.warnf("Node %s is unclean but cannot be fenced", n.Name)
		}
	}
}
