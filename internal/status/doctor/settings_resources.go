package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/edit"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/trait"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
)

// addressOf returns the virtual IP that r adds to the host. ok is false if r is not such a resource.
func addressOf(r *model.Resource, params option.Values) (address netip.Addr, ok bool) {
	if !isAddress(r) {
		return netip.Addr{}, false
	}
	address, err := netip.ParseAddr(params.Get(r.Agent().Details().AddressParameter))
	return address, err == nil && params.Get("network_namespace") == ""
}

// checkAddresses finds virtual IPs that are the address of a node in corosync.conf, or that two resources manage.
func checkAddresses(in Cluster, c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	nodes, resources := map[netip.Addr]string{}, map[netip.Addr]string{}
	for _, n := range in.Corosync.Nodes() {
		for _, a := range n.Addrs {
			if address, err := netip.ParseAddr(a.Addr); err == nil {
				nodes[address] = n.Name
			}
		}
	}
	for _, r := range primitives(c) {
		params, id := c.Params(r, nil), r.ConfiguredID()
		address, ok := addressOf(r, params)
		if !ok || c.ParamsVary(r) {
			continue
		}
		if node := nodes[address]; node != "" {
			found = append(found, ownAddress(id, address.String(), node))
		}
		// A load balancer's real servers have the address on the loopback interface too, which is a clone.
		if r.TargetRole == model.RoleStopped || isCloned(r) || address.IsLinkLocalUnicast() || params.Get("nic") == "lo" {
			continue
		}
		if other := resources[address]; other != "" {
			found = append(found, finding.VirtualIPConflict.Warningf("Two resources manage the virtual IP %s", address).ForResource(id).
				WithEvidence("%s and %s have the same address", other, id).WithFix("delete one of the resources, or change its address"))
		}
		resources[address] = id
	}
	return found
}

// ownAddress returns the finding about a virtual IP that is a node's cluster address. No command is safe to offer,
// because an installed agent removes that address from the node when the resource stops.
func ownAddress(resource, address, node string) finding.Finding {
	return finding.VirtualIPConflict.Errorf("The virtual IP %s is the address of %s", address, node).ForResource(resource).OnNodes(node).
		WithEvidence("%s uses the address for a cluster link, so %s cannot fail over", node, resource).
		WithFix("give %s an unused address. The built-in IPaddr2 of release 0.5.0 or later leaves the node's address in place. "+
			"Any other agent removes it, so have the console of %s ready", resource, node)
}

// checkPromotedRoles finds promotable clones whose promoted role is missing from a colocation or from the monitors.
func checkPromotedRoles(c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	var withoutRole []cib.Constraint
	hasRole := map[[2]*model.Resource]bool{} // by the dependent's top-level resource and the clone
	for _, e := range c.Section("constraints") {
		def := cib.ReadConstraint(e)
		dependent, clone := c.Named(def.Resource), c.Named(def.With)
		if e.Tag != "rsc_colocation" || dependent == nil || clone == nil || !clone.Promotable {
			continue
		}
		if def.WithRole != "" && !strings.EqualFold(def.WithRole, "Started") {
			hasRole[[2]*model.Resource{dependent.Top(), clone.Top()}] = true
		} else if model.ParseScore(def.Score) > 0 && !isCloned(dependent) && clone.Top().PromotedMax < clone.Top().CloneMax {
			withoutRole = append(withoutRole, def)
		}
	}
	for _, def := range withoutRole {
		dependent, clone := c.Named(def.Resource), c.Named(def.With).Top()
		followsRole := hasRole[[2]*model.Resource{dependent.Top(), clone}] ||
			slices.ContainsFunc(c.Locations(), func(l *model.Location) bool { // such as a rule on a replication state
				return l.Rule != nil && l.Resource != nil && l.Resource.Top() == dependent.Top()
			})
		if !followsRole && slices.ContainsFunc(sideOf([]*model.Resource{dependent}, false), func(d dependency) bool {
			return isAddress(d.on) || isFilesystem(d.on) || d.on.Agent() == trait.LVMActivate
		}) {
			found = append(found, finding.ColocationRole.Warningf("%s can run on a node on which %s is not promoted", def.Resource, clone.ID).
				ForResource(def.Resource).WithEvidence("constraint %s is satisfied by any instance of the clone", def.ID).
				WithRemedy(remedy.Run(remedy.Colocate{Resource: def.Resource, With: clone.ID, WithRole: "Promoted"}).
					Or(remedy.Advise("colocate %s with the role Promoted of %s", def.Resource, clone.ID))))
		}
	}
	return append(found, checkRoleMonitors(c)...)
}

// checkRoleMonitors finds resources that have monitors, but none for one of their roles. A monitor without a role
// covers all roles except Promoted.
func checkRoleMonitors(c *model.Cluster) []finding.Finding {
	var found []finding.Finding
	for _, r := range primitives(c) {
		covered := map[bool]bool{} // by whether the role is Promoted
		for _, op := range c.Ops(r) {
			if op.Enabled && op.IntervalMS > 0 {
				covered[op.Role() == model.RolePromoted] = covered[op.Role() == model.RolePromoted] || op.Role() != model.RoleStopped
			}
		}
		id, role := r.ConfiguredID(), ""
		switch {
		case !r.Managed || len(covered) == 0: // see checkOperations
		case r.Promotable && !covered[true]:
			role = "Promoted"
		case r.Promotable && !covered[false]:
			role = "Unpromoted"
		case !covered[false]:
			role = "Started"
		}
		if role != "" {
			found = append(found, finding.MonitorMissing.Warningf("The cluster would not notice a failure of %s in the role %s", id, role).
				ForResource(id).About(role).WithEvidence("it has no enabled monitor for the role %s", role).
				WithRemedy(remedy.Run(remedy.AddOperation(id, r.IsFenceDevice, "monitor", edit.Pair{Name: "interval", Value: unusedInterval(c.Ops(r))},
					edit.Pair{Name: "role", Value: role})).Or(remedy.Advise("add a monitor with role=%s and an interval of its own", role))))
		}
	}
	return found
}

// unusedInterval returns a monitor interval that none of the operations has.
func unusedInterval(ops []model.ConfiguredOp) string {
	seconds := int64(10)
	for slices.ContainsFunc(ops, func(op model.ConfiguredOp) bool { return op.IntervalMS == seconds*1000 }) {
		seconds++
	}
	return fmt.Sprintf("%ds", seconds)
}

// checkRemoteProbes finds remote and guest nodes whose last probe of a resource found the software missing. The doctor
// does not contact these nodes. A resource with dependencies is skipped, because they may provide the software.
func checkRemoteProbes(doc *cib.Document, c *model.Cluster, deps dependencies) []finding.Finding {
	var found []finding.Finding
	placement, resources := placementOf(c, deps), primitives(c)
	for _, n := range c.Nodes {
		if n.Kind == model.Member || n.InBundle || n.State == nil || !n.Available() {
			continue
		}
		for _, r := range resources {
			id := r.ConfiguredID()
			history := cib.History(doc, n.ID, id)
			if history == nil || !r.Managed {
				continue
			}
			entries := c.OldestFirst(history)
			if len(entries) == 0 || !entries[len(entries)-1].Probe() || entries[len(entries)-1].ExitStatus != ophistory.RCInstalled {
				continue
			}
			if placement.allows(r, n) && !slices.ContainsFunc(reachable(r, deps.after, deps.with), func(d dependency) bool { return mayProvideFiles(d.on) }) {
				found = append(found, finding.ProgramMissing.Warningf("The software of %s is not installed on a remote node", id).
					ForResource(id).OnNodes(n.Name).WithEvidence("the last probe on %s returned 'not installed'", n.Name).
					WithFix("install the software, or ban %[1]s from the node, then run: pcs resource refresh %[1]s", id))
			}
		}
	}
	return found
}
