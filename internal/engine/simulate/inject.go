package simulate

import (
	"fmt"
	"strconv"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/option"
	"gpcs/internal/cib/value"
)

// Event is a change to inject before a simulation. Kind is the name of a long option of crm_simulate: "node-up",
// "node-down", "node-fail", "op-inject", "ticket-grant", "ticket-revoke", "ticket-standby", "ticket-activate", "quorum"
// or "watchdog".
type Event struct{ Kind, Value string }

// eventOrder is the order in which crm_simulate applies events.
var eventOrder = []string{"quorum", "watchdog", "node-up", "node-down", "node-fail",
	"ticket-grant", "ticket-revoke", "ticket-standby", "ticket-activate", "op-inject"}

// Agent identifies a resource agent, as recorded in the operation history.
type Agent struct{ Class, Provider, Type string }

// Inject applies events to doc. The agent function returns the agent of the resource with the given ID, or false if
// there is no such resource. Inject returns the steps that it performed and an error message for each invalid event.
func Inject(doc *cib.Document, events []Event, agent func(id string) (Agent, bool), nowS int64) (done []Step, errs []string) {
	in := &injector{runner: &runner{doc: doc, now: nowS}, agent: agent}
	for _, kind := range eventOrder {
		for _, e := range events {
			if e.Kind == kind {
				in.apply(e)
			}
		}
	}
	return in.steps, in.errs
}

type injector struct {
	*runner
	agent func(id string) (Agent, bool)
	errs  []string
}

func (in *injector) apply(e Event) {
	v := e.Value
	switch e.Kind {
	case "quorum":
		in.addStep(nil, "Setting quorum: %s", v)
		in.doc.Root().CreateAttr("have-quorum", map[bool]string{true: "1", false: "0"}[value.True(v)])
	case "watchdog":
		in.addStep(nil, "Setting watchdog: %s", v)
		in.setWatchdog(v)
	case "node-up":
		in.addStep(cib.NewElement("modify_node", "action", "Online", "node", v), "Bringing node %s online", v)
		setState(in.node(v), "true", "online", "member", "member")
	case "node-down":
		in.addStep(cib.NewElement("modify_node", "action", "Offline", "node", v), "Taking node %s offline", v)
		state := in.node(v)
		setState(state, "false", "offline", "down", "down")
		eraseNodeStatus(state)
		leftrunning.Drop(in.doc, v)
	case "node-fail":
		in.addStep(cib.NewElement("modify_node", "action", "Failing", "node", v), "Failing node %s", v)
		state := in.node(v)
		if cib.Incarnation(state) != "" && cib.RecordedUp(state) { // as a gpcs DC records the loss
			if is := option.InMaintenance(in.doc, v); is || cib.Value(state, cib.LeftInMaintenance) != "" {
				state.CreateAttr(cib.LeftInMaintenance, map[bool]string{true: "1", false: "0"}[is])
			}
		}
		setState(state, "false", "online", "member", "member")
	case "ticket-grant":
		in.addStep(cib.NewElement("modify_ticket", "action", "Granting", "ticket", v), "Granting ticket %s", v)
		in.setTicket(v, "granted", "true")
	case "ticket-revoke":
		in.addStep(cib.NewElement("modify_ticket", "action", "Revoking", "ticket", v), "Revoking ticket %s", v)
		in.setTicket(v, "granted", "false")
	case "ticket-standby":
		in.addStep(cib.NewElement("modify_ticket", "action", "Standby", "ticket", v), "Making ticket %s standby", v)
		in.setTicket(v, "standby", "true")
	case "ticket-activate":
		in.addStep(cib.NewElement("modify_ticket", "action", "Activating", "ticket", v), "Activating ticket %s", v)
		in.setTicket(v, "standby", "false")
	case "op-inject":
		in.addStep(cib.NewElement("inject_spec", "spec", v), "Injecting %s into the configuration", v)
		in.result(v)
	}
}

func setState(state *cib.Element, inCCM, crmd, join, expected string) {
	for _, p := range [][2]string{{"in_ccm", inCCM}, {"crmd", crmd}, {"join", join}, {"expected", expected}, {"crm-debug-origin", origin}} {
		state.CreateAttr(p[0], p[1])
	}
}

func eraseNodeStatus(state *cib.Element) {
	for _, tag := range []string{"lrm", "transient_attributes"} {
		if k := state.SelectElement(tag); k != nil {
			state.RemoveChild(k)
		}
	}
}

// node returns the node_state of the named node. It creates the node_state, and the node itself, if necessary.
func (in *injector) node(name string) *cib.Element {
	if state := cib.NodeStateByName(in.doc, name); state != nil {
		return state
	}
	id := name
	nodes := in.doc.Section("nodes")
	known := false
	for _, e := range cib.Nodes(in.doc) {
		if cib.NodeName(e) == name {
			id, known = e.SelectAttrValue("id", name), true
		}
	}
	if !known {
		nodes.AddChild(cib.NewElement("node", "id", id, "uname", name))
	}
	if state := cib.NodeState(in.doc, id); state != nil { // a joining node's state may not have its name yet
		state.CreateAttr("uname", name)
		return state
	}
	state := cib.NewElement("node_state", "id", id, "uname", name)
	in.doc.Section("status").AddChild(state)
	return state
}

func (in *injector) setTicket(id, attr, value string) {
	ensureChild(ensureChild(in.doc.Section("status"), "tickets", ""), "ticket_state", id).CreateAttr(attr, value)
}

func (in *injector) setWatchdog(value string) {
	set := in.doc.Section("crm_config").SelectElement("cluster_property_set")
	if set == nil {
		set = ensureChild(in.doc.Section("crm_config"), "cluster_property_set", "cib-bootstrap-options")
	}
	for _, pair := range cib.Pairs(set) {
		if cib.Name(pair) == "have-watchdog" {
			pair.CreateAttr("value", value)
			return
		}
	}
	set.AddChild(cib.NewElement("nvpair", "id", cib.ID(set)+"-have-watchdog", "name", "have-watchdog", "value", value))
}

// Spec is an operation with its result, such as "db_monitor_10000@n1=7".
type Spec struct {
	Resource, Task string
	IntervalMS     int64
	Node           string
	RC             int
}

// specError is the error for an invalid Spec. fields is the number of fields that were found.
type specError struct {
	text   string
	fields int
}

func (b specError) Error() string {
	return fmt.Sprintf("Invalid operation spec: %s.  Only found %d fields", b.text, b.fields)
}

// ParseSpec parses a Spec. The error text matches that of crm_simulate.
func ParseSpec(text string) (Spec, error) {
	key, result, _ := strings.Cut(text, "@")
	node, rc, hasRC := strings.Cut(result, "=")
	parts := strings.Split(key, "_")
	n := len(parts)
	fields := min(n, 3)
	if node != "" {
		fields++
	}
	s := Spec{Node: node}
	var err1, err2 error
	if n >= 3 {
		// The task names migrate_to and migrate_from contain an underscore.
		i := n - 2
		if n > 3 && parts[n-3] == "migrate" {
			i = n - 3
		}
		s.Resource, s.Task = strings.Join(parts[:i], "_"), strings.Join(parts[i:n-1], "_")
		s.IntervalMS, err1 = strconv.ParseInt(parts[n-1], 10, 64)
	}
	s.RC, err2 = strconv.Atoi(rc)
	if n < 3 || node == "" || !hasRC || err1 != nil || err2 != nil {
		return s, specError{text, fields}
	}
	return s, nil
}

func (in *injector) result(text string) {
	s, err := ParseSpec(text)
	if err != nil {
		in.errs = append(in.errs, err.Error())
		return
	}
	agent, ok := in.agent(s.Resource)
	if !ok {
		in.errs = append(in.errs, "Invalid resource name: "+s.Resource)
		return
	}
	state := in.node(s.Node)
	in.failCount(state, s)
	in.write(state, result{name: s.Resource, agent: agent, task: s.Task, interval: s.IntervalMS, rc: s.RC, node: s.Node,
		reason: "Simulated action result"})
}

// failCount updates the fail count and the time of the last failure if s is a failure.
func (r *runner) failCount(state *cib.Element, s Spec) {
	if s.RC == 0 || s.RC == 7 && s.IntervalMS == 0 {
		return
	}
	id := cib.ID(state)
	name, _, _ := strings.Cut(s.Resource, ":")
	set := onlyChild(onlyChild(state, "transient_attributes", id), "instance_attributes", "status-"+id)
	op := name + "#" + s.Task + "_" + strconv.FormatInt(s.IntervalMS, 10)
	add := func(attr string, value func(old string) string) {
		var pair *cib.Element
		for _, p := range cib.Pairs(set) {
			if cib.Name(p) == attr {
				pair = p
			}
		}
		if pair == nil {
			pair = cib.NewTransientPair(id, attr, "")
			set.AddChild(pair)
		}
		text := value(cib.PairValue(pair))
		pair.CreateAttr("value", text)
		r.addStep(cib.NewElement("inject_attr", "name", attr, "value", text, "node_path", "/node_state", "cib_node", id),
			"Injecting attribute %s=%s into /node_state '%s'", attr, text, id)
	}
	add("fail-count-"+op, func(old string) string {
		if s.IntervalMS == 0 && (s.Task == "stop" || s.Task == "start" && option.Read(r.doc, r.now).Flag("start-failure-is-fatal")) {
			return "INFINITY"
		}
		n, err := strconv.Atoi(old)
		if err != nil && old != "" {
			return old // INFINITY
		}
		return strconv.Itoa(n + 1)
	})
	add("last-failure-"+op, func(string) string { return strconv.FormatInt(r.now, 10) })
}

// setMissingAttrs sets the class, provider and type of an lrm_resource element, unless they are already set.
func (a Agent) setMissingAttrs(rsc *cib.Element) {
	for _, p := range [][2]string{{"class", a.Class}, {"provider", a.Provider}, {"type", a.Type}} {
		if p[1] != "" && rsc.SelectAttr(p[0]) == nil {
			rsc.CreateAttr(p[0], p[1])
		}
	}
}
