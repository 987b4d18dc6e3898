package controller

import (
	"fmt"
	"slices"
	"strings"

	"gpcs/internal/cib"
	"gpcs/internal/cib/value"
	"gpcs/internal/fence"
)

// Refresh says whose history is to be forgotten; empty fields mean all.
type Refresh struct {
	Resource  string // primitive, group, clone, bundle, or one that only nodes know
	Node      string // name
	Operation string
	Interval  string // in ms, as in history
	Failed    bool   // only where something failed (cleanup)
}

// Forgotten is one resource on one node whose history goes.
type Forgotten struct {
	Resource string // id in the history
	Node     string
}

// Forget returns what a refresh forgets in this document and the operations
// that do it: the history of each resource concerned and its fail counts. The
// cluster then probes them again. It returns cib.ErrNotFound, wrapped, for a
// resource or node that is not there. What may run on a remote node that nobody is
// connected to cannot be probed, and stays known; where that node is asked for it is an error.
// An active resource that is not probed stays known too; see mustKeepLastResult.
// So does a resource on a member that left in maintenance, unless the request names that member.
func Forget(doc *cib.Document, now int64, r Refresh) ([]Forgotten, []cib.Op, error) {
	wanted, err := primitives(doc, r.Resource)
	if err != nil {
		return nil, nil, err
	}
	var gone []Forgotten
	var ops []cib.Op
	found, unseen := r.Node == "", fence.Unseen(doc, now)
	for _, state := range cib.NodeStates(doc) {
		node := state.SelectAttrValue("uname", "")
		if r.Node != "" && r.Node != node {
			continue
		}
		found = true
		id := state.SelectAttrValue("id", "")
		for _, rsc := range cib.Histories(state) {
			name := rsc.SelectAttrValue("id", "")
			base, _, _ := strings.Cut(name, ":")
			if (wanted != nil && !wanted[base]) || !r.concerns(rsc, failCounts(state, base)) {
				continue
			}
			if r.Node == "" && !cib.Stopped(rsc) && leftInMaintenance(doc, state) {
				continue
			}
			if unseen(state, rsc) {
				if r.Node == "" {
					continue
				}
				return nil, nil, fmt.Errorf("no member is connected to node '%s', and '%s' may run there: nothing is forgotten before the node is reached again or fenced; "+
					"run 'pcs why %[1]s'", node, name)
			}
			gone = append(gone, Forgotten{Resource: name, Node: node})
			if mustKeepLastResult(doc, now, node, rsc) {
				ops = append(ops, forgetAllButLastResult(id, rsc)...)
			} else {
				ops = append(ops, cib.Op{Kind: cib.Delete, Path: cib.HistoryPath(id, name)})
			}
			ops = append(ops, ForgetFailures(id, base)...)
		}
	}
	if !found {
		return nil, nil, fmt.Errorf("node '%s': %w", r.Node, cib.ErrNotFound)
	}
	return gone, ops, nil
}

// leftInMaintenance reports whether a member is offline and in maintenance. It cannot be probed, and only its history
// keeps the cluster from starting its resources a second time.
func leftInMaintenance(doc *cib.Document, state *cib.Element) bool {
	path := fmt.Sprintf("./configuration/nodes/node[@id='%s']/instance_attributes/nvpair[@name='maintenance']", cib.ID(state))
	return cib.Value(state, "crmd") == "offline" &&
		slices.ContainsFunc(doc.Root().FindElements(path), func(pair *cib.Element) bool { return value.True(cib.Value(pair, "value")) })
}

// primitives returns the ids of the primitives in a resource, nil for all.
func primitives(doc *cib.Document, id string) (map[string]bool, error) {
	if id == "" {
		return nil, nil
	}
	ids := map[string]bool{}
	var walk func(e *cib.Element, inside bool)
	walk = func(e *cib.Element, inside bool) {
		inside = inside || e.SelectAttrValue("id", "") == id
		if inside && e.Tag == "primitive" {
			ids[e.SelectAttrValue("id", "")] = true
		}
		for _, c := range e.ChildElements() {
			walk(c, inside)
		}
	}
	if section := doc.Find("resources"); section != nil {
		walk(section, false)
	}
	if len(ids) == 0 && known(doc, id) {
		ids[id] = true
	}
	if len(ids) == 0 {
		return nil, fmt.Errorf("resource '%s': %w", id, cib.ErrNotFound)
	}
	return ids, nil
}

// known tells whether a node knows a resource: the container of a bundle and the
// connection to a guest stand in no configuration, nor does what was taken out of it.
func known(doc *cib.Document, id string) bool {
	return slices.ContainsFunc(cib.NodeStates(doc), func(state *cib.Element) bool {
		return slices.ContainsFunc(cib.Histories(state), func(rsc *cib.Element) bool { return rsc.SelectAttrValue("id", "") == id })
	})
}

func failCounts(state *cib.Element, rsc string) []string {
	var names []string
	for _, nv := range cib.Transient(state) {
		if name := nv.SelectAttrValue("name", ""); strings.HasPrefix(name, "fail-count-"+rsc+"#") {
			names = append(names, name)
		}
	}
	return names
}

func (r Refresh) concerns(rsc *cib.Element, failCounts []string) bool {
	if !r.Failed && r.Operation == "" {
		return true
	}
	suffix := "#" + r.Operation + "_" + r.Interval
	if slices.ContainsFunc(failCounts, func(name string) bool { return r.Operation == "" || strings.Contains(name, suffix) }) {
		return true
	}
	return slices.ContainsFunc(cib.Operations(rsc), func(op *cib.Element) bool {
		at := func(name string) string { return op.SelectAttrValue(name, "") }
		return (r.Operation == "" || at("operation") == r.Operation) && (r.Interval == "" || at("interval") == r.Interval) &&
			(!r.Failed || strings.Contains(at("id"), "_last_failure_") && !discovery(op))
	})
}

// discovery tells whether a result is that of a probe that found the resource
// running, which the history keeps like a failure and nobody calls one.
func discovery(op *cib.Element) bool {
	at := func(name string) string { return op.SelectAttrValue(name, "") }
	return at("operation") == "monitor" && at("interval") == "0" && at("op-status") == "0" && (at("rc-code") == "0" || at("rc-code") == "8")
}
