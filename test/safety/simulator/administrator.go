package simulator

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/txn"
	"gpcs/internal/engine/controller"
	"gpcs/test/safety/oracle"
)

// tidyUp simulates an administrator who ends standby and maintenance. It also cleans up the failures that keep a resource from
// running until then, as in Pacemaker. The cluster must recover from all other failures without a command.
func (p *plan) tidyUp(w *world) {
	d := w.first().d
	if p == nil || d == nil || !d.core.Open() || len(d.core.View().Members) < len(w.conf.nodes) {
		return
	}
	doc := d.core.Document()
	for _, rsc := range needingCleanup(doc) {
		if _, ops, err := controller.Forget(doc, w.wall().Unix(), controller.Refresh{Resource: rsc, Failed: true}); err == nil && len(ops) > 0 {
			w.logf("the administrator cleans up the failures of %s", rsc)
			w.causeFor(rsc)
			w.requestSeq++
			d.engine.submit(txn.Request{ID: fmt.Sprintf("cleanup-%d", w.requestSeq), Ops: ops}, func(error) {})
		}
	}
	for _, h := range w.hosts {
		if inStandby(doc, h) {
			w.setStandby(d, h, "off")
		}
	}
	w.endMaintenance(d)
}

// needingCleanup returns the resources that have an infinite fail count on some node.
func needingCleanup(doc *cib.Document) (resources []string) {
	for _, nv := range doc.Section("status").FindElements("node_state/transient_attributes/instance_attributes/nvpair") {
		operation, isCount := strings.CutPrefix(nv.SelectAttrValue("name", ""), "fail-count-")
		if value := nv.SelectAttrValue("value", ""); isCount && (value == "INFINITY" || value == "1000000") {
			rsc, _, _ := strings.Cut(operation, "#")
			resources = append(resources, rsc)
		}
	}
	slices.Sort(resources)
	return slices.Compact(resources)
}

func inStandby(doc *cib.Document, h *host) bool {
	return doc.Section("nodes").FindElement("node[@uname='"+h.name+"']/instance_attributes/nvpair[@value='on']") != nil
}

func (w *world) setStandby(d *daemon, h *host, value string) {
	w.causeStandby(h)
	w.administer(d, fmt.Sprintf("standby=%s for %s", value, h.name), standbyOp(h, value))
}

// administer submits an administrator's change to d and adds it to the history, like a client's change.
func (w *world) administer(d *daemon, description string, op cib.Op) {
	w.requestSeq++
	w.logicalTime++
	k := &call{id: fmt.Sprintf("c%d", w.requestSeq), d: d, kind: kindAdmin, op: op, begun: w.logicalTime,
		client: &client{w: w, n: 100 + w.requestSeq, stopped: true}}
	k.client.current = k
	w.history = append(w.history, k)
	w.logf("the administrator sends to %s: %s (%s)", d.h.name, description, k.id)
	k.submit()
}

func standbyOp(h *host, value string) cib.Op {
	return cib.Op{Kind: cib.Modify, XML: fmt.Sprintf(`<nodes><node id="%d"><instance_attributes id="nodes-%d">`+
		`<nvpair id="nodes-%d-standby" name="standby" value="%s"/></instance_attributes></node></nodes>`, h.id, h.id, h.id, value)}
}

func (w *world) causeStandby(h *host) {
	w.cause(oracle.Scope{Nodes: []string{h.name}, Resources: w.guestsRoutedBy([]*host{h})})
}

// submitStandby is like setStandby, but retries until the change succeeds, and does not add it to the clients' history.
func (w *world) submitStandby(h *host, value string) {
	w.causeStandby(h)
	w.submitChange(fmt.Sprintf("standby=%s for %s", value, h.name), standbyOp(h, value))
}

func (w *world) toggleStandby(s *step) {
	by := s.node("via")
	if by.d == nil || !w.conf.has(s.h.id) {
		return
	}
	value := "on"
	if inStandby(by.d.core.Document(), s.h) {
		value = "off"
	}
	w.setStandby(by.d, s.h, value)
}
