package cib

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// TransitionKey identifies one action of one transition in the operation history. Pacemaker writes it to the
// transition-key attribute as ACTION:TRANSITION:RC:UUID.
type TransitionKey struct {
	Action     int    // action ID in the transition graph
	Transition int    // number of the transition in its DC's term
	TargetRC   int    // exit code that the scheduler expects
	UUID       string // identifies the DC's term
}

// NoTransition is the UUID in the key of an operation that was not requested by a transition.
const NoTransition = "00000000-0000-0000-0000-000000000000"

// CompareTransitions compares the transition numbers in two keys. ok is false if the order is unknown, because the keys
// do not belong to transitions of the same DC term.
func CompareTransitions(a, b string) (order int, ok bool) {
	first, okFirst := ParseTransitionKey(a)
	second, okSecond := ParseTransitionKey(b)
	if !okFirst || !okSecond || first.UUID != second.UUID || first.UUID == NoTransition {
		return 0, false
	}
	return cmp.Compare(first.Transition, second.Transition), true
}

// OutsideTransition reports whether key is invalid or belongs to an operation that no transition requested.
func OutsideTransition(key string) bool {
	k, ok := ParseTransitionKey(key)
	return !ok || k.UUID == NoTransition
}

// String returns the key as ACTION:TRANSITION:RC:UUID.
func (k TransitionKey) String() string {
	return fmt.Sprintf("%d:%d:%d:%s", k.Action, k.Transition, k.TargetRC, k.UUID)
}

// ParseTransitionKey parses a transition-key attribute. ok is false if it is malformed.
func ParseTransitionKey(key string) (k TransitionKey, ok bool) {
	rest := key
	for _, into := range []*int{&k.Action, &k.Transition, &k.TargetRC} {
		part, after, found := strings.Cut(rest, ":")
		n, err := strconv.Atoi(part)
		if !found || err != nil {
			return TransitionKey{}, false
		}
		*into, rest = n, after
	}
	k.UUID = rest
	return k, true
}

// TransitionID returns the history ID of a transition. uuid identifies the term of the DC that ran it.
func TransitionID(uuid string, number int) string { return fmt.Sprintf("t%.4s.%d", uuid, number) }

// EventID returns the ID of the entry's record in the cluster's history.
func (h *HistoryEntry) EventID() string {
	k, ok := ParseTransitionKey(h.TransitionKey)
	if !ok || k.UUID == NoTransition {
		// The action was not part of a transition.
		return fmt.Sprintf("x%s.%s.%d", h.Node, h.Key, h.LastChange)
	}
	id := TransitionID(k.UUID, k.Transition) + "." + strconv.Itoa(k.Action)
	if h.IntervalMS > 0 {
		id += "." + strconv.FormatInt(h.LastChange, 36)
	}
	return id
}
