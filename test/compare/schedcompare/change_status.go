package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"gpcs/internal/cib"
)

func changeNodeState(r *rand.Rand, _ *input, e *cib.Element) string {
	kind := pick(r, "offline", "unclean", "unclean", "pending", "online", "no process", "banned")
	set := map[string][4]string{
		"offline": {"false", "offline", "down", "down"}, "unclean": {"false", "offline", "member", "member"},
		"pending": {"true", "online", "down", "member"}, "online": {"true", "online", "member", "member"},
		"no process": {"true", "offline", "member", "member"}, "banned": {"true", "online", "banned", "member"},
	}[kind]
	for i, name := range []string{"in_ccm", "crmd", "join", "expected"} {
		e.CreateAttr(name, set[i])
	}
	return kind + " " + e.SelectAttrValue("uname", "")
}

func transient(e *cib.Element) *cib.Element {
	return ensureChild(ensureChild(e, "transient_attributes", "id", id(e)), "instance_attributes", "id", "status-x-"+id(e))
}

func changeTransient(r *rand.Rand, in *input, e *cib.Element) string {
	p := pick(r, []string{"shutdown", "1404500000"}, []string{"terminate", "true"}, []string{"#health-z", "red"}, []string{"pingd", "100"},
		[]string{"standby", "true"}, []string{"master-", "10"}, []string{"master-", "-5"}, []string{"master-", "1000"},
		[]string{"probe_complete", "true"}, []string{"site", "b"})
	name, value := p[0], p[1]
	if name == "master-" {
		rsc := pick(r, in.doc.FindElements("configuration/resources/*//primitive")...)
		if rsc == nil {
			return ""
		}
		name += id(rsc)
	}
	setPair(transient(e), name, value)
	return fmt.Sprintf("%s: %s=%s", e.SelectAttrValue("uname", ""), name, value)
}

func historyNode(history *cib.Element) string {
	state := history.Parent().Parent().Parent()
	return state.SelectAttrValue("uname", state.SelectAttrValue("id", ""))
}

func changeResult(r *rand.Rand, _ *input, e *cib.Element) string {
	_, key, ok := strings.Cut(e.SelectAttrValue("transition-magic", ""), ";")
	if !ok {
		return ""
	}
	rc, status := pick(r, "1", "5", "6", "7", "0", "2", "8", "9", "3", "4", "190", "193"), "0"
	switch {
	case rc == "193":
		status = "-1"
	case rc != "0" && r.IntN(3) == 0:
		status = pick(r, "4", "2", "3", "5", "7")
	}
	e.CreateAttr("rc-code", rc)
	e.CreateAttr("op-status", status)
	e.CreateAttr("transition-magic", status+":"+rc+";"+key)
	return fmt.Sprintf("%s on %s rc=%s status=%s", id(e), historyNode(e.Parent()), rc, status)
}

// addHistoryEntry adds an lrm_rsc_op element to a resource's operation history.
func addHistoryEntry(h *cib.Element, suffix, task, interval, rc, status, expected string) *cib.Element {
	call := 0
	for _, o := range h.SelectElements("lrm_rsc_op") {
		if n, err := strconv.Atoi(o.SelectAttrValue("call-id", "")); err == nil {
			call = max(call, n)
		}
	}
	number := strconv.Itoa(call + 1)
	if status == "-1" {
		number = "-1"
	}
	key := "1:2:" + expected + ":xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"
	e := cib.NewElement("lrm_rsc_op", "id", id(h)+suffix, "operation_key", id(h)+"_"+task+"_"+interval, "operation", task, "crm_feature_set", "3.0.14",
		"transition-key", key, "transition-magic", status+":"+rc+";"+key, "call-id", number, "rc-code", rc, "op-status", status,
		"interval", interval, "on_node", historyNode(h), "last-rc-change", "1600000000", "exec-time", "0", "queue-time", "0")
	for _, o := range h.SelectElements("lrm_rsc_op") {
		if id(o) == id(e) {
			h.RemoveChild(o)
		}
	}
	h.AddChild(e)
	return e
}

func addResult(r *rand.Rand, _ *input, h *cib.Element) string {
	p := pick(r, []string{"monitor", "10000"}, []string{"monitor", "0"}, []string{"start", "0"}, []string{"stop", "0"},
		[]string{"promote", "0"}, []string{"demote", "0"})
	rc := pick(r, "1", "7", "0", "5", "8", "9")
	status := "0"
	if rc == "1" && r.IntN(3) == 0 {
		status = pick(r, "2", "4")
	}
	addHistoryEntry(h, pick(r, "_last_0", "_last_failure_0", "_monitor_10000"), p[0], p[1], rc, status, "0")
	return fmt.Sprintf("new %s %s_%s on %s rc=%s status=%s", id(h), p[0], p[1], historyNode(h), rc, status)
}

func addPending(r *rand.Rand, in *input, h *cib.Element) string {
	p := pick(r, []string{"monitor", "10000"}, []string{"monitor", "0"}, []string{"start", "0"}, []string{"stop", "0"},
		[]string{"promote", "0"}, []string{"demote", "0"},
		[]string{"migrate_to", "0"}, []string{"migrate_from", "0"})
	suffix := "_last_0"
	if p[0] == "monitor" && p[1] != "0" || strings.HasPrefix(p[0], "migrate") {
		suffix = "_" + p[0] + "_" + p[1]
	}
	rc, status := "193", "-1"
	if strings.HasPrefix(p[0], "migrate") && r.IntN(2) == 0 {
		rc, status = pick(r, "0", "1"), "0"
	}
	e := addHistoryEntry(h, suffix, p[0], p[1], rc, status, "0")
	what := fmt.Sprintf("pending %s %s_%s on %s rc=%s", id(h), p[0], p[1], historyNode(h), rc)
	if strings.HasPrefix(p[0], "migrate") {
		other := pick(r, nodes(in)...)
		if other == nil || other.SelectAttrValue("uname", "") == historyNode(h) {
			return what
		}
		ends := []string{historyNode(h), other.SelectAttrValue("uname", "")}
		if p[0] == "migrate_from" {
			ends[0], ends[1] = ends[1], ends[0]
		}
		e.CreateAttr("migrate_source", ends[0])
		e.CreateAttr("migrate_target", ends[1])
		what += " " + strings.Join(ends, " to ")
	}
	return what
}

func addFailCount(r *rand.Rand, _ *input, h *cib.Element) string {
	set := transient(h.Parent().Parent().Parent())
	v := pick(r, "1", "3", "INFINITY")
	task := pick(r, "monitor_10000", "start_0", "stop_0", "migrate_to_0")
	setPair(set, "fail-count-"+id(h)+"#"+task, v)
	setPair(set, "last-failure-"+id(h)+"#"+task, pick(r, "1600000000", "1404500000"))
	return fmt.Sprintf("fail-count-%s#%s=%s on %s", id(h), task, v, historyNode(h))
}

func dropHistory(_ *rand.Rand, _ *input, h *cib.Element) string {
	what := fmt.Sprintf("no history of %s on %s", id(h), historyNode(h))
	h.Parent().RemoveChild(h)
	return what
}

func addLock(r *rand.Rand, in *input, h *cib.Element) string {
	setOption(in.doc, "shutdown-lock", "true")
	h.CreateAttr("shutdown-lock", pick(r, "1404500000", "1600000000"))
	for _, o := range h.SelectElements("lrm_rsc_op") {
		if r.IntN(2) == 0 {
			h.RemoveChild(o)
		}
	}
	addHistoryEntry(h, "_last_0", "stop", "0", "0", "0", "0")
	return fmt.Sprintf("lock %s on %s", id(h), historyNode(h))
}

func addEvent(r *rand.Rand, in *input) string {
	var p []string
	switch r.IntN(5) {
	case 0, 1, 2, 3:
		n := pick(r, nodes(in)...)
		if n == nil {
			return ""
		}
		p = []string{pick(r, "-u", "-d", "-f", "-f", "-d"), n.SelectAttrValue("uname", "")}
		// After -u, Pacemaker's crm_simulate adds each bundle node on which it runs an action as a cluster node. No
		// cluster has such a CIB.
		if p[0] == "-u" && in.doc.FindElement("configuration/resources/bundle/primitive") != nil {
			return ""
		}
	default:
		var tickets []string
		for _, e := range in.doc.FindElements("configuration/constraints/rsc_ticket") {
			tickets = append(tickets, e.SelectAttrValue("ticket", ""))
		}
		if len(tickets) == 0 {
			return ""
		}
		p = []string{pick(r, "-g", "-r", "-b", "-e"), pick(r, tickets...)}
	}
	in.args = append(in.args, p...)
	return strings.Join(p, " ")
}

func addOperationArg(r *rand.Rand, in *input, option string, tasks ...string) string {
	rsc, n := pick(r, resources(in, "primitive")...), pick(r, nodes(in)...)
	if rsc == nil || n == nil {
		return ""
	}
	spec := fmt.Sprintf("%s_%s@%s=%s", id(rsc), pick(r, tasks...), n.SelectAttrValue("uname", ""), pick(r, "1", "7", "5", "0", "6"))
	in.args = append(in.args, option, spec)
	return option + " " + spec
}

func addInjection(r *rand.Rand, in *input) string {
	return addOperationArg(r, in, "-i", "monitor_10000", "monitor_0", "start_0", "stop_0", "promote_0", "demote_0", "migrate_to_0")
}

func failOperation(r *rand.Rand, in *input) string {
	return addOperationArg(r, in, "-F", "start_0", "stop_0", "promote_0", "demote_0", "monitor_0")
}
