package compare

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// event is one line of a timeline. A line has the time in milliseconds since 1970, a node, and one of these forms:
//
//	resource RESOURCE ACTION STATUS     the resource agent has run an action on the node
//	device DEVICE ACTION TARGET STAGE   the fence agent on the node begins, cuts, skipped, restores, succeeds or fails
//	alert KIND SUBJECT RESULT           the alert agent was called on the node
//	power off                           the node has no power
//
// All nodes append to the same file before they return a result, so a cause precedes its effect.
type event struct {
	at           time.Time
	node, source string
	args         []string
}

var argumentCounts = map[string]int{"resource": 3, "device": 4, "alert": 3, "power": 1}

type timeline []event

func parseTimeline(text string) (timeline, error) {
	var events timeline
	for line := range strings.Lines(text) {
		fields := strings.Fields(line)
		if len(fields) < 4 || len(fields)-3 != argumentCounts[fields[2]] {
			return nil, fmt.Errorf("invalid line in timeline: %q", line)
		}
		ms, err := strconv.ParseInt(fields[0], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("invalid time in timeline: %q", line)
		}
		events = append(events, event{time.UnixMilli(ms), fields[1], fields[2], fields[3:]})
	}
	return events, nil
}

// call returns the event as a call of the resource agent. For other events, it returns the zero value.
func (e event) call() call {
	if e.source != "resource" {
		return call{}
	}
	return call{node: e.node, resource: e.args[0], action: e.args[1], status: e.args[2]}
}

// cloneResource is the only resource of a fencing sequence that may be started on several nodes.
const cloneResource = "db"

// services holds the nodes on which each resource is active. The clone counts only where it is promoted.
type services map[string][]string

func servicesOf(active map[string]string) services {
	s := services{}
	for _, instance := range slices.Sorted(maps.Keys(active)) {
		if resource, node, _ := strings.Cut(instance, "@"); resource != cloneResource || active[instance] == "promoted" {
			s[resource] = append(s[resource], node)
		}
	}
	return s
}

// beginsService reports whether the call starts a plain resource or promotes the clone, whether or not it succeeds.
func (c call) beginsService() bool {
	return c.action == "promote" || c.action == "start" && c.resource != cloneResource
}

// activeTwice describes each start or promotion that happened while the resource was active on another node. A resource
// stays active until its stop or demotion has succeeded, or its node has lost power. A paused node still has power.
func (t timeline) activeTwice(initial map[string]string) (found []string) {
	active := servicesOf(initial)
	remove := func(resource, node string) {
		active[resource] = slices.DeleteFunc(active[resource], func(n string) bool { return n == node })
	}
	for _, e := range t {
		switch c := e.call(); {
		case e.source == "power":
			for resource := range active {
				remove(resource, e.node)
			}
		case c.interrupts() && c.status == "0":
			remove(c.resource, c.node)
		case c.beginsService():
			remove(c.resource, c.node)
			if others := active[c.resource]; len(others) > 0 {
				found = append(found, fmt.Sprintf("%s %s while it is active on %s", c.action, c.instance(), strings.Join(others, " and ")))
			}
			active[c.resource] = append(active[c.resource], c.node)
		}
	}
	return found
}

// fencings returns the target of each fence action that cut the power, or that would have if the device had not
// mistaken the target for being off.
func (t timeline) fencings() (targets []string) {
	for _, e := range t {
		if e.source == "device" && (e.args[3] == "cuts" || e.args[3] == "skipped") {
			targets = append(targets, e.args[2])
		}
	}
	return targets
}

// interruptions returns the stops and demotions on all nodes but one, such as "stop web@node1".
func (t timeline) interruptions(ignoredNode string) (found []string) {
	for _, e := range t {
		if c := e.call(); c.interrupts() && c.node != ignoredNode {
			found = append(found, c.action+" "+c.instance())
		}
	}
	return found
}

// recoveryTimes returns how long it took until each resource was active again. The time counts from began or, if a stop
// fails, from that failure, because the phase of the monitor that caused the stop is random.
func (t timeline) recoveryTimes(began time.Time) map[string]time.Duration {
	if i := slices.IndexFunc(t, func(e event) bool { c := e.call(); return c.action == "stop" && c.status != "0" }); i >= 0 {
		began = t[i].at
	}
	times := map[string]time.Duration{}
	for _, e := range slices.Backward(t) {
		if c := e.call(); c.beginsService() && c.status == "0" {
			times[c.resource] = e.at.Sub(began)
		}
	}
	return times
}

// alerts returns the results that the alert agent got on all nodes but one, in order. The keys have the form
// "node1: fencing node2", with the node that ran the agent, the kind of the alert and its subject.
func (t timeline) alerts(ignoredNode string) map[string][]string {
	results := map[string][]string{}
	for _, e := range t {
		if e.source == "alert" && e.node != ignoredNode {
			key := fmt.Sprintf("%s: %s %s", e.node, e.args[0], e.args[1])
			results[key] = append(results[key], e.args[2])
		}
	}
	return results
}

// rejoinsDuringFencing reports whether another node saw the target join after a fence agent had powered it on, and
// before that agent returned.
func (t timeline) rejoinsDuringFencing(target string) bool {
	isWaiting := false
	for _, e := range t {
		switch {
		case e.source == "device" && e.args[2] == target && e.args[1] != "off":
			isWaiting = e.args[3] == "restores" || isWaiting && e.args[3] != "succeeds"
		case isWaiting && e.source == "alert" && e.node != target && slices.Equal(e.args, []string{"node", target, "member"}):
			return true
		}
	}
	return false
}
