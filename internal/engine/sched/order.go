package sched

import (
	"cmp"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// orderFlags specify the semantics of an ordering between two actions, which are called "first" and "then".
type orderFlags uint32

const (
	ordered                  orderFlags = 1 << iota // if both actions run, "first" runs before "then"
	ifOnSameNode                                    // applies only if both actions are on the same node
	ifOnSameNodeOrTarget                            // like ifOnSameNode, but uses the target node of a migration
	ifRequiredOnSameNode                            // applies only if both are required and on the same node
	firstImpliesThen                                // if "first" is required, "then" is required too
	firstImpliesSameNodeThen                        // like firstImpliesThen, but only on the node of "first"
	thenImpliesFirst                                // if "then" is required, "first" is required too
	promotedThenImpliesFirst                        // like thenImpliesFirst, but only if the resource of "then" is promoted
	unmigratableThenBlocks                          // if "then" is not migratable, "first" is unrunnable
	unrunnableFirstBlocks                           // if "first" is unrunnable, "then" is unrunnable too
	firstElseThen                                   // if "first" is unrunnable, "then" becomes a real action
	nestedRemoteProbe                               // "then" is the probe of the connection to a bundle container
	asymmetric                                      // "then" cannot run unless "first" can
	thenCancelsFirst                                // if "then" is required, "first" becomes optional
	firstImpliesThenGraphed                         // if "first" is in the graph, "then" is too
	thenImpliesFirstGraphed                         // if "then" is in the graph, "first" is too
	guestAllowed                                    // allowed between a guest node and its launcher
	serialize                                       // the two actions never run concurrently
	needsMinRunnable                                // "first" counts towards the minimum of runnable inputs of "then"
	intermediateStop                                // "first" and "then" are the stop and start of a restart
	ifFirstUnmigratable                             // applies only if "first" is not part of a migration
)

// ordering requires one action to run before another. Each side is either a specific action, or a resource and the key
// of an action that the resource may not have.
type ordering struct {
	first, then       *resource
	firstKey, thenKey string
	firstAct, thenAct *action
	flags             orderFlags
}

type orderKind int

const (
	mandatory orderKind = iota
	optionalOrder
	serializeOrder
)

type symmetry int

const (
	symmetric symmetry = iota
	notSymmetric
	inverse
)

func (cb *constraintBuilder) unpackOrder(def cib.Constraint) {
	kind := parseKind(def.Kind.Text, def.Score)
	sym := parseSymmetry(def.Symmetrical, kind, symmetric)
	if sets := cib.ResourceSets(def.XML); len(sets) > 0 {
		cb.orderList(cb.readSets(sets), kind, sym)
		return
	}
	first, firstMany := cb.asSet(def.First)
	then, thenMany := cb.asSet(def.Then)
	if firstMany || thenMany {
		first.Action, then.Action = def.FirstAction.Text, def.ThenAction.Text
		first.RequireAll = value.BoolOr(def.RequireAll, true)
		cb.orderList([]resourceSet{first, then}, kind, sym)
		return
	}
	if len(first.list) == 0 || len(then.list) == 0 {
		return
	}
	firstAction := cmp.Or(def.FirstAction.Text, ophistory.Start)
	thenAction := cmp.Or(def.ThenAction.Text, firstAction)
	if ophistory.Activates(firstAction) && cb.spares(then.list[0], first.list[0]) ||
		!ophistory.Activates(thenAction) && cb.spares(first.list[0], then.list[0]) {
		return
	}
	cb.orderPair(&def, first.list[0], firstAction, then.list[0], thenAction, kind, sym)
}

func parseKind(kind, score string) orderKind {
	switch strings.ToLower(kind) {
	case "optional":
		return optionalOrder
	case "serialize":
		return serializeOrder
	}
	if kind == "" && score != "" && model.ParseScore(score) == 0 {
		return optionalOrder
	}
	return mandatory
}

func parseSymmetry(s string, kind orderKind, def symmetry) symmetry {
	if kind == serializeOrder {
		return notSymmetric
	}
	if v, ok := value.Bool(s); ok {
		if v {
			return symmetric
		}
		return notSymmetric
	}
	return def
}

// inverseTask maps each task to its opposite, for symmetrical orderings.
var inverseTask = map[string]string{
	ophistory.Start: ophistory.Stop, ophistory.Stop: ophistory.Start, ophistory.Promote: ophistory.Demote, ophistory.Demote: ophistory.Promote,
	taskPromoted: taskDemoted, taskDemoted: taskPromoted, taskRunning: taskStopped, taskStopped: taskRunning,
}

func kindFlags(kind orderKind, first string, sym symmetry) orderFlags {
	switch kind {
	case optionalOrder:
		return ordered
	case serializeOrder:
		return serialize
	}
	flags := ordered
	switch sym {
	case notSymmetric:
		flags |= asymmetric
	case symmetric:
		flags |= firstImpliesThen
		if first == ophistory.Start || first == ophistory.Promote {
			flags |= unrunnableFirstBlocks
		}
	case inverse:
		flags |= thenImpliesFirst
	}
	return flags
}

func (cb *constraintBuilder) orderPair(def *cib.Constraint, first *resource, firstAction string, then *resource,
	thenAction string, kind orderKind, sym symmetry) {
	flags := kindFlags(kind, firstAction, sym)
	if n := minimumFirst(first, def); n > 0 {
		cb.orderMinimum(def.ID, first, firstAction, then, thenAction, flags, n)
	} else {
		cb.orderTasks(first, firstAction, then, thenAction, flags)
	}
	if sym != symmetric {
		return
	}
	firstInv, thenInv := inverseTask[firstAction], inverseTask[thenAction]
	if firstInv == "" || thenInv == "" {
		return
	}
	cb.orderTasks(then, thenInv, first, firstInv, kindFlags(kind, firstInv, inverse))
}

// minimumFirst returns how many instances of the clone "first" must be runnable before the dependent action can run. It
// returns 0 if no minimum applies.
func minimumFirst(first *resource, def *cib.Constraint) int {
	if first.Kind != model.Clone {
		return 0
	}
	if first.CloneMin > 0 {
		return first.CloneMin
	}
	if !value.BoolOr(def.RequireAll, true) {
		return 1
	}
	return 0
}

func (cb *constraintBuilder) orderMinimum(id string, first *resource, firstAction string, then *resource, thenAction string, flags orderFlags, n int) {
	met := cb.pseudoNamed("clone-one-or-more:" + id)
	met.minInputs = n
	met.set(minRunnable)
	for _, k := range first.Children {
		cb.order(ordering{first: k, firstKey: k.key(firstAction), thenAct: met, flags: needsMinRunnable | firstImpliesThenGraphed})
	}
	cb.order(ordering{firstAct: met, then: then, thenKey: then.key(thenAction), flags: flags | unrunnableFirstBlocks})
}

func (cb *constraintBuilder) orderList(sets []resourceSet, kind orderKind, sym symmetry) {
	sets = cb.withoutMarked(sets)
	for i, s := range sets {
		if _, all := s.UpToUnknown(); !all {
			return
		}
		cb.orderWithin(s, kind, sym)
		if i == 0 {
			continue
		}
		cb.orderTwoSets(sets[i-1], s, kind, sym)
		if sym == symmetric {
			cb.orderTwoSets(s, sets[i-1], kind, inverse)
		}
	}
}

func (cb *constraintBuilder) orderWithin(s resourceSet, kind orderKind, sym symmetry) {
	if s.Kind != "" {
		kind = parseKind(s.Kind, "")
	}
	sym = parseSymmetry(s.Symmetric, kind, sym)
	action := cmp.Or(s.Action, ophistory.Start)
	flags := kindFlags(kind, action, sym)
	if kind == serializeOrder {
		for i, a := range s.list {
			for _, b := range s.list[i+1:] {
				cb.orderTasks(a, action, b, action, flags)
			}
		}
		return
	}
	if !s.Sequential {
		return
	}
	for i := 1; i < len(s.list); i++ {
		cb.orderTasks(s.list[i-1], action, s.list[i], action, flags)
	}
	inv := inverseTask[action]
	if sym != symmetric || inv == "" {
		return
	}
	flags = kindFlags(kind, inv, inverse)
	for i := len(s.list) - 1; i > 0; i-- {
		cb.orderTasks(s.list[i], inv, s.list[i-1], inv, flags)
	}
}

func (cb *constraintBuilder) orderTwoSets(first, then resourceSet, kind orderKind, sym symmetry) {
	firstAction, thenAction := cmp.Or(first.Action, ophistory.Start), cmp.Or(then.Action, ophistory.Start)
	if sym == inverse {
		if firstAction, thenAction = inverseTask[firstAction], inverseTask[thenAction]; firstAction == "" || thenAction == "" {
			return
		}
	}
	flags := kindFlags(kind, firstAction, sym)
	if !first.RequireAll && firstAction != ophistory.Stop && firstAction != ophistory.Demote {
		cb.orderAnyOf(first, firstAction, then, thenAction, flags)
		return
	}
	for _, f := range first.edge(sym != inverse) {
		for _, t := range then.edge(sym == inverse) {
			cb.orderTasks(f, firstAction, t, thenAction, flags)
		}
	}
}

// orderAnyOf orders two resource sets with require-all=false. The actions of the second set can run if the action of at
// least one member of the first set is runnable.
func (cb *constraintBuilder) orderAnyOf(first resourceSet, firstAction string, then resourceSet, thenAction string, flags orderFlags) {
	met := cb.pseudoNamed("one-or-more:" + first.ID)
	met.set(minRunnable)
	for _, r := range first.list {
		cb.order(ordering{first: r, firstKey: r.key(firstAction), thenAct: met, flags: needsMinRunnable | firstImpliesThenGraphed})
	}
	for _, r := range then.list {
		cb.order(ordering{firstAct: met, then: r, thenKey: r.key(thenAction), flags: flags | unrunnableFirstBlocks})
	}
}
