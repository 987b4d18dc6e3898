package compare

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
)

// Observation is the raw record of one step, taken when the cluster was idle again.
type Observation struct {
	ExitStatus int    `json:"exit_status"`
	Output     string `json:"output"` // output of the command; shown in reports, but not compared
	CIB        string `json:"cib"`
	Status     string `json:"status"` // the XML output of crm_mon

	// Active is the state of each resource according to its agent, by "resource@node".
	Active map[string]string `json:"active"`
	// Calls has a line "node resource action status detail..." for each call of the resource agent during the step.
	Calls  string   `json:"calls"`
	Fenced []string `json:"fenced"`

	// The following fields are set only in timed sequences, which include the fencing sequences.

	// Began is the time at which the step began, for finding it in the logs.
	Began time.Time `json:"began,omitzero"`
	// Lasted is the measured length of an outage or a pause. On a busy host, it can be longer than planned.
	Lasted time.Duration `json:"lasted,omitempty"`
	// DelayedSyncs is the number of fsync calls that a slow disk has delayed.
	DelayedSyncs int `json:"delayed_syncs,omitempty"`
	// Recovery is the observation of restarting fenced nodes and restoring lost promotion scores, or nil.
	Recovery *Observation `json:"recovery,omitempty"`

	// The remaining fields are set only in fencing sequences.

	// Initial is the value of Active when the step began.
	Initial map[string]string `json:"initial,omitempty"`
	// Timeline has the records of all agents and of the power switch, in the format that parseTimeline reads.
	Timeline string `json:"timeline,omitempty"`
}

// followedBy merges the observations of two consecutive steps into one.
func (o Observation) followedBy(next Observation) Observation {
	next.Calls, next.Fenced = o.Calls+next.Calls, slices.Concat(o.Fenced, next.Fenced)
	return next
}

// Aspect is a category of observed facts, such as resource placement or node state.
type Aspect string

// The aspects that are compared.
const (
	ExitStatus    Aspect = "exit-status"
	Fenced        Aspect = "fenced"
	Placement     Aspect = "placement"     // where a resource runs, and in which role, according to its agent
	Node          Aspect = "node"          // the state of a node according to crm_mon
	Resource      Aspect = "resource"      // the nodes, roles and flags of a resource according to crm_mon
	Failure       Aspect = "failure"       // a failed action that crm_mon lists
	Attribute     Aspect = "attribute"     // a transient node attribute, such as a fail count or a promotion score
	Monitor       Aspect = "monitor"       // a recurring monitor in the CIB
	Configuration Aspect = "configuration" // an element of the configuration
	Calls         Aspect = "calls"         // the actions of a resource, or of a clone instance, in order
	Probes        Aspect = "probes"        // whether a resource was probed on a node
	Notifications Aspect = "notifications" // an event that a clone instance was notified of
	Order         Aspect = "order"         // the order of the actions of two resources that depend on each other
)

// Key identifies an observed fact by its aspect and subject.
type Key struct {
	Aspect  Aspect
	Subject string
}

// instance splits a subject of the form "name@node", which may be followed by a colon and more text.
func (k Key) instance() (name, node string) {
	name, node, _ = strings.Cut(k.Subject, "@")
	node, _, _ = strings.Cut(node, ":")
	return name, node
}

// Facts is an observation without timestamps, call IDs and the order of independent events.
type Facts map[Key]string

func (f Facts) append(key Key, value string) {
	if f[key] != "" {
		f[key] += ", "
	}
	f[key] += value
}

// subjects returns the facts of one aspect, by subject.
func (f Facts) subjects(aspect Aspect) map[string]string {
	values := map[string]string{}
	for key, value := range f {
		if key.Aspect == aspect {
			values[key.Subject] = value
		}
	}
	return values
}

// has reports whether crm_mon shows a node with a flag, such as "online".
func (f Facts) has(node, flag string) bool {
	return slices.Contains(strings.Fields(f[Key{Node, node}]), flag)
}

// facts extracts the facts of an observation, whose CIB and calls have been parsed.
func (o Observation) facts(doc *cib.Document, calls []call) (Facts, error) {
	status, err := cib.ParseElement([]byte(o.Status))
	if err != nil {
		return nil, fmt.Errorf("parse crm_mon output: %w", err)
	}
	f := Facts{
		{ExitStatus, ""}: strconv.Itoa(o.ExitStatus),
		{Fenced, ""}:     strings.Join(slices.Sorted(slices.Values(o.Fenced)), ", "),
	}
	for instance, state := range o.Active {
		f[Key{Placement, instance}] = state
	}
	f.addStatus(status)
	f.addNodeStates(doc)
	f.addConfiguration(doc.Configuration(), "")
	f.addCalls(calls, doc)
	return f, nil
}

// trueFlags returns those of the named attributes that are true.
func trueFlags(e *cib.Element, names ...string) []string {
	return slices.DeleteFunc(names, func(name string) bool { return cib.Value(e, name) != "true" })
}

func (f Facts) addStatus(status *cib.Element) {
	for _, node := range status.FindElements("nodes/node") {
		flags := trueFlags(node, "online", "standby", "standby_onfail", "maintenance", "pending", "unclean", "shutdown")
		f[Key{Node, cib.Value(node, "name")}] = strings.Join(flags, " ")
	}
	if dc := status.FindElement("summary/current_dc"); dc != nil {
		f[Key{Node, "quorum"}] = cib.Value(dc, "with_quorum")
	}
	instances := map[string][]string{}
	for _, r := range status.FindElements("resources//resource") {
		if cib.Value(r, "orphaned") == "true" && cib.Value(r, "active") == "false" {
			continue // whether an inactive orphaned clone instance exists depends on the order of the node states
		}
		state := append([]string{cib.Value(r, "role")}, trueFlags(r, "managed", "failed", "blocked", "orphaned")...)
		for _, node := range r.SelectElements("node") {
			state = append(state, cib.Value(node, "name"))
		}
		slices.Sort(state[1:])
		id, _, _ := strings.Cut(cib.ID(r), ":")
		if cib.Value(r, "failure_ignored") == "true" { // which clone instance has the flag also depends on that order
			f[Key{Failure, id}] = "ignored"
		}
		instances[id] = append(instances[id], strings.Join(state, " "))
	}
	for id, list := range instances {
		f[Key{Resource, id}] = strings.Join(slices.Sorted(slices.Values(list)), ", ")
	}
	for _, failure := range status.FindElements("failures/failure") {
		f[Key{Failure, cib.Value(failure, "op_key") + "@" + cib.Value(failure, "node")}] = cib.Value(failure, "exitcode")
	}
}

// addNodeStates adds the transient attributes and the monitors. The placement and the node states must have been added.
func (f Facts) addNodeStates(doc *cib.Document) {
	for _, state := range cib.NodeStates(doc) {
		node := cib.Value(state, "uname")
		for _, pair := range state.FindElements("transient_attributes//nvpair") {
			name, value := cib.Value(pair, "name"), cib.Value(pair, "value")
			if strings.HasPrefix(name, "last-failure-") {
				value = "set"
			}
			if name != "#feature-set" && name != ophistory.RunAttribute { // they identify a stack's version and one run of gpcs
				f[Key{Attribute, name + "@" + node}] = value
			}
		}
		for _, history := range cib.Histories(state) {
			if f[Key{Placement, cib.ID(history) + "@" + node}] != "" && f.has(node, "online") {
				f.addMonitors(history, node)
			}
		}
	}
}

// addMonitors adds the recurring monitors in the history of an active resource. A monitor from before the latest start
// is not running, although the CIB may keep it for an arbitrary time. If a monitor has failed, Pacemaker may keep only
// the record of the failure.
func (f Facts) addMonitors(history *cib.Element, node string) {
	callID := func(op *cib.Element) int {
		id, _ := strconv.Atoi(cib.Value(op, "call-id"))
		return id
	}
	started := 0
	for _, op := range cib.Operations(history) {
		if name := cib.Value(op, "operation"); name != "monitor" && name != "notify" && cib.Value(op, "rc-code") == "0" {
			started = max(started, callID(op))
		}
	}
	for _, op := range cib.Operations(history) {
		if interval := cib.Value(op, "interval"); cib.Value(op, "operation") == "monitor" && interval != "0" && callID(op) > started {
			f[Key{Monitor, cib.ID(history) + "_monitor_" + interval + "@" + node}] = "recorded"
		}
	}
}

// addConfiguration adds a fact for each element below parent. The order of elements is compared only for resources.
func (f Facts) addConfiguration(parent *cib.Element, path string) {
	for _, e := range parent.ChildElements() {
		if name := cib.Value(e, "name"); name == "dc-version" || name == "last-lrm-refresh" { // versions and timestamps are not compared
			continue
		}
		subject := path + "/" + e.Tag
		if id := cib.ID(e); id != "" {
			subject += "[" + id + "]"
		}
		var attributes []string
		for _, a := range e.Attr {
			if a.Key != "id" {
				attributes = append(attributes, a.Key+"="+a.Value)
			}
		}
		slices.Sort(attributes)
		f.append(Key{Configuration, subject}, "<"+strings.Join(attributes, " ")+">")
		if cib.IsResource(e) {
			f.append(Key{Configuration, path + "/order of resources"}, cib.ID(e))
		}
		f.addConfiguration(e, subject)
	}
}
