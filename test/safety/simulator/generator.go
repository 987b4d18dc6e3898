package simulator

import (
	"fmt"
	"slices"
	"time"

	"gpcs/test/safety/histories"
)

// generator draws the steps of a history while it runs. A history with an engine has a storm of overlapping faults, followed
// by periods that are calm or have a single fault, in which the oracle also judges needless actions.
type generator struct {
	w     *world
	steps []*step
	// isStormy is true during the storm. events counts the triggers since the beginning of the last step.
	isStormy bool
	events   map[string]int
}

// weighted is the beginning of a step, with its relative frequency. The generator adds the node. It replaces shortOption with
// a duration that the cluster must tolerate.
type weighted struct {
	weight int
	step   string
}

const shortOption = "for=short"

var generalFaults = []weighted{
	{4, "partition"}, {3, "isolate"}, {3, "cut"}, {3, "reset-streams"}, {2, "noise"}, {4, "restart"}, {2, "restart for=short"},
	{3, "power-cut"}, {1, "blackout"}, {1, "new-disk"}, {4, "pause"}, {2, "slow-disk"}, {2, "full-disk"}, {2, "replay"}, {2, "leave"},
	{4, "agent"}, {2, "standby"}, {3, "drop-datagrams"}, {2, "set-clock"}, {2, "device"}, {12, "configure"}, {1, "local-token"},
	{2, "stall-loop"}, {2, "block-streams"}, {2, "hung-disk"}, {1, "crash-loop"}, {8, "maintenance"},
}

var fencingFaults = []weighted{
	{6, "partition"}, {2, "isolate"}, {2, "cut"}, {1, "reset-streams"}, {1, "noise"}, {2, "restart"}, {3, "power-cut"}, {1, "blackout"},
	{3, "pause"}, {1, "slow-disk"}, {1, "full-disk"}, {1, "leave"}, {3, "agent"}, {1, "standby"}, {1, "drop-datagrams"},
	{3, "device"}, {1, "switch-off"}, {1, "mislead"}, {5, "sbd-disk"}, {1, "local-token"}, {1, "stall-loop"}, {1, "block-streams"},
	{1, "hung-disk"}, {1, "crash-loop"}, {2, "fence"},
}

var watchdogFaults = append([]weighted{{5, "isolated-crash-loop"}}, fencingFaults...)

var qnetdFaults = []weighted{{8, "block-qnetd"}, {8, "partition-qnetd"}, {16, "qnetd"}, {4, "partition-restart-qnetd"}, {8, "heuristics"}}

// pairFaults adds the faults that test the end of a lease to those of a cluster with watchdogs.
var pairFaults = append([]weighted{{12, "stop-clock"}, {6, "restart"}, {3, "pause"}}, watchdogFaults...)

var remoteFaults = []weighted{{32, "remote"}, {10, "remote-cut"}, {4, "remote-agent"}}

var upgrades = []weighted{{1, "upgrade"}, {2, "upgrade for=short"}}

// harmlessFaults lists the faults that a cluster must sit through, and the orderly actions of an administrator.
var harmlessFaults = []weighted{
	{5, "isolate for=short"}, {3, "outage for=short"}, {3, "pause for=short"}, {3, "restart for=short"}, {1, "reset-streams"},
	{2, "slow-disk"}, {2, "hung-disk"}, {1, "full-disk"}, {3, "leave"}, {2, "local-token"}, {4, "configure"}, {3, "mislead"},
	{2, "agent"}, {1, "standby"}, {1, "fence"}, {2, "maintenance"}, {2, "qnetd"}, {2, "block-qnetd"},
}

// stormLength is the duration of the storm.
const stormLength = 30 * token

func (g *generator) run() {
	w, quietPeriods := g.w, 2
	switch {
	case w.opt.Stress:
		for range rounds {
			g.add("disturb")
			g.wait(0, 10*token)
			g.add("round")
		}
		return
	case w.opt.Harmless:
		quietPeriods = 4
	case w.plan == nil:
		quietPeriods = 0
		g.storm()
	case g.oneIn(4):
		quietPeriods = 5
	default:
		g.storm()
	}
	for range quietPeriods {
		if w.opt.Harmless && !g.oneIn(8) || g.oneIn(2) {
			g.calmPeriod()
		} else {
			g.add(g.pick(g.faults()))
		}
		g.add("settle")
	}
	g.rollingUpgrade()
	g.addChecks()
}

func (g *generator) storm() {
	w, maxGap := g.w, 3*token
	if w.opt.Fencing || w.opt.Remote || w.opt.QuorumDevice { // give the cluster time to recover between faults
		maxGap = 5 * token
	}
	g.isStormy = true
	for end := w.now + stormLength; w.now < end && w.violation == nil; {
		fault := g.pick(g.faults())
		if hasUpgrades(w) && g.oneIn(6) {
			fault = g.pick(upgrades)
		}
		if g.add(fault); fault == "block-streams" && g.oneIn(2) { // the node is excluded only if the membership changes
			g.add("restart " + shortOption)
		}
		g.wait(token/10, maxGap)
	}
	g.isStormy = false
	g.add("heal")
	g.add("settle")
}

func (g *generator) calmPeriod() {
	for range g.w.choices.IntN(3) {
		g.add(g.pick(harmlessFaults))
		g.wait(0, 2*g.w.firstConf.tolerance)
	}
	g.add(g.pick(harmlessFaults))
}

// addChecks adds all checks that leave the cluster settled, and sometimes one that does not.
func (g *generator) addChecks() {
	var last []string
	for _, c := range guarantees {
		if c.needs(g.w) && c.isLast {
			last = append(last, c.name)
		} else if c.needs(g.w) {
			g.add("check " + c.name)
		}
	}
	if i := g.w.choices.IntN(len(last) + 2); i < len(last) {
		g.add("check " + last[i])
	}
}

func (g *generator) faults() []weighted {
	switch w := g.w; {
	case hasRemotes(w) && !g.oneIn(4):
		return remoteFaults
	case w.opt.Pair && !g.oneIn(3):
		return pairFaults
	case hasQnetd(w) && (w.opt.Pair || g.oneIn(2)):
		return qnetdFaults
	case w.opt.Watchdogs:
		return watchdogFaults
	case w.opt.Fencing:
		return fencingFaults
	}
	return generalFaults
}

// pick draws one of the steps that apply to the layout.
func (g *generator) pick(list []weighted) string {
	var lots []string
	for _, c := range list {
		if findStepKind(histories.Split(c.step)[0]).appliesTo(g.w) {
			lots = append(lots, slices.Repeat([]string{c.step}, c.weight)...)
		}
	}
	return lots[g.w.choices.IntN(len(lots))]
}

func (g *generator) oneIn(n int) bool { return g.w.choices.IntN(n) == 0 }

func (g *generator) wait(least, most time.Duration) {
	g.add(fmt.Sprint("wait ", g.w.drawDuration(least, most)))
}

// add completes a step and runs it. It draws the node, if the step has one.
func (g *generator) add(text string) {
	w := g.w
	var h *host
	argument := findStepKind(histories.Split(text)[0]).argument
	if hosts := map[string][]*host{nodeArgument: w.hosts, remoteArgument: w.remotes}[argument]; hosts != nil {
		h = hosts[w.choices.IntN(len(hosts))]
	}
	g.addOn(h, text)
}

// addOn is like add for a given node. h is nil if the step has none.
func (g *generator) addOn(h *host, text string) {
	w, line := g.w, histories.Split(text)
	if w.violation != nil {
		return
	}
	if h != nil {
		line = slices.Insert(line, 1, h.name)
	}
	if i := slices.Index(line, shortOption); i >= 0 {
		line[i] = fmt.Sprint("for=", w.drawDuration(0, w.longestHarmless(line[0])))
	}
	s := &step{options: options{w, line, true}}
	g.steps, g.events = append(g.steps, s), map[string]int{}
	w.runStep(s)
}

// maybeArm sometimes adds a fault at the worst moment, which is just after the event that is happening now. The history has
// that fault before the running step, with the number of events to skip.
func (g *generator) maybeArm(event string) {
	if g == nil || !g.isStormy {
		return
	}
	g.events[event]++
	text, least, most := g.faultAfter(event)
	if text == "" {
		return
	}
	line := histories.Split(fmt.Sprintf("%s when=%s after=%v", text, event, g.w.drawDuration(least, most)))
	s := &step{options: options{g.w, line, true}}
	g.w.runStep(s)
	if skip := g.events[event] - 1; skip > 0 {
		s.line = append(s.line, fmt.Sprint("skip=", skip))
	}
	g.steps = slices.Insert(g.steps, len(g.steps)-1, s)
}

// faultAfter returns a fault and the range of its delay, or "" for most events.
func (g *generator) faultAfter(event string) (text string, least, most time.Duration) {
	w := g.w
	crash := func() string {
		if g.oneIn(2) {
			return "power-cut it"
		}
		return fmt.Sprint("restart it for=", w.drawDuration(0, grace))
	}
	switch isFencing := w.opt.Fencing; {
	case event == onVote && w.opt.Pair && g.oneIn(4):
		return g.faultAroundVote(), 0, []time.Duration{time.Millisecond, token / 3}[w.choices.IntN(2)]
	case event == onViewEntry && !isFencing && !w.opt.Remote && g.oneIn(40):
		return crash(), 0, 6 * time.Millisecond
	case event == onResponse && !isFencing && g.oneIn(10) && (!w.opt.Remote || g.oneIn(4)):
		return crash(), 0, 3 * time.Millisecond
	case (event == onFencing || event == onFenceAgent) && isFencing && g.oneIn(5):
		victim := " it"
		if event == onFenceAgent && !g.oneIn(3) {
			victim = " dc"
		}
		return []string{"power-cut", "restart", "pause"}[w.choices.IntN(3)] + victim, 0, 1500 * time.Millisecond
	case event == onFailedFencing && isFencing && g.oneIn(3):
		return "confirm it", 2 * token, 6 * token
	}
	return "", 0, 0
}

// faultAroundVote returns a restart of qnetd or of either node's daemon, or a stopped clock.
func (g *generator) faultAroundVote() string {
	w := g.w
	node, downtime := w.hosts[w.choices.IntN(len(w.hosts))].name, w.drawDuration(0, w.conf.tolerance)
	switch w.choices.IntN(5) {
	case 0, 1:
		return fmt.Sprint("qnetd fault=daemon for=", downtime)
	case 2:
		return "stop-clock " + node
	}
	return fmt.Sprint("restart ", node, " for=", downtime)
}

func (g *generator) history() histories.History {
	h := histories.History{Layout: g.w.settings.line}
	for _, s := range g.steps {
		h.Steps = append(h.Steps, s.line)
	}
	return h
}
