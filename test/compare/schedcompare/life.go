package main

import (
	"fmt"
	"iter"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gpcs/internal/cib"
)

// statesPerLife is the number of inputs that one generated cluster provides.
const statesPerLife = 8

// operationalChanges lists the kinds of change that a cluster in production goes through.
const operationalChanges = "fault,guest-lost,promotion,managed,target,node-attr,node-state,event,new-location,no-history,op-fail,quorum"

// life generates a cluster and returns its successive states. Each state follows from the previous one by all or a part
// of Pacemaker's transition, and then by random changes. The first states have no changes, so that resources start.
func (p *pacemaker) life(r *rand.Rand, batch int) iter.Seq2[int, *input] {
	return func(yield func(int, *input) bool) {
		style, kinds, create := "random", "", randomCluster
		if r.IntN(2) == 0 {
			style, kinds, create = "database", operationalChanges, databaseCluster
		}
		in := create(r)
		settled := in.doc
		for state := range statesPerLife {
			in.name, in.kind = fmt.Sprintf("%s-%d", style, batch), strings.TrimSpace(style+" "+in.kind)
			if !yield(batch*statesPerLife+state, in) {
				return
			}
			next := &input{}
			out := p.simulate(in)
			switch {
			case !out.OK:
				next.doc = settled.Copy() // undo the changes that Pacemaker rejects
			case state > 1 && r.IntN(3) == 0:
				next.doc, next.kind = interrupted(r, out), "interrupted"
			default:
				next.doc = parseSaved(out.After)
			}
			setPromotionScores(r, next)
			settled = next.doc.Copy()
			if state > 0 && (next.kind == "" || r.IntN(3) == 0) {
				alter(r, next, 1+r.IntN(2), kinds)
			}
			in = next
		}
	}
}

// parseSaved parses a CIB that crm_simulate has saved. The operations of that run get the simulated time, and the
// earlier ones become a minute older, so that operations of different transitions have different times.
func parseSaved(text string) *cib.Element {
	doc, err := cib.ParseElement([]byte(text))
	check(err)
	doc.RemoveAttr("cib-last-written")
	for _, e := range doc.FindElements("status//lrm_rsc_op") {
		e.RemoveAttr("last-run")
		if at, err := strconv.Atoi(e.SelectAttrValue("last-rc-change", "")); err == nil {
			e.CreateAttr("last-rc-change", strconv.Itoa(min(at-60, simulatedNow)))
		}
	}
	return doc
}

var executedAction = regexp.MustCompile(`Resource action: (\S+) +([a-z_]+)\S* on (\S+)`)

// interrupted returns the CIB after a random number of the transition's resource actions. The histories that those
// actions complete are copied from the final CIB. A history that is only begun gets its stop or demote.
func interrupted(r *rand.Rand, out output) *cib.Element {
	doc, final := parseSaved(out.Before), parseSaved(out.After)
	actions := executedAction.FindAllStringSubmatch(out.Summary, -1)
	done := r.IntN(len(actions) + 1)
	for _, a := range actions[:done] {
		path := fmt.Sprintf("status/node_state[@uname='%s']", a[3])
		state, finalHistory := doc.FindElement(path), final.FindElement(path+"/lrm/lrm_resources/lrm_resource[@id='"+a[1]+"']")
		if state == nil || finalHistory == nil {
			continue
		}
		list := ensureChild(ensureChild(state, "lrm", "id", id(state)), "lrm_resources")
		history := list.FindElement("lrm_resource[@id='" + a[1] + "']")
		switch {
		case !slices.ContainsFunc(actions[done:], func(b []string) bool { return b[1] == a[1] && b[3] == a[3] }):
			if history != nil {
				list.RemoveChild(history)
			}
			list.AddChild(finalHistory.Copy())
		case history != nil && (a[2] == "stop" || a[2] == "demote"):
			addHistoryEntry(history, "_last_0", a[2], "0", "0", "0", "0")
		}
	}
	return doc
}

// setPromotionScores does what the agents of promotable resources do: it gives most nodes a promotion score if they
// have none.
func setPromotionScores(r *rand.Rand, in *input) {
	for _, agent := range in.doc.FindElements("configuration/resources//primitive[@type='Stateful']") {
		for _, state := range in.doc.FindElements("status/node_state") {
			name := "master-" + id(agent)
			if state.FindElement(".//nvpair[@name='"+name+"']") == nil && r.IntN(6) != 0 {
				setPair(transient(state), name, pick(r, "100", "100", "5", "1000"))
			}
		}
	}
}
