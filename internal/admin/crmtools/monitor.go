package crmtools

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib"
	"gpcs/internal/cib/ophistory"
	"gpcs/internal/fence"
	"gpcs/internal/status"
)

// Notifier finds the results that crm_mon --external-agent reports. It compares successive CIBs, so it
// misses a result that was overwritten before the next CIB was read.
type Notifier struct {
	Fencing bool // report fencing results too

	seen map[string]bool // nil before the first CIB
}

// NewResults returns the agent's environment for each result that is new since the previous CIB.
// It returns nothing for the first CIB.
func (n *Notifier) NewResults(doc *cib.Document) [][]string {
	var results [][]string
	seen := map[string]bool{}
	add := func(key string, env ...string) {
		if n.seen != nil && !n.seen[key] && !seen[key] {
			results = append(results, env)
		}
		seen[key] = true
	}
	for _, state := range cib.NodeStates(doc) {
		node := cib.Value(state, "uname")
		for _, resource := range cib.Histories(state) {
			for _, op := range cib.Operations(resource) {
				h := cib.ReadEntry(op)
				if h.ExecStatus == cib.ExecPending {
					continue
				}
				description := ophistory.ExitText3(h.ExitStatus)
				switch {
				case h.ExecStatus != 0:
					description = status.StateText(int(h.ExecStatus))
				case h.ExitStatus == h.Expected:
					description = "OK"
				}
				add(fmt.Sprint(node, h.Key, h.CallID, h.ExitStatus, h.LastChange),
					notification(node, cib.ID(resource), h.Task, description, h.ExitStatus, h.Expected, int(h.ExecStatus))...)
			}
		}
	}
	for _, r := range fence.History(doc) {
		if rc := map[bool]int{true: 0, false: 1}[r.State == fence.Success]; n.Fencing {
			add(r.ID, notification(r.Target, "", "st_notify_fence", status.FencingLine(r, time.UTC), rc, 0, 0)...)
		}
	}
	n.seen = seen
	return results
}

func notification(node, resource, task, description string, rc, expectedRC, execStatus int) []string {
	return []string{"CRM_notify_node=" + node, "CRM_notify_rsc=" + resource, "CRM_notify_task=" + task,
		"CRM_notify_desc=" + description, fmt.Sprint("CRM_notify_rc=", rc), fmt.Sprint("CRM_notify_target_rc=", expectedRC),
		fmt.Sprint("CRM_notify_status=", execStatus)}
}

// LastFencingOfEachKind reduces a fencing history, oldest first, to the last event for each target, action and result.
func LastFencingOfEachKind(history []fence.Record) []fence.Record {
	var last []fence.Record
	for _, r := range history {
		last = slices.DeleteFunc(last, func(earlier fence.Record) bool {
			return earlier.Target == r.Target && earlier.Action == r.Action && earlier.State == r.State
		})
		last = append(last, r)
	}
	return last
}
