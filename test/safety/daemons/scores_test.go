package daemons

import (
	"fmt"
	"slices"
	"time"

	"gpcs/internal/cib/ophistory"
	"gpcs/test/internal/simhost"
	"gpcs/test/safety/oracle"
)

// setScore sets the promotion score for a state, as database agents do: the primary has the highest, and a stopped instance
// has none. Like many agents, it ignores a failure.
func (r agentRun) setScore(state int) {
	score := map[int]string{ophistory.RCOK: fmt.Sprint(50 - slices.Index(r.c.nodes, r.n)), ophistory.RCPromoted: "1000"}[state]
	isCurrent := false
	if r.c.locked(func() { isCurrent = r.n.score == score }); isCurrent && r.c.permanentScores && r.action == ophistory.Monitor {
		r.checkScore() // as pgsqlms does, because a change of the configuration waits during an outage
		return
	}
	if r.c.permanentScores && r.action == ophistory.Monitor {
		if stored, code := r.scoreCommand("--query", "--quiet"); code == 0 && stored == score {
			return
		}
	}
	args := []string{"--update", score}
	if score == "" {
		args = []string{"--delete"}
	}
	r.update(func() { r.n.score = "" })
	if _, code := r.scoreCommand(args...); code == 0 {
		r.update(func() { r.n.score = score })
	}
}

// checkScore reads the promotion score back. A wrong answer counts as a call, so that it shows in a comparison.
func (r agentRun) checkScore() {
	const exitNoSuchObject = 105
	var want string
	if r.c.locked(func() { want = r.n.score }); want == "" {
		return
	}
	got, code := r.scoreCommand("--query", "--quiet")
	isWrong := code == exitNoSuchObject || code == 0 && got != want
	if r.c.locked(func() { isWrong = isWrong && r.n.score == want }); isWrong {
		r.c.record(call{r.n.Name, r.rsc, "misses its score"})()
		r.c.emit(oracle.Event{Kind: oracle.Call, Node: r.n.Name, Resource: r.rsc, Name: "misses its score"})
	}
}

// queryDuringRestart reads a node's score as soon as its next daemon accepts the request, as a monitoring script may do.
func (c *cluster) queryDuringRestart(n *node) {
	n.Go(func(p *simhost.Process) {
		if p.Sleep(restartDelay + time.Millisecond) {
			agentRun{c: c, n: n, p: p, rsc: "db"}.checkScore()
		}
	})
}

func (r agentRun) scoreCommand(args ...string) (string, int) {
	lifetime := map[bool]string{true: "forever", false: "reboot"}[r.c.permanentScores]
	output, code := runCLI(r.p, "crm_attribute", append([]string{"--node", r.n.Name, "--name", "master-" + r.rsc, "--lifetime", lifetime}, args...)...)
	if code != 0 {
		r.c.note("crm_attribute %s on %s exited with %d: %s", args[0], r.n.Name, code, output)
	}
	return output, code
}
