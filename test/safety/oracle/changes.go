package oracle

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// changes checks that no acknowledged change is lost.
type changes struct {
	undecided []Event // the Change events since the last Stored
	accesses  []Event // the Write and Read events
}

func (c *changes) add(e Event) (found []Violation) {
	switch e.Kind {
	case Change:
		c.undecided = append(c.undecided, e)
	case Write, Read:
		c.accesses = append(c.accesses, e)
	case Stored:
		present, saved := setOf(e.Present), setOf(e.Saved)
		for _, change := range c.undecided {
			if problem := checkChange(change.Outcome, present[change.ID], saved[change.ID]); problem != "" {
				found = append(found, Violation{LostChange, e.At, fmt.Sprintf("the change %q on %s at %.3f s %s", change.ID, change.Node,
					change.At.Seconds(), problem)})
			}
		}
		c.undecided = nil
	}
	return found
}

func checkChange(outcome Outcome, isPresent, isSaved bool) (problem string) {
	switch {
	case outcome == Refused && isPresent:
		return "was refused, but is in the CIB"
	case outcome == Kept && !isPresent:
		return "was acknowledged and had to be kept, but is not in the CIB"
	case outcome == Replaceable && !isPresent && !isSaved:
		return "was acknowledged, but is neither in the CIB nor saved as a lost change"
	}
	return ""
}

func setOf(list []string) map[string]bool {
	set := make(map[string]bool, len(list))
	for _, s := range list {
		set[s] = true
	}
	return set
}

// access is a read or a write of one key.
type access struct {
	isWrite bool
	value   string
}

// register is the sequential specification of one key. Its first value is "".
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		a := input.(access)
		if a.isWrite {
			return true, a.value
		}
		return state == a.value, state
	},
}

// linearizabilityTimeout limits the check of one key.
const linearizabilityTimeout = 30 * time.Second

// checkRegisters checks that the reads and writes of each key are linearizable.
func (c *changes) checkRegisters() (found []Violation) {
	operations := c.operationsByKey()
	for _, key := range slices.Sorted(maps.Keys(operations)) {
		end := c.accesses[len(c.accesses)-1].At
		switch porcupine.CheckOperationsTimeout(register, operations[key], linearizabilityTimeout) {
		case porcupine.Illegal:
			found = append(found, Violation{LostChange, end, fmt.Sprintf("the writes and reads of %s are not linearizable", key)})
		case porcupine.Unknown:
			found = append(found, Violation{LostChange, end, fmt.Sprintf("the check of %s timed out after %v", key, linearizabilityTimeout)})
		}
	}
	return found
}

// operationsByKey converts the accesses for porcupine. A write that need not be kept may take effect at any later time, or
// never. To keep the search short, it ends with the first read of its value, and is omitted if there is none.
func (c *changes) operationsByKey() map[string][]porcupine.Operation {
	firstRead := map[[2]string]time.Duration{}
	for _, e := range slices.Backward(c.accesses) {
		for key, value := range e.Values {
			if e.Kind == Read {
				firstRead[[2]string{key, value}] = e.At
			}
		}
	}
	operations := map[string][]porcupine.Operation{}
	for client, e := range c.accesses {
		for key, value := range e.Values {
			end := e.At
			if e.Kind == Write && e.Outcome != Kept {
				var wasRead bool
				if end, wasRead = firstRead[[2]string{key, value}]; !wasRead || e.Outcome == Refused {
					continue
				}
			}
			if end < e.Began { // the value was read before it was written, which is illegal for any end
				end = math.MaxInt64
			}
			operations[key] = append(operations[key], porcupine.Operation{ClientId: client, Input: access{e.Kind == Write, value},
				Call: int64(e.Began), Return: int64(end)})
		}
	}
	return operations
}
