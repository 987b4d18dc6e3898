package simulator

import (
	"math"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// register is the configuration as the clients see it: the epoch and the values of all keys.
type register struct {
	epoch int64
	keys  string
}

// model is the sequential specification of the clients' calls. Only those calls change the configuration, so each epoch
// is produced by one call. A change that got no response but is in the final CIB took effect at some time after its
// submission. Its position in the CIB gives the epoch that it produced.
var model = porcupine.Model{
	Init: func() any { return register{keys: "  "} },
	Step: func(state, input, _ any) (bool, any) {
		return step(state.(register), input.(*call))
	},
	Equal: func(a, b any) bool { return a.(register) == b.(register) },
}

func step(r register, k *call) (bool, register) {
	switch k.kind {
	case kindRead:
		return r.epoch == k.epoch && r.keys == k.keys, r
	case kindCAS:
		if r.epoch != k.base || (k.baseRead != nil && r.keys != k.baseRead.keys) {
			return false, r
		}
	}
	if k.epoch != r.epoch+1 {
		return false, r
	}
	r.epoch++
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
	switch porcupine.CheckOperationsTimeout(model, ops, 5*time.Second) {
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

// Access is one read or write of a register, as observed by a client of a real cluster. All values written to one
// register must be distinct.
type Access struct {
	Client   int
	Register string
	Write    bool
	Value    string // the value written or read; registers are initially ""
	Begun    int64  // ns
	Ended    int64  // ns; 0 for a write whose outcome is unknown
}

// registers is the sequential specification of a single register.
var registers = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		a := input.(Access)
		if a.Write {
			return true, a.Value
		}
		return state == a.Value, state
	},
}

// Linearizable checks the history of each register. It returns the registers whose history is not linearizable, and
// those for which the check did not finish. The timeout applies to each register separately.
func Linearizable(history []Access, timeout time.Duration) (bad, undecided []string) {
	ops := map[string][]porcupine.Operation{}
	for _, a := range boundUnknownWrites(history) {
		ops[a.Register] = append(ops[a.Register], porcupine.Operation{ClientId: a.Client, Input: a, Call: a.Begun, Return: a.Ended})
	}
	for register, list := range ops {
		switch porcupine.CheckOperationsTimeout(registers, list, timeout) {
		case porcupine.Illegal:
			bad = append(bad, register)
		case porcupine.Unknown:
			undecided = append(undecided, register)
		}
	}
	return bad, undecided
}

// boundUnknownWrites assigns an end time to writes with an unknown outcome, which keeps the search tractable. If the
// value was read, the write finished before the first such read ended. If the value was never read, the write is
// irrelevant and is dropped.
func boundUnknownWrites(history []Access) []Access {
	type value struct{ register, value string }
	read := map[value]int64{}
	for _, a := range history {
		if v := (value{a.Register, a.Value}); !a.Write {
			if at, known := read[v]; !known || a.Ended < at {
				read[v] = a.Ended
			}
		}
	}
	var out []Access
	for _, a := range history {
		if a.Write && a.Ended == 0 {
			at, known := read[value{a.Register, a.Value}]
			if !known {
				continue
			}
			a.Ended = at
		}
		if a.Ended < a.Begun {
			a.Ended = math.MaxInt64 // the value was read before it was written, which is illegal for any end time
		}
		out = append(out, a)
	}
	return out
}
