package compare

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// call is one call of the resource agent.
type call struct {
	node, resource, action, status string
	detail                         []string
}

func parseCalls(log string) ([]call, error) {
	var calls []call
	for line := range strings.Lines(log) {
		fields := strings.Fields(line)
		if len(fields) < 4 {
			return nil, fmt.Errorf("invalid line in call log: %q", line)
		}
		calls = append(calls, call{fields[0], fields[1], fields[2], fields[3], fields[4:]})
	}
	return calls, nil
}

// String returns the call in the form "start@node1=0(timeout=20000)".
func (c call) String() string {
	return fmt.Sprintf("%s@%s=%s(%s)", c.action, c.node, c.status, strings.Join(c.detail, " "))
}

func (c call) instance() string { return c.resource + "@" + c.node }

// activates reports whether the call leaves the resource running with the call's parameters.
func (c call) activates() bool {
	return c.status == "0" && (c.action == "start" || c.action == "migrate_from" || c.action == "reload-agent")
}

// interrupts reports whether the call is a stop or a demotion, whether or not it succeeded.
func (c call) interrupts() bool { return c.action == "stop" || c.action == "demote" }

// parameters returns the instance attributes of the call, without its timeout.
func (c call) parameters() string {
	return strings.Join(slices.DeleteFunc(slices.Clone(c.detail), func(d string) bool { return strings.HasPrefix(d, "timeout=") }), " ")
}

func (f Facts) addCalls(calls []call, doc *cib.Document) {
	for _, c := range calls {
		instance := c.instance()
		switch c.action {
		case "probe":
			f[Key{Probes, instance}] = "probed"
		case "notify":
			f.addNotification(c, calls)
		default:
			f.append(Key{Calls, instance}, c.String())
		}
	}
	for _, pair := range dependencies(doc) {
		f.addOrder(calls, pair[0], pair[1])
	}
}

// addNotification adds a fact for each node that a notification names. Timing decides which starts and stops share a
// transition. An instance that starts or stops in the same step may therefore miss the notifications about other
// instances, so no facts are added for those.
func (f Facts) addNotification(n call, calls []call) {
	if len(n.detail) == 0 {
		return
	}
	event := n.detail[0]
	mayMiss := (strings.HasSuffix(event, "-start") || strings.HasSuffix(event, "-stop")) && slices.ContainsFunc(calls, func(c call) bool {
		return c.resource == n.resource && c.node == n.node && (c.action == "start" || c.action == "stop")
	})
	for _, node := range n.detail[1:] {
		if node == n.node || !mayMiss {
			f[Key{Notifications, fmt.Sprintf("%s@%s: %s on %s", n.resource, n.node, event, node)}] = "received"
		}
	}
}

// dependencies returns pairs of primitives in which the second must start after the first. Each primitive that is not
// cloned is also paired with itself, because it must stop on one node before it starts on another.
func dependencies(doc *cib.Document) [][2]string {
	var pairs [][2]string
	uncloned := func(id string) []*cib.Element {
		if e := cib.FindResource(doc, id, "primitive", "group"); e != nil && !cib.IsClone(e.Parent()) {
			return cib.Primitives(e)
		}
		return nil
	}
	for _, resource := range doc.Configuration().FindElements("resources/*") {
		members := uncloned(cib.ID(resource))
		for i, member := range members {
			pairs = append(pairs, [2]string{cib.ID(member), cib.ID(member)})
			if i > 0 {
				pairs = append(pairs, [2]string{cib.ID(members[i-1]), cib.ID(member)})
			}
		}
	}
	for _, order := range doc.Configuration().FindElements("constraints/rsc_order") {
		if first, then := uncloned(cib.Value(order, "first")), uncloned(cib.Value(order, "then")); len(first) > 0 && len(then) > 0 {
			pairs = append(pairs, [2]string{cib.ID(first[len(first)-1]), cib.ID(then[0])})
		}
	}
	return pairs
}

// addOrder adds a fact for each way in which the calls violate the ordering of two resources, where "then" depends on
// "first". A resource may start and stop several times in a step. It is treated as inactive if its next call is a start,
// and as active if its next call is a stop. A live migration counts as neither a start nor a stop.
func (f Facts) addOrder(calls []call, first, then string) {
	// next returns the first action after index i that changes whether a resource is active on a matching node.
	next := func(i int, resource string, onNode func(string) bool) string {
		for _, c := range calls[i+1:] {
			if c.resource == resource && c.status == "0" && onNode(c.node) && slices.Contains([]string{"start", "stop", "migrate_to", "migrate_from"}, c.action) {
				return c.action
			}
		}
		return ""
	}
	anyNode := func(string) bool { return true }
	for i, c := range calls {
		switch {
		case c.status != "0":
		case first == then:
			if c.resource == first && c.action == "start" && next(i, first, func(node string) bool { return node != c.node }) == "stop" {
				f[Key{Order, "stop " + first + ", then start " + first}] = "reversed"
			}
		case c.resource == then && c.action == "start" && next(i, first, anyNode) == "start":
			f[Key{Order, "start " + first + ", then start " + then}] = "reversed"
		case c.resource == first && c.action == "stop" && next(i, then, anyNode) == "stop":
			f[Key{Order, "stop " + then + ", then stop " + first}] = "reversed"
		}
	}
}
