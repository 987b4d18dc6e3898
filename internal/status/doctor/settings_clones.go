package doctor

import (
	"gpcs/internal/agent/builtin"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/cib/value"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// checkClones finds clone options that do not fit the agent, or that are set on the wrong resource.
func checkClones(l layout) []finding.Finding {
	var found []finding.Finding
	for _, r := range l.resources {
		id, top, params := r.ConfiguredID(), r.Top(), l.c.Params(r, nil)
		report := func(severity finding.Severity, subject, summary string) finding.Finding {
			return finding.New(severity, finding.CloneMisconfigured, summary, id).ForResource(id).About(subject)
		}
		isMultiple := isCloned(r) && top.CloneMax > 1
		switch missing, isMissing := r.MissingOption(); {
		case isMissing && missing.Name == "notify":
			found = append(found, report(finding.Warning, "notify", "The agent of %s needs notifications").
				WithEvidence("notify is not true for %s", missing.Owner).WithFix("set the meta attribute notify of %s to true", missing.Owner))
		case isMissing:
			found = append(found, report(finding.Warning, missing.Name, "%s does not replicate").
				WithEvidence("%s", missing).WithFix("set the meta attribute %s of %s to %s", missing.Name, missing.Owner, missing.Value))
		case r.Has(trait.OnlyPromotable) && !r.Promotable:
			found = append(found, report(finding.Warning, "promotable", "%s is never promoted").
				WithEvidence("the agent %s works only in a promotable clone", r.Type).WithFix("make %s a promotable clone with notify=true", top.ID))
		case isMultiple && isAddress(r) && !top.Unique && params.Get("nic") != "lo" && !builtin.OCFTrue(params.Get("lvs_support")) && !l.c.ParamsVary(r):
			found = append(found, report(finding.Warning, "address", "The virtual IP of %s is added to several nodes at once").
				WithEvidence("it is part of the anonymous clone %s", top.ID).WithFix("take %s out of the clone, and colocate it with the clone instead", id))
		case isMultiple && r.Agent() == trait.LVMActivate && params.Get("activation_mode") != "shared" && params.Get("vg_access_mode") != "":
			found = append(found, report(finding.Warning, "exclusive", "%s is cloned, but activates its volumes exclusively").
				WithEvidence("activation_mode is not shared").WithFix("take %s out of the clone, or use a shared volume group with activation_mode=shared", id))
		case !isCloned(r) && len(l.c.Nodes) > 1 && r.Has(trait.PerNode) && !placementOf(l.c, l.deps).isPinned(l.c, r):
			found = append(found, report(finding.Note, "single", "%s runs on only one node").
				WithEvidence("the agent %s serves only the node on which it runs, and the resource is not cloned", r.Type).WithFix("clone %s", top.ID))
		}
		if isFilesystem(r) && isExclusive(params) && !isCloned(r) {
			for _, d := range reachable(r, l.deps.with) {
				if clone := d.on.Top(); isDRBD(d.on) && d.promoted && clone.PromotedMax > 1 {
					found = append(found, finding.CloneMisconfigured.Warningf("%s is promoted on several nodes, although only one can use it", clone.ID).
						ForResource(clone.ID).About("promoted-max").WithEvidence("promoted-max is %d, and %s mounts %s", clone.PromotedMax, id,
						params.Get("fstype")).
						WithFix("set the meta attribute promoted-max of %s to 1", clone.ID))
				}
			}
		}
		found = append(found, misplacedCloneOptions(l.c, r)...)
	}
	return found
}

// misplacedCloneOptions finds clone options on a primitive. A clone does not read the meta attributes of its child.
func misplacedCloneOptions(c *model.Cluster, r *model.Resource) []finding.Finding {
	var found []finding.Finding
	id, top := r.ConfiguredID(), r.Top()
	for _, p := range c.OwnMeta(r) {
		known, isCloneOption := option.Lookup(option.CloneMetaAttributes(), p.Name)
		if !isCloneOption && p.Name != "master-max" || p.Value == known.Default || !isCloned(r) || top.Meta.Get(p.Name) != "" {
			continue
		}
		if p.Name == "globally-unique" || p.Name == "notify" && r.NeedsNotifications() { // the model sets the former on each instance
			continue
		}
		found = append(found, finding.OptionIgnored.Warningf("The meta attribute %s of %s has no effect on its clone", p.Name, id).ForResource(id).
			About(p.Name).WithEvidence("%s is an option of clones, and %s does not have it", p.Name, top.ID).WithFix("set it on %s instead", top.ID))
	}
	return found
}

// checkCloneConstraints finds constraints that have a wider effect on a clone than on a single resource.
func checkCloneConstraints(c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	isClone := func(r *model.Resource) bool { return r != nil && r.Kind == model.Clone && r.CloneMax > 1 }
	checkInterleave := func(id string, first, then *model.Resource) {
		if !isClone(first) || !isClone(then) || then.Interleave || first.CloneNodeMax != then.CloneNodeMax {
			return
		}
		fix := remedy.Advise("if each instance needs only the instance on its own node, set the meta attribute interleave of %s to true", then.ID)
		found = append(found, finding.CloneMisconfigured.Notef("All instances of %s restart when %s starts on any node", then.ID, first.ID).
			ForResource(then.ID).About("interleave").WithEvidence("%s orders the clones, and interleave is not true for %s", id, then.ID).WithRemedy(fix))
	}
	for _, e := range c.Section("constraints") {
		def := cib.ReadConstraint(e)
		found = append(found, checkPromotable(c, def)...)
		switch dependent, primary := c.Named(def.Resource), c.Named(def.With); {
		case e.Tag == "rsc_order" && def.Kind.Or("Mandatory") == "Mandatory" && def.Score != "0" && (def.Symmetrical == "" || value.True(def.Symmetrical)):
			if def.FirstAction.Or("start") == "start" && def.ThenAction.Or("start") == "start" {
				checkInterleave(def.ID, c.Named(def.First), c.Named(def.Then))
			}
			for _, set := range c.ResourceSets(cib.ResourceSets(e)) {
				for i := 1; set.Sequential && (set.Action == "" || set.Action == "start") && i < len(set.Members); i++ {
					checkInterleave(def.ID, set.Members[i-1], set.Members[i])
				}
			}
		case e.Tag == "rsc_colocation" && isClone(dependent) && dependent.CloneNodeMax == 1 && primary != nil && primary.Top().Kind < model.Clone &&
			model.ParseScore(def.Score) >= model.Infinity && !isPromotedRole(def.ResourceRole) && def.NodeAttribute.Or("#uname") == "#uname":
			found = append(found, finding.CloneMisconfigured.Warningf("Only one instance of %s can run", dependent.ID).ForResource(dependent.ID).About(def.ID).
				WithEvidence("%s lets the clone run only on the node of %s", def.ID, primary.ID).
				WithFix("reverse the constraint, so that %s is colocated with %s", primary.ID, dependent.ID))
		}
	}
	return found
}

// checkPromotable finds a constraint that refers to the promotion of a resource that cannot be promoted.
func checkPromotable(c *model.Cluster, def cib.Constraint) []finding.Finding {
	var found []finding.Finding
	check := func(id string, needsPromotion bool) {
		if r := c.Named(id); needsPromotion && r != nil && !r.Promotable && !isBundled(r) {
			found = append(found, finding.CloneMisconfigured.Warningf("%s is not promotable, but a constraint refers to its promotion", id).ForResource(id).
				About(def.ID).WithEvidence("the constraint is %s",
				def.ID).WithFix("create the constraint again without the role or action for %s, or name the promotable clone that was meant", id))
		}
	}
	check(def.Resource, isPromotedRole(def.Role) || isPromotedRole(def.ResourceRole))
	check(def.With, isPromotedRole(def.WithRole))
	check(def.First, def.FirstAction.Or("") == "promote")
	check(def.Then, def.ThenAction.Or("") == "promote")
	return found
}
