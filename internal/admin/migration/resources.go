package migration

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/trait"
)

const lockManagerCode = "LOCK_MANAGER"

// checkLocks adds a finding for the resources that use the DLM. They must be stopped for the migration: the DLM daemon
// exits with corosync, and a node whose kernel still holds locks at that point must be rebooted.
func (m *Result) checkLocks(doc *cib.Document) {
	var topLevel []string // IDs of the top-level resources that contain a user of the DLM
	stopped := true
	read := option.NewReader(doc)
	for _, r := range cib.AllPrimitives(doc) {
		if resolved, _ := read.Primitive(r); !needsLocks(resolved) {
			continue
		}
		for r.Parent() != nil && r.Parent().Tag != "resources" {
			r = r.Parent()
		}
		if id := cib.ID(r); !slices.Contains(topLevel, id) {
			topLevel = append(topLevel, id)
			stopped = stopped && nvpairs(r, "meta_attributes")["target-role"] == "Stopped"
		}
	}
	subject, names := "lock manager (DLM) with "+report.Quote(topLevel), strings.Join(topLevel, " ")
	switch {
	case topLevel == nil:
	case stopped:
		m.add(Carried, lockManagerCode, subject, "is stopped, as required for replacing the packages. Afterwards, run: pcs resource enable "+names, "")
	default:
		m.add(Differs, lockManagerCode, subject,
			"cannot run while the packages are replaced. Its daemon exits when corosync stops, and a node that holds locks must "+
				"then be rebooted",
			"before setting maintenance-mode, run: pcs resource disable --wait "+names+"; after the migration, run: pcs resource enable "+names)
	}
}

// checkRemoteNodes adds the findings for remote, guest and bundle nodes. Their hosts and containers need no changes,
// because pacemaker_remote works with both Pacemaker and gpcs.
func (m *Result) checkRemoteNodes(doc *cib.Document, node *NodeFacts) {
	var names []string
	for _, n := range remotenode.Find(doc) {
		names = append(names, n.Resource)
	}
	if len(names) == 0 {
		return
	}
	m.add(Carried, "REMOTE_NODES", "remote nodes, guests and bundles "+report.Quote(names), "need no changes and keep their current pacemaker_remote", "")
	m.add(Differs, "REMOTE_NODES_AWAY", "remote nodes, guests and bundles",
		"are not connected while maintenance-mode is set. Their resources keep running, but are shown as stopped",
		"make sure that pacemaker_remote is running on each of them before you turn maintenance-mode off. "+
			"A remote node that cannot be connected is then fenced, even if its connection resource is only unmanaged or banned")
	if node != nil && !node.RemoteKey {
		m.add(Lost, "NO_REMOTE_KEY", "/etc/pacemaker/authkey", "does not exist on this node, so the node cannot connect to remote nodes",
			"copy it from a node that has it. If Pacemaker used /etc/corosync/authkey instead, copy that file to this path on all cluster nodes and remote nodes")
	}
}

// checkResources adds the findings for resources. It returns the number of primitives.
func (m *Result) checkResources(doc *cib.Document, node *NodeFacts) int {
	n := 0
	missing := map[string][]string{} // resources by agent
	for _, r := range doc.Section("resources").FindElements(".//*") {
		subject := fmt.Sprintf("%s '%s'", r.Tag, cib.ID(r))
		switch r.Tag {
		case "bundle":
			if r.SelectElement("rkt") != nil {
				m.add(Lost, "BUNDLE_RKT", subject, "uses rkt containers, which neither gpcs nor Pacemaker 3 supports", "use podman or docker")
			}
		case "primitive", "template":
			if r.Tag == "primitive" {
				n++
			}
			name := agentOf(r)
			m.checkPrimitive(r, name, subject)
			if node != nil && name.Type != "" && knownStandard(name) && !node.Installed(name) {
				missing[name.String()] = append(missing[name.String()], cib.ID(r))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		m.add(Differs, "AGENT_MISSING", "agent "+name, "is not installed on this node, so "+report.Quote(missing[name])+" cannot run here under Pacemaker or gpcs",
			"install the agent if the resource should be able to run on this node")
	}
	return n
}

func agentOf(r *cib.Element) metadata.Name {
	return metadata.Name{Standard: r.SelectAttrValue("class", ""), Provider: r.SelectAttrValue("provider", ""), Type: r.SelectAttrValue("type", "")}
}

// knownStandard reports whether gpcs supports the agent's standard (resource class).
func knownStandard(name metadata.Name) bool {
	return slices.Contains([]string{"ocf", "systemd", "service", "lsb", "stonith"}, name.Standard)
}

func (m *Result) checkPrimitive(r *cib.Element, name metadata.Name, subject string) {
	subject += " (" + name.String() + ")"
	lost := func(code, why, advice string) { m.add(Lost, code, subject, why, advice) }
	switch {
	case r.SelectAttrValue("template", "") != "": // the template is checked instead
	case !knownStandard(name):
		lost("AGENT_CLASS", "gpcs does not support agents of class "+name.Standard, "use an agent of another class; Pacemaker 3 has also dropped upstart and nagios")
	case trait.Agent(name) == trait.O2CB:
		lost("O2CB", "runs ocfs2_controld, which distributions no longer ship", "remove the resource; OCFS2 needs only ocf:pacemaker:controld")
	case name.Standard == "stonith" && !strings.HasPrefix(name.Type, "fence_"):
		lost("FENCE_AGENT_OLD", "uses a cluster-glue STONITH plugin, which gpcs does not support", "use the fence_* agent for the device")
	}
}

// needsLocks reports whether a resource runs the DLM or depends on it.
func needsLocks(r *cib.Element) bool {
	agent, params := cib.AgentOf(r), nvpairs(r, "instance_attributes")
	for parameter, values := range agent.Details().DLMParameters {
		if slices.Contains(values, params[parameter]) {
			return true
		}
	}
	return agent.Has(trait.RunsDLM | trait.NeedsDLM)
}

// nvpairs returns the names and values in all of e's attribute sets with the tag kind.
func nvpairs(e *cib.Element, kind string) map[string]string {
	m := map[string]string{}
	for _, set := range e.SelectElements(kind) {
		for _, nv := range set.SelectElements("nvpair") {
			m[nv.SelectAttrValue("name", "")] = nv.SelectAttrValue("value", "")
		}
	}
	return m
}
