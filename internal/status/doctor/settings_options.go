package doctor

import (
	"slices"
	"strings"

	"gpcs/internal/base/spelling"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/upgrade"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

var (
	// metaOptions includes the older names that are still valid.
	metaOptions = slices.Concat(option.MetaAttributes(), option.CloneMetaAttributes(),
		[]option.Property{{Name: "master-max", Type: "integer"}, {Name: "master-node-max", Type: "integer"}})
	clusterOptions = option.Properties()
	// tuningOptions lists the options that a fix may put into effect. Others, such as target-role, could stop a service
	// that has been running with the typo for a long time.
	tuningOptions = []string{"resource-stickiness", "migration-threshold", "failure-timeout", "priority", "interleave", "cluster-recheck-interval"}
)

// optionOwner is a resource, the resource defaults or the cluster, with the options that it sets.
type optionOwner struct {
	resource string // "" for the defaults and the cluster
	kind     string // what its options are called
	table    []option.Property
	pairs    edit.Pairs
	set      func(name, value string) remedy.Step
}

// checkOptions finds meta attributes and cluster properties that the cluster ignores because they are misspelled or
// misplaced. Any name is valid, because agents and rules can read it. A name is therefore reported only if it resembles
// a known option.
func checkOptions(doc *cib.Document) []finding.Finding {
	doc = upgrade.Readable(doc)
	read := option.NewReader(doc)
	pairsOf := func(parent *cib.Element, kind string) (pairs edit.Pairs) {
		if parent == nil {
			return nil
		}
		for _, set := range read.Sets(parent, kind) {
			for _, pair := range cib.Pairs(set) {
				if name, text := cib.Name(pair), cib.PairValue(pair); name != "" && text != "" {
					pairs = append(pairs, edit.Pair{Name: name, Value: text})
				}
			}
		}
		return pairs
	}
	var found []finding.Finding
	for _, r := range cib.Resources(doc) {
		id, isFenceDevice := cib.ID(r), cib.IsFenceDevice(r)
		o := optionOwner{id, "meta attribute", metaOptions, pairsOf(r, cib.MetaAttributes),
			func(name, value string) remedy.Step { return remedy.Meta(id, isFenceDevice, name, value) }}
		found = append(found, o.check()...)
		for _, op := range cib.OpElements(r) {
			for _, p := range slices.Concat(pairsOf(op, cib.MetaAttributes), pairsOf(op, cib.InstanceAttributes)) {
				if isOnlyMeta(p.Name) && p.Name != "allow-migrate" && !o.pairs.Has(p.Name) {
					found = append(found, optionOwner{resource: id, kind: "operation option"}.ignored(p.Name).
						WithEvidence("%s is set on the operation %s", p.Name, cib.ID(op)).WithFix("set it as a meta attribute of %s instead", id))
				}
			}
		}
		for _, p := range pairsOf(r, cib.InstanceAttributes) {
			if isOnlyMeta(p.Name) {
				remove := remedy.SetParameters{Resource: id, IsFenceDevice: isFenceDevice, Values: edit.Pairs{{Name: p.Name}}}
				found = append(found, finding.OptionIgnored.Warningf("The parameter %s of %s has no effect", p.Name, id).ForResource(id).About(p.Name).
					WithEvidence("%s is a meta attribute, not a parameter of the agent", p.Name).WithRemedy(o.replace(remove, p.Name, p.Value)))
			}
		}
	}
	defaults := optionOwner{"", "resource default", metaOptions, pairsOf(doc.Find("rsc_defaults"), cib.MetaAttributes),
		func(name, value string) remedy.Step { return remedy.SetDefault{Name: name, Value: value} }}
	cluster := optionOwner{"", "cluster property", clusterOptions, pairsOf(doc.Find("crm_config"), cib.PropertySet),
		func(name, value string) remedy.Step { return remedy.SetProperty{Name: name, Value: value} }}
	cluster.pairs = slices.DeleteFunc(cluster.pairs, func(p edit.Pair) bool { return upgrade.Property(doc, p.Name) != p.Name })
	for _, p := range cluster.pairs {
		if isOnlyMeta(p.Name) {
			found = append(found, cluster.ignored(p.Name).WithEvidence("%s is a meta attribute of resources", p.Name).
				WithRemedy(defaults.replace(cluster.set(p.Name, ""), p.Name, p.Value)))
		}
	}
	for _, p := range pairsOf(doc.Find("op_defaults"), cib.MetaAttributes) {
		if isOnlyMeta(p.Name) {
			found = append(found, optionOwner{kind: "operation default"}.ignored(p.Name).WithEvidence("%s is a meta attribute of resources", p.Name).
				WithFix("remove it, and set the resource default %s if you still need it", p.Name))
		}
	}
	return slices.Concat(found, defaults.check(), cluster.check())
}

// isOnlyMeta reports whether a name is a meta attribute that cannot also be the parameter of an agent. Agents have
// parameters such as "priority", but the name of a shell variable cannot contain a hyphen.
func isOnlyMeta(name string) bool {
	_, isMeta := option.Lookup(metaOptions, name)
	return isMeta && strings.Contains(name, "-")
}

func (o optionOwner) ignored(name string) finding.Finding {
	subject := o.kind + " " + name
	if o.resource != "" {
		subject += " of " + o.resource
	}
	return finding.OptionIgnored.Warningf("The %s has no effect", subject).ForResource(o.resource).About(subject)
}

// check returns a finding for each name that resembles a known option, and for each invalid value.
func (o optionOwner) check() []finding.Finding {
	var found []finding.Finding
	for _, p := range o.pairs {
		if known, isKnown := option.Lookup(o.table, p.Name); isKnown {
			if expected := known.Expected(p.Value); expected != "" {
				found = append(found, o.ignored(p.Name).WithEvidence("the value '%s' is invalid", p.Value).WithFix("set %s to %s", p.Name, expected))
			}
		} else if slices.Contains([]string{"interval", "on-fail", "timeout", option.FailureThreshold}, p.Name) {
			found = append(found, o.ignored(p.Name).WithEvidence("%s is an option of operations", p.Name).
				WithFix("set it on an operation, or as an operation default"))
		} else if _, isProperty := option.Lookup(clusterOptions, p.Name); isProperty {
			found = append(found, o.ignored(p.Name).WithEvidence("%s is a cluster property", p.Name).
				WithFix("remove it, and set the property if you still need it"))
		} else if similar := spelling.Closest(p.Name, option.Names(o.table)); len(similar) > 0 {
			found = append(found, o.ignored(p.Name).WithEvidence("the name is unknown, but resembles %s", strings.Join(similar, " and ")).
				WithRemedy(o.replace(o.set(p.Name, ""), similar[0], p.Value)))
		}
	}
	return found
}

// replace returns the remedy that removes an ignored option, and sets the intended option unless it is already set.
func (o optionOwner) replace(remove remedy.Step, name, value string) remedy.Remedy {
	advice := remedy.Advise("remove it, and set the %s %s if you still need it", o.kind, name)
	switch {
	case o.pairs.Has(name):
		return remedy.Run(remove).Or(remedy.Advise("remove it; the %s %s is already set", o.kind, name))
	case slices.Contains(tuningOptions, name):
		return remedy.Run(o.set(name, value), remove).Or(advice)
	}
	return advice
}
