package controller_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/fencingstandby"
	"gpcs/internal/cib/graph"
	"gpcs/internal/cib/leftrunning"
	"gpcs/internal/cib/model"
	"gpcs/internal/cib/notification"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/promotionclaim"
	"gpcs/internal/cib/remotenode"
	"gpcs/internal/cib/stateless"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/internal/fence"
)

// This file translates between the text of a script and the CIB or the effects.

// configure applies configuration lines in one change.
func (c *cluster) configure(lines string) {
	var ops []cib.Op
	for line := range strings.Lines(lines) {
		var words []string
		pairs := map[string]string{}
		for field := range strings.FieldsSeq(line) {
			if name, value, isPair := strings.Cut(field, "="); isPair {
				pairs[name] = value
			} else {
				words = append(words, field)
			}
		}
		xml := "<configuration>" + c.configXML(words, pairs) + "</configuration>"
		ops = append(ops, cib.Op{Kind: cib.Modify, XML: xml})
	}
	c.change(ops...)
}

func (c *cluster) configXML(words []string, pairs map[string]string) string {
	switch words[0] {
	case "property":
		return "<crm_config>" + setXML("cluster_property_set", "cib-bootstrap-options", pairs) + "</crm_config>"
	case "node":
		set := setXML("instance_attributes", "nodes-"+words[1], pairs)
		return fmt.Sprintf(`<nodes><node id=%q uname=%q>%s</node></nodes>`, c.node(words[1]).id(), words[1], set)
	case "order":
		return fmt.Sprintf(`<constraints><rsc_order id="%s-then-%s" first=%[1]q then=%q/></constraints>`,
			words[1], words[2])
	case "resource", "clone", "promotable", "remote", "device":
		return c.resourceXML(words[0], words[1], pairs)
	}
	c.t.Fatalf("unknown configuration line %q", words)
	return ""
}

func (c *cluster) resourceXML(kind, id string, meta map[string]string) string {
	agent := fmt.Sprintf(`class="ocf" provider="heartbeat" type=%q`, cmp.Or(meta["agent"], "Dummy"))
	switch {
	case len(cib.PrimitiveIDs(c.doc, id)) > 0:
		agent = "" // an existing resource keeps its agent
	case kind == "remote":
		agent = `class="ocf" provider="pacemaker" type="remote"`
	case kind == "device":
		agent = fmt.Sprintf(`class="stonith" type=%q`, meta["agent"])
	case kind == "promotable":
		meta["promotable"] = "true"
	}
	preferred := meta["prefers"]
	isPowerDevice := kind == "device" && meta["provides"] == ""
	delete(meta, "agent")
	delete(meta, "prefers")
	top, set := id, setXML("meta_attributes", id+"-meta", meta)
	xml := fmt.Sprintf(`<primitive id=%q %s>%s</primitive>`, id, agent, set)
	if kind == "clone" || kind == "promotable" {
		top = id + "-clone"
		xml = fmt.Sprintf(`<clone id=%q>%s<primitive id=%q %s/></clone>`, top, set, id, agent)
	}
	xml = "<resources>" + xml + "</resources>"
	if preferred != "" {
		xml += fmt.Sprintf(`<constraints><rsc_location id="%s-prefers" rsc=%[1]q node=%q score="100"/></constraints>`,
			top, preferred)
	}
	if isPowerDevice { // a device that runs nowhere does not affect the placement of resources
		xml += fmt.Sprintf(`<constraints><rsc_location id="%s-ban" rsc=%[1]q><rule id="%[1]s-rule" score="-INFINITY">
			<expression id="%[1]s-all" attribute="#uname" operation="defined"/></rule>
			</rsc_location></constraints>`, id)
	}
	return xml
}

func setXML(tag, id string, pairs map[string]string) string {
	set := cib.NewElement(tag, "id", id)
	for _, name := range slices.Sorted(maps.Keys(pairs)) {
		set.AddChild(cib.NewElement("nvpair", "id", id+"-"+name, "name", name, "value", pairs[name]))
	}
	return string(cib.Print(set))
}

func setTransient(nodeID, name, value string) cib.Op {
	state := cib.NewElement("node_state", "id", nodeID)
	state.AddChild(cib.NewTransient(nodeID, cib.NewTransientPair(nodeID, name, value)))
	return cib.ModifyStatus(state)
}

func (c *cluster) printStatus() {
	unpacked, err := model.UnpackForExecution(c.doc, c.now.Unix())
	if err != nil {
		c.t.Fatal(err)
	}
	var nodes []string
	for _, n := range unpacked.Nodes {
		text := n.Name + " offline"
		if n.Unclean {
			text = n.Name + " unclean"
		} else if n.Online {
			text = n.Name + " online"
		}
		var resources []string
		for _, r := range n.Active {
			if r.Role == model.RolePromoted {
				resources = append(resources, model.BaseName(r.ID)+" promoted")
			} else if !isDevice(cib.History(c.doc, n.ID, r.ID)) {
				resources = append(resources, model.BaseName(r.ID))
			}
		}
		if len(resources) > 0 {
			text += " (" + strings.Join(resources, ", ") + ")"
		}
		nodes = append(nodes, text)
	}
	c.print("%s", strings.Join(nodes, "; "))
}

func isDevice(history *cib.Element) bool {
	return history != nil && cib.AgentClass(history) == "stonith"
}

func describeAction(a *graph.Action) string {
	where := "on " + a.Node
	if a.Router != "" {
		where += " through " + a.Router
	}
	switch {
	case a.Operation == graph.Shutdown:
		return "shut down " + a.Node
	case a.Operation == ophistory.Notify:
		operation := a.Attr(notification.AttrPrefix + "operation")
		return fmt.Sprintf("notify %s %s: %s-%s on %s", a.Rsc.ID, where, a.Attr(notification.AttrPrefix+"type"),
			operation, a.Attr(notification.AttrPrefix+operation+"_uname"))
	case a.Operation == ophistory.MigrateTo:
		return fmt.Sprintf("migrate_to %s %s, target %s", a.Rsc.ID, where, a.Attr("CRM_meta_migrate_target"))
	case ophistory.FromAction(a, "").Probe():
		return fmt.Sprintf("probe %s %s", a.Rsc.ID, where)
	}
	return fmt.Sprintf("%s %s %s", a.Operation, a.Rsc.ID, where)
}

func describePlan(r fence.Request, now time.Time) string {
	switch {
	case r.SwitchOn != nil:
		return "power " + r.Target + " on"
	case r.CheckOnly:
		return "ask the devices whether " + r.Target + " has access"
	case r.Action == fence.On:
		return "unfence " + r.Target
	}
	terms := []string{r.Action}
	if r.DelayMS > 0 {
		terms = append(terms, fmt.Sprintf("delayed by %v", time.Duration(r.DelayMS)*time.Millisecond))
	}
	if r.NotBefore.After(now) {
		terms = append(terms, fmt.Sprintf("not within %v", r.NotBefore.Sub(now)))
	}
	if r.Member {
		terms = append(terms, "only while it is a member")
	}
	if r.IsDisarmed {
		terms = append(terms, "not by SBD")
	}
	return fmt.Sprintf("fence %s (%s)", r.Target, strings.Join(terms, ", "))
}

func describeDrain(node string, d controller.Drain) string {
	var resources []string
	for _, one := range d.Order.Drains {
		resources = append(resources, one.Resource)
	}
	if len(resources) == 0 {
		return "end the drain on " + node
	}
	return fmt.Sprintf("drain %s on %s", strings.Join(resources, ", "), node)
}

func describeAnswer(a controller.FenceAnswer) string {
	if a.Error == "" {
		return fmt.Sprintf("request %q succeeds", a.ID)
	}
	return fmt.Sprintf("request %q fails: %s", a.ID, a.Error)
}

func describeRejection(err error) string {
	switch {
	case errors.Is(err, txn.ErrViewChanged):
		return "the view has changed"
	case errors.Is(err, cib.ErrNotFound):
		return "its condition no longer holds"
	}
	return err.Error()
}

// describeRequest says what a request changes in the current CIB.
func (c *cluster) describeRequest(r txn.Request) string {
	if len(r.Ops) == 0 {
		return "nothing, to confirm the view"
	}
	next, err := txn.Apply(c.doc, r, "")
	if err != nil {
		return "something that does not apply"
	}
	before, after := factsOf(c.doc), factsOf(next)
	var changes, minor []string
	for _, f := range after {
		if f.begins != "" && !slices.Contains(before, f) {
			changes = append(changes, f.begins)
		}
	}
	for _, f := range before {
		switch {
		case f.ends == "" || slices.Contains(after, f):
		case f.isEndMinor:
			minor = append(minor, f.ends)
		default:
			changes = append(changes, f.ends)
		}
	}
	changes = append(changes, erasedHistories(c.doc, next)...)
	return cmp.Or(strings.Join(changes, "; "), strings.Join(minor, "; "), "no change")
}

// fact is a statement about a CIB.
type fact struct {
	begins, ends string // printed when the fact becomes true and false; both are optional
	isEndMinor   bool   // ends is printed only if the request changes nothing else
	version      string // distinguishes facts with the same texts
}

func describeRecord(r fence.Record) string {
	nouns := map[string]string{fence.On: "unfencing", fence.Off: "power-off", fence.Leave: "departure"}
	return cmp.Or(nouns[r.Action], r.Action) + " of " + r.Target
}

func factsOf(doc *cib.Document) (facts []fact) {
	if cib.Value(doc.Root(), "have-quorum") == "0" {
		facts = append(facts, fact{begins: "no quorum", ends: "quorum"})
	}
	for _, e := range cib.Nodes(doc) {
		facts = append(facts, entryFacts(e)...)
	}
	for _, name := range cib.NewNodes(doc) {
		facts = append(facts, fact{begins: name + " is new", ends: name + " is no longer new"})
	}
	for _, state := range cib.NodeStates(doc) {
		facts = append(facts, stateFacts(doc, state)...)
	}
	if slices.ContainsFunc(cib.NodeStates(doc), ophistory.ResultsAwaited) {
		facts = append(facts, fact{begins: "the members must send their queued results"})
	}
	for _, r := range fence.Pending(doc) {
		text := describeRecord(r)
		facts = append(facts, fact{text + " is pending", text + " is no longer pending", true, r.ID})
	}
	for _, r := range fence.Records(doc) {
		facts = append(facts, fact{begins: fmt.Sprintf("ledger: %s (%s)", describeRecord(r), r.State), version: r.ID})
	}
	for _, r := range leftrunning.Stored(doc) {
		text := fmt.Sprintf("%v may still run on %s", r.IDs(), r.Node)
		facts = append(facts, fact{begins: text, ends: "forget that " + text})
	}
	for _, claim := range promotionclaim.List(doc) {
		facts = append(facts, fact{begins: fmt.Sprintf("%s was the primary of %s", claim.Node, claim.Primitive())})
	}
	for _, s := range notification.Read(doc) {
		text := fmt.Sprintf("the %s notifications of %s", s.Operation, s.Primitive)
		facts = append(facts, fact{begins: text + " begin", ends: text + " have ended", version: s.ID})
	}
	for _, t := range cib.TicketStates(doc) {
		if cib.TicketGranted(t) {
			facts = append(facts, fact{ends: "ticket " + cib.ID(t) + " is revoked"})
		}
	}
	return facts
}

// entryFacts returns the facts about an element of the nodes section.
func entryFacts(e *cib.Element) (facts []fact) {
	name := cib.NodeName(e)
	if !cib.IsRemoteEntry(e) && "n"+cib.ID(e) != name {
		facts = append(facts, fact{begins: name + " has the ID " + cib.ID(e)})
	}
	if brake := fencingstandby.Stored(e); brake.Engaged() {
		facts = append(facts, fact{begins: fmt.Sprintf("%s is braked (%s)", name, brake.Stage)})
	}
	for _, pair := range e.FindElements("instance_attributes/nvpair") {
		if score, isReplaced := strings.CutPrefix(cib.Name(pair), promotionclaim.ReplacedPrefix); isReplaced {
			facts = append(facts, fact{begins: name + " loses " + score})
		}
	}
	return facts
}

// stateFacts returns the facts about a node_state.
func stateFacts(doc *cib.Document, state *cib.Element) (facts []fact) {
	name := cib.NodeName(state)
	add := func(text string) {
		facts = append(facts, fact{begins: name + " " + text, version: cib.Incarnation(state)})
	}
	if released := stateless.Released(state); released != nil {
		add(fmt.Sprint("has released ", released))
	}
	switch {
	case isFenced(doc, state):
		add("is fenced")
	case cib.RecordedUp(state):
		add("joins")
	case cib.ExpectedDown(state):
		add("is stopped")
	case cib.RecordedDown(state):
		add("is lost")
	}
	if cib.AwaitsSwitchOn(state) {
		facts = append(facts, fact{begins: name + " must be powered on", ends: name + " need not be powered on"})
	}
	for _, pair := range cib.Transient(state) {
		if cib.Name(pair) == ophistory.UnfencedAttribute {
			facts = append(facts, fact{begins: name + " has access", ends: name + " may lack access", isEndMinor: true})
		}
	}
	return facts
}

func isFenced(doc *cib.Document, state *cib.Element) bool {
	if cib.IsRemoteState(state) {
		return remotenode.WasFenced(doc, cib.ID(state))
	}
	return state.SelectAttr("fenced") != nil && cib.FencedIncarnation(state) == cib.Incarnation(state)
}

// erasedHistories describes the operation histories that a change has removed. It omits fenced nodes, which have none.
func erasedHistories(before, after *cib.Document) (changes []string) {
	var order []string
	nodes := map[string][]string{} // by the list of erased resources
	for _, state := range cib.NodeStates(after) {
		var erased []string
		for _, history := range cib.Histories(cib.NodeState(before, cib.ID(state))) {
			left := cib.History(after, cib.ID(state), cib.ID(history))
			isErased := len(cib.Operations(history)) > 0 && (left == nil || len(cib.Operations(left)) == 0)
			if isErased && !isDevice(history) {
				erased = append(erased, cib.ID(history))
			}
		}
		if len(erased) > 0 && !isFenced(after, state) {
			slices.Sort(erased)
			list := strings.Join(erased, ", ")
			if nodes[list] == nil {
				order = append(order, list)
			}
			nodes[list] = append(nodes[list], cib.NodeName(state))
		}
	}
	for _, list := range order {
		changes = append(changes, fmt.Sprintf("erase the history of %s on %s", list, strings.Join(nodes[list], ", ")))
	}
	return changes
}
