package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"gpcs/internal/cib"
)

// lastTask returns the last non-recurring operation in a resource's history, or "".
func lastTask(history *cib.Element) string {
	if op := history.FindElement("lrm_rsc_op[@id='" + id(history) + "_last_0']"); op != nil {
		return cib.Value(op, "operation")
	}
	return ""
}

func activeHistories(in *input) []*cib.Element {
	return slices.DeleteFunc(histories(in), func(h *cib.Element) bool { return lastTask(h) != "start" && lastTask(h) != "promote" })
}

// addFailure records a failed operation as a cluster does: in the history, and in the fail count.
func addFailure(history *cib.Element, task, interval, rc, expected string) string {
	digest := history.FindElement("lrm_rsc_op[@op-digest][@interval='" + interval + "']")
	e := addHistoryEntry(history, "_last_failure_0", task, interval, rc, "0", expected)
	e.CreateAttr("last-rc-change", fmt.Sprint(simulatedNow))
	if digest != nil {
		e.CreateAttr("op-digest", cib.Value(digest, "op-digest"))
	}
	count := "1"
	if task == "start" || task == "stop" {
		count = "INFINITY"
	}
	set, suffix := transient(history.Parent().Parent().Parent()), id(history)+"#"+task+"_"+interval
	setPair(set, "fail-count-"+suffix, count)
	setPair(set, "last-failure-"+suffix, fmt.Sprint(simulatedNow))
	return fmt.Sprintf("failed %s %s_%s on %s rc=%s", id(history), task, interval, historyNode(history), rc)
}

func monitorInterval(history *cib.Element) string {
	for _, op := range slices.Backward(history.SelectElements("lrm_rsc_op")) {
		if interval := cib.Value(op, "interval"); interval != "0" && interval != "" {
			return interval
		}
	}
	return "10000"
}

// failActive lets an operation of an active resource fail.
func failActive(r *rand.Rand, in *input) string {
	history := pick(r, activeHistories(in)...)
	switch {
	case history == nil:
		return ""
	case lastTask(history) != "promote":
		task := pick(r, "monitor", "monitor", "monitor", "start", "stop")
		if task == "monitor" {
			return addFailure(history, task, monitorInterval(history), pick(r, "7", "1"), "0")
		}
		return addFailure(history, task, "0", "1", "0")
	case r.IntN(2) == 0:
		return addFailure(history, "monitor", monitorInterval(history), pick(r, "7", "9", "0"), "8")
	}
	return addFailure(history, pick(r, "promote", "promote", "demote"), "0", "1", "0")
}

// loseGuest lets the connection to a remote, guest or bundle node fail. The cluster may have stopped it already.
func loseGuest(r *rand.Rand, in *input) string {
	history := pick(r, slices.DeleteFunc(activeHistories(in), func(h *cib.Element) bool { return cib.Value(h, "type") != "remote" })...)
	if history == nil {
		return ""
	}
	what := addFailure(history, "monitor", monitorInterval(history), "1", "0")
	if r.IntN(2) == 0 {
		addHistoryEntry(history, "_last_0", "stop", "0", "0", "0", "0")
		what += " and stopped"
	}
	return what
}

func changePromotionScore(r *rand.Rand, in *input) string {
	pair := pick(r, slices.DeleteFunc(in.doc.FindElements("status//nvpair"), func(p *cib.Element) bool {
		return !strings.HasPrefix(cib.Value(p, "name"), "master-")
	})...)
	if pair == nil {
		return ""
	}
	pair.CreateAttr("value", pick(r, "-INFINITY", "-1", "0", "10", "10000", "INFINITY"))
	return id(pair) + "=" + cib.Value(pair, "value")
}
