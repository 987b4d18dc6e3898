package resource

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"gpcs/internal/agent/metadata"
	"gpcs/internal/base/report"
	"gpcs/internal/cib"
	"gpcs/internal/cib/option"
)

// DebugTarget holds what a debug command such as "pcs resource debug-start" needs to run a primitive's agent.
type DebugTarget struct {
	Agent   metadata.Name
	Env     []string      // OCF environment of the resource
	Timeout time.Duration // timeout of the action
}

// FindDebugTarget returns the agent, environment and timeout for running an action of a primitive outside the cluster's
// control. subcommand is used in error messages. Rules are evaluated at the time now.
func FindDebugTarget(doc *cib.Document, id, subcommand, action string, now time.Time) (DebugTarget, report.List) {
	e := cib.FindResource(doc, id)
	if e == nil {
		return DebugTarget{}, report.Fatalf("unable to find a resource: %s", id)
	}
	var inner []string
	for _, p := range cib.Primitives(e) {
		inner = append(inner, cib.ID(p))
	}
	read := option.NewReader(doc)
	resolved, _ := read.Primitive(e)
	switch {
	case cib.IsFenceDevice(resolved):
		return DebugTarget{}, report.Fatalf("This command does not accept stonith resources.")
	case e.Tag == "group":
		return DebugTarget{}, report.Fatalf("unable to %s a group, try one of the group's resource(s) (%s)", subcommand, strings.Join(inner, ","))
	case cib.IsClone(e):
		return DebugTarget{}, report.Fatalf("unable to %s a clone, try the clone's resource: %s", subcommand, strings.Join(inner, ","))
	case e.Tag == "bundle" && len(inner) == 0:
		return DebugTarget{}, report.Fatalf("unable to %s a bundle", subcommand)
	case e.Tag == "bundle":
		return DebugTarget{}, report.Fatalf("unable to %s a bundle, try the bundle's resource: %s", subcommand, strings.Join(inner, ","))
	}
	ruleApplies := read.At(now.Unix())
	t := DebugTarget{Agent: AgentName(resolved), Timeout: read.Operation(id, action, now.Unix()).Timeout(),
		Env: []string{"OCF_RESOURCE_INSTANCE=" + id, "OCF_RESKEY_CRM_meta_interval=0"}}
	if slices.ContainsFunc(withRelatives(e), cib.IsClone) {
		t.Env = append(t.Env, "OCF_RESKEY_CRM_meta_clone=0")
	}
	for _, m := range read.Inherited(e, cib.MetaAttributes, ruleApplies) {
		t.Env = append(t.Env, "OCF_RESKEY_CRM_meta_"+strings.ReplaceAll(m.Name, "-", "_")+"="+m.Value)
	}
	for _, p := range read.Inherited(e, cib.InstanceAttributes, ruleApplies) {
		t.Env = append(t.Env, "OCF_RESKEY_"+p.Name+"="+p.Value)
	}
	t.Env = append(t.Env, fmt.Sprintf("OCF_RESKEY_CRM_meta_timeout=%d", t.Timeout.Milliseconds()))
	return t, nil
}
