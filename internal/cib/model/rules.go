package model

import (
	"regexp"
	"strconv"

	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule"
)

// ruleEnv is the context in which a rule is evaluated.
type ruleEnv struct {
	node  *Node          // source of node attributes, or nil
	rsc   *Resource      // source of value-source="param" and "meta"
	agent *rule.Resource // agent for rsc_expression, or nil
	op    *rule.Operation
	match []string // submatches of a location constraint's rsc-pattern
}

// ruleResource returns the agent of r in the form that rsc_expression needs. The result is cached, so the class,
// provider and type of r must already be set.
func ruleResource(r *Resource) *rule.Resource {
	if r.ruleResource == nil {
		r.ruleResource = &rule.Resource{Class: r.Class, Provider: r.Provider, Type: r.Type}
	}
	return r.ruleResource
}

func (c *Cluster) ruleMatches(e *cib.Element, env *ruleEnv) bool {
	ruleContext := rule.Env{Now: c.Now, Resource: env.agent, Operation: env.op, Match: env.match, Deref: c.read.Deref, Recheck: c.recheck}
	if env.node != nil {
		ruleContext.Attribute = func(name string) (string, bool) {
			if n := env.node; n.InBundle && n.XML == nil && !n.historyRead && name != "#kind" {
				return "", false // a container that has never run has no attributes, not even a name
			}
			return c.NodeAttribute(env.node, name)
		}
	}
	if env.rsc != nil {
		ruleContext.Reference = func(source, name string) (string, bool) {
			if source == "param" {
				return c.Params(env.rsc, env.node).Lookup(name)
			}
			return env.rsc.Meta.Lookup(name)
		}
	}
	return rule.Holds(e, &ruleContext)
}

// addSets adds to v the name-value pairs from those attribute sets of parent whose rules are satisfied. Existing values
// in v are not overwritten.
func (c *Cluster) addSets(v *option.Values, parent *cib.Element, kind string, env *ruleEnv) {
	c.read.Add(v, parent, kind, func(r *cib.Element) bool { return c.ruleMatches(r, env) })
}

// NodeAttribute returns the value of a node attribute and whether it is set. It also handles built-in attributes such
// as #uname.
func (c *Cluster) NodeAttribute(n *Node, name string) (string, bool) {
	switch name {
	case "#uname":
		return n.Name, true
	case "#id":
		return n.ID, true
	case "#is_dc":
		return strconv.FormatBool(n.DC), true
	case "#kind":
		return [...]string{"cluster", "remote", "container"}[n.Kind], true
	case "#site-name":
		if v, ok := n.Attributes.Lookup("site-name"); ok {
			return v, true
		}
		fallthrough
	case "#cluster-name":
		if v, ok := c.Config.Lookup("cluster-name"); ok {
			return v, true
		}
	}
	return n.Attributes.Lookup(name)
}

// recheck records a Unix time at which the model may change even if the CIB does not.
func (c *Cluster) recheck(t int64) { c.RecheckBy = EarlierRecheck(c.RecheckBy, t, c.Now) }

// EarlierRecheck returns the earlier of two recheck times. The argument by is the current recheck time, or 0 if no
// recheck is due. The candidate t is ignored unless it is in the future.
func EarlierRecheck(by, t, now int64) int64 {
	if t > now && (by == 0 || t < by) {
		return t
	}
	return by
}

// patternMatch matches id against an rsc-pattern, which is a POSIX extended regular expression. It returns the
// submatches, or nil if the pattern is invalid or does not match.
func patternMatch(pattern, id string) []string {
	re, err := regexp.CompilePOSIX(pattern)
	if err != nil {
		return nil
	}
	return re.FindStringSubmatch(id)
}
