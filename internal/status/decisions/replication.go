package decisions

import (
	"slices"

	"gpcs/internal/cib/model"
	"gpcs/internal/status/finding"
	"gpcs/internal/status/remedy"
	"gpcs/internal/status/replication"
)

// databasesIn returns the replication of the PostgreSQL databases among the primitives in list.
func (e *explainer) databasesIn(list []*model.Resource) []replication.Database {
	return slices.DeleteFunc(slices.Clone(e.databases), func(d replication.Database) bool {
		return !slices.ContainsFunc(list, func(r *model.Resource) bool { return r.ConfiguredID() == d.ID })
	})
}

// missingPrimaryCauses returns the reasons why the agents of the databases in list let no node be promoted.
func (e *explainer) missingPrimaryCauses(list []*model.Resource) (out []Cause) {
	for _, d := range e.databasesIn(list) {
		for _, p := range d.Problems {
			if p.Kind == replication.NoPrimary {
				out = append(out, Cause{Kind: NoPromotion, Subject: d.ID, Text: "it has no primary: " + p.Detail, Undo: remedy.Advise("%s", p.Advice())})
			}
		}
	}
	return out
}

// addReplication adds the states and the problems of the databases in list to their chain.
func (e *explainer) addReplication(chain *Chain, list []*model.Resource) {
	for _, d := range e.databasesIn(list) {
		for _, p := range d.Problems {
			if p.Kind != replication.NoPrimary {
				chain.Causes = append(chain.Causes, Cause{Kind: Replication, Subject: d.ID, Text: p.Text(), Undo: remedy.Advise("%s", p.Advice())})
			}
		}
		lines := []string{"replication of " + d.ID + ": " + d.Summary}
		for _, line := range d.InstanceLines() {
			lines = append(lines, "  "+line)
		}
		chain.Details = append(lines, chain.Details...)
	}
}

// replicationProblems returns the problems of the databases, except for a missing primary that is in reported.
func (e *explainer) replicationProblems(reported []Diagnosis) (out []Diagnosis) {
	for _, d := range e.databases {
		isReported := slices.ContainsFunc(reported, func(other Diagnosis) bool { return other.Resource == d.Clone })
		for _, f := range d.Findings() {
			if f.Code != finding.ResourceNotPromoted || !isReported {
				out = append(out, Diagnosis{Finding: f.ForResource(d.Clone)})
			}
		}
	}
	return out
}
