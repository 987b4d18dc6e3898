package service

import (
	"cmp"
	"slices"
	"strings"

	"gpcs/internal/agent/postgresql"
	"gpcs/internal/api"
	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/redact"
	"gpcs/internal/cib/value"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/replication"
)

// Threats returns a finding for each service that works in in.CIB, and that a known fault would take down once the cluster has acted on
// the CIB changed. It says nothing about a service that the change itself stops, or about a large cluster. It also returns the
// replication slots that the change would lose.
func Threats(in Cluster, changed *cib.Document) (found []finding.Finding) {
	if !CanHaveThreats(in.CIB) {
		return nil
	}
	c, err := model.Unpack(in.CIB.Copy(), in.Now.Unix())
	if err != nil {
		return nil // the status reports that
	}
	j := &judge{Cluster: in, c: c, databases: replication.Read(c)}
	if !j.knowsFault() {
		return nil
	}
	after := j.outcomeOf(j.present().With(changed.Copy()))
	if after == nil {
		return nil
	}
	working := map[string]bool{}
	for _, d := range define(c) {
		parts := d.requiredParts()
		for _, p := range parts {
			check, _ := p.failingCheck()
			working[p.id] = check == "" && len(missingParts(parts)) == 0
		}
	}
	for _, d := range define(after.forecast.End) {
		parts := d.requiredParts()
		if parts == nil || slices.ContainsFunc(parts, func(p part) bool { return !working[p.id] }) {
			continue
		}
		if v, isRisk := after.risk(parts, "", in.obstacles()); isRisk && v.isFault {
			secrets := redact.FromCIB(in.CIB, nil)
			found = append(found, finding.ServiceDown.Warningf("'%s' will probably be down after this change", d.name).ForResource(d.name).
				Continued(": %s", redact.Sentences(secrets, v.reason)).WithFix("%s", cmp.Or(v.remedy, api.DefaultRemedy(d.name))))
		}
	}
	return append(found, j.slotThreats(after.forecast.End)...)
}

// slotThreats returns a finding for each database whose planned primary lacks replication slots.
func (j *judge) slotThreats(planned *model.Cluster) (found []finding.Finding) {
	for _, db := range j.databases {
		c, _ := postgresql.ReadCluster(j.c, db.ID) // the slots do not depend on the record
		for _, n := range planned.Nodes {
			isPromoted := func(r *model.Resource) bool { return r.ConfiguredID() == db.ID && r.Role == model.RolePromoted }
			lost := c.Node(db.Primary).Status.Slots.LostOn(c.Node(n.Name).Status.Slots)
			if lost != "" && n.Name != db.Primary && slices.ContainsFunc(n.Active, isPromoted) {
				found = append(found, finding.SlotAtRisk.Warningf("'%s' will lose %s after this change", db.ID, replication.SlotText(lost)).
					ForResource(db.ID).Continued(": %s has no usable copy", n.Name).WithFix("create the slot again, and check its consumer for missed changes"))
			}
		}
	}
	return found
}

// CanHaveThreats is a quick check. If it returns false, Threats returns nothing for doc.
func CanHaveThreats(doc *cib.Document) bool {
	work := len(cib.NodeStates(doc)) * len(cib.AllPrimitives(doc))
	return work > 0 && work <= maxSimulationWork
}

// knowsFault reports whether anything may need a repair. A change in a healthy cluster is not worth a simulation.
func (j *judge) knowsFault() bool {
	return len(j.StartObstacles)+len(j.c.FailedOps) > 0 || j.hasLostMember() || slices.ContainsFunc(j.c.Nodes, hasFailCount) ||
		slices.ContainsFunc(j.c.All, (*model.Resource).IsCheck) ||
		slices.ContainsFunc(j.databases, func(db replication.Database) bool { return len(db.Problems) > 0 })
}

func hasFailCount(n *model.Node) bool {
	return slices.ContainsFunc(n.Attributes, func(a value.Attr) bool { return strings.HasPrefix(a.Name, "fail-count-") })
}
