package simulator

import (
	"math"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// register is the configuration as the clients see it: the epoch, the number of their changes, and the values of all keys.
type register struct {
	epoch, changes int64
	keys           string
}

// registerModel returns the sequential specification of the clients' calls. A change that got no response but is in the final CIB took
// effect at some time after its submission. If hasGaps is false, only the calls change the configuration, so each epoch is
// produced by one of them. Otherwise the cluster may produce further epochs, and register.epoch is a lower bound.
func registerModel(hasGaps bool) porcupine.Model {
	return porcupine.Model{
		Init:  func() any { return register{keys: "  "} },
		Step:  func(state, input, _ any) (bool, any) { return state.(register).apply(input.(*call), hasGaps) },
		Equal: func(a, b any) bool { return a.(register) == b.(register) },
	}
}

func (r register) apply(k *call, hasGaps bool) (bool, register) {
	advanceTo := func(epoch int64) bool {
		isValid := epoch == r.epoch || hasGaps && epoch > r.epoch
		r.epoch = epoch
		return isValid
	}
	switch {
	case k.kind == kindRead:
		isValid := advanceTo(k.epoch)
		return isValid && r.keys == k.keys, r
	case k.position != r.changes+1, k.ended != 0 && !advanceTo(k.epoch-1):
		return false, r
	case k.kind == kindCAS && (k.ended != 0 && r.epoch != k.base || !advanceTo(k.base) || k.baseRead != nil && r.keys != k.baseRead.keys):
		return false, r
	}
	r.epoch, r.changes = r.epoch+1, k.position
	if k.kind != kindCreate && k.kind != kindAdmin {
		r.keys = withValue(r.keys, k.key, k.value)
	}
	return true, r
}

// withValue returns line, a list of values as returned by keysOf, with the value of key replaced.
func withValue(line, key, value string) string {
	values := strings.Split(line, " ")
	values[key[1]-'0'] = value
	return strings.Join(values, " ")
}

// checkLinearizable checks that a single copy of the configuration could have produced the clients' history.
func (w *world) checkLinearizable() {
	ops := make([]porcupine.Operation, 0, len(w.history))
	for i, k := range w.history {
		op := porcupine.Operation{ClientId: i, Input: k, Call: k.begun, Return: k.ended}
		if k.ended == 0 {
			op.Return = math.MaxInt64
		}
		ops = append(ops, op)
	}
	hasGaps := w.plan != nil && (w.reconfigures || w.plan.workloads != nil) // the DC adds nodes, and changes promotion scores
	switch porcupine.CheckOperationsTimeout(registerModel(hasGaps), ops, 5*time.Second) {
	case porcupine.Illegal:
		for _, k := range w.history {
			w.logf("  %s %s %s=%s base %d: begun %d ended %d ok %v epoch %d [%s]",
				k.id, k.kind, k.key, k.value, k.base, k.begun, k.ended, k.ok, k.epoch, k.keys)
		}
		w.fail("the clients' history is not linearizable")
	case porcupine.Unknown:
		w.stats.Undecided++
	}
}
