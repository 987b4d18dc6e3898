package daemons

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// step is an event with a restart of gpcsd. A history of steps runs twice, with and without its restarts.
type step struct {
	event   event
	shell   int // selects the member on which the administrator works
	restart restart
}

// restart describes a restart of gpcsd. It is aimed at the first agent call that contains the text at, if that is set.
// Otherwise nth selects one of the calls of the run without restarts, or the time after the last one.
type restart struct {
	nodes []string // nil means all members
	kill  bool
	// isOutage replaces the restart with a cut between the first of nodes and the other members, within the tolerance.
	isOutage bool
	at       string
	nth      int
	// atOnce aims at the moment at which the event has returned, before any monitor has seen its effect.
	atOnce bool
	atEnd  bool          // aim at the end of the call instead of its beginning
	delay  time.Duration // after that moment
}

func randomSteps(r *rand.Rand, l layout) (steps []step) {
	for episode := 0; len(steps) < 4; episode++ {
		for _, e := range randomEpisode(r, l, memberName(r.IntN(l.members)), episode, true) {
			plan := restart{kill: r.IntN(3) == 0, nth: r.IntN(1000), atEnd: r.IntN(3) == 0, atOnce: r.IntN(5) == 0,
				delay: []time.Duration{0, time.Millisecond, 50 * time.Millisecond}[r.IntN(3)]}
			if r.IntN(4) > 0 {
				plan.nodes, plan.isOutage = []string{memberName(r.IntN(l.members))}, r.IntN(5) == 0
			}
			steps = append(steps, step{event: e, shell: r.IntN(l.members), restart: plan})
		}
	}
	return steps
}

// outcome is what the agents and the administrator see of one step.
type outcome struct {
	calls          []call
	alerts, status []string
}

// runSteps returns the outcome of each step, until a check fails. If reference is nil, it omits the restarts. Otherwise it
// compares each outcome with the reference.
func (c *cluster) runSteps(steps []step, reference []outcome) (outcomes []outcome) {
	if !c.settle() {
		return nil
	}
	for i, s := range steps {
		c.note("== step %d", i+1)
		var restarted sync.WaitGroup
		fire := func() {}
		if c.locked(func() { c.calls, c.alerts, c.isHarmless, c.optionalAlerts = nil, nil, false, nil }); reference != nil {
			fire = c.aim(s.restart, len(reference[i].calls), &restarted)
		}
		c.runWithClients(s, fire)
		c.settle()
		fire() // if no call has matched
		if restarted.Wait(); !c.settle() {
			break
		}
		got := outcome{status: c.checkStatus()}
		c.locked(func() {
			got.calls, got.alerts, c.onCall = c.calls, slices.Sorted(slices.Values(c.alerts)), nil
			if c.isHarmless && len(c.calls) > 0 {
				c.violateLocked("needless calls: %v", c.calls)
			}
		})
		if outcomes = append(outcomes, got); reference != nil {
			c.compare(got, reference[i], s.restart.kill)
		}
	}
	return outcomes
}

// runWithClients runs a step's event while each member has an idle connection, and then waits for the cluster on all of them.
func (c *cluster) runWithClients(s step, fire func()) {
	shell := c.liveMember(s.shell)
	for _, n := range c.nodes[:c.members] {
		openIdleConnection(shell, n)
	}
	s.event(&session{cluster: c, on: shell})
	if s.restart.atOnce {
		fire()
	}
	var waiting sync.WaitGroup
	for i, n := range c.nodes[:c.members] {
		if c.liveMember(i) == n {
			waiting.Go(func() { command("status wait 120")(&session{cluster: c, on: n}) })
		}
	}
	waiting.Wait()
}

// aim arranges a restart during a step that has the given number of calls. The result starts the restart, unless it has
// begun. done tracks it.
func (c *cluster) aim(r restart, calls int, done *sync.WaitGroup) (fire func()) {
	fire = sync.OnceFunc(func() {
		done.Go(func() {
			time.Sleep(r.delay)
			for _, n := range c.nodes[:c.members] {
				switch {
				case r.nodes != nil && !slices.Contains(r.nodes, n.Name):
				case r.isOutage:
					c.cut(n, c.nodes[:c.members], layout{members: 2, token: c.token}.tolerance()*3/5) // node3 may have been removed
				default:
					c.restart(n, r.kill)
					c.queryDuringRestart(n)
				}
			}
			c.locked(func() { c.lastChange = time.Now() })
		})
	})
	seen := 0
	c.locked(func() {
		c.onCall = func(what call, ended bool) {
			if ended != r.atEnd {
				return
			}
			if r.at != "" && strings.Contains(what.String(), r.at) || r.at == "" && seen == r.nth%(calls+1) {
				fire()
			}
			seen++
		}
	})
	return fire
}

// compare checks that each agent got the same calls in the same order, and that the alerts and the status are the same.
func (c *cluster) compare(got, want outcome, wasKilled bool) {
	byAgent := func(calls []call) map[string][]string {
		actions := map[string][]string{}
		for _, call := range calls {
			agent := fmt.Sprintf("%s on %s", call.rsc, call.node)
			// A fence agent ends with its daemon. Without its result, the cluster has to repeat an unfencing.
			if done := actions[agent]; !call.isUnfencing() || !slices.Contains(done, "on") {
				actions[agent] = append(done, call.action)
			}
		}
		return actions
	}
	with, without := byAgent(got.calls), byAgent(want.calls)
	all := maps.Clone(with)
	maps.Copy(all, without)
	for _, agent := range slices.Sorted(maps.Keys(all)) {
		if !slices.Equal(with[agent], without[agent]) {
			c.violate("changed calls: %s got %q instead of %q", agent, with[agent], without[agent])
			return
		}
	}
	// SIGKILL loses the queued alerts, and no daemon sees an action end on a disconnected remote node.
	extra, missing := except(got.alerts, want.alerts), slices.DeleteFunc(except(want.alerts, got.alerts), func(alert string) bool {
		return wasKilled || strings.HasPrefix(alert, remoteNode) || strings.HasPrefix(alert, guestNode)
	})
	// A node that gets SIGKILL while it leaves joins again to finish its stop.
	extra = slices.DeleteFunc(extra, func(alert string) bool {
		return wasKilled && strings.HasSuffix(alert, " member") && slices.Contains(want.alerts, strings.TrimSuffix(alert, "member")+"lost")
	})
	if len(extra)+len(missing) > 0 {
		c.violate("changed alerts: %q are extra, and %q are missing", extra, missing)
	}
	if !slices.Equal(got.status, want.status) {
		c.violate("changed status: it has %q and lacks %q", except(got.status, want.status), except(want.status, got.status))
	}
}

// except returns list without one occurrence of each element of other.
func except(list, other []string) []string {
	list = slices.Clone(list)
	for _, s := range other {
		if i := slices.Index(list, s); i >= 0 {
			list = slices.Delete(list, i, i+1)
		}
	}
	return list
}
