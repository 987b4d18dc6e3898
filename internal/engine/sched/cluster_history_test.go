package sched_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib/digest"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/cib/value"
)

// event is an operation that ran on a node.
type event struct {
	task       string
	rc         int
	status     int    // -1: pending
	ago        int64  // age in seconds
	params     []pair // parameters of the operation; nil means the configured ones
	extraAttrs []pair // extra attributes of the history entry
	noMonitors bool   // no recurring operations were started afterwards
}

// parseHistory parses a line that describes the history of a resource. The ID may also name an instance of a unique
// clone ("db:0") or a resource that is no longer configured:
//
//	db on n1 n2                started on these nodes; add port=1 to record that parameter
//	db promoted on n1
//	db demoted on n1           the entry of the demotion has replaced that of the start
//	db unknown on n1           never probed
//	db pending start on n1     the start has not finished; option: ago=600
//	db locked on n1            stopped by a node shutdown with shutdown-lock
//	db failed monitor on n1    also start, stop, promote or demote; options: count=3 rc=5 ago=600
//	db did start on n1         any single operation, without monitors; options: rc=0 and entry attributes
//	db did probe on n1         a probe found the resource active
//	db score n1=10             promotion scores
func (s *testCluster) parseHistory(id string, plain []string, pairs []pair) error {
	if len(plain) > 0 && plain[0] == "score" {
		for _, p := range pairs {
			n, err := s.node(p.name)
			if err != nil {
				return err
			}
			n.transient = append(n.transient, pair{"master-" + id, p.value})
		}
		return nil
	}
	at := slices.Index(plain, "on")
	if at < 0 || at == len(plain)-1 {
		return fmt.Errorf("%q is not a keyword, and the line is not of the form RESOURCE ... on NODE", id)
	}
	for _, name := range plain[at+1:] {
		n, err := s.node(name)
		if err != nil {
			return err
		}
		if s.history[id] == nil {
			s.history[id] = map[string][]event{}
		}
		list, err := s.events(id, n, plain[:at], pairs)
		if err != nil {
			return err
		}
		s.history[id][name] = append(s.history[id][name], list...)
		if plain[0] == "locked" {
			s.locked = append(s.locked, id+" on "+name)
		}
	}
	return nil
}

func (s *testCluster) events(id string, n *testNode, what []string, pairs []pair) ([]event, error) {
	start := event{task: "start", params: pairs}
	switch {
	case len(what) == 0:
		return []event{start}, nil
	case what[0] == "promoted":
		return []event{start, {task: "promote", params: pairs}}, nil
	case what[0] == "demoted":
		return []event{{task: "demote", params: pairs}}, nil
	case what[0] == "unknown":
		return []event{}, nil
	case what[0] == "did" && len(what) == 2:
		rc, _ := strconv.Atoi(get(pairs, "rc", "0"))
		return []event{{task: what[1], rc: rc, noMonitors: true, extraAttrs: slices.DeleteFunc(pairs, func(p pair) bool { return p.name == "rc" })}}, nil
	case what[0] == "pending" && len(what) == 2:
		ago, err := strconv.ParseInt(get(pairs, "ago", "0"), 10, 64)
		return []event{{task: what[1], rc: 193, status: -1, ago: ago}}, err
	case what[0] == "locked":
		return []event{start, {task: "stop", noMonitors: true}}, nil
	case what[0] == "failed" && len(what) == 2:
		return s.failure(id, n, what[1], pairs)
	}
	return nil, fmt.Errorf("unknown resource state %q", strings.Join(what, " "))
}

// failure returns the events for a failed operation, preceded by the operations that must have run before it. It also
// sets the fail count on n, as the controller would.
func (s *testCluster) failure(id string, n *testNode, task string, pairs []pair) ([]event, error) {
	rc, err := strconv.Atoi(get(pairs, "rc", "1"))
	if err != nil {
		return nil, err
	}
	ago, err := strconv.ParseInt(get(pairs, "ago", "10"), 10, 64)
	if err != nil {
		return nil, err
	}
	count, interval := "1", int64(0)
	switch task {
	case "start", "stop":
		count = "INFINITY"
	case "monitor":
		if r, err := s.resource(id); err == nil {
			interval = r.monitorMS()
		}
	}
	op := fmt.Sprintf("%s#%s_%d", id, task, interval)
	n.transient = append(n.transient, pair{"fail-count-" + op, get(pairs, "count", count)}, pair{"last-failure-" + op, fmt.Sprint(1700000000 - ago)})
	failed := event{task: task, rc: rc, ago: ago}
	switch {
	case task == "start" || len(s.history[id][n.name]) > 0:
		return []event{failed}, nil
	case task == "demote":
		return []event{{task: "start"}, {task: "promote"}, failed}, nil
	}
	return []event{{task: "start"}, failed}, nil
}

func (r *testResource) monitorMS() int64 {
	for _, op := range r.ops {
		if ms, ok := value.Milliseconds(get(op, "interval", "0")); ok && get(op, "name", "") == "monitor" && ms > 0 {
			return ms
		}
	}
	return 0
}

// lrm returns the lrm_resource element for one resource on a node.
func (s *testCluster) lrm(r *testResource, name, node string) string {
	list, described := s.history[name][node]
	if described && len(list) == 0 {
		return ""
	}
	var b strings.Builder
	agent := strings.Split(r.agent, ":")
	fmt.Fprintf(&b, `<lrm_resource id="%s" class="%s" type="%s"`, name, agent[0], agent[len(agent)-1])
	if len(agent) == 3 {
		fmt.Fprintf(&b, ` provider="%s"`, agent[1])
	}
	if slices.Contains(s.locked, name+" on "+node) {
		b.WriteString(` shutdown-lock="1699999990"`)
	}
	b.WriteString(">")
	call := 1
	write := func(e event, ms int64, expected int) {
		r.writeEvent(&b, name, e, ms, expected, call)
		call++
	}
	if len(list) == 0 || list[0].task != "probe" {
		write(event{task: "monitor", rc: 7}, 0, 7)
	}
	for _, e := range list {
		switch e.task {
		case "probe":
			e.task = "monitor"
			write(e, 0, 7)
		case "monitor":
			write(e, r.monitorMS(), 0)
		default:
			write(e, 0, 0)
		}
	}
	if len(list) > 0 {
		switch last := list[len(list)-1]; {
		case last.rc != 0 || last.noMonitors:
		case last.task == "start", last.task == "promote":
			for _, op := range r.ops {
				ms, _ := value.Milliseconds(get(op, "interval", "0"))
				if promoted := get(op, "role", "") == "Promoted"; ms > 0 && get(op, "role", "") != "Stopped" && promoted == (last.task == "promote") {
					rc := 0
					if promoted {
						rc = 8
					}
					write(event{task: get(op, "name", ""), rc: rc, params: last.params}, ms, rc)
				}
			}
		}
	}
	b.WriteString("</lrm_resource>")
	return b.String()
}

func (r *testResource) writeEvent(b *strings.Builder, name string, e event, ms int64, expected, call int) {
	params := e.params
	if len(params) == 0 {
		params = r.params
	}
	attrs := []value.Attr{{Name: "CRM_meta_timeout", Value: "20000"}}
	for _, p := range params {
		if p.name != "reloads" {
			attrs = append(attrs, value.Attr{Name: p.name, Value: p.value})
		}
	}
	slices.SortFunc(attrs, func(x, y value.Attr) int { return strings.Compare(x.Name, y.Name) })
	if reloads := get(params, "reloads", ""); reloads != "" {
		// The agent can reload this parameter. A change to any other parameter requires a restart.
		var names []string
		for _, a := range attrs {
			if a.Name != reloads && !strings.HasPrefix(a.Name, "CRM_") {
				names = append(names, a.Name)
			}
		}
		e.extraAttrs = append(e.extraAttrs, pair{"op-force-restart", " " + strings.Join(names, " ") + " "}, pair{"op-restart-digest", digest.Restart(attrs, names)})
	}
	key := fmt.Sprintf("%s_%s_%d", name, e.task, ms)
	transition := fmt.Sprintf("%d:4:%d:2668bbeb-06d5-40f9-936d-24cb7f87006a", call, expected)
	changed := int64(1600000000) + int64(call)
	if e.status < 0 {
		call = -1
	}
	if e.ago > 0 {
		changed = 1700000000 - e.ago
	}
	for i, p := range e.extraAttrs {
		if p.name == ophistory.AfterFailedProbe && p.value == "true" {
			e.extraAttrs[i].value = transition
		}
	}
	fmt.Fprintf(b, `<lrm_rsc_op id="%s-%d" operation_key="%s" operation="%s" interval="%d" call-id="%d" rc-code="%d" op-status="%d" last-rc-change="%d" `+
		`exec-time="1" queue-time="0" op-digest="%s" transition-key="%s" transition-magic="%d:%d;%s" crm_feature_set="3.16.1"%s/>`,
		key, call, key, e.task, ms, call, e.rc, e.status, changed, digest.Operation(attrs, ms), transition, e.status, e.rc, transition, attributes(e.extraAttrs))
}
