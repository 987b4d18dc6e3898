package daemons

import (
	"fmt"
	"slices"

	"gpcs/internal/cib/ophistory"
)

// setScore sets the promotion score for a state, as database agents do: the primary has the highest, and a stopped instance
// has none. Like many agents, it ignores a failure.
func (r agentRun) setScore(state int) {
	score := map[int]string{ophistory.RCOK: fmt.Sprint(50 - slices.Index(r.c.nodes, r.n)), ophistory.RCPromoted: "1000"}[state]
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
	if got, code := r.scoreCommand("--query", "--quiet"); code == exitNoSuchObject || code == 0 && got != want {
		r.c.record(call{r.n.Name, r.rsc, "misses its score"})()
	}
}

func (r agentRun) scoreCommand(args ...string) (string, int) {
	lifetime := map[bool]string{true: "forever", false: "reboot"}[r.c.permanentScores]
	output, code := runCLI(r.p, "crm_attribute", append([]string{"--node", r.n.Name, "--name", "master-" + r.rsc, "--lifetime", lifetime}, args...)...)
	if code != 0 {
		r.c.note("crm_attribute %s on %s exited with %d: %s", args[0], r.n.Name, code, output)
	}
	return output, code
}
