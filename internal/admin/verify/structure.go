package verify

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/admin/bundle"
	"gpcs/internal/admin/constraint"
	"gpcs/internal/admin/nvset"
	"gpcs/internal/admin/resource"
	"gpcs/internal/admin/stonith"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/rule/syntax"
	"gpcs/internal/cib/unconfirmed"
)

// Finding is a report about one element of a CIB.
type Finding struct {
	Element *cib.Element
	Report  report.Report
}

// Structure checks a directly edited configuration for mistakes that the schema allows but the individual commands
// reject, such as a fencing level whose device is missing. It returns only the findings that apply to after and not to
// before.
func Structure(before, after *cib.Document, agents resource.Agents, force bool) []Finding {
	found := structureFindings(after, agents, force)
	if len(found) == 0 {
		return nil
	}
	old := map[string]bool{}
	for _, f := range structureFindings(before, agents, force) {
		old[f.Report.Text] = true
	}
	return slices.DeleteFunc(found, func(f Finding) bool { return old[f.Report.Text] })
}

type structureCheck struct {
	doc      *cib.Document
	ids      *edit.IDs
	read     *option.Reader
	agents   resource.Agents
	force    bool
	findings []Finding
	// nodes maps the name of each cluster, remote and guest node to the number of its definitions.
	nodes map[string]int
}

func structureFindings(doc *cib.Document, agents resource.Agents, force bool) []Finding {
	c := &structureCheck{doc: doc, ids: edit.NewIDs(doc), read: option.NewReader(doc), agents: agents, force: force,
		nodes: map[string]int{}}
	for _, n := range cib.Nodes(doc) {
		if n.SelectAttrValue("type", "") != "remote" {
			c.nodes[n.SelectAttrValue("uname", "")]++
		}
	}
	for _, name := range edit.RemoteNodeNames(doc) {
		c.nodes[name]++
	}
	c.check(doc.Configuration())
	return c.findings
}

func (c *structureCheck) add(e *cib.Element, reports ...report.Report) {
	for _, r := range reports {
		c.findings = append(c.findings, Finding{e, r})
	}
}

func (c *structureCheck) refuse(e *cib.Element, format string, args ...any) {
	c.add(e, report.NewOverridable("CONFIG_INCONSISTENT", fmt.Sprintf(format, args...), report.Force, c.force))
}

// check validates e and its descendants, and records the findings in c.
func (c *structureCheck) check(e *cib.Element) {
	switch e.Tag {
	case unconfirmed.Tag:
		return
	case "constraints":
		checker := constraint.NewChecker(c.doc)
		for _, child := range e.ChildElements() {
			for _, mistake := range checker.Mistakes(child) {
				c.add(child, report.NewWarning("CONFIG_INCONSISTENT", mistake)) // the scheduler can use such a constraint
			}
		}
	case "primitive":
		c.checkPrimitive(e)
	case "clone":
		c.checkClone(e)
	case "docker", "podman", "rkt", "network":
		c.refuseFor(e, "Bundle '"+cib.ID(e.Parent())+"'", bundle.CheckNumbers(e))
	case "port-mapping":
		c.refuseFor(e, "Port mapping '"+cib.ID(e)+"'", bundle.CheckNumbers(e))
	case "meta_attributes":
		c.checkMetaValues(e)
	case cib.PropertySet:
		c.checkOwnProperties(e)
	case "fencing-level":
		c.checkLevel(e)
	case "obj_ref":
		if !c.ids.Has(cib.ID(e)) {
			c.refuse(e, "Tag '%s' has the member '%s', which does not exist", cib.ID(e.Parent()), cib.ID(e))
		}
	case "rsc_location":
		if node := e.SelectAttrValue("node", ""); node != "" && c.isUnknownNode(node) {
			c.add(e, report.NewWarning("NODE_NOT_FOUND", fmt.Sprintf("Constraint '%s' refers to node '%s', which is not in the cluster", cib.ID(e), node)))
		}
	case "utilization":
		for _, p := range edit.NvsetPairs(e) {
			if p.Value != "" && !syntax.IntegerForm().MatchString(p.Value) {
				c.refuse(e, "Value of utilization attribute must be integer: '%s=%s'", p.Name, p.Value)
			}
		}
	}
	for _, child := range e.ChildElements() {
		c.check(child)
	}
}

// isUnknownNode reports whether the named node is missing from the CIB. It returns false if the CIB has no nodes at
// all, as in a new CIB file.
func (c *structureCheck) isUnknownNode(name string) bool {
	return c.nodes[name] == 0 && len(cib.Nodes(c.doc)) > 0 && !slices.ContainsFunc(c.doc.Section("resources").SelectElements("bundle"),
		func(b *cib.Element) bool { return strings.HasPrefix(name, cib.ID(b)+"-") })
}

// checkClone checks that the agents in a clone support its options. Pacemaker runs a globally unique clone of any
// agent, if only as an anonymous clone. It discards a promotable clone whose agent is not an OCF agent.
func (c *structureCheck) checkClone(e *cib.Element) {
	meta := nvset.AllPairs(e, "meta_attributes")
	c.add(e, report.AllowForce(resource.CheckMembersCloneable(meta.Without("promotable"), e, c.agents, c.force), c.force)...)
	c.add(e, resource.CheckMembersCloneable(meta.Without("globally-unique"), e, c.agents, c.force)...)
}

func (c *structureCheck) checkPrimitive(e *cib.Element) {
	c.add(e, resource.CheckBuiltinParameters(c.read, e, c.force)...)
	parent := e.Parent()
	if parent.Tag == "bundle" && !resource.BundleReachable(parent) {
		c.add(e, resource.BundleUnreachableError(cib.ID(e), cib.ID(parent), c.force))
	}
	node, _ := edit.NvsetValue(e, "meta_attributes", "remote-node")
	if edit.IsRemote(e) {
		node = cib.ID(e)
	}
	switch {
	case node == "":
	case c.nodes[node] > 1:
		c.refuse(e, "Resource '%s' defines the node '%s', but a node with that name already exists", cib.ID(e), node)
	case cib.IsClone(parent) || cib.IsClone(parent.Parent()):
		c.refuse(e, "Resource '%s' defines the node '%s', so it cannot be cloned", cib.ID(e), node)
	}
}

func (c *structureCheck) checkLevel(e *cib.Element) {
	target, index := stonith.LevelTargetOf(e), e.SelectAttrValue("index", "")
	for device := range strings.SplitSeq(e.SelectAttrValue("devices", ""), ",") {
		device = strings.TrimSpace(device)
		r := cib.FindResource(c.doc, device)
		// The built-in watchdog device needs no resource, and a template may supply the class.
		if device != "watchdog" && !cib.IsFenceDevice(r) && (r == nil || r.SelectAttr("template") == nil) {
			c.refuse(e, "Fencing level %s for '%s' uses '%s', which is not a fence device", index, target.Value, device)
		}
	}
	if target.Kind == "node" && c.isUnknownNode(target.Value) {
		c.refuse(e, "Fencing level %s is for node '%s', which is not in the cluster", index, target.Value)
	}
}
