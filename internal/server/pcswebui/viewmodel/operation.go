package viewmodel

import (
	"strconv"
	"strings"

	"gpcs/internal/cib"
)

// Operation is one entry (lrm_rsc_op) of a resource's operation history in the CIB.
type Operation struct {
	ID            string  `json:"id"`
	Operation     *string `json:"operation"`
	Key           *string `json:"operation_key"`
	Node          *string `json:"on_node"`
	Reason        *string `json:"exit_reason"`
	TransitionKey *string `json:"transition_key"`
	Magic         *string `json:"transition_magic"`
	Origin        *string `json:"crm_debug_origin"`
	FeatureSet    *string `json:"crm_feature_set"`
	Digest        *string `json:"op_digest"`
	ForceRestart  *string `json:"op_force_restart"`
	RestartDigest *string `json:"op_restart_digest"`
	Call          int64   `json:"call_id"`
	RC            int64   `json:"rc_code"`
	Status        int64   `json:"op_status"`
	Interval      int64   `json:"interval"`
	ExecTime      int64   `json:"exec_time"`
	QueueTime     int64   `json:"queue_time"`
	LastChange    int64   `json:"last_rc_change"`
	LastRun       int64   `json:"last_run"`
}

// operations returns the operation history of all nodes, by resource ID without the clone instance number.
func operations(doc *cib.Document) map[string][]Operation {
	found := map[string][]Operation{}
	for _, state := range cib.NodeStates(doc) {
		for _, h := range cib.Histories(state) {
			id, number, _ := strings.Cut(cib.ID(h), ":")
			if _, err := strconv.Atoi(number); number != "" && err != nil {
				id = cib.ID(h)
			}
			for _, e := range cib.Operations(h) {
				found[id] = append(found[id], operation(e, cib.NodeName(state)))
			}
		}
	}
	return found
}

func operation(e *cib.Element, node string) Operation {
	text := func(name string) *string {
		if a := e.SelectAttr(name); a != nil {
			return &a.Value
		}
		return nil
	}
	number := func(name string) int64 {
		n, err := strconv.ParseInt(e.SelectAttrValue(name, ""), 10, 64)
		if err != nil {
			return 0
		}
		return n
	}
	if on := text("on_node"); on != nil {
		node = *on
	}
	return Operation{ID: cib.ID(e), Operation: text("operation"), Key: text("operation_key"), Node: &node, Reason: text("exit-reason"),
		TransitionKey: text("transition-key"), Magic: text("transition-magic"), Origin: text("crm-debug-origin"), FeatureSet: text("crm_feature_set"),
		Digest: text("op-digest"), ForceRestart: text("op-force-restart"), RestartDigest: text("op-restart-digest"),
		Call: number("call-id"), RC: number("rc-code"), Status: number("op-status"), Interval: number("interval"),
		ExecTime: number("exec-time"), QueueTime: number("queue-time"), LastChange: number("last-rc-change"), LastRun: number("last-run")}
}
