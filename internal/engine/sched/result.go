package sched

import (
	"cmp"
	"strconv"

	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/option"
)

// Result is the outcome of a scheduler run. Its methods take resources and nodes from Result.Cluster.
type Result struct {
	Cluster *model.Cluster // the input state, unchanged by scheduling
	Graph   *graph.Graph
	Summary []Decision // the changes, as listed under "Transition Summary"
	// Scores holds scores and utilization in order of computation. It is filled only if Options.ShowScores or
	// Options.ShowUtilization is set.
	Scores []ScoreLine
	Colocations
	actions []*action // all actions, including those that are not in the graph
}

// Assigned returns the node to which r is assigned, or nil.
func (t *Result) Assigned(r *model.Resource) *model.Node {
	return t.ws.resource(r).assignedTo.modelNode()
}

// Score returns the final score of r on n. ok is false if n is not in the node table of r.
func (t *Result) Score(r *model.Resource, n *model.Node) (score int, ok bool) {
	c := t.ws.resource(r).Allowed[n.Index]
	return c.Score, c.In
}

// Colocations looks up the colocations of a cluster by resource.
type Colocations struct{ ws *workspace }

// Colocation makes the placement of Dependent depend on that of Primary. A role of RoleUnknown matches any role.
type Colocation struct {
	ID                         string // ID of the constraint or the resource set
	Dependent, Primary         *model.Resource
	DependentRole, PrimaryRole model.Role
	Score                      int
	Attribute                  string // node attribute that must match
}

// ReadColocations returns the configured colocations without assigning any resources.
func ReadColocations(c *model.Cluster) Colocations {
	ws := newWorkspace(c, Options{})
	newConstraintBuilder(ws).unpackConstraints()
	return Colocations{ws}
}

// With returns the colocations in which r is the dependent.
func (c Colocations) With(r *model.Resource) []Colocation {
	return colocations(c.ws.resource(r).colocThis)
}

// Followers returns the colocations in which r is the primary.
func (c Colocations) Followers(r *model.Resource) []Colocation {
	return colocations(c.ws.resource(r).colocWith)
}

func colocations(list []*colocation) []Colocation {
	var out []Colocation
	for _, c := range list {
		out = append(out, Colocation{ID: c.id, Dependent: c.dependent.Resource, Primary: c.primary.Resource,
			DependentRole: c.depRole, PrimaryRole: c.primRole, Score: c.score, Attribute: cmp.Or(c.attr, "#uname")})
	}
	return out
}

// ScoreLine is one line of the output of "crm_simulate --show-scores" or "crm_simulate --show-utilization".
type ScoreLine struct {
	Kind ScoreKind
	// Stage is the line's label, such as "pcmk__clone_assign". For Capacity, it is "Original" or "Remaining". For
	// SecretsDiffer, it describes the operation.
	Stage    string
	Resource string // empty for Capacity
	Node     string // empty for the promotion score of an unassigned instance
	Score    int
	Amounts  option.Values // set for Capacity and ResourceUsage
	Magic    string        // transition magic of the operation; set for SecretsDiffer
}

// ScoreKind is the kind of a ScoreLine.
type ScoreKind int

// Kinds of score lines.
const (
	AllocationScore ScoreKind = iota // a resource's score on a node
	PromotionScore                   // an instance's promotion priority
	Capacity                         // a node's capacity
	ResourceUsage                    // a resource's utilization on its node
	SecretsDiffer                    // only the private parameters of an operation have changed
)

// String returns the line as crm_simulate prints it.
func (r ScoreLine) String() string {
	switch r.Kind {
	case AllocationScore:
		return r.Stage + ": " + r.Resource + " allocation score on " + r.Node + ": " + model.ScoreText(r.Score)
	case PromotionScore:
		if r.Node == "" {
			return r.Resource + " promotion score (inactive): " + model.ScoreText(r.Score)
		}
		return r.Resource + " promotion score on " + r.Node + ": " + model.ScoreText(r.Score)
	case Capacity:
		return r.Stage + ": " + r.Node + " capacity:" + amounts(r.Amounts)
	case SecretsDiffer:
		return "Only 'private' parameters to " + r.Stage + " for " + r.Resource + " on " + r.Node + " changed: " + r.Magic
	}
	return r.Stage + ": " + r.Resource + " utilization on " + r.Node + ":" + amounts(r.Amounts)
}

func amounts(list option.Values) string {
	text := ""
	for _, a := range list {
		text += " " + a.Name + "=" + a.Value
	}
	return text
}

func (ws *workspace) show(r ScoreLine) { ws.scores = append(ws.scores, r) }

// readableInterval formats a duration in milliseconds for display, for example as "1m30s".
func readableInterval(ms int64) string {
	text := ""
	for _, u := range []struct {
		ms   int64
		name string
	}{{86400000, "d"}, {3600000, "h"}, {60000, "m"}, {1000, "s"}, {1, "ms"}} {
		if ms >= u.ms {
			text += strconv.FormatInt(ms/u.ms, 10) + u.name
			ms %= u.ms
		}
	}
	return cmp.Or(text, "0s")
}
